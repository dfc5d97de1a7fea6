#include "proxy/jobs/merge/model/stored_values.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/records/copy_steps.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/positions_topic.hpp"

namespace proxy {
namespace {

// Positions of version 1 only lack keys. The other records have no later version.
constexpr std::int64_t first_version = 1, position_version = 2;

template <typename Read>
auto parse_value(const std::string& key, const std::string& text, const Read& read,
                 std::int64_t newest_version = first_version) {
  if (auto value = parse_object(text, read, newest_version)) return std::move(*value);
  throw BlockedError(
      fmt::format("the record {} of topic {} at the destination is not understood. If a newer release wrote it, "
                  "upgrade; otherwise write a tombstone for it",
                  key, positions_topic_name));
}

StoredPosition read_position(const boost::json::value& json) {
  StoredPosition position{
      {field<std::int64_t>(json, "position"), field(json, "metadata"), field<std::int32_t>(json, "leader_epoch")},
      topic_id_field(json, "destination_topic_id"),
      field(json, "group"),
      field<std::vector<std::string>>(json, "patterns")};
  for (const auto& finding : json.at("findings").as_array()) {
    const auto severity =
        field(finding, "severity") == name_of(Severity::warning) ? Severity::warning : Severity::problem;
    for (const auto* type : merge_found::of_partitions)
      if (field(finding, "code") == type->code)
        position.findings.push_back({{type, severity, {}, field(finding, "message"), field(finding, "remedy")},
                                     field<std::int64_t>(finding, "until")});
  }
  for (const auto& [key, value] : json.as_object()) {
    if (key == "retention_bytes") position.retention_bytes = value.as_int64();
    if (key == "backlog") position.backlog = {value.at("from").as_int64(), value.at("to").as_int64()};
    if (key == "transaction") position.transaction = {value.at("offset").as_int64(), value.at("since").as_int64()};
    if (key == "deleted_at") position.deleted_at = value.as_int64();
    if (key == "unread_since") position.unread_since = value.as_int64();
    if (key == "merge") position.merge = value.as_string();
  }
  return position;
}

}  // namespace

mapping::TopicId StoredPosition::source_topic_id() const {
  return topic_pair_id(parse_commit(commit).pair.value_or(destination_id), destination_id);
}

std::string serialize(const StoredPosition& position) {
  boost::json::object json{{"version", position_version},
                           {"position", position.commit.offset},
                           {"leader_epoch", position.commit.leader_epoch},
                           {"metadata", position.commit.metadata},
                           {"destination_topic_id", position.destination_id.text()},
                           {"group", position.group},
                           {"patterns", boost::json::value_from(position.patterns)}};
  auto& findings = json["findings"].emplace_array();
  for (const auto& [finding, until] : position.findings)
    findings.push_back({{"code", finding.type->code},
                        {"severity", name_of(finding.severity)},
                        {"message", finding.message},
                        {"remedy", finding.remedy},
                        {"until", until}});
  if (position.retention_bytes) json["retention_bytes"] = *position.retention_bytes;
  if (const auto& backlog = position.backlog) json["backlog"] = {{"from", backlog->from}, {"to", backlog->to}};
  if (const auto& open = position.transaction) json["transaction"] = {{"offset", open->offset}, {"since", open->since}};
  if (position.deleted_at) json["deleted_at"] = *position.deleted_at;
  if (position.unread_since) json["unread_since"] = *position.unread_since;
  if (!position.merge.empty()) json["merge"] = position.merge;
  return boost::json::serialize(json);
}

StoredPosition parse_position(const std::string& key, const std::string& text) {
  return parse_value(key, text, read_position, position_version);
}

std::optional<StoredPosition> parse_known_position(const std::string& text) {
  return parse_object(text, read_position, position_version);
}

std::string serialize(const Departure& departure) {
  boost::json::object json{{"version", first_version},
                           {"cluster_id", departure.cluster_id},
                           {"topic_id", departure.topic_id.text()},
                           {"serial", departure.serial},
                           {"generation", departure.generation}};
  if (const auto& copy = departure.copy)
    json["copy"] = {{"source_id", copy->source_id}, {"topic", copy->topic}, {"topic_id", copy->id.text()}};
  return boost::json::serialize(json);
}

Departure parse_departure(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) {
    Departure departure{field(json, "cluster_id"), topic_id_field(json, "topic_id"), json.at("serial").as_int64(),
                        optional_field<std::int64_t>(json, "generation")};
    if (const auto* copy = json.as_object().if_contains("copy"))
      departure.copy = {field(*copy, "source_id"), field(*copy, "topic"), topic_id_field(*copy, "topic_id")};
    return departure;
  });
}

std::string serialize(const SourceClaim& claim) {
  const auto& cluster = claim.cluster;
  return boost::json::serialize(boost::json::object{{"version", first_version},
                                                    {"cluster_id", cluster.cluster_id},
                                                    {"offsets_topic_id", cluster.offsets_topic_id},
                                                    {"topic_ids", boost::json::value_from(cluster.topic_ids)},
                                                    {"brokers", boost::json::value_from(cluster.brokers)},
                                                    {"group", claim.group}});
}

SourceClaim parse_source_claim(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) {
    using Strings = std::set<std::string>;
    return SourceClaim{{.cluster_id = field(json, "cluster_id"),
                        .offsets_topic_id = field(json, "offsets_topic_id"),
                        .topic_ids = field<Strings>(json, "topic_ids"),
                        .brokers = field<Strings>(json, "brokers")},
                       field(json, "group")};
  });
}

std::string serialize(const TopicClaim& claim) {
  return boost::json::serialize(
      boost::json::object{{"version", first_version}, {"source_id", claim.source_id}, {"topic", claim.topic}});
}

TopicClaim parse_topic_claim(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) {
    return TopicClaim{field(json, "source_id"), field(json, "topic")};
  });
}

std::string serialize(const PositionRequest& request) {
  return boost::json::serialize(boost::json::object{{"version", first_version},
                                                    {"position", request.position},
                                                    {"from", request.from},
                                                    {"serial", request.serial},
                                                    {"until", request.until}});
}

PositionRequest parse_position_request(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) {
    return PositionRequest{field<std::int64_t>(json, "position"), field<std::int64_t>(json, "from"),
                           field<std::int64_t>(json, "serial"), field<std::int64_t>(json, "until")};
  });
}

std::string serialize_group(const std::string& into) {
  return boost::json::serialize(boost::json::object{{"version", first_version}, {"into", into}});
}

std::string parse_group(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) { return field(json, "into"); });
}

}  // namespace proxy
