#include "tests/proxy/jobs/switching/audit.hpp"

#include "tests/proxy/jobs/world/copy_audit.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;
using standby::has_words;
using standby::require;

constexpr const char* scratch = "scratch";

Cluster& active_of(Deployment& world) {
  return *world.sites.at(world.active());
}

Cluster& standby_of(Deployment& world) {
  return *world.sites.at(1 - world.active());
}

standby::CopyAudit copies_of(Deployment& world) {
  return {world, world.instances[0]->route_from(world.active()), {topic_name, scratch}};
}

standby::Metrics metrics_of(Deployment& world) {
  standby::Metrics metrics;
  for (const auto& instance : world.instances) instance->add_metrics(metrics);
  return metrics;
}

void write_scratch(Deployment& world, Cluster& cluster, std::int32_t partition = 0) {
  require(cluster
              .produce("User:admin", {scratch, partition},
                       {{world.clock.timestamp(), std::to_string(world.clock.random()), "v"}})
              .has_value(),
          "the scratch topic refuses a record");
}

void create_scratch(Deployment& world) {
  auto& active = active_of(world);
  active.create_topic(scratch, 1, static_cast<std::int16_t>(active.options().brokers), {{"retention.ms", "-1"}});
  write_scratch(world, active);
}

void await_scratch(Deployment& world) {
  const auto is_copied = [&] { return standby::has_all_records(active_of(world), standby_of(world), scratch); };
  require(world.run_until(is_copied, 2min), "the scratch topic is not copied");
}

enum class Copying { continues, stopped };

// The copy of the scratch topic is wrong. Returns the exit code of `switch status` before the remedy.
int recopy_scratch(Deployment& world, Copying copying = Copying::stopped) {
  const standby::TopicPartition other{topic_name, 0}, written{scratch, 0};
  while (active_of(world).log_end(written) <= standby_of(world).log_end(written))
    write_scratch(world, active_of(world));
  const auto offset = active_of(world).last_stable(other);
  const auto group = "bystander-" + std::to_string(world.clock.timestamp());
  const auto is_synced = [&] { return standby_of(world).committed(group, other) == offset; };
  active_of(world).commit(group, other, offset);
  if (copying == Copying::continues)
    require(world.run_until(is_synced, 90s), "a copy that is level holds the offsets of another topic's group");
  else
    require(!world.run_until(is_synced, 20s), "a group's offset overtakes a stopped partition");
  const auto exit_code = world.command(SwitchVerb::status).exit_code;
  const auto text = copies_of(world).status().text;
  copies_of(world).verify();
  require(world.command(SwitchVerb::move, 1 - world.active()).exit_code == 3,
          "a switch to a wrong copy is not refused");
  require(has_words(text, "delete it at the destination") || has_words(text, "delete the topic at the standby"),
          "status has no remedy: " + text);
  world.happen("remedy: delete the copy");
  standby_of(world).delete_topic(scratch);
  await_scratch(world);
  require(world.run_until(is_synced, 90s), "a group's offset is still held after the remedy");
  return exit_code;
}

void delete_from_copy(Deployment& world) {
  standby_of(world).delete_records({scratch, 0}, 1);
  require(recopy_scratch(world, Copying::continues) == 3, "the standby lacks a record");
}

void write_to_copy(Deployment& world) {
  write_scratch(world, standby_of(world));
  require(recopy_scratch(world) == 3, "switch status passes with a diverged copy");
}

void recreate_topic(Deployment& world) {
  active_of(world).delete_topic(scratch);
  create_scratch(world);
  require(recopy_scratch(world) == 3, "switch status passes with the copy of a deleted topic");
}

void elect_unclean(Deployment& world) {
  active_of(world).elect_unclean({scratch, 0}, 0);
  write_scratch(world, active_of(world));
  require(recopy_scratch(world) == 3, "switch status passes with a diverged copy");
}

void alter_topic(Deployment& world) {
  auto& active = active_of(world);
  active.add_partitions(scratch, 2);
  active.alter_config(scratch, {{{"cleanup.policy", "compact"}}});
  auto nodes = active.nodes();
  std::ranges::reverse(nodes);
  active.reassign({topic_name, 0}, nodes);
  write_scratch(world, active, 1);
  await_scratch(world);
}

