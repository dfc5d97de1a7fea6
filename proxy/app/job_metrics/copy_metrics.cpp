#include "proxy/app/job_metrics/copy_metrics.hpp"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <cmath>
#include <ranges>

#include "config/types/merge.hpp"
#include "proxy/base/ascii.hpp"
#include "proxy/checks/finding_json.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/mirror/assessment/instance_view.hpp"

namespace proxy {
namespace {

using Date = std::chrono::system_clock::time_point;

struct CopyCounter {
  const char* name;
  const char* help;
  std::uint64_t Copied::* value;
  std::string_view kind = {};  // empty: both

  bool is_for(const config::Copy& config) const { return kind.empty() || kind == config.kind(); }
};
constexpr CopyCounter copy_counters[] = {
    {"records", "The records that were copied.", &Copied::records},
    {"bytes", "The bytes of the batches that were copied.", &Copied::bytes},
    {"markers", "Offsets filled because consumers see no record there at the source.", &Copied::markers, "mirror"},
    {"pipelined_markers", "Markers that were written without waiting for replicas in between.", &Copied::pipelined,
     "mirror"},
    {"expired_offsets", "The offsets that the source deleted before they were copied. Their records are lost.",
     &Copied::expired},
    {"deleted_within_retention_offsets", "Offsets deleted from copies, after the source, before retention would have.",
     &Copied::deleted, "mirror"},
    {"recognized_records", "The records that were found at the destination after a failure, and not sent again.",
     &Copied::recognized, "merge"},
    {"doubts",
     "How often batches were sent again without knowing whether they had arrived. Each time, records may be "
     "duplicated.",
     &Copied::doubts, "merge"},
    {"returning_records", "The records that were left out because they had been merged into the source.",
     &Copied::returning, "merge"},
};

struct PartitionTotals {
  PartitionTotals(const MirrorStatus& status, Date now) {
    for (const auto& [partition, one] : status.partitions) {
      ++partitions[static_cast<std::size_t>(one.state)];
      lag += static_cast<std::uint64_t>(one.lag().value_or(0));
      behind_seconds = std::max(behind_seconds, std::chrono::duration<double>(one.behind(now)).count());
    }
  }

  std::array<std::uint64_t, std::size(PartitionStatus::state_names)> partitions{};
  std::uint64_t lag = 0;
  double behind_seconds = 0;
};

// Adds the series of one mirror or merge to the families of its kind.
class CopySeries {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  CopySeries(std::vector<prometheus::MetricFamily>& families, const config::Copy& config)
      : families_(families), config_(config) {}

  template <typename Number>
  void gauge(const std::string& name, const char* help, Number value, Labels labels = {}) {
    add(name, help, prometheus::MetricType::Gauge, std::move(labels)).gauge.value = static_cast<double>(value);
  }
  void counter(const std::string& name, const char* help, std::uint64_t value) {
    add(name + "_total", help, prometheus::MetricType::Counter, {}).counter.value = static_cast<double>(value);
  }

 private:
  prometheus::ClientMetric& add(const std::string& name, const char* help, prometheus::MetricType type, Labels labels) {
    const auto full_name = fmt::format("mirrorpid_{}_{}", config_.kind(), name);
    auto family = std::ranges::find(families_, full_name, &prometheus::MetricFamily::name);
    if (family == families_.end()) family = families_.insert(family, {full_name, help, type, {}});
    labels.insert(labels.begin(), {config_.kind(), config_.name});
    auto& metric = family->metric.emplace_back();
    metric.label = std::move(labels);
    return metric;
  }

