// What distance, small batches and idle topics cost a merge, on the simulated clock.
#include "proxy/jobs/merge/sending/lag_cause.hpp"
#include "proxy/jobs/merge/sending/run_pace.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("runs grow with the distance, until the broker's work limits them") {
  const auto settle = [](std::chrono::milliseconds round_trip, std::chrono::microseconds per_batch) {
    proxy::RunPace pace;
    for (int i = 0; i < 2; ++i) pace.note_round_trip(round_trip);
    for (int i = 0; i < 10; ++i) {
      const auto length = pace.limit().length;
      pace.note_run({length, 100 * length, round_trip + static_cast<std::int64_t>(length) * per_batch}, length);
    }
    return pace;
  };
  CHECK(settle(1ms, 100us).limit().length == 2000);
  CHECK(settle(1ms, 100us).fetch_size() == 0);
  const auto length = settle(300ms, 200us).limit().length;
  CHECK((length >= 8998 && length <= 9002));
  CHECK(settle(300ms, 200us).fetch_size() >= 900'000);
  CHECK(settle(300ms, 1s).limit().length <= 2);
}

TEST_CASE("small batches share their round trips to a distant destination") {
  Merging pair;
  pair.send_runs();
  pair.a.create_topic("orders", 1, 1);
  pair.write_batches(pair.a, orders, 20'000);
  pair.network.latency_min = pair.network.latency_max = 150ms;
  pair.start_merge();
  std::vector<std::size_t> lengths;
  pair.mirror->faults->alter_run = [&](const auto& batches) { lengths.push_back(batches.size()); };
  REQUIRE(pair.run_until([&] { return pair.b.has_topic("orders") && pair.b.log_end(orders) == 20'000; }, 3min));
  CAPTURE(lengths);
  CHECK(lengths.size() < 20);
}

TEST_CASE("a partition that small batches keep behind says that joining would help, until it has caught up") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  const bool are_small = GENERATE(true, false);
  for (int i = 0; i < 200; ++i) pair.fill(pair.a, orders, 1, {}, are_small ? 10 : 9000);
  pair.network.latency_min = pair.network.latency_max = 150ms;
  pair.options().batches = config::Batches::keep;
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return merged_keys(pair.b, orders).size() > 60; }, 3min));
  const auto expected = are_small ? Codes{"small_batches"} : Codes();
  CHECK(pair.findings() == expected);
  CHECK(codes_of(pair.merge_status().findings.all()) == expected);
  CHECK(pair.has_logged("Set --batches to join") == are_small);
  REQUIRE(pair.has_merged());
  pair.run_for(10s);
  CHECK(pair.merge_status().findings.all().empty());
}

TEST_CASE("idle topics are judged in turns, and one with records at once") {
  Merging pair;
  for (int i = 0; i < 100; ++i) pair.a.create_topic("t" + std::to_string(i), 1, 1, {{"retention.ms", "1000000"}});
  pair.start_merge();
  pair.run_for(1min);
  for (const auto& topic : pair.a.topics())
    if (!topic.starts_with("__")) pair.a.alter_config(topic, {{{"retention.ms", "2000000"}}});
  pair.fill(pair.a, {"t42", 0}, 1);
  const auto have_followed = [&](const std::string& topic) {
    return pair.has_logged("topic " + topic + " at the destination gets");
  };
  REQUIRE(pair.run_until([&] { return have_followed("t42"); }, 12s));
  CHECK(std::ranges::count_if(pair.a.topics(), have_followed) < 50);
  CHECK(pair.run_until([&] { return std::ranges::count_if(pair.a.topics(), have_followed) == 100; }, 2min));
}

TEST_CASE("a partition waits for those that prepare for the same broker, but not for long or at a distance") {
  memory::Clock clock(1);
  proxy::WriteRounds rounds(clock);
  auto slow = rounds.join();
  const auto distant = rounds.await_others(rounds.join(), 60ms);
  auto waiting = rounds.await_others(rounds.join(), 1ms);
  clock.run_for(5ms);
  CHECK(distant.is_done());
  CHECK(!waiting.is_done());
  if (GENERATE(true, false))
    slow.reset();
  else
    clock.run_for(proxy::WriteRounds::wait_max);
  clock.run_for(1us);
  CHECK(waiting.is_done());
}

TEST_CASE("a partition that has paused is written together with a busy one, and checked first before Kafka 4.1") {
  const bool is_old = GENERATE(true, false);
  const memory::Options one_broker{.brokers = 1};
  Merging pair(one_broker, is_old ? memory::as_kafka_3_9(one_broker) : one_broker);
  const TopicPartition quiet{"orders", 1};
  pair.a.create_topic("orders", 2, 1);
  pair.network.latency_min = pair.network.latency_max = 1ms;
  pair.start_merge();
  pair.run_for(40s);
  pair.write_batches(pair.a, quiet, 1);
  for (int i = 0; i < 10; ++i) {
    pair.write_batches(pair.a, orders, 1);
    pair.run_for(50ms);
  }
  int checks = 0;
  std::vector<memory::Time> sent_at;
  pair.mirror->faults->on_run = [&](std::size_t, memory::Time) { sent_at.push_back(pair.clock.now()); };
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    checks += api == "ListOffsets" ? 1 : 0;
    return memory::Fault::none;
  };
  for (const auto& partition : {orders, quiet}) pair.write_batches(pair.a, partition, 1);
  pair.run_for(10ms);
  REQUIRE(sent_at.size() == 2);
  CHECK(sent_at[0] == sent_at[1]);
  CHECK(checks == (is_old ? 1 : 0));
}

TEST_CASE("slow runs are followed by single batches, unless the distance explains them") {
  const bool is_distant = GENERATE(false, true);
  proxy::LagCause lag;
  proxy::Scheduler::Time now;
  for (int run = 0; run < 15; ++run)
    lag.note_run({160, 0, 16'000, 700ms, false, is_distant ? 600ms : 2ms}, 1'000'000, now += 700ms);
  CHECK(lag.wants_responses(now) == !is_distant);
}

}  // namespace standby
