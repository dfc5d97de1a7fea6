// A failover gives no new record an offset that the proxy has handed out, or it says which consumers must stop.
#include "proxy/jobs/switching/handover/gap_rules.hpp"
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;
using standby::orders;

namespace {

// While the copy's broker takes no records, the instances still reach the standby's journal.
struct LaggingStandby : Deployment {
  LaggingStandby() : Deployment(1, {}, {}, {.has_transactions = false, .has_readers = true}) {}

  void fall_behind(std::int32_t offsets = 100) {
    a.produce_in_transaction("User:admin", "open", orders, {{clock.timestamp(), "0", "lost"}});
    a.append_aborted(orders, offsets);
    handed_out = a.log_end(orders);
    run_for(40s);  // for the readers
    REQUIRE(b.log_end(orders) <= handed_out - offsets);
  }

  void cut_off_standby() {
    for (const auto& instance : instances) instance->cut_off({&b});
  }
  void reach_standby() {
    for (const auto& instance : instances) instance->cut_off({});
  }

  void expect_filled() {
    const auto cutover = record(b, topic_name).value().cutover.offsets.at(0);
    expect_clients_at(*this, 1);
    const auto records = b.read(orders);
    const auto first_new = std::ranges::find_if(records, [&](const auto& one) { return one.offset >= cutover; });
    CHECK(b.log_end(orders) >= handed_out);
    CHECK((first_new == records.end() || first_new->offset >= handed_out));
  }

  std::int64_t handed_out = 0;
};

}  // namespace

