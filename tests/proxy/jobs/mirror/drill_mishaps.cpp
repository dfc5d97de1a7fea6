#include "tests/proxy/jobs/mirror/drill.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

void create_at_standby(Drill& drill, const std::string& topic, const kafka::Configs& configs = {}) {
  drill.standby.create_topic(topic, 1, drill.standby.options().default_replication_factor, configs);
}

void require_refusal(Drill& drill, const Route& path) {
  require(drill.world.copy_once(path) != 0, "--once succeeds without a copy");
  const CopyAudit audit(drill.world, path, drill.topics);
  require(!audit.status().is_ready() && audit.verify() != 0, "a refused mirror has copied");
}

// The group's last output lies behind an open transaction.
void hold_offsets(Drill& drill) {
  drill.await_copy();
  drill.source.produce_in_transaction("User:admin", Drill::group, drill.output,
                                      {{drill.world.clock.timestamp(), "open", "v"}});
  drill.process();
}

bool is_group_synced(const Drill& drill) {
  return drill.standby.committed(Drill::group, drill.input) == drill.source.committed(Drill::group, drill.input);
}

void mistype_pattern(Drill& drill) {
  drill.path.config.topics = {"dril-.*"};
  require_refusal(drill, drill.path);
  drill.require_alarm("unmatched");
  drill.recover();
}

void advertise_localhost(Drill& drill) {
  World::with_localhost(drill.world.one_in(2) ? drill.source : drill.standby,
                        [&] { require_refusal(drill, drill.path); });
  drill.recover();
}

void use_one_image(Drill& drill) {
  auto path = drill.path;
  path.to = &drill.world.add({.name = "twin", .id = drill.source.id()});
  require_refusal(drill, path);
}

void use_applications_group(Drill& drill) {
  auto path = drill.path;
  path.config.group = Drill::group;
  drill.source.commit(Drill::group, drill.input, 1);
  require_refusal(drill, path);
  require(drill.source.committed(Drill::group, drill.input) == 1, "a mirror has moved an application's offset");
  drill.recover();
}

void let_consumer_create_topic(Drill& drill) {
  drill.source.add_partitions(drill.input.topic, 2);
  drill.write(drill.source, {drill.input.topic, 1});
  create_at_standby(drill, drill.input.topic);
  drill.require_alarm("unrecorded");
  drill.recover();
}

void follow_other_tool(Drill& drill) {
  create_at_standby(drill, drill.output.topic);
  drill.write(drill.standby, drill.output);
  require_refusal(drill, drill.path);
  drill.require_alarm("diverged");
  drill.recover();
}

void match_schemas(Drill& drill) {
  const kafka::Configs compacted{{"cleanup.policy", "compact"}};
  drill.create_topic("_schemas", compacted);
  create_at_standby(drill, "_schemas", compacted);
  drill.write(drill.standby, {"_schemas", 0});
  drill.path.config.topics.emplace_back("_s.*");
  drill.start_mirror();
  drill.require_alarm("diverged");
  drill.recover();
}

void change_file(Drill& drill) {
  drill.await_copy();
  const auto forgotten = std::move(drill.mirror);
  drill.path.config.name += "-copy";
  drill.path.config.start.kind = config::Start::Kind::latest;
  drill.path.config.pipelining = false;
  drill.start_mirror();
  drill.process();
  drill.recover();
  require(has_all_records(drill.source, drill.standby, drill.input.topic), "a changed `start` has cost records");
}

void stop_mirror(Drill& drill) {
  drill.await_copy();
  drill.mirror.reset();
  drill.process();
  drill.source.add_partitions(drill.output.topic, 2);
  drill.create_topic("drill-new");
  drill.world.run_for(15s);
  drill.require_alarm("not_running");
  drill.recover();
}

void write_at_copy(Drill& drill) {
  drill.await_copy();
  drill.write(drill.standby, drill.output);
  drill.process();
  drill.require_alarm("diverged");
  drill.recover();
}

