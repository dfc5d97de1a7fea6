#include "proxy/jobs/mirror/lifecycle/groups.hpp"

#include <ranges>

#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {
namespace {

using kafka::Code;

// A group whose members do not tell their topics counts for those that it has offsets for.
Async<> note_topics(kafka::Client& client, kafka::Group group, const std::set<std::string>& topics,
                    ActiveGroups& active) {
  try {
    auto subscription = co_await client.subscription(group);
    if (!subscription.is_complete) {
      const auto offsets = co_await client.group_offsets(group);
      for (const auto& entry : *offsets) subscription.topics.insert(entry.first.topic);
    }
    for (const auto& topic : topics)
      if (subscription.topics.contains(topic) || matches(subscription.patterns, topic))
        active.by_topic[topic].insert(group.id);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    active.unchecked.push_back("cannot tell whether group " + group.id + " is active: " + error.what());
  }
}

}  // namespace

Async<bool> may_have_groups(kafka::Client& client) {
  try {
    co_await client.topic("__consumer_offsets", kafka::Freshness::refreshed);
  } catch (const kafka::Error& error) {
    co_return error.code() != Code::unknown_topic_or_partition;
  }
  co_return true;
}

std::vector<std::string> groups_for(const config::Mirror& command, const TopicRecord::MirrorOptions& recorded) {
  const bool is_recorded = !recorded.groups.empty() || recorded.skips_groups;
  return command.has_default_groups && is_recorded ? recorded.groups : command.groups;
}

std::vector<std::string> ActiveGroups::all() const {
  std::set<std::string> groups;
  for (const auto& entry : by_topic) groups.insert_range(entry.second);
  return std::ranges::to<std::vector>(groups);
}

Async<ActiveGroups> find_active_groups(kafka::Client& client, std::set<std::string> topics, std::string mirror_group) {
  const auto listing = co_await client.list_groups();
  if (!listing.errors.empty()) throw kafka::Error(listing.errors.front());
  ActiveGroups active;
  std::list<Async<>> pending;
  for (const auto& group : listing.groups)
    if (!group.is_empty && group.id != mirror_group && !group.id.starts_with(mirror_group_prefix))
      pending.push_back(note_topics(client, group, topics, active));
  for (auto& request : pending) co_await request;
  co_return active;
}

}  // namespace proxy
