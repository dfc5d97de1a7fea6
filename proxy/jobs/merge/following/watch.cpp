#include "proxy/jobs/merge/following/watch.hpp"

#include <ranges>

#include "proxy/jobs/merge/following/reader.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::following {
namespace {

using namespace std::chrono_literals;

// A topic that has lost its ACLs still gets an application's output, so it holds the groups back like any backlog.
std::set<std::string> merged_topics(const MergedTopics& topics) {
  std::set<std::string> names;
  for (const auto& [name, topic] : topics.topics())
    if (!topic.is_left_out()) names.insert(name);
  for (const auto& finding : topics.unlisted().findings())
    if (finding.is(merge_found::topic_unreadable) && finding.severity == Severity::problem)
      names.insert_range(finding.subjects);
  return names;
}

}  // namespace

Async<const Reading*> GroupWatch::run_round(const MergedTopics& topics) {
  const auto began_at = clusters_.scheduler.now();
  auto listing = co_await list_selected_groups(clusters_);
  // A group is missing from the listing while its coordinator moves.
  listing.groups.insert_range(std::views::keys(groups_));
  const Reading* result = &reading_;
  auto reason = listing.error.empty() ? "" : "some groups may be unlisted: " + listing.error;
  try {
    co_await read(topics, std::move(listing.groups));
  } catch (const kafka::Error& error) {
    result = nullptr;
    reason = std::string("the groups cannot be read: ") + error.what();
    for (auto& entry : groups_) note_unread(entry.second, {});
  }
  if (reason.empty())
    failure_.reset();
  else
    failure_ = Failure{std::move(reason), failure_ ? failure_->since : began_at};
  co_return result;
}

Async<> GroupWatch::read(const MergedTopics& topics, GroupNames names) {
  reading_ = co_await read_round(clusters_, merged_topics(topics), std::move(names));
  if (const auto awaited = release_.advance(reading_); !awaited.empty()) {
    awaited_ = to_string(awaited.front());
    awaited_at_ = reading_.began_at;
    if (co_await waits_for_transaction(clusters_, reading_, awaited)) transaction_at_ = reading_.began_at;
  }
  std::erase_if(groups_, [this](const auto& entry) { return !reading_.groups.contains(entry.first); });
  for (const auto& entry : reading_.groups) update(groups_[entry.first], entry.second);
  std::vector<Async<>> pending;
  for (auto& [name, group] : groups_)
    if (!group.foreign_topics.empty() && !group.lags.empty()) pending.push_back(excuse_if_moved(name, group));
  for (auto& one : pending) co_await one;
}

// Once its application runs at the destination, the offsets that the group has left at the source are not due there.
Async<> GroupWatch::excuse_if_moved(std::string name, Group& group) {
  try {
    const auto description = co_await clusters_.destination.describe_group({std::move(name)});
    if (description.members.empty()) co_return;
    group.lags.clear();
    group.unreached.clear();
  } catch (const kafka::Error& error) {
    log::debug(error.what());  // it stays behind
  }
}

void GroupWatch::note_unread(Group& group, std::vector<Lag> lags) const {
  group.lags = std::move(lags);
  if (group.unreached.empty())
    group.unreached.push_back({clusters_.scheduler.now(), std::make_shared<kafka::GroupOffsets>()});
}

