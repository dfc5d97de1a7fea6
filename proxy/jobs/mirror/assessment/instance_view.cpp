#include "proxy/jobs/mirror/assessment/instance_view.hpp"

#include <fmt/ranges.h>

#include <boost/json/array.hpp>

#include "proxy/jobs/copy/model/transaction_age.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"

namespace proxy {
namespace {

using Seconds = std::chrono::duration<double>;
using std::chrono::system_clock;

constexpr double behind_max = 30;  // seconds

double seconds_behind(const GroupStatus& group, system_clock::time_point now) {
  if (group.differs_since == 0) return 0;
  return std::max(0.0, Seconds(now.time_since_epoch() - std::chrono::milliseconds(group.differs_since)).count());
}

bool is_behind(const GroupStatus& group, system_clock::time_point now) {
  return seconds_behind(group, now) > behind_max && !group.waits_for_transaction;
}

// A transaction's records can be copied only when it has ended, so their lag counts from then.
bool is_behind(const PartitionStatus& partition, system_clock::time_point now) {
  if (partition.is_held) return false;  // the partition that it waits for counts
  const Seconds since_stable = now.time_since_epoch() - std::chrono::milliseconds(partition.stable_at);
  const bool is_in_transaction = partition.has_open_transaction && partition.position >= partition.source_stable;
  return std::min<Seconds>(partition.behind(now), since_stable) >
         (is_in_transaction ? Seconds(transaction_age_max) : Seconds(behind_max));
}

}  // namespace

GroupTotals::GroupTotals(const MirrorStatus& status, system_clock::time_point now) {
  for (const auto& group : status.groups) {
    const auto seconds = seconds_behind(group, now);
    behind += is_behind(group, now) ? 1 : 0;
    lag += static_cast<double>(group.lag);
    behind_seconds = std::max(behind_seconds, seconds);
  }
}

std::vector<std::string> failover_obstacles(const MirrorStatus& status, system_clock::time_point now) {
  namespace kinds = assessment::kinds;
  if (status.is_retired) return {"all topics are promoted"};
  assessment::Collector findings(assessment::Purpose::status, status.accepted);
  if (!status.trouble().empty()) findings.add(kinds::failed_check, "", status.trouble());
  const auto add = [&](const assessment::Kind& kind, auto count, const char* noun, std::string_view what) {
    if (count > 0) findings.add(kind, "", fmt::format("{} {}{} {}", count, noun, count == 1 ? " is" : "s are", what));
  };
  const auto add_unaccepted = [&](const assessment::Kind& kind, const auto& items, auto is_affected, const char* noun,
                                  std::string_view what) {
    const auto counts = [&](const auto& one) {
      return std::invoke(is_affected, one) && !is_accepted(status.accepted, kind, one.name);
    };
    add(kind, std::ranges::count_if(items, counts), noun, what);
  };
  const auto topics = [&](TopicStatus::State state) {
    return std::ranges::count(status.topics, state, &TopicStatus::state);
  };
  add(kinds::missing, topics(TopicStatus::State::starting), "topic", "starting");
  add(kinds::first_copy, topics(TopicStatus::State::seeding), "topic", "seeding");
  add(kinds::incomplete, std::ranges::count_if(status.topics, &TopicStatus::is_incomplete), "topic",
      "in the first copy");
  add(kinds::released, std::ranges::count_if(status.topics, &TopicStatus::is_released), "topic", "released");
  add_unaccepted(kinds::missed_tombstones, status.topics, &TopicStatus::may_lack_tombstones, "topic",
                 "possibly without some tombstones");
  add(kinds::promoting, topics(TopicStatus::State::promoting), "topic", "being promoted");
  add(kinds::unrecorded, std::ranges::count(status.topics, false, &TopicStatus::has_record), "topic",
      "not recorded in __mirrorpid_topics");

  std::size_t blocked = 0, unknown = 0, behind = 0;
  for (const auto& [name, partition] : status.partitions) {
    if (!partition.reason.empty())
      ++blocked;
    else if (!partition.lag())
      ++unknown;
    else if (is_behind(partition, now))
      ++behind;
  }
  const auto late = fmt::format("more than {:.0f} s behind", behind_max);
  add(kinds::blocked, blocked, "partition", "blocked or stopped");
  add(kinds::retriable_error, unknown, "partition", "of unknown lag");
  add(kinds::lagging, behind, "partition", late);
  const auto groups_behind = GroupTotals(status, now).behind;
  if (!status.offset_holds.empty() && groups_behind > 0)
    findings.add(kinds::offsets_held, "",
                 "group offsets are held back by " + to_string(status.offset_holds.front().partition));
  if (!status.overtaken_topics.empty())
    findings.add(kinds::overtaken, "", "group offsets have overtaken " + list_of(status.overtaken_topics));
  if (!status.lacking_topics.empty())
    findings.add(kinds::uncopied, "",
                 "the source has records that are not being copied in " + list_of(status.lacking_topics));
  if (const auto left = unaccepted(status.accepted, kinds::deselected, status.deselected_topics); !left.empty())
    findings.add(kinds::deselected, "", "the selection has left behind " + list_of(left));
  for (const auto& problem : status.selection_problems)
    findings.add(problem.is(admission::found::hidden_topics) ? kinds::hidden_topics : kinds::groups_hidden, "",
                 problem.text());
  add(kinds::group_missing, unaccepted(status.accepted, kinds::group_missing, status.inherited_groups).size(), "group",
      "without an offset at the source, which is a copy too");
  if (status.is_list_outdated) findings.add(kinds::outdated_list, "", "the standby's topic list is out of date");
  if (status.has_foreign_member)
    findings.add(kinds::foreign_group, "", "an application has joined the mirror's own group");
  add_unaccepted(
      kinds::group_behind, status.groups, [now](const GroupStatus& one) { return is_behind(one, now); }, "group", late);
  add_unaccepted(kinds::group_missing, status.groups, &GroupStatus::is_missing, "group",
                 "without an offset at the destination");
  add_unaccepted(kinds::group_before_start, status.groups, &GroupStatus::is_before_start, "group",
                 "before the late start of a copy");
  return texts_of(findings.findings().with(Severity::problem));
}

void add_readiness(boost::json::object& mirror, const MirrorStatus& status, system_clock::time_point now) {
  boost::json::array groups;
  for (const auto& group : status.groups)
    groups.push_back({{"name", group.name},
                      {"state", is_behind(group, now)      ? "behind"
                                : group.differs_since != 0 ? "syncing"
                                                           : "synced"},
                      {"lag_offsets", group.lag},
                      {"behind_seconds", seconds_behind(group, now)},
                      {"problem", group.problem}});
  const auto obstacles = failover_obstacles(status, now);
  mirror["groups"] = std::move(groups);
  mirror["promoted"] = status.is_retired;
  mirror["reversed"] = status.has_reversed_topics;
  mirror["failover_ready"] = obstacles.empty();
  mirror["failover_obstacles"] = boost::json::array(obstacles.begin(), obstacles.end());
}

}  // namespace proxy
