// The mishaps in which `status`, the metric and a failover must agree on the topics and their states.
#include "tests/proxy/jobs/mirror/drill.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

constexpr const char* sink_topic = "drill-sink";

void write_as_sink(Drill& drill) {
  const auto offset = drill.source.produce_in_transaction("User:admin", Drill::group, {sink_topic, 0},
                                                          {{drill.world.clock.timestamp(), "sunk", "v"}});
  require(offset.has_value(), "the sink cannot write");
}

// The group goes on committing beside the sink.
Async<> run_sink(Drill& drill, int transactions) {
  auto& clock = drill.world.clock;
  for (; transactions > 0; --transactions) {
    for (const auto end = clock.now() + clock.between(1min, 4min); clock.now() < end;) {
      write_as_sink(drill);
      drill.process();
      const auto next = std::min(end, clock.now() + clock.between(1s, 20s));
      co_await clock.sleep_until(next);
    }
    require(drill.source.end_transaction(Drill::group, !drill.world.one_in(5)), "the sink's transaction has timed out");
  }
}

Async<> await_metric_alarm(Drill& drill) {
  while (drill.metric("mirror_failover_ready") == 1) co_await drill.world.clock.sleep(500ms);
  drill.world.note("failover_ready is 0");
}

void require_ready_beside_sink(Drill& drill) {
  auto sink = run_sink(drill, 2);
  const auto alarm = await_metric_alarm(drill);
  while (!sink.is_done()) {
    drill.world.run_for(drill.world.clock.between(0s, 30s));
    const auto readiness = drill.audit().status();
    require(readiness.is_ready(), "a false alarm beside a healthy transaction: " + readiness.text);
    require(!has_words(readiness.text, "abort"), "status offers to abort a healthy transaction");
    require(!alarm.is_done(), "failover_ready is 0 beside a healthy transaction");
  }
  sink.result();
}

}  // namespace

void forget_failover_test(Drill& drill) {
  auto& world = drill.world;
  drill.await_copy();
  const auto test = drill.path_of(drill.output.topic);
  require(world.run(Verb::failover, test).exit_code == 3, "a failover is not refused while the source responds");
  const bool is_released = !world.one_in(3);
  require(world.run(is_released ? Verb::release : Verb::forced_failover, test).exit_code == 0,
          "the failover test fails");
  world.run_for(world.clock.between(2s, 40s));
  if (world.one_in(2)) drill.write(drill.standby, drill.output);
  if (world.one_in(3)) drill.mirror = start_mirror(world, drill.path);
  drill.process();
  const bool is_noticed = !world.one_in(3);
  is_noticed ? drill.require_alarm(is_released ? "released" : "promoted") : world.run_for(world.clock.between(0s, 10s));
  if (is_noticed && world.one_in(2)) return drill.recover();

  if (world.one_in(2)) drill.mirror.reset();
  const auto outcome = drill.lose_source_and_fail_over(world.one_in(2) ? drill.path : drill.path_of(drill.input.topic));
  if (!is_noticed && !drill.skips_input()) return;
  ++world.counts["failovers that name a forgotten test"];
  require(outcome.exit_code == 1 && has_words(outcome.error, drill.output.topic),
          "a failover overlooks a forgotten test: " + outcome.text());
}

void deselect_recreated_topic(Drill& drill) {
  const std::string scratch = "drill-scratch";
  drill.create_topic(scratch);
  drill.path.config.topics = drill.topics;
  drill.await_copy();
  drill.source.delete_topic(scratch);
  drill.create_topic(scratch);
  drill.process();
  drill.require_alarm("diverged");

  std::erase(drill.topics, scratch);
  drill.path.config.topics = drill.topics;
  drill.mirror.reset();
  if (drill.world.one_in(2)) drill.path.config.exclude = {scratch};
  for (auto* cluster : {&drill.source, &drill.standby}) {
    if (!drill.world.one_in(3) && (cluster == &drill.source || !drill.path.config.exclude.empty())) continue;
    drill.excuse_last_copies(*cluster, scratch, because::deleted);
    cluster->delete_topic(scratch);
  }
  drill.fail_over_when_ready();
}

void deselect_output(Drill& drill) {
  drill.await_copy();
  drill.path.config.topics = {drill.input.topic};
  drill.mirror = start_mirror(drill.world, drill.path);
  drill.process();
  // Not require_alarm(), because `verify` compares only the selected topics.
  drill.world.run_for(37s);
  require(drill.audit().status().reasons.contains("deselected"), "status overlooks a deselected topic");
  require(drill.metric("mirror_failover_ready") == 0, "failover_ready is 1 beside a deselected topic");
  if (drill.world.one_in(2)) return drill.recover();
  const auto outcome = drill.lose_source_and_fail_over(drill.path);
  require(has_words(outcome.error, drill.output.topic), "a failover overlooks a deselected topic: " + outcome.text());
}

void run_long_transactions(Drill& drill) {
  drill.create_topic(sink_topic);
  drill.source.transaction_timeouts[Drill::group] = 15min;
  drill.await_copy();
  drill.require_healthy();
  require_ready_beside_sink(drill);
  if (drill.world.one_in(2)) return drill.fail_over_when_ready();

  write_as_sink(drill);
  drill.process();
  drill.world.run_for(5min);
  drill.require_alarm("open_transaction");
  drill.recover();
}

}  // namespace standby