void stop_standby(Deployment& world) {
  standby_of(world).stop();
  write_scratch(world, active_of(world));
  world.run_for(15s);
  require(world.command(SwitchVerb::status).exit_code == 3, "switch status passes without a standby");
  copies_of(world).status();
  require(metrics_of(world).sum("switch_problem") == 2, "the metrics hide that the standby is down");
  standby_of(world).start();
  await_scratch(world);
}

void cut_off_instance(Deployment& world) {
  world.instances[1]->cut_off({&active_of(world)});
  world.run_for(10s);
  require(world.command(SwitchVerb::status).exit_code == 3, "an instance is left out");
  require(metrics_of(world).sum("switch_problem") == 1, "the metrics hide that an instance is cut off");
  world.instances[1]->cut_off({});
  require(world.recover(), "the clients do not recover");
}

void slow_links(Deployment& world) {
  auto& network = world.network;
  const auto usual_min = std::exchange(network.latency_min, 300ms),
             usual_max = std::exchange(network.latency_max, 300ms);
  world.expect_service([&] {
    write_scratch(world, active_of(world));
    await_scratch(world);
    audit_switch(world);
  });
  network.latency_min = usual_min;
  network.latency_max = usual_max;
}

void advertise_localhost(Deployment& world) {
  World::with_localhost(standby_of(world), [&] {
    require(world.command(SwitchVerb::status).exit_code != 0, "switch status passes with an unreachable standby");
    require(world.command(SwitchVerb::move, 1 - world.active()).exit_code != 0,
            "a switch to an unreachable standby succeeds");
  });
}

}  // namespace

std::string audit_switch(Deployment& world) {
  const auto command = world.begin(SwitchVerb::status);
  const auto outcome = world.finish(*command);
  const auto& view = command->overview;
  const auto& orders = *world.instances[0]->forwarding();
  const auto term = orders.view.translation->term();
  require(view.state.active == world.sites.at(orders.site)->id() && view.state.rank.term == term &&
              view.state.phase == switching::Phase::idle && view.instances.size() == 2,
          "switch status shows a wrong cluster, term, phase or number of instances");
  require(outcome.exit_code == 0, "switch status has a false alarm: " + outcome.text());
  const auto metrics = metrics_of(world);
  require(metrics.sum("switch_term") == 2 * term.value && metrics.sum("switch_phase", "idle") == 2 &&
              metrics.sum("switch_lease") == 2 && metrics.sum("switch_problem") == 0,
          "the metrics show a wrong term or phase, or a false alarm");
  require(metrics.sum("switch_groups", "unclean") ==
              2 * view.state.attempt.handover.value_or(switching::GroupTally()).unclean,
          "the metrics miscount the groups");
  ++world.counts["switch status passes"];
  return view.standby_state;
}

void audit_standby(Deployment& world) {
  copies_of(world).require_healthy([&](standby::Metrics& metrics) { metrics = metrics_of(world); });
  require(audit_switch(world) == "standby", "switch status does not show the standby");
}

void cause_mishap(Deployment& world, std::uint64_t number) {
  constexpr std::pair<const char*, void (*)(Deployment&)> mishaps[] = {
      {"records are deleted from a copy", delete_from_copy},
      {"a producer writes to a copy", write_to_copy},
      {"a topic is recreated", recreate_topic},
      {"an unclean election", elect_unclean},
      {"topics are grown, compacted and reassigned", alter_topic},
      {"the standby is down", stop_standby},
      {"an instance is cut off", cut_off_instance},
      {"300 ms in either direction", slow_links},
      {"brokers advertise localhost", advertise_localhost},
  };
  // The seed also chooses the clusters, so the order shifts in each round.
  const auto& [name, cause] = mishaps[(number + number / std::size(mishaps)) % std::size(mishaps)];
  create_scratch(world);
  await_scratch(world);
  world.happen(std::string("mishap: ") + name);
  cause(world);
}

}  // namespace switch_simulation