void delete_at_copy(Drill& drill) {
  drill.await_copy();
  drill.standby.delete_records(drill.output, 1);
  drill.require_alarm("records_deleted");
  drill.recover();
}

void commit_at_copy(Drill& drill) {
  drill.write(drill.source, drill.input);
  drill.await_copy();
  drill.standby.commit(Drill::group, drill.input, drill.standby.log_end(drill.input));
  drill.require_alarm("group_ahead");
  if (drill.world.one_in(2)) return drill.recover();
  const auto outcome = drill.lose_source_and_fail_over(drill.path);
  require(outcome.exit_code == 1 && has_words(outcome.error, Drill::group),
          "a failover overlooks a group that is ahead");
}

void expire_groups(Drill& drill) {
  drill.await_copy();
  drill.mirror.reset();
  drill.world.run_for(15s);
  drill.source.delete_group(drill.path.config.group);
  drill.standby.delete_group(Drill::group);
  drill.require_alarm("group_behind");
  drill.recover();
}

void stop_broker(Drill& drill) {
  drill.await_copy();
  const auto replicas = drill.standby.replicas(drill.output);
  if (replicas.size() == drill.standby.nodes().size()) return drill.recover();
  for (const auto node : replicas) drill.standby.stop_broker(node);
  drill.process();
  drill.world.clock.skip_dates(1h);
  drill.world.run_for(20s);
  require(!drill.audit().status().is_ready() && drill.metric("mirror_failover_ready") == 0,
          "a partition without a leader is Ready");
  drill.standby.start();
  drill.world.run_for(15s);
  drill.recover();
}

void lose_link_for_a_week(Drill& drill) {
  drill.await_copy();
  drill.process();
  drill.source.stop();
  drill.world.clock.skip_dates(std::chrono::weeks(1));
  drill.require_alarm("source_unreachable");
  drill.recover();
}

void reuse_address(Drill& drill) {
  drill.await_copy();
  drill.process();
  drill.world.with_stranger_at(drill.standby, [&] { drill.require_alarm("missing"); });
  drill.await_copy();
  drill.recover();
}

void mirror_from_afar(Drill& drill) {
  drill.world.network.latency_min = drill.world.network.latency_max = 300ms;
  drill.await_copy();
  drill.recover();
}

void lower_message_size(Drill& drill) {
  drill.await_copy();
  drill.standby.alter_config(drill.output.topic, {{{"max.message.bytes", "2000"}}});
  drill.standby.topic_policy = [](const std::string&, const kafka::Configs& configs) {
    return configs.contains("max.message.bytes") ? std::optional<std::string>("max.message.bytes is fixed")
                                                 : std::nullopt;
  };
  drill.write(drill.source, drill.output, 5000);
  drill.require_alarm("blocked");
  drill.standby.topic_policy = nullptr;
  drill.standby.alter_config(drill.output.topic, {{}, {"max.message.bytes"}});
  drill.await_copy();
  drill.recover();
}

void forget_promotion(Drill& drill) {
  drill.await_copy();
  require(drill.world.run(Verb::prepare, drill.path).exit_code == 0, "promote --prepare fails");
  drill.require_alarm("unfinished_command");
  drill.recover();
}

void start_late(Drill& drill) {
  drill.source.commit(Drill::group, drill.input, 0);
  drill.path.config.start.kind = config::Start::Kind::latest;
  drill.forget_outputs();
  drill.start_mirror();
  drill.world.run_for(45s);
  require(drill.audit().status().reasons.contains("group_before_start"), "status overlooks a group before the start");
  require(drill.metric("mirror_failover_ready") == 0, "the metric differs from status");
  drill.recover();
}

void recreate_scratch_topic(Drill& drill) {
  drill.create_topic("drill-scratch");
  drill.await_copy();
  drill.source.delete_topic("drill-scratch");
  drill.create_topic("drill-scratch");
  drill.process();
  drill.require_alarm("diverged");
  require(!is_group_synced(drill), "the group has overtaken a stopped partition");
  drill.recover();
}