void GroupWatch::update(Group& group, const GroupFacts& facts) const {
  if (!facts.error.empty()) return note_unread(group, {{"", Cause::unreadable, facts.error}});
  std::map<std::string, std::vector<GroupPartition>> by_topic;
  group.foreign_topics.clear();
  group.other_topics = facts.other_topics;
  group.lag_offsets = 0;
  for (const auto& name : facts.topics) {
    const auto& topic = reading_.topics.at(name);
    const auto& partitions = by_topic[name] = group_partitions(facts, name, topic);
    if (topic.error.empty() && has_foreign_commit(topic, partitions)) group.foreign_topics.insert(name);
    for (const auto& one : partitions)
      group.lag_offsets += std::max<std::int64_t>(one.at_source - one.followed.value_or(0), 0);
  }
  // The readings that are kept span more than the limit, and the oldest one stays.
  constexpr std::size_t noted_max = 8;
  constexpr auto noted_interval = 5s;
  auto& unreached = group.unreached;
  const bool is_due = unreached.empty() || unreached.back().at + noted_interval <= reading_.began_at;
  if (is_due && unreached.size() == noted_max) unreached.erase(unreached.begin() + 1);
  unreached.push_back({reading_.began_at, facts.at_source});
  for (group.lags.clear(); !unreached.empty(); unreached.erase(unreached.begin())) {
    for (const auto& [name, partitions] : by_topic) {
      const auto& topic = reading_.topics.at(name);
      const auto noted = source_offsets(*unreached.front().offsets, name, topic.ends, partitions.size());
      const auto cause = topic.error.empty() ? judge(topic, partitions, noted) : Cause::unreadable;
      if (cause != Cause::none) group.lags.push_back({name, cause, topic.error});
    }
    if (!group.lags.empty()) break;
  }
  if (!is_due && unreached.size() > 1) unreached.pop_back();
}

void GroupWatch::note_refusal(const std::string& group, std::string refusal) {
  if (const auto found = groups_.find(group); found != groups_.end()) found->second.refusal = std::move(refusal);
}

// A group needs a few rounds after the end of a wait, and keeps that wait as its cause meanwhile.
Lag GroupWatch::explained(Lag lag, const Group& group) const {
  if (lag.cause > Cause::uncommitted) return lag;
  if (!group.refusal.empty()) return {lag.topic, Cause::uncommitted, group.refusal};
  if (lag.cause == Cause::uncommitted) return lag;
  const auto recently = reading_.began_at - 10s;
  lag.is_for_transaction = transaction_at_ > recently;
  if (!lag.is_for_transaction && awaited_at_ > recently) lag.detail = awaited_;
  return lag;
}

GroupNames GroupWatch::groups_behind(Scheduler::Time noted_by) const {
  GroupNames names;
  for (const auto& [name, group] : groups_)
    if (group.is_behind(noted_by)) names.insert(name);
  return names;
}

GroupReport GroupWatch::report(Scheduler::Time noted_by) const {
  using State = FollowingGroup::State;
  const auto& scheduler = clusters_.scheduler;
  GroupReport report;
  std::map<Lag, GroupNames> behind;
  std::map<std::string, GroupNames> foreign;
  std::map<std::set<std::string>, GroupNames> with_other_topics;
  for (const auto& [name, group] : groups_) {
    auto& status = report.groups.emplace_back(
        FollowingGroup{name, group.foreign_topics.empty() ? State::following : State::not_followed, group.lag_offsets});
    for (const auto& topic : group.foreign_topics) foreign[topic].insert(name);
    if (!group.other_topics.empty()) with_other_topics[group.other_topics].insert(name);
    if (!group.unreached.empty())
      status.differs_since = scheduler.timestamp() - (scheduler.now() - group.unreached.front().at) / 1ms;
    if (!group.is_behind(noted_by)) continue;
    if (group.lags.empty()) status.state = State::behind;  // by the failure of the round
    for (const auto& one : group.lags) {
      const auto lag = explained(one, group);
      behind[lag].insert(name);
      if (status.state == State::behind) continue;
      status.state = lag.is_for_transaction ? State::waiting : State::behind;
      status.problem = reason_of(lag);
    }
  }
  const auto& merge = clusters_.config;
  for (const auto& [lag, names] : behind) report.findings.push_back(behind_finding(merge, lag, names));
  for (const auto& [topic, names] : foreign) report.findings.push_back(foreign_commit_finding(merge, topic, names));
  for (const auto& [topics, names] : with_other_topics) report.findings.push_back(other_topics_finding(topics, names));
  for (const auto& pattern : merge.groups) {
    const std::vector patterns{pattern};
    if (!failure_ && std::ranges::none_of(groups_, [&](const auto& entry) { return matches(patterns, entry.first); }))
      report.findings.push_back(no_groups_finding(pattern));
  }
  return report;
}

}  // namespace proxy::following
