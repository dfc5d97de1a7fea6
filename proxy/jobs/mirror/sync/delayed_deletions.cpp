#include "proxy/jobs/mirror/sync/delayed_deletions.hpp"

#include "proxy/jobs/copy/records/json_fields.hpp"
#include "proxy/jobs/mirror/lifecycle/reports.hpp"

namespace proxy {
namespace {

constexpr std::int64_t deletions_version = 1;
constexpr const char* deletions_suffix = ":deletions";
constexpr std::int64_t steps_per_delay = 32;

std::string serialize_deletions(mapping::TopicId copy, const DelayedOffset& start, std::int64_t now) {
  boost::json::array starts;
  for (const auto& one : start.seen) starts.push_back({{"timestamp", one.timestamp}, {"offset", one.offset}});
  return boost::json::serialize(boost::json::object{
      {"version", deletions_version}, {"topic_id", copy.text()}, {"timestamp", now}, {"source_starts", starts}});
}

// Empty if the text is malformed, of a later version, or about a deleted copy.
DelayedOffset parse_deletions(const std::string& text, mapping::TopicId copy) {
  const auto read = [&](const boost::json::value& json) {
    DelayedOffset start;
    if (field(json, "topic_id") == copy.text())
      for (const auto& one : json.at("source_starts").as_array())
        start.seen.push_back({one.at("timestamp").as_int64(), one.at("offset").as_int64()});
    return start;
  };
  return parse_object(text, read).value_or(DelayedOffset());
}

}  // namespace

std::int64_t DelayedOffset::update(std::int64_t offset, std::int64_t now, std::chrono::milliseconds delay) {
  const auto cutoff = now - delay.count();
  if (seen.empty() || (offset > seen.back().offset && seen.back().timestamp <= now - delay.count() / steps_per_delay))
    seen.push_back({now, offset});
  while (seen.size() > 1 && seen[1].timestamp <= cutoff) seen.erase(seen.begin());
  // A longer delay than before leaves more values. Dropping one only postpones its deletion.
  while (std::ssize(seen) > 2 * steps_per_delay) seen.erase(seen.begin() + 1);
  return seen.front().timestamp <= cutoff ? std::min(offset, seen.front().offset) : 0;
}

DelayedDeletions::DelayedDeletions(MirrorClusters& clusters)
    : clusters_(clusters),
      topic_(report_topic(clusters.destination)),
      read_(clusters.scheduler, [this] { return read(); }) {}

Async<bool> DelayedDeletions::read() {
  const bool is_readable = co_await topic_.update(table_);
  std::erase_if(table_.values, [](const auto& entry) { return !entry.first.ends_with(deletions_suffix); });
  co_return is_readable;
}

Async<std::int64_t> DelayedDeletions::due(TopicPartition partition, std::shared_ptr<const TopicSettings> settings,
                                          std::int64_t source_start) {
  constexpr std::chrono::milliseconds renewal_interval = std::chrono::hours(1);  // the topic has a retention
  if (settings->log_start_delay.count() == 0) co_return source_start;
  if (!clusters_.records.owner().empty())
    co_return 0;  // a cutover keeps what is left, and does not wait for the reports
  const auto key = report_key(clusters_.at_destination(partition)) + deletions_suffix;
  const auto copy = settings->destination_id;
  if (const auto known = entries_.find(partition); known == entries_.end() || known->second.copy != copy) {
    co_await read_();
    const auto stored = table_.values.find(key);
    entries_[partition] = {copy,
                           stored == table_.values.end() ? DelayedOffset() : parse_deletions(stored->second, copy)};
  }
  auto entry = entries_.at(partition);
  const auto now = clusters_.scheduler.timestamp();
  const auto offset = entry.start.update(source_start, now, settings->log_start_delay);
  if (entry.start.seen != entries_.at(partition).start.seen || now - entry.stored_at > renewal_interval.count()) {
    try {
      co_await topic_.put(key, serialize_deletions(copy, entry.start, now));
    } catch (const std::runtime_error& error) {
      thread_local log::Limit limit;
      limit.write(log::Level::warn, "cannot store the time of a deletion, so a restart extends log_start_delay",
                  {{"reason", error.what()}});
    }
    entry.stored_at = now;
  }
  entries_[partition] = std::move(entry);
  co_return offset;
}

void DelayedDeletions::keep_only(const CopiedPartitions& copied) {
  std::erase_if(entries_, [&](const auto& entry) { return !copied.contains(entry.first); });
}

}  // namespace proxy