TEST_CASE_METHOD(LaggingStandby, "a failover fills the offsets that were handed out, and asks no consumer to stop") {
  fall_behind(GENERATE(1, 25'000));
  if (GENERATE(false, true)) a.stop();
  const auto outcome = command(SwitchVerb::failover, 1);
  REQUIRE(outcome.exit_code == 0);
  CHECK_THAT(outcome.text(), !mentions("every consumer"));
  CHECK_FALSE(codes_of(outcome, proxy::Severity::warning).contains("kept_position"));
  expect_filled();
  expect_command(*this, 0, SwitchVerb::failover, 1);
}

TEST_CASE_METHOD(LaggingStandby, "the gaps are filled although the command is killed") {
  fall_behind(25'000);
  a.stop();
  auto killed = begin(SwitchVerb::failover, 1);
  while (!latest().has_open_gaps()) run_for(1ms);
  run_for(GENERATE(0ms, 30ms, 100ms));
  killed.reset();
  if (GENERATE(false, true)) expect_command(*this, 0, SwitchVerb::failover, 1);
  expect_filled();
}

TEST_CASE_METHOD(LaggingStandby, "instances that have stopped leave their bounds behind") {
  fall_behind();
  const bool is_lost_before = GENERATE(false, true);
  if (is_lost_before) a.stop();
  for (const std::size_t index : {0U, 1U}) {
    replace_instance(index);
    run_for(10s);
  }
  a.stop();
  expect_command(*this, 0, SwitchVerb::failover, 1);
  expect_filled();
}

TEST_CASE_METHOD(LaggingStandby, "a killed instance counts until the active cluster's high watermarks stand for it") {
  fall_behind();
  for (const std::size_t index : {0U, 1U}) start_instance(index);
  const bool is_long_ago = GENERATE(false, true);
  run_for(is_long_ago ? 70s : 10s);
  a.stop();
  if (!is_long_ago) {
    run_for(10min);
    CHECK_THAT(expect_problem(*this, "stop_consumers", SwitchVerb::failover, 1), mentions("instance instance-"));
    CHECK(active() == 0);
    return;
  }
  expect_command(*this, 0, SwitchVerb::failover, 1);
  expect_filled();
}

TEST_CASE_METHOD(LaggingStandby, "an instance that the standby has never heard of counts as unknown") {
  instances[0]->cut_off({&b});
  auto stray = std::make_unique<SimulatedInstance>(*this, file, oracle);
  stray->cut_off({&b});
  REQUIRE(run_until([&] { return stray->has_started(); }));
  clock.run(stray->stop());
  stray.reset();
  instances[1]->cut_off({&b});
  run_for(5min);
  a.stop();
  reach_standby();
  run_for(5s);
  expect_problem(*this, "stop_consumers", SwitchVerb::failover, 1);
}

TEST_CASE_METHOD(LaggingStandby, "an instance that is lost during the failover fails it, with the rewinds") {
  a.commit("readers", orders, 1);
  run_for(30s);
  fall_behind();
  a.stop();
  const auto failover = begin(SwitchVerb::failover, 1);
  REQUIRE(run_until([&] { return has_logged("making the topics writable"); }));
  kill_instance(1);
  const auto outcome = finish(*failover);
  CHECK(outcome.exit_code == 3);
  CHECK_THAT(outcome.text(), mentions("rewind them"));
  CHECK(codes_of(outcome, proxy::Severity::warning).contains("kept_position"));
  CHECK(active() == 1);
}

TEST_CASE_METHOD(LaggingStandby,
                 "a gap that cannot be filled is refused, and the others are filled once it is accepted") {
  a.create_topic("far", 1, 1);
  append(*this, a, "far", "key", "value");
  run_for(30s);
  fall_behind();
  const bool is_too_long = GENERATE(false, true);
  if (is_too_long) {
    a.produce_in_transaction("User:admin", "far", {"far", 0}, {{clock.timestamp(), "k", "v"}});
    a.append_aborted({"far", 0}, switching::gap_markers_max);
  }
  restart_instance(0);
  run_for(10s);
  a.stop();
  if (!is_too_long) b.stop_broker(b.leader({"far", 0}));
  CHECK_THAT(expect_problem(*this, "stop_consumers", SwitchVerb::failover, 1), mentions("topic far: markers cannot"));
  options.accepted = {"stop_consumers"};
  command(SwitchVerb::failover, 1);
  expect_filled();
  CHECK(b.log_end({"far", 0}) < 10);
}

TEST_CASE_METHOD(LaggingStandby, "a failover back to the former cluster fills the offsets since the switch") {
  expect_command(*this, 0, SwitchVerb::move, 1);
  b.append_aborted(orders, 500);
  const auto end = b.log_end(orders);
  run_for(1min);
  b.stop();
  expect_command(*this, 0, SwitchVerb::failover, 0);
  CHECK(a.log_end(orders) >= end);
  expect_clients_at(*this, 0);
}

TEST_CASE_METHOD(LaggingStandby, "reverse finds the diverged records behind a filled gap") {
  cut_off_standby();
  environment().pace.hurry();
  run_for(20s);
  a.stop();
  reach_standby();
  expect_command(*this, 0, SwitchVerb::failover, 1);
  const auto cutover = record(b, topic_name).value().cutover.offsets.at(0);
  a.start();
  REQUIRE(run_until([&] { return latest().is_former_fenced; }));
  const auto lost = std::ranges::count_if(a.read(orders), [&](const auto& one) { return one.offset >= cutover; });
  REQUIRE(lost > 0);
  const auto outcome = command(SwitchVerb::reverse_without_recopy);
  const auto diverged = outcome.report.topics.at(topic_name).partitions.at(0).diverged;
  REQUIRE(diverged);
  CHECK((diverged->from == cutover && diverged->records == lost));
  expect_command(*this, 0, SwitchVerb::reverse);
  run_for(1min);
  expect_command(*this, 0, SwitchVerb::status);
}

TEST_CASE("the bounds of a deleted topic do not count for a new one of its name") {
  Deployment world;
  world.a.create_topic("nightly", 1, 1);
  world.run_for(20s);
  auto& bounds = *world.instances[0]->forwarding()->view.bounds;
  bounds.block("nightly", 0)->front() = 5'000'000;
  world.a.delete_topic("nightly");
  world.b.delete_topic("nightly");
  world.run_for(1min);
  world.a.create_topic("nightly", 1, 1);
  world.run_for(1min);
  world.a.stop();
  expect_command(world, 0, SwitchVerb::failover, 1);
  CHECK(world.b.log_end({"nightly", 0}) == 1);
}

TEST_CASE("a topic that was read before it had a copy is named, unless it was deleted") {
  Deployment world;
  world.a.create_topic("fresh", 1, 1);
  world.run_for(30s);
  world.instances[0]->forwarding()->view.bounds->block("fresh", 0)->front() = 5;
  const bool is_deleted = GENERATE(false, true);
  if (is_deleted) {
    world.a.delete_topic("fresh");
    world.b.delete_topic("fresh");
    world.run_for(2min);
  }
  world.a.stop();
  if (is_deleted) {
    expect_command(world, 0, SwitchVerb::failover, 1);
    return;
  }
  world.b.delete_topic("fresh");
  CHECK_THAT(expect_problem(world, "stop_consumers", SwitchVerb::failover, 1), mentions("topic fresh: markers cannot"));
}

TEST_CASE("the bounds are unknown unless an instance has known the lost cluster's journal") {
  using switching::BoundsReport;
  const auto unknown = [](std::optional<std::map<std::string, std::string>> peers) {
    const BoundsReport report{.id = "new", .term = {}, .peers = std::move(peers)};
    return switching::combine_bounds({{{"new", "host/2"}}, {{report, {}}}}, {}, [](const auto&) { return true; })
        .unknown_instances;
  };
  CHECK(unknown({{{"new", "host/2"}}}).empty());
  CHECK(unknown({{{"old", "host/1"}}}) == std::set<std::string>{"host/1"});
  CHECK(unknown(std::nullopt).size() == 1);
}

}  // namespace switch_simulation
