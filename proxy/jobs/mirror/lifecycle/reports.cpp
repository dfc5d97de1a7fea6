#include "proxy/jobs/mirror/lifecycle/reports.hpp"

#include <fmt/format.h>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"

namespace proxy {
namespace {

constexpr std::int64_t report_version = 1;

std::optional<LastKnown> read_report(const boost::json::value& json) {
  using Groups = std::set<std::string>;
  LastKnown known{.timestamp = field<std::int64_t>(json, "timestamp"),
                  .source_end = optional_field<std::int64_t>(json, "source_end", -1),
                  .reached_timestamp = optional_field<std::int64_t>(json, "reached_timestamp"),
                  .problem = optional_field(json, "problem"),
                  .is_stopped = optional_field<bool>(json, "stopped"),
                  .remedy = optional_field(json, "remedy"),
                  .reread = std::max<std::int64_t>(optional_field<std::int64_t>(json, "reread"), 0),
                  .is_stuck = optional_field<bool>(json, "stuck"),
                  .missing_groups = optional_field<Groups>(json, "missing_groups"),
                  .held_groups = optional_field<Groups>(json, "held_groups"),
                  .stable_at = std::max<std::int64_t>(optional_field<std::int64_t>(json, "stable_at"), 0),
                  .awaited_offset = optional_field<std::int64_t>(json, "awaited_offset", -1),
                  .is_throttled = optional_field<bool>(json, "throttled")};
  if (const auto* holes = json.as_object().if_contains("holes"))
    known.holes = {field<double>(*holes, "source"), field<double>(*holes, "destination"),
                   field<bool>(*holes, "falls_behind"), field<bool>(*holes, "pipelining")};
  if (known.timestamp < 0 || known.reached_timestamp < 0 || known.source_end < -1) return std::nullopt;
  return known;
}

}  // namespace

std::optional<LastKnown> parse_report(const std::map<std::string, std::string>& values, const std::string& key,
                                      mapping::TopicId copy) {
  const auto found = values.find(key);
  if (found == values.end()) return std::nullopt;
  const auto known = parse_object(found->second, [&](const boost::json::value& json) {
    return field(json, "topic_id") == copy.text() ? read_report(json) : std::nullopt;
  });
  return known.value_or(std::nullopt);
}

std::string report_key(const TopicPartition& partition) {
  return fmt::format("{}:{}", partition.topic, partition.partition);
}

std::string partition_report(mapping::TopicId copy, const LastKnown& known) {
  constexpr std::size_t problem_size_max = 1000;
  boost::json::object json;
  json["version"] = report_version;
  json["topic_id"] = copy.text();
  json["timestamp"] = known.timestamp;
  json["source_end"] = known.source_end;
  json["reached_timestamp"] = known.reached_timestamp;
  if (!known.problem.empty()) json["problem"] = log::printable(known.problem.substr(0, problem_size_max));
  if (!known.remedy.empty()) json["remedy"] = known.remedy;
  if (known.reread > 0) json["reread"] = known.reread;
  if (known.is_stopped) json["stopped"] = true;
  if (known.is_stuck) json["stuck"] = true;
  if (known.is_throttled) json["throttled"] = true;
  if (!known.missing_groups.empty()) json["missing_groups"] = boost::json::value_from(known.missing_groups);
  if (!known.held_groups.empty()) json["held_groups"] = boost::json::value_from(known.held_groups);
  if (known.stable_at > 0) json["stable_at"] = known.stable_at;
  if (known.awaited_offset >= 0) json["awaited_offset"] = known.awaited_offset;
  if (const auto& holes = known.holes)
    json["holes"] = {{"source", rounded_rate(holes->source)},
                     {"destination", rounded_rate(holes->destination)},
                     {"falls_behind", holes->falls_behind},
                     {"pipelining", holes->may_pipeline}};
  return boost::json::serialize(json);
}

std::map<TopicPartition, LastKnown> parse_reports(const std::map<std::string, std::string>& values,
                                                  const kafka::Metadata& destination) {
  std::map<TopicPartition, LastKnown> all;
  for (const auto& [name, topic] : destination.topics)
    for (TopicPartition partition{name, 0}; partition.partition < topic.partitions(); ++partition.partition)
      if (auto known = parse_report(values, report_key(partition), topic.id)) all.emplace(partition, std::move(*known));
  return all;
}

Async<ReportValues> load_reports(kafka::Client& destination) {
  co_await destination.refresh_metadata();
  auto topic = report_topic(destination);
  InternalTopic::Table table;
  co_await topic.update(table);
  co_return std::move(table.values);
}

}  // namespace proxy
