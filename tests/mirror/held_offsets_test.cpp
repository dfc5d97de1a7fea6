// A group's offset reaches the standby only after all that was written before its commit.
#include "tests/copy/pair.hpp"
#include "tests/mirror/pipeline.hpp"

namespace standby {
namespace {

const TopicPartition pipe_in{"pipe-in", 0}, pipe_mid{"pipe-mid", 0};

struct Piped : Pair {
  Pipeline pipeline{*this, a};

  void start_all() {
    start();
    pipeline.run_at(a);
    run_for(20s);
  }

  // Returns what `failover` prints.
  std::string lose_source() {
    pipeline.stop();
    a.stop();
    return expect(0, Verb::failover, forth);
  }
};

}  // namespace

TEST_CASE_METHOD(Piped, "a steady pipeline's offsets follow within a round, and a failover skips no input") {
  start_all();
  const auto committed = a.committed(Pipeline::group, pipe_in);
  CHECK(run_until([&] { return b.committed(Pipeline::group, pipe_in) >= committed; }, 4s));
  expect_status({});
  CHECK(mirror->status().offset_holds.empty());
  lose_source();
  CHECK(Pipeline::skipped_inputs(b) == 0);
}

TEST_CASE_METHOD(Piped, "a hung transaction holds the offsets back, and is named with its duration") {
  start_all();
  const auto second = GENERATE(false, true) ? start_mirror(*this, forth) : nullptr;
  Pipeline::hang(*this, a, "pipe-out");
  run_for(16s);
  const auto holds = mirror->status().offset_holds;
  REQUIRE(holds.size() == 1);
  CHECK(to_string(holds[0].partition) == "pipe-out-0");
  CHECK(clock.timestamp() - holds[0].since > 10'000);
  const auto text = expect_status({"group_behind", "offsets_held"});
  CHECK_THAT(text,
             Catch::Matchers::Matches(R"([\s\S]*pipe-out-0: .* held back the groups' offsets for \d\d s[\s\S]*)"));
  CHECK_THAT(lose_source(), mentions("groups read at least"));
  CHECK(b.read(pipe_in).back().offset - b.committed(Pipeline::group, pipe_in) > 20);
  CHECK(Pipeline::skipped_inputs(b) == 0);
}

TEST_CASE_METHOD(Piped, "with hold_offsets off, the same failover skips input") {
  forth.config.holds_offsets = false;
  start_all();
  Pipeline::hang(*this, a, "pipe-out");
  run_for(16s);
  CHECK_THAT(lose_source(), mentions("can skip input"));
  CHECK(Pipeline::skipped_inputs(b) > 10);
}

TEST_CASE_METHOD(Piped, "no input is skipped at any moment while a mirror catches up with a purged topic") {
  pipeline.aborted_per_step = GENERATE(0, 300);
  start_all();
  mirror.reset();
  run_for(1min);
  if (GENERATE(false, true)) Pipeline::hang(*this, a, "pipe-out");
  run_for(15s);
  network.latency_min = network.latency_max = 30ms;
  mirror = start_mirror(*this, forth);
  CHECK_FALSE(run_until([&] { return Pipeline::skipped_inputs(b) > 0; }, 40s));
  Pipeline::resume(a);
  const auto committed = a.committed(Pipeline::group, pipe_mid);
  CHECK_FALSE(run_until([&] { return Pipeline::skipped_inputs(b) > 0; }, 90s));
  CHECK(b.committed(Pipeline::group, pipe_mid) >= committed);
}

TEST_CASE("a topic that is recreated while it holds offsets lets them go once it is copied again") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("scratch", 1, 1);
  pair.fill(pair.a, {"scratch", 0}, 10);
  pair.start();
  pair.a.produce_in_transaction("User:admin", "open", {"scratch", 0}, {{pair.clock.timestamp(), "k", "v"}});
  pair.a.commit("billing", orders, 10);
  pair.run_for(10s);
  REQUIRE(pair.b.committed("billing", orders) < 10);
  pair.a.delete_topic("scratch");
  pair.a.create_topic("scratch", 1, 1);
  pair.fill(pair.a, {"scratch", 0}, 10);
  pair.b.delete_topic("scratch");
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }, 2min));
}

TEST_CASE("a group whose first offset is held back resumes at the start of the copy") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  Pipeline::hang(pair, pair.a, "output");
  REQUIRE(pair.a.high_watermark({"output", 0}) == 1);
  pair.a.commit("billing", orders, 10);
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(20s);
  CHECK(pair.b.committed("billing", orders) == 0);
  Pipeline::resume(pair.a);
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }, 10s));
}

TEST_CASE("a partition that cannot be copied holds the offsets back until it is excluded, but no reset") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  pair.a.commit("billing", orders, 5);
  pair.start();
  pair.fill(pair.b, {"output", 0}, 20);
  pair.fill(pair.a, {"output", 0}, 10);
  pair.a.commit("billing", orders, 10);
  pair.run_for(1min);
  CHECK(pair.b.committed("billing", orders) == 5);
  CHECK(pair.has_logged("group offsets are held back until output-0 is copied"));
  CHECK(pair.status(pair.forth).reasons.contains("offsets_held"));
  pair.a.commit("billing", orders, 2);
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 2; }, 10s));
  pair.a.commit("billing", orders, 10);
  pair.forth.config.exclude = {"output"};
  pair.mirror = start_mirror(pair, pair.forth);
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }, 2min));
}

TEST_CASE("an offset waits for an output topic that the mirror has not noticed yet") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.a.create_topic("output", 1, 1);
  pair.fill(pair.a, {"output", 0}, 10);
  pair.a.commit("billing", orders, 10);
  REQUIRE(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }));
  CHECK((pair.b.has_topic("output") && has_all_records(pair.a, pair.b, "output")));
}

TEST_CASE("a promotion syncs the offsets exactly, although another topic holds the mirror's back") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  pair.start();
  Pipeline::hang(pair, pair.a, "output");
  pair.a.commit("billing", orders, 10);
  auto path = pair.forth;
  path.config.topics = {"orders"};
  pair.expect(0, Verb::promote, path);
  CHECK(pair.b.committed("billing", orders) == 10);
}

TEST_CASE("what a group processes again after a reset waits for its new output") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  pair.a.commit("billing", orders, 10);
  pair.start();
  Pipeline::hang(pair, pair.a, "output");
  for (const auto offset : {0, 9}) {
    pair.a.commit("billing", orders, offset);
    pair.run_for(10s);
    CHECK(pair.b.committed("billing", orders) == 0);
  }
}

TEST_CASE("a diverged copy of another instance holds the offsets back, and does not stop a purged topic's copy") {
  Pair pair;
  pair.create_orders({{"retention.ms", "-1"}});
  pair.a.create_topic("output", 2, 1);
  pair.a.commit("billing", orders, 5);
  pair.start();
  const auto second = start_mirror(pair, pair.forth);
  pair.run_for(10s);
  pair.fill(pair.b, {"output", 1}, 100);
  pair.fill(pair.a, {"output", 1}, 10);
  pair.a.commit("billing", orders, 10);
  pair.run_for(30s);
  CHECK(pair.b.committed("billing", orders) == 5);

  pair.mirror.reset();
  pair.a.append_aborted(orders, 30'000);
  pair.a.delete_records(orders, 30'000);
  pair.fill(pair.a, orders, 10);
  CHECK(pair.has_copy(pair.a, pair.b));
  CHECK(pair.b.log_start(orders) == 0);
  CHECK_THAT(pair.status(pair.forth).text, mentions("its deletions wait"));
}

}  // namespace standby
