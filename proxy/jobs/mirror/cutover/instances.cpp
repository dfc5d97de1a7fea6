#include "proxy/jobs/mirror/cutover/instances.hpp"

#include "config/patterns.hpp"

#include <fmt/format.h>
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy::cutover {
namespace {

bool may_copy(const kafka::GroupMember& member, const SelectedTopic& topic) {
  return !member.topics || member.topics->contains(topic.name);
}

}  // namespace

Async<> StandIn::start_if_needed(const Topics& topics) {
  if (mirror_) {
    for (const auto& [partition, status] : mirror_().partitions)
      if (status.state == PartitionStatus::State::stopped)
        throw FatalError(to_string(partition) + " cannot be copied: " + status.explanation());
    co_return;
  }
  if (!start_) co_return;
  const auto members = co_await clusters_.source.members(clusters_.group);
  const auto has_instance = [&](const SelectedTopic& topic) {
    return std::ranges::any_of(members, [&](const auto& member) { return may_copy(member, topic); });
  };
  if (std::ranges::all_of(topics, has_instance)) co_return;
  log::info("no mirror is running for some topics, so this command copies their records");
  start(topics, false);
}

Async<> StandIn::copy_once(const Run& run, const Topics& topics) {
  start(topics, true);
  while (mirror_().outcome == MirrorOutcome::running) {
    run.check_signals();
    co_await clusters_.scheduler.sleep(std::chrono::milliseconds(100));
  }
  const auto status = mirror_();
  if (status.outcome == MirrorOutcome::failed || status.refused_topics > 0)
    throw FatalError("copying failed: the log has the reasons");
}

void StandIn::start(const Topics& topics, bool is_once) {
  auto config = clusters_.config;
  auto options = clusters_.options("");
  for (const auto& topic : topics) {  // a mirror that starts replaces the recorded options
    const auto record = clusters_.records.find(topic.destination_name);
    if (!record) continue;
    options.add(record->mirror);
    if (record->mirror.accepts_open_copy)
      config.accepted.insert(fmt::format("{}:{}", admission::found::open_copy.code, topic.name));
  }
  config.groups = options.groups;
  config.has_default_groups = false;
  if (!is_once) config.linger = {};
  config.role = is_once ? config::Mirror::Role::refill : config::Mirror::Role::drain;
  config.start = {};  // `reverse` copies everything that it has deleted
  // A command line does not say what the mirror's was. A topic that is filled anew risks only time.
  config.pipelining = config.pipelining && (config.is_from_file() || is_once);
  config.topics.clear();
  for (const auto& topic : topics) {
    // An exact name would tell a reversed mirror that its user wants other sites' records in that topic.
    const bool stays_pattern = !is_once && config.is_reversed && !is_named(clusters_.config, topic);
    const auto name = config::escape_dots(topic.name);
    config.topics.push_back(stays_pattern ? "(" + name + ")" : name);
  }
  mirror_ = start_(std::move(config), is_once);
}

}  // namespace proxy::cutover