void start_group_during_hold(Drill& drill) {
  hold_offsets(drill);
  const auto offset = drill.source.log_end(drill.input);
  drill.source.commit("drill-new", drill.input, offset);
  drill.require_alarm("group_behind");
  const auto synced = drill.standby.committed("drill-new", drill.input);
  require(synced < 0 || synced == offset, "the new group is at the log start");
  require(!drill.skips_input(), "an offset has overtaken its output");
  drill.recover();
}

void time_out_and_lose_source(Drill& drill) {
  hold_offsets(drill);
  auto promotion = start_command(drill.world, Verb::promote, drill.path);
  drill.world.run_for(30s);
  promotion.reset();
  const auto outcome = drill.lose_source_and_fail_over(drill.path);
  require(outcome.exit_code == 0, "a failover after an unfinished promotion fails: " + outcome.text());
  require(!is_group_synced(drill), "the failover has skipped input");
}

// Whatever keeps the output from the standby, and whichever command was tried: an input is skipped only with a warning.
void lose_source_during_hold(Drill& drill) {
  auto& world = drill.world;
  if (world.one_in(2)) drill.path.config.offset_hold = std::chrono::seconds(1 + world.draw(40));
  drill.create_topic("drill-scratch");
  const auto second = world.one_in(2) ? start_mirror(world, drill.path) : nullptr;
  drill.await_copy();
  bool has_foreign_output = false;  // it takes the offset of a record, which then seems to have arrived
  bool has_moved_input = false;     // a wave's final offsets wait for other topics only briefly, and say so
  for (int step = 0; step < 4; ++step) {
    switch (world.draw(6)) {
      case 0: {
        const auto written = world.one_in(2) ? drill.output : TopicPartition{"drill-scratch", 0};
        has_foreign_output = has_foreign_output || written == drill.output;
        drill.write(drill.standby, written);
        break;
      }
      case 1:
        drill.source.produce_in_transaction("User:admin", Drill::group, drill.output,
                                            {{world.clock.timestamp(), "open", "v"}});
        break;
      case 2:
        if (drill.source.has_open_transaction(Drill::group)) drill.source.end_transaction(Drill::group, false);
        break;
      case 3: drill.mirror = world.one_in(2) ? start_mirror(world, drill.path) : nullptr; break;
      default: {
        const bool is_wave = world.one_in(2);
        const auto path = is_wave ? drill.path_of(drill.input.topic) : drill.path;
        auto promotion = start_command(world, Verb::prepare, path);
        world.run_for(world.clock.between(0s, 40s));
        has_moved_input = has_moved_input || (is_wave && drill.skips_input());
        promotion.reset();
        require(world.run(Verb::cancel, path).exit_code == 0, "a promotion cannot be cancelled");
        world.run_for(3s);
      }
    }
    drill.process();
    world.run_for(world.clock.between(0s, 30s));
    if (world.one_in(2) && drill.audit().status().is_ready())
      require(!drill.skips_input(), "Ready, but a failover would skip input");
  }
  const auto outcome = drill.lose_source_and_fail_over(drill.path);
  if (!drill.skips_input()) return;
  require(drill.path.config.offset_hold < config::unbounded_hold || has_foreign_output || has_moved_input,
          "an offset has overtaken its output with the default hold");
  ++world.counts["failovers that name an overtaken topic"];
  const auto names_output = [&](const proxy::Finding& one) {
    return std::string_view(one.type->code) == "overtaken" && one.subjects.contains(drill.output.topic);
  };
  require(std::ranges::any_of(outcome.report.findings.all(), names_output),
          "a failover does not name the overtaken topic: " + outcome.text());
}