  std::vector<prometheus::MetricFamily>& families_;
  const config::Copy& config_;
};

void add_progress(CopySeries& series, const MirrorStatus& status, Date now) {
  const PartitionTotals totals(status, now);
  const bool is_lag_known = status.is_lag_known();
  const auto is_search = [](const Finding& one) { return one.is(merge_found::searching); };
  const bool is_searching = status.trouble().empty() && std::ranges::any_of(status.findings, is_search);
  const auto unless_unknown = [&](double value) { return value > 0 || is_lag_known ? value : std::nan(""); };
  for (std::size_t i = 0; i < totals.partitions.size(); ++i)
    series.gauge("partitions", "The number of this instance's partitions in each `state`.", totals.partitions[i],
                 {{"state", PartitionStatus::state_names[i]}});
  series.gauge("lag_offsets",
               "The offsets of this instance's partitions, up to the source's high watermark, that are not copied yet.",
               unless_unknown(static_cast<double>(totals.lag)));
  series.gauge("behind_seconds",
               "How far the slowest partition is behind: the age of its last copied record, or the time since it last "
               "had no backlog, if that is shorter.",
               unless_unknown(totals.behind_seconds));
  series.gauge("problem",
               "1 while a cluster or a sync fails, a topic is refused, a partition's lag is unknown, or a merge's "
               "finding is a problem.",
               (!is_lag_known && !is_searching) || status.has_problem_finding());
  for (std::size_t i = 1; i < std::size(bottleneck_names); ++i)
    series.gauge("limited", "1 for the `limit` that slows the job while it has a backlog.",
                 i == static_cast<std::size_t>(status.bottleneck), {{"limit", bottleneck_names[i]}});
}

void add_topic_count(CopySeries& series, const MirrorStatus& status, TopicStatus::State state, const char* label) {
  series.gauge("topics", "The number of selected topics in each `state`.",
               std::ranges::count(status.topics, state, &TopicStatus::state), {{"state", label}});
}

void add_mirror_series(CopySeries& series, const MirrorStatus& status, Date now) {
  for (std::size_t i = 0; i < std::size(TopicStatus::state_names); ++i)
    add_topic_count(series, status, static_cast<TopicStatus::State>(i), TopicStatus::state_names[i]);
  const GroupTotals groups(status, now);
  series.gauge("groups", "Synced groups that have offsets for this instance's partitions.", status.groups.size());
  series.gauge("group_lag_offsets",
               "The sum of the differences between the synced groups' offsets at the two clusters.", groups.lag);
  series.gauge("group_behind_seconds",
               "The longest time for which a group's commit at the source has not reached the destination.",
               groups.behind_seconds);
  const std::chrono::duration<double> since_1970 = now.time_since_epoch();
  const auto add_hold = [&](double seconds, CopySeries::Labels labels) {
    series.gauge("offset_hold_seconds",
                 "How long group offsets have waited for the records of a `topic` and `partition`.", seconds,
                 std::move(labels));
  };
  if (status.offset_holds.empty()) add_hold(0, {});
  for (const auto& hold : status.offset_holds)
    add_hold(std::max(since_1970.count() - static_cast<double>(hold.since) / 1000, 0.0),
             {{"topic", hold.partition.topic}, {"partition", std::to_string(hold.partition.partition)}});
  series.gauge("backfills_stuck", "Copies that do not get their replicas back after a backfill.",
               status.stuck_backfills.size());
  series.gauge("partitions_falling_behind", "Partitions whose source makes holes faster than the mirror can fill them.",
               status.falling_behind());
  series.gauge("held_offsets", "Offsets that copies still have, although the source begins after them.",
               status.held_offsets);
  // After `reverse`, the mirror of the other direction has the standby.
  if (!status.is_retired || !status.has_reversed_topics)
    series.gauge("failover_ready",
                 "1 if this instance knows no reason why the standby is not Ready, and nothing is over 30 s behind, or "
                 "five minutes behind an open transaction. Unlike `status`, it does not compare settings and ACLs.",
                 failover_obstacles(status, now).empty());
  series.gauge("promoted", "1 once every topic is promoted.", status.is_retired);
}

// Prometheus refuses a whole page with a label that is not UTF-8.
std::string reason_label(const std::string& reason) {
  constexpr std::size_t size_max = 400;
  return as_ascii(reason.substr(0, size_max));
}

double seconds_behind(const FollowingGroup& group, Date now) {
  const std::chrono::duration<double> behind = now.time_since_epoch() - std::chrono::milliseconds(group.differs_since);
  return group.differs_since == 0 ? 0 : std::max(behind.count(), 0.0);
}

void add_merge_series(CopySeries& series, const MirrorStatus& status, Date now) {
  double group_behind = 0;
  for (const auto& group : status.following_groups) group_behind = std::max(group_behind, seconds_behind(group, now));
  series.gauge("group_behind_seconds",
               "The longest time for which a group's commit at the source has not reached the destination.",
               group_behind);
  add_topic_count(series, status, TopicStatus::State::starting, "starting");
  add_topic_count(series, status, TopicStatus::State::mirroring, "merging");
  add_topic_count(series, status, TopicStatus::State::refused, "refused");
  constexpr std::size_t series_max = 100;
  for (const auto& problem : status.topic_problems | std::views::take(series_max))
    series.gauge("topic_problem",
                 "1 for each of up to 100 topics whose `state` is `refused`, `waiting` or `stopped`, with the labels "
                 "`topic` and `reason`.",
                 1,
                 {{"topic", problem.topic}, {"state", problem.state_name()}, {"reason", reason_label(problem.reason)}});
  std::map<std::array<std::string, 3>, int> counts;
  for (const auto& finding : status.findings)
    ++counts[{name_of(finding.severity), finding.type->code, list_of(finding.subjects)}];
  for (const auto& [labels, count] : counts | std::views::take(series_max))
    series.gauge("findings", "The current findings, by `severity`, `code` and `topic`.", count,
                 {{"severity", labels[0]}, {"code", labels[1]}, {"topic", labels[2]}});
}

void add_merge_fields(boost::json::object& object, const config::Merge& merge, const MirrorStatus& status, Date now) {
  object["into"] = merge.into;
  auto& problems = object["topic_problems"].emplace_array();
  for (const auto& problem : status.topic_problems)
    problems.push_back({{"topic", problem.topic}, {"state", problem.state_name()}, {"reason", problem.reason}});
  object["findings"] = findings_json(status.findings);
  auto& groups = object["groups"].emplace_array();
  for (const auto& group : status.following_groups)
    groups.push_back({{"name", group.name},
                      {"state", group.state_name()},
                      {"lag_offsets", group.lag},
                      {"behind_seconds", seconds_behind(group, now)},
                      {"problem", group.problem}});
  if (merge.listener) object["listener"] = to_string(merge.listener->bootstrap_servers.front());
  if (!status.mapping) return;
  const auto& others = status.mapping->region_shared_with;
  object["mapping"] = {{"cluster_id", status.mapping->cluster_id},
                       {"region", status.mapping->region},
                       {"region_shared_with", boost::json::array(others.begin(), others.end())},
                       {"salts", status.mapping->salts}};
}

boost::json::object topic_object(const TopicStatus& topic, const char* state, const MirrorStatus& status, Date now) {
  std::int64_t partitions = 0, blocked = 0, lag = 0;
  std::chrono::duration<double> behind{};
  bool is_known = true;
  for (auto one = status.partitions.lower_bound({topic.name, 0});
       one != status.partitions.end() && one->first.topic == topic.name; ++one) {
    ++partitions;
    blocked += one->second.reason.empty() ? 0 : 1;
    lag += one->second.lag().value_or(0);
    behind = std::max<std::chrono::duration<double>>(behind, one->second.behind(now));
    is_known = is_known && one->second.lag().has_value();
  }
  return {{"name", topic.name},
          {"state", state},
          {"partitions", partitions},
          {"partitions_of_all_instances", topic.partitions},
          {"partitions_blocked", blocked},
          {"lag_offsets", lag},
          {"lag_known", is_known && partitions > 0},
          {"behind_seconds", behind.count()}};
}

const char* state_name(const TopicStatus& topic, bool is_merged) {
  if (!is_merged || topic.state != TopicStatus::State::mirroring)
    return TopicStatus::state_names[static_cast<std::size_t>(topic.state)];
  return topic.is_paused ? "paused" : "merging";
}

// Whether the partition that is furthest behind has nothing to copy before an open transaction.
bool waits_for_transaction(const MirrorStatus& status, Date now) {
  const auto last =
      std::ranges::max_element(status.partitions, {}, [now](const auto& entry) { return entry.second.behind(now); });
  return last != status.partitions.end() && last->second.has_open_transaction &&
         last->second.position >= last->second.source_stable;
}

boost::json::object copy_object(const config::Copy& config, const MirrorStatus& status, Date now) {
  const PartitionTotals totals(status, now);
  boost::json::object object{{"name", status.name},
                             {"group", status.group},
                             {"problem", status.trouble()},
                             {"idle", !status.has_begun && status.problem.empty() && !status.idle.empty()}};
  for (std::size_t i = 0; i < totals.partitions.size(); ++i)
    object[std::string("partitions_") + PartitionStatus::state_names[i]] = totals.partitions[i];
  object["lag_offsets"] = totals.lag;
  object["limit"] = bottleneck_names[static_cast<std::size_t>(status.bottleneck)];
  object["lag_known"] = status.is_lag_known();
  object["behind_seconds"] = totals.behind_seconds;
  for (const auto& row : copy_counters)
    if (row.is_for(config)) object[row.name] = status.total.*row.value;
  auto& troubled = object["troubled"].emplace_array();  // the others need nobody's attention
  for (const auto& [partition, one] : status.partitions)
    if (!one.reason.empty())
      troubled.push_back({{"partition", to_string(partition)},
                          {"state", PartitionStatus::state_names[static_cast<std::size_t>(one.state)]},
                          {"reason", one.explanation()}});
  object["refused_topics"] = status.refused_topics;
  auto& source = object["source"].emplace_array();
  for (const auto& address : config.source.bootstrap_servers) source.emplace_back(to_string(address));
  object["waits_for_transaction"] = waits_for_transaction(status, now);
  const auto* merge = dynamic_cast<const config::Merge*>(&config);
  auto& topics = object["topics"].emplace_array();
  for (const auto& topic : status.topics)
    topics.push_back(topic_object(topic, state_name(topic, merge != nullptr), status, now));
  if (merge != nullptr)
    add_merge_fields(object, *merge, status, now);
  else
    add_readiness(object, status, now);
  return object;
}

}  // namespace

void add_copy(std::vector<prometheus::MetricFamily>& families, const config::Copy& config, const MirrorStatus& status,
              Date now) {
  CopySeries series(families, config);
  add_progress(series, status, now);
  if (dynamic_cast<const config::Merge*>(&config) != nullptr)
    add_merge_series(series, status, now);
  else
    add_mirror_series(series, status, now);
  for (const auto& row : copy_counters)
    if (row.is_for(config)) series.counter(row.name, row.help, status.total.*row.value);
}

void add_copy(boost::json::object& all, const config::Copy& config, const MirrorStatus& status, Date now) {
  auto& list = all[config.kind() + std::string("s")];
  if (list.is_null()) list.emplace_array();
  list.as_array().push_back(copy_object(config, status, now));
}

}  // namespace proxy
