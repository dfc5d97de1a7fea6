// Runs under a byte quota. The simulation stops merges under one at random moments.
#include "proxy/jobs/merge/model/run_allowance.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("runs in flight are limited to what the broker has accepted within its quota window") {
  using proxy::RunAllowance;
  RunAllowance allowance;
  const proxy::Scheduler::Time start(1h);
  CHECK(allowance.available(start) == RunAllowance::initial_bytes);
  allowance.note_accepted(800'000, start);
  allowance.note_accepted(1'600'000, start + 5s);
  CHECK(allowance.available(start + 6s) == 2'100'000);
  allowance.note_queued({5, 1'600'000});
  CHECK(allowance.available(start + 6s) == 500'000);
  CHECK(allowance.available(start + 10s) == 0);
  allowance.note_finished({5, 1'600'000});
  CHECK(allowance.available(start + 10s) == 1'400'000);
  CHECK(allowance.available(start + 15s) == RunAllowance::initial_bytes);
}

TEST_CASE("a single batch waits only for runs, and only if it exceeds the allowance") {
  proxy::RunAllowance allowance;
  const proxy::Scheduler::Time now(1h);
  allowance.note_queued({2, 1000});
  allowance.note_queued({1, 1000});
  CHECK(!allowance.must_wait(now));
  allowance.note_queued({1, 1'000'000});
  CHECK(allowance.must_wait(now));
  CHECK(allowance.available(now) == 0);
  allowance.note_finished({2, 1000});
  CHECK(!allowance.must_wait(now));
}

TEST_CASE("no run is allowed until a quota window after the throttle time") {
  proxy::RunAllowance allowance;
  const proxy::Scheduler::Time start(1h);
  allowance.note_throttled(start + 20s);
  allowance.note_throttled(start + 1s);
  allowance.note_accepted(1'000'000, start + 30s);
  CHECK(allowance.available(start + 30s) == 0);
  CHECK(allowance.available(start + 31s) == 875'000);
}

TEST_CASE("a stop waits for a run that a quota holds back, and runs resume without the quota") {
  Merging pair;
  pair.send_runs();
  pair.a.create_topic("orders", 1, 1);
  for (int i = 0; i < 1000; ++i) pair.fill(pair.a, orders, 1, {}, 5000);
  pair.b.producer_byte_rate = 50'000;
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.b.has_topic("orders") && pair.b.log_end(orders) > 101; }, 1min));
  const auto before = pair.b.log_end(orders);
  CHECK(pair.clock.run(pair.mirror->stop()));
  const auto stored = pair.b.log_end(orders);
  CHECK(stored > before);
  CHECK(pair.a.committed(pair.group(), orders) == stored);
  pair.run_for(1min);
  CHECK(pair.b.log_end(orders) == stored);

  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.b.log_end(orders) > stored + 200; }, 2min));
  pair.b.producer_byte_rate = 0;
  pair.run_for(1min);
  std::size_t longest = 0;
  pair.mirror->faults->on_run = [&](std::size_t length, memory::Time) { longest = std::max(longest, length); };
  pair.write_batches(pair.a, orders, 100);
  CHECK(pair.has_merged());
  CHECK(longest > 1);
}

TEST_CASE("if a run outlasts a stop, the stop fails, and the next owner waits for the rest of the run") {
  Merging pair;
  pair.send_runs();
  pair.a.create_topic("orders", 1, 1);
  pair.write_batches(pair.a, orders, 40);
  pair.start_merge();
  pair.mirror->faults->on_run = [&](std::size_t length, memory::Time) {
    if (length > 8) pair.mirror->faults->run_pause = 10s;
  };
  REQUIRE(pair.run_until([&] { return pair.mirror->faults->run_pause > 0s; }, 1min));
  CHECK(!pair.clock.run(pair.mirror->stop()));
  CHECK(pair.has_logged("a batch was not acknowledged"));
  CHECK(pair.a.commits(pair.group()).at(orders).metadata.ends_with(" slow=1"));
  pair.start_merge();
  pair.run_for(10min);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  CHECK(!has_words(pair.a.commits(pair.group()).at(orders).metadata, "slow"));
}

TEST_CASE("a stop does not wait for a batch that a throttle time has kept from being sent") {
  Merging pair;
  pair.options().batches = config::Batches::keep;
  pair.a.create_topic("orders", 1, 1);
  for (int i = 0; i < 3; ++i) pair.fill(pair.a, orders, 1, {}, 100'000);
  pair.b.producer_byte_rate = 1000;
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.b.has_topic("orders") && pair.b.log_end(orders) == 1; }, 1min));
  pair.run_for(1s);
  const auto began_at = pair.clock.now();
  CHECK(pair.clock.run(pair.mirror->stop()));
  CHECK(pair.clock.now() - began_at < 3s);
  pair.run_for(5min);
  CHECK(pair.b.log_end(orders) == 1);
}

}  // namespace standby
