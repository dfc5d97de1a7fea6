#include "proxy/jobs/merge/groups/group_move.hpp"
#include <fmt/format.h>

#include <ranges>

#include "config/patterns.hpp"
#include "proxy/base/log.hpp"

namespace proxy::group_move {
namespace {

// A listing leaves out the groups that may not be described, so only a request that names one shows the reason.
std::set<std::string> literal_names(const Request& request) {
  std::set<std::string> names;
  for (const auto& pattern : request.groups) {
    if (auto name = config::as_topic_name(pattern))
      names.insert(std::move(*name));
    else if (pattern.find_first_of("\\^$|?*+()[]{}") == std::string::npos)
      names.insert(pattern);
  }
  return names;
}

// A consumer that assigns its partitions itself is no member, and shows only by its commits.
std::string activity_of(const GroupState& before, const GroupState& now) {
  if (now.members > 0) return fmt::format("it has {} member{}", now.members, now.members == 1 ? "" : "s");
  if (now.has_pending_offsets) return "an open transaction has offsets for it";
  const auto is_its_own = [&](const auto& entry) {
    return !now.stamps.contains(entry.first) && before.offset(entry.first) != entry.second;
  };
  const bool has_committed = now.offsets.size() < before.offsets.size() || std::ranges::any_of(now.offsets, is_its_own);
  return has_committed ? "it has committed during this command" : "";
}

}  // namespace

void refuse_unsearched(const MoveSearch& search, std::vector<MovingGroup>& groups) {
  for (auto& group : groups) {
    for (const auto& input : group.inputs)
      if (const auto& topic = input.partition.to.topic; !search.hub_topic(topic).failure.empty())
        group.plan.refuse(refused::not_checked, fmt::format("topic {}: {}", topic, search.hub_topic(topic).failure));
    if (group.plan.findings.has(refused::not_checked)) group.inputs.clear();
  }
}

Async<> GroupMove::plan() {
  for (const auto& name : literal_names(request_)) groups_.push_back({{name}});
  try {
    co_await open_sources();
    co_await read_groups();
    co_await await_merges();
    MoveSearch search(sources_, request_.timeout);
    co_await search.note_ends();
    refuse_unsearched(search, groups_);
    co_await (is_back() ? plan_back(search, groups_) : plan_to_hub(search, groups_));
  } catch (const std::runtime_error& error) {
    if (groups_.empty()) throw;
    for (auto& group : groups_) group.plan.refuse(refused::not_checked, error.what());
  }
}

std::vector<GroupPlan> GroupMove::plans() const {
  return groups_ | std::views::transform(&MovingGroup::plan) | std::ranges::to<std::vector>();
}

Async<> GroupMove::open_sources() {
  std::list<Async<Source>> pending;
  for (const auto& merge : merges_) pending.push_back(open_source(merge));
  for (auto& opening : pending) {
    const auto& merge = merges_[sources_.size()];
    try {
      auto source = co_await opening;
      if (merge.destination.metadata().cluster_id != hub().metadata().cluster_id)
        throw BlockedError(
            "it has another destination than the first merge: use a file with the merges of one destination");
      sources_.push_back(std::move(source));
    } catch (const std::runtime_error& error) {
      if (merges_.size() == 1) throw;
      throw std::runtime_error(fmt::format("merge {}: {}", merge.config.name, error.what()));
    }
  }
}

// ---- The groups

Async<> GroupMove::list_groups() {
  std::vector<Async<GroupTypes>> pending;
  pending.reserve(merges_.size() + 1);
  for (const auto& merge : merges_) pending.push_back(list_group_types(merge.source));
  pending.push_back(list_group_types(hub()));
  listed_ = co_await gather(std::move(pending));
}

Async<GroupStates> GroupMove::read_states(std::string group) {
  auto at_hub = read_group_state(hub(), listed_.back(), group);
  std::vector<Async<GroupState>> pending;
  pending.reserve(merges_.size());
  for (const auto& merge : merges_) pending.push_back(read_group_state(merge.source, listed_[pending.size()], group));
  GroupStates states;
  states.at_sources = co_await gather(std::move(pending));
  states.at_hub = co_await at_hub;
  co_return states;
}

std::set<std::string> GroupMove::topics_read(const GroupStates& states, std::size_t source) const {
  std::set<std::string> topics;
  if (states.at_sources.empty() || states.at_hub.is_mirrorpids || states.at_sources[source].is_mirrorpids)
    return topics;
  for (const auto& topic : sources_[source].selection.topics)
    if (is_back() ? states.at_hub.reads(sources_[source].clusters->destination_of(topic.name))
                  : states.at_sources[source].reads(topic.name))
      topics.insert(topic.name);
  return topics;
}

Async<> GroupMove::read_groups() {
  co_await list_groups();
  const auto named = literal_names(request_);
  auto names = named;
  for (const auto& types : is_back() ? std::span(listed_).last(1) : std::span(listed_).first(merges_.size()))
    for (const auto& entry : types)
      if (!entry.first.starts_with("mirrorpid-") && matches(request_.groups, entry.first)) names.insert(entry.first);
  groups_.clear();
  for (const auto& name : names) groups_.push_back({{name}});
  std::list<Async<>> pending;
  for (auto& group : groups_) pending.push_back(read_group(group));
  for (auto& one : pending) co_await one;
  std::erase_if(groups_, [&](const MovingGroup& one) {
    return one.plan.findings.has(refused::no_offsets) && !named.contains(one.plan.group);
  });
}

Async<> GroupMove::read_group(MovingGroup& group) {
  auto& plan = group.plan;
  try {
    group.states = co_await read_states(plan.group);
    std::set<std::string> moved;
    for (std::size_t index = 0; index < sources_.size(); ++index) {
      const auto& origin = is_back() ? group.states.at_hub : group.states.at_sources[index];
      for (const auto& entry : origin.offsets) plan.other_topics.insert(entry.first.topic);
      const auto topics = topics_read(group.states, index);
      if (topics.empty()) continue;
      for (const auto& topic : topics)
        moved.insert(is_back() ? sources_[index].clusters->destination_of(topic) : topic);
      // Otherwise a dry run would pass, or the group would move back to only some of its sources.
      auto& target = is_back() ? merges_[index].source : hub();
      co_await target.retry([&](kafka::Freshness) { return target.probe_group(plan.group, kafka::Permission::read); });
    }
    std::erase_if(plan.other_topics, [&](const std::string& topic) { return moved.contains(topic); });
    if (moved.empty())
      plan.refuse(refused::no_offsets,
                  fmt::format("no application's group of this name has offsets for the merged topics at {}",
                              is_back() ? "the destination" : "a source"));
    else
      check_activity(group, group.states);
  } catch (const std::runtime_error& error) {
    plan.refuse(refused::not_checked, error.what());
  }
}

void GroupMove::check_activity(MovingGroup& group, const GroupStates& now) const {
  const auto check = [&](const FindingType& refusal, const std::string& activity, const std::string& place) {
    if (!activity.empty())
      group.plan.refuse(refusal, fmt::format("{} at {}", activity, place),
                        "Stop the application there; a member that was killed stays until its session times out");
  };
  check(is_back() ? refused::members : refused::target_members, activity_of(group.states.at_hub, now.at_hub),
        "the destination");
  for (std::size_t index = 0; index < sources_.size(); ++index)
    if (!topics_read(group.states, index).empty() || !topics_read(now, index).empty())
      check(is_back() ? refused::target_members : refused::members,
            activity_of(group.states.at_sources[index], now.at_sources[index]),
            "source " + sources_[index].clusters->source_id);
}

// ---- The merges

void GroupMove::find_inputs(MovingGroup& group) const {
  group.inputs.clear();
  for (std::size_t index = 0; index < sources_.size(); ++index) {
    const auto& source = sources_[index];
    for (const auto& topic : topics_read(group.states, index)) {
      if (source.failures.contains(topic))
        group.plan.refuse(refused::not_checked,
                          fmt::format("{}: {}", source.place_of(topic), source.failures.at(topic)));
      else
        for (const auto& partition : source.partitions.at(topic))
          group.inputs.push_back({source, partition, group.states.at_sources[index].offset(partition.from)});
    }
  }
  for (const auto& input : group.inputs)
    if (input.committed > input.partition.end)
      group.plan.refuse(refused::not_checked,
                        fmt::format("the group is at offset {} of {}, which ends at {}", input.offset(), input.name(),
                                    input.partition.end),
                        "Reset its offset there");
  if (group.plan.findings.has(refused::not_checked)) group.inputs.clear();
}

// Records that a group has read, and that are merged after the move, would be read again.
Async<> GroupMove::await_merges() {
  using namespace std::chrono_literals;
  auto& scheduler = hub().scheduler();
  const auto deadline = scheduler.now() + request_.timeout;
  for (int round = 0;; ++round) {
    std::list<Async<>> surveys;
    for (std::size_t index = 0; index < sources_.size(); ++index) {
      std::set<std::string> topics;
      for (const auto& group : groups_) topics.merge(topics_read(group.states, index));
      surveys.push_back(survey_source(sources_[index], std::move(topics)));
    }
    for (auto& one : surveys) co_await one;
    std::string behind;
    for (auto& group : groups_) {
      find_inputs(group);
      if (const auto late = std::ranges::find_if(group.inputs, &Input::is_merge_behind); late != group.inputs.end())
        behind = late->name();
    }
    if (is_back() || behind.empty() || scheduler.now() >= deadline) co_return;
    if (round % 10 == 2) log::info("waiting for the merges to reach the groups' offsets", {{"behind", behind}});
    co_await scheduler.sleep(1s);
  }
}

// ---- The commits

Async<> GroupMove::commit() {
  if (std::ranges::all_of(groups_, [this](const MovingGroup& one) { return one.plan.is_refused(request_); })) co_return;
  co_await list_groups();
  std::list<Async<>> pending;
  for (auto& group : groups_)
    if (!group.plan.is_refused(request_)) pending.push_back(commit_group(group));
  for (auto& one : pending) co_await one;
}

Async<> GroupMove::commit_group(MovingGroup& group) {
  auto& plan = group.plan;
  const kafka::Group committer{plan.group};
  const kafka::SendGuard always = [] { return true; };
  std::map<std::string, kafka::GroupOffsets> commits;
  for (const auto& one : plan.offsets)
    commits[one.source_id][one.partition] = one.stamp ? commit_of(*one.stamp) : kafka::CommittedOffset{one.offset};
  try {
    const auto now = co_await read_states(plan.group);
    check_activity(group, now);
    if (plan.is_refused(request_)) co_return;
    for (const auto& entry : commits) {
      const auto source =
          std::ranges::find(sources_, entry.first, [](const Source& one) { return one.clusters->source_id; });
      auto& target = is_back() ? source->clusters->source : hub();
      const auto errors = co_await target.commit_offsets(committer, entry.second, always);
      if (!errors.empty()) throw kafka::Error(errors.begin()->second);
    }
    plan.commit = GroupPlan::Commit::done;
  } catch (const std::runtime_error& error) {
    plan.commit = GroupPlan::Commit::failed;
    plan.commit_error = error.what();
  }
}

}  // namespace proxy::group_move