void recreate_former_source(Drill& drill) {
  auto& world = drill.world;
  drill.await_copy();
  require(world.run(Verb::promote, drill.path).exit_code == 0, "the drill's promotion fails");
  drill.mirror.reset();
  auto back = drill.path;
  std::swap(back.from, back.to);
  back.config.source = drill.standby.config();
  drill.source.delete_topic(drill.output.topic);
  drill.source.create_topic(drill.output.topic, 1, drill.source.options().default_replication_factor);
  back.config.topics = {drill.input.topic};
  require(world.run(Verb::reverse, back).exit_code == 0, "the drill's reversal fails");
  back.config.topics = {Drill::pattern};
  const auto mirror = start_mirror(world, back);
  world.run_for(30s);
  const auto difference = CopyAudit(world, back, drill.topics).difference();
  require(!world.status(back).is_ready() || difference.empty(), "Ready, but " + difference);
}

void aim_at_emptied_topic(Drill& drill) {
  create_at_standby(drill, drill.output.topic);
  drill.write(drill.standby, drill.output);
  for (auto* cluster : {&drill.source, &drill.standby})
    cluster->delete_records(drill.output, cluster->log_end(drill.output));
  drill.process();
  const auto exit_code = drill.world.copy_once(drill.path);
  require(exit_code != 0 && drill.standby.read(drill.output).empty(), "it has got foreign records");
}

void mirror_many_topics(Drill& drill) {
  for (int i = 0; i < 1000; ++i) {
    const auto name = "drill-" + std::to_string(i);
    drill.create_topic(name);
    drill.source.commit(name, {name, 0}, 1);
  }
  drill.recover();
}

}  // namespace

void run_drill(World& world, Cluster& source, Cluster& standby, std::uint64_t number) {
  using Mishap = std::pair<const char*, void (*)(Drill&)>;
  constexpr Mishap rare{"1,000 topics and groups", mirror_many_topics};
  constexpr Mishap frequent{"the source is lost after holds and cancelled commands", lose_source_during_hold};
  constexpr Mishap waves{"the topics move in waves", move_in_waves};
  constexpr Mishap mishaps[] = {
      {"a typo", mistype_pattern},
      {"brokers advertise localhost", advertise_localhost},
      {"one cluster id twice", use_one_image},
      {"an application's group", use_applications_group},
      {"a consumer has created the topic", let_consumer_create_topic},
      {"another tool has filled the topic", follow_other_tool},
      {"a pattern matches _schemas", match_schemas},
      {"the file is changed and copied", change_file},
      {"the mirror is stopped while topics grow", stop_mirror},
      {"a producer writes to the copy", write_at_copy},
      {"records are deleted from the copy", delete_at_copy},
      {"a consumer commits at the standby", commit_at_copy},
      {"groups expire", expire_groups},
      {"a broker is down for an hour", stop_broker},
      {"a week's outage", lose_link_for_a_week},
      {"another cluster at the address", reuse_address},
      {"300 ms in either direction", mirror_from_afar},
      {"a stricter limit", lower_message_size},
      {"a promotion stays prepared", forget_promotion},
      {"a group is before a late start", start_late},
      {"an unrelated topic is recreated", recreate_scratch_topic},
      {"a group starts during a hold", start_group_during_hold},
      {"a promotion times out, and the source is lost", time_out_and_lose_source},
      {"the former source is recreated", recreate_former_source},
      {"a mirror is aimed at an emptied live topic", aim_at_emptied_topic},
      {"a failover test is forgotten", forget_failover_test},
      {"a recreated topic leaves the selection", deselect_recreated_topic},
      {"the output leaves the selection", deselect_output},
      {"a sink has long transactions", run_long_transactions},
  };
  const auto turn = number - number / 7;  // without the turns of the frequent one
  const auto& [name, cause] = number % 600 == 0 ? rare
                              : number % 7 == 0 ? frequent
                              : number % 7 == 3 ? waves
                                                : mishaps[turn % std::size(mishaps)];
  world.happen(std::string("mishap: ") + name);
  Drill drill(world, source, standby);
  cause(drill);
  drill.require_true_offsets();
}

}  // namespace standby
