#include "proxy/jobs/mirror/lifecycle/gaps.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"

namespace proxy {
namespace {

// No topic's name has a slash, so these keys differ from those of the progress reports.
constexpr const char* gap_prefix = "/gaps/";
constexpr std::int64_t gap_version = 1;
constexpr std::size_t gaps_per_entry = 1000;

std::string gap_text(const GapEntry& entry) {
  if (entry.gaps.empty()) return "";
  boost::json::object topics;
  for (const auto& [name, gap] : entry.gaps) topics[name] = gap == Gap::uncopied ? "uncopied" : "overtaken";
  return boost::json::serialize(boost::json::object{{"version", gap_version},
                                                    {"source_cluster_id", entry.source_cluster_id},
                                                    {"prefix", entry.prefix},
                                                    {"group", entry.group},
                                                    {"timestamp", entry.timestamp},
                                                    {"topics", topics}});
}

GapEntry read_gap_entry(const boost::json::value& json) {
  GapEntry entry{field(json, "source_cluster_id"), field(json, "prefix"), field(json, "group"),
                 field<std::int64_t>(json, "timestamp")};
  for (const auto& [name, gap] : json.at("topics").as_object())
    entry.gaps[std::string(name)] = gap == "uncopied" ? Gap::uncopied : Gap::overtaken;
  return entry;
}

}  // namespace

GapEntries parse_gaps(const ReportValues& values) {
  GapEntries entries;
  for (auto at = values.lower_bound(gap_prefix); at != values.end() && at->first.starts_with(gap_prefix); ++at)
    if (auto entry = parse_object(at->second, read_gap_entry)) entries.emplace(at->first, std::move(*entry));
  return entries;
}

Gaps selected_gaps(const GapEntries& entries, const config::Mirror& config) {
  Gaps all;
  for (const auto& [key, entry] : entries)
    for (const auto& [name, gap] : entry.gaps)
      if (entry.prefix == config.topic_prefix && matches(config.topics, name) && !matches(config.exclude, name))
        all[name] = std::max(all[name], gap);
  return all;
}

GapStore::GapStore(MirrorClusters& clusters)
    : clusters_(clusters), topic_(report_topic(clusters.destination)), source_topic_(report_topic(clusters.source)) {}

Async<Gaps> GapStore::inherited() {
  std::set<std::string> origins, live;
  for (const auto& [name, record] : clusters_.records.all()) {
    if (!record || !record->is_copied() || record->source_cluster_id != clusters_.source.metadata().cluster_id)
      continue;
    if (record->upstream.empty())
      live.insert(record->source_topic);
    else
      origins.insert(record->upstream.front().cluster_id);
  }
  if (origins.empty()) co_return Gaps();
  co_await refresh_source_();
  GapEntry renamed{"", clusters_.config.topic_prefix, ""};
  for (const auto& [key, entry] : parse_gaps(source_table_.values))
    for (const auto& [name, gap] : entry.gaps)
      if (const auto copy = entry.prefix + name; origins.contains(entry.source_cluster_id) && !live.contains(copy))
        renamed.gaps[copy] = std::max(renamed.gaps[copy], gap);
  co_return selected_gaps({{"", renamed}}, clusters_.config);
}

std::set<std::string> GapStore::inherited_groups(const TopicPartition& partition) const {
  if (source_table_.values.empty()) return {};
  const auto& record = readable_record(clusters_.records.all(), clusters_.config.topic_prefix + partition.topic);
  if (!record || !record->is_chained) return {};
  const auto report = parse_report(source_table_.values, report_key(partition), record->source_topic_id);
  auto groups = report.value_or(LastKnown()).missing_groups;
  std::erase_if(groups, [this](const std::string& group) { return !matches(clusters_.config.groups, group); });
  return groups;
}

GapEntries GapStore::entries() const {
  auto all = parse_gaps(table_.values);
  std::erase_if(all, [this](const auto& one) {
    return one.second.source_cluster_id != clusters_.source.metadata().cluster_id ||
           one.second.prefix != clusters_.config.topic_prefix;
  });
  return all;
}

Gaps GapStore::failed_over(const GapEntries& entries) const {
  auto gaps = selected_gaps(entries, clusters_.config);
  std::erase_if(gaps, [this](const auto& one) {
    const auto& record = readable_record(clusters_.records.all(), clusters_.config.topic_prefix + one.first);
    // The failover that has committed a topic has yet to read its gap, of either kind.
    return !record || !record->is_promoted() ||
           (record->state != TopicRecord::State::committed && (record->unfenced || one.second != Gap::overtaken));
  });
  return gaps;
}

Async<> GapStore::replace(GapEntries before, Gaps gaps) {
  const auto& config = clusters_.config;
  auto& scheduler = clusters_.scheduler;
  for (const auto& [name, gap] : failed_over(before)) gaps[name] = std::max(gaps[name], gap);
  Writes writes;  // the additions first
  while (!gaps.empty()) {
    GapEntry entry{clusters_.source.metadata().cluster_id, config.topic_prefix, clusters_.group, scheduler.timestamp()};
    while (!gaps.empty() && entry.gaps.size() < gaps_per_entry) entry.gaps.insert(gaps.extract(gaps.begin()));
    writes.emplace_back(fmt::format("{}{:08x}{:08x}", gap_prefix, scheduler.random(), scheduler.random()),
                        gap_text(entry));
  }
  for (auto& one : before) {
    // A topic that this mirror excludes may be another mirror's.
    const auto is_own = [&](const auto& gap) {
      return matches(config.topics, gap.first) &&
             (!matches(config.exclude, gap.first) || (clusters_.is_service && one.second.group == clusters_.group));
    };
    if (std::erase_if(one.second.gaps, is_own) > 0) writes.emplace_back(one.first, gap_text(one.second));
  }
  const bool is_stored = co_await put(std::move(writes));
  // Without topic records the standby is never Ready anyway.
  if (!is_stored && clusters_.records.refusal().empty())
    throw BlockedError(
        fmt::format("what the standby lacks cannot be recorded in {}: {}", topic_.name(), topic_.refusal()));
}

Async<bool> GapStore::put(Writes writes) {
  if (writes.empty()) co_return true;
  Async<bool> pending;  // one flush takes all of them
  for (const auto& [key, value] : writes) pending = topic_.put(key, value);
  const bool is_stored = co_await pending;
  if (!is_stored && clusters_.records.refusal().empty()) co_return false;
  for (auto& [key, value] : writes)
    if (value.empty())
      table_.values.erase(key);
    else
      table_.values[key] = std::move(value);
  co_return is_stored;
}

}  // namespace proxy
