#include "proxy/mirror/cutover/instances.hpp"

#include <fmt/ranges.h>

#include <boost/algorithm/string/replace.hpp>

#include "proxy/mirror/readiness/reports.hpp"

namespace proxy::cutover {
namespace {

bool may_copy(const kafka::GroupMember& member, const SelectedTopic& topic) {
  return !member.topics || member.topics->contains(topic.name);
}

}  // namespace

Async<std::set<std::string>> older_instances(kafka::Client& source, std::string group, const Topics& topics) {
  std::set<std::string> hosts;
  const auto members = co_await source.members(group);
  for (const auto& topic : topics)
    for (auto& host : proxy::older_instances(members, topic.name)) hosts.insert(std::move(host));
  co_return hosts;
}

std::string older_instances_problem(const std::set<std::string>& hosts) {
  return fmt::format("an instance of an older release ({}) mirrors these topics and would not stop. Stop or upgrade it",
                     fmt::join(hosts, ", "));
}

Async<> StandIn::start_if_needed(const Topics& topics) {
  if (mirror_) co_return;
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
  while (!mirror_->has_ended()) {
    run.check_signals();
    co_await clusters_.scheduler.sleep(std::chrono::milliseconds(100));
  }
  const auto status = mirror_->status();
  if (status.outcome == MirrorOutcome::failed || status.refused_topics > 0)
    throw FatalError("copying failed: the log has the reasons");
}

void StandIn::start(const Topics& topics, bool is_once) {
  auto config = clusters_.config;
  auto options = clusters_.options();
  for (const auto& topic : topics)  // a mirror that starts replaces the recorded options
    if (const auto record = clusters_.records.find(topic.destination_name)) options.add(record->mirror);
  config.groups = options.groups;
  config.topics.clear();
  for (const auto& topic : topics) config.topics.push_back(boost::replace_all_copy(topic.name, ".", "\\."));
  if (const auto started = mirror_.emplace(std::move(config), destination_, is_once).start(); !started)
    throw FatalError(started.error().reason);
}

}  // namespace proxy::cutover
