#include "proxy/jobs/copy/records/topic_record.hpp"

#include <algorithm>

#include "proxy/jobs/copy/records/json_fields.hpp"

namespace proxy {
namespace {

// Earlier versions only lack keys.
constexpr std::int64_t record_version = 3;

using boost::json::value_from;
using boost::json::value_to;
using OffsetList = std::vector<std::int64_t>;

boost::json::object to_json(const Cutover& cutover) {
  return {{"offsets", value_from(cutover.offsets)}, {"timestamp", cutover.timestamp}};
}

Cutover read_cutover(const boost::json::value& json) {
  return {value_to<OffsetList>(json.at("offsets")), json.at("timestamp").as_int64()};
}

TopicRecord::Unfenced read_unfenced(const boost::json::value& json) {
  return {field(json, "value"), field<bool>(json, "override"), optional_field(json, "flush_ms"),
          optional_field<bool>(json, "owned"), optional_field<bool>(json, "acl")};
}

TopicRecord::MirrorOptions read_options(const boost::json::value& json) {
  using Strings = std::vector<std::string>;
  return {.group = field(json, "group"),
          .groups = field<Strings>(json, "groups"),
          .acls = field<bool>(json, "acls"),
          .quotas = field<bool>(json, "quotas"),
          .name = optional_field(json, "name"),
          .source = optional_field<Strings>(json, "source"),
          .holds_offsets = optional_field<bool>(json, "hold_offsets"),
          .starts_latest = optional_field<bool>(json, "starts_latest"),
          .skips_groups = optional_field<bool>(json, "skips_groups"),
          .has_hidden_groups = optional_field<bool>(json, "hidden_groups"),
          .accepts_open_copy = optional_field<bool>(json, "open_copy"),
          .blind_patterns = optional_field<std::vector<std::string>>(json, "hidden_topics")};
}

boost::json::object to_json(const TopicRecord::Replicas& replicas) {
  boost::json::array assignment;
  for (const auto& [partition, nodes] : replicas.assignment)
    assignment.push_back(boost::json::object{{"partition", partition}, {"brokers", value_from(nodes)}});
  return {{"assignment", std::move(assignment)}, {"min_insync_replicas", replicas.min_in_sync}};
}

TopicRecord::Replicas read_replicas(const boost::json::value& json) {
  TopicRecord::Replicas replicas{{}, field(json, "min_insync_replicas")};
  for (const auto& entry : json.at("assignment").as_array())
    replicas.assignment[field<std::int32_t>(entry, "partition")] = field<std::vector<std::int32_t>>(entry, "brokers");
  return replicas;
}

boost::json::array to_json(const std::vector<TopicRecord::Upstream>& upstream) {
  boost::json::array json;
  for (const auto& one : upstream)
    json.push_back(boost::json::object{{"cluster_id", one.cluster_id}, {"topic", one.topic}});
  return json;
}

std::vector<TopicRecord::Upstream> read_upstream(const boost::json::value& json) {
  std::vector<TopicRecord::Upstream> upstream;
  for (const auto& one : json.as_array()) upstream.push_back({field(one, "cluster_id"), field(one, "topic")});
  return upstream;
}

void read_optional_keys(const boost::json::object& json, TopicRecord& record) {
  for (const auto& [key, value] : json) {
    if (value.is_null()) continue;
    if (key == "follow_log_start") record.follow_log_start = value.as_bool();
    if (key == "seed_ends") record.seed_ends = value_to<OffsetList>(value);
    if (key == "replicas") record.replicas = read_replicas(value);
    if (key == "upstream") record.upstream = read_upstream(value);
    if (key == "upstream_starts") record.upstream_starts = value_to<OffsetList>(value);
    if (key == "first_ends") record.first_ends = value_to<OffsetList>(value);
    if (key == "upstream_ends") record.upstream_ends = value_to<OffsetList>(value);
    if (key == "began_at") record.began_at = value.as_int64();
    if (key == "existed_before") record.existed_before = value.as_bool();
    if (key == "missed_tombstones") record.may_lack_tombstones = value.as_bool();
    if (key == "failed_for") record.failed_for = value_to<std::vector<std::string>>(value);
    if (key == "source_steps") record.source_steps = steps_from_json(value);
    if (key == "ancestors") record.ancestors = read_upstream(value);
    if (key == "end_unconfirmed") record.is_end_unconfirmed = value.as_bool();
    if (key == "released") record.is_released = value.as_bool();
    if (key == "reversed") record.is_reversed = value.as_bool();
    if (key == "mirror") record.mirror = read_options(value);
    if (key == "owner") record.owner = value.as_string();
    if (key == "unfenced") record.unfenced = read_unfenced(value);
    if (key == "cutover") record.cutover = read_cutover(value);
    if (key == "reversed_at") record.reversed_at = read_cutover(value);
    if (key == "generation") record.generation = value.as_int64();
    if (key == "replication_factor") record.replication_factor = value.to_number<std::int16_t>();
    if (key == "source_configs") record.source_configs = value_to<kafka::Configs>(value);
    if (key == "retained_from") record.retained_from = value_to<OffsetList>(value);
    if (key == "log_start_delay_ms") record.log_start_delay = std::chrono::milliseconds(value.as_int64());
    if (key == "chained") record.is_chained = value.as_bool();
    if (key == "promoted_starts") record.promoted_starts = value_to<OffsetList>(value);
    if (key == "unrestored") record.unrestored = value_to<kafka::Configs>(value);
    if (key == "retention_lowered_at") record.retention_lowered_at = value.as_int64();
    if (key == "held_retention_ms") record.held_retention = value.as_string();
    if (key == "start_offsets") record.start_offsets = value_to<OffsetList>(value);
    if (key == "history_ends") record.history_ends = value_to<OffsetList>(value);
  }
}

}  // namespace

void TopicRecord::MirrorOptions::add(const MirrorOptions& other) {
  group = other.group;
  if (!other.name.empty()) name = other.name;
  if (name.empty() || !other.name.empty()) source = other.source;  // a file outlives a command line
  for (const auto& pattern : other.groups)
    if (!std::ranges::contains(groups, pattern)) groups.push_back(pattern);
  if (!other.groups.empty()) holds_offsets = other.holds_offsets;
  skips_groups = groups.empty() && (skips_groups || other.skips_groups);
  accepts_open_copy = accepts_open_copy || other.accepts_open_copy;
  starts_latest = starts_latest || other.starts_latest;
  acls = acls || other.acls;
  quotas = quotas || other.quotas;
}

kafka::Configs TopicRecord::real_configs() const {
  auto configs = source_configs;
  if (!held_retention.empty()) configs["retention.ms"] = held_retention;
  configs.insert_range(original_configs);
  return configs;
}

std::optional<TopicRecord> record_about(const StoredRecords& records, const std::string& name, mapping::TopicId id) {
  const auto found = records.find(name);
  if (found == records.end() || !found->second) return std::nullopt;
  // A topic that is being recopied changes its id.
  const bool applies =
      found->second->destination_topic_id == id || found->second->state == TopicRecord::State::recopying;
  return applies ? found->second : std::nullopt;
}

bool is_superseded(const TopicRecord& promoted, const std::optional<TopicRecord>& other) {
  if (!other || !other->is_promoted() || other->source_topic_id != promoted.destination_topic_id) return false;
  if (promoted.source_topic_id != other->destination_topic_id) return true;  // it was recopied
  return std::pair(other->generation, other->cutover.timestamp) >
         std::pair(promoted.generation, promoted.cutover.timestamp);
}

std::string serialize(const TopicRecord& record) {
  const auto& mirror = record.mirror;
  boost::json::object json{
      {"version", record_version},
      {"state", to_string(record.state)},
      {"source_cluster_id", record.source_cluster_id},
      {"source_topic", record.source_topic},
      {"source_topic_id", record.source_topic_id.text()},
      {"destination_topic_id", record.destination_topic_id.text()},
      {"adopted", record.is_adopted},
      {"follow_log_start",
       record.follow_log_start ? boost::json::value(*record.follow_log_start) : boost::json::value()},
      {"initial_offsets", value_from(record.initial_offsets)},
      {"seed_ends", value_from(record.seed_ends)},
      {"original_configs", value_from(record.original_configs)},
      {"source_configs", value_from(record.source_configs)},
      {"mirror",
       {{"group", mirror.group},
        {"groups", value_from(mirror.groups)},
        {"acls", mirror.acls},
        {"quotas", mirror.quotas},
        {"name", mirror.name},
        {"source", value_from(mirror.source)}}},
      {"generation", record.generation},
  };
  if (mirror.holds_offsets) json["mirror"].as_object()["hold_offsets"] = true;
  if (mirror.starts_latest) json["mirror"].as_object()["starts_latest"] = true;
  if (mirror.skips_groups) json["mirror"].as_object()["skips_groups"] = true;
  if (mirror.has_hidden_groups) json["mirror"].as_object()["hidden_groups"] = true;
  if (!mirror.blind_patterns.empty())
    json["mirror"].as_object()["hidden_topics"] = boost::json::value_from(mirror.blind_patterns);
  if (mirror.accepts_open_copy) json["mirror"].as_object()["open_copy"] = true;
  if (!record.upstream_ends.empty()) json["upstream_ends"] = value_from(record.upstream_ends);
  if (record.began_at > 0) json["began_at"] = record.began_at;
  if (record.existed_before) json["existed_before"] = true;
  if (record.may_lack_tombstones) json["missed_tombstones"] = true;
  if (!record.failed_for.empty()) json["failed_for"] = value_from(record.failed_for);
  if (!record.upstream_starts.empty()) json["upstream_starts"] = value_from(record.upstream_starts);
  if (!record.first_ends.empty()) json["first_ends"] = value_from(record.first_ends);
  if (!record.source_steps.empty()) json["source_steps"] = steps_to_json(record.source_steps);
  if (!record.ancestors.empty()) json["ancestors"] = to_json(record.ancestors);
  if (record.is_end_unconfirmed) json["end_unconfirmed"] = true;
  if (record.is_released) json["released"] = true;
  if (record.is_reversed) json["reversed"] = true;
  if (record.replicas) json["replicas"] = to_json(*record.replicas);
  if (!record.upstream.empty()) json["upstream"] = to_json(record.upstream);
  if (!record.owner.empty()) json["owner"] = record.owner;
  if (const auto& fence = record.unfenced)
    json["unfenced"] = {{"value", fence->value},
                        {"override", fence->is_override},
                        {"flush_ms", fence->flush_ms},
                        {"owned", fence->has_owner},
                        {"acl", fence->has_acl}};
  if (record.cutover != Cutover()) json["cutover"] = to_json(record.cutover);
  if (record.reversed_at != Cutover()) json["reversed_at"] = to_json(record.reversed_at);
  if (record.replication_factor >= 0) json["replication_factor"] = record.replication_factor;
  if (record.retained_from) json["retained_from"] = value_from(*record.retained_from);
  if (record.log_start_delay.count() > 0) json["log_start_delay_ms"] = record.log_start_delay.count();
  if (record.is_chained) json["chained"] = true;
  if (!record.promoted_starts.empty()) json["promoted_starts"] = value_from(record.promoted_starts);
  if (record.unrestored) json["unrestored"] = value_from(*record.unrestored);
  if (record.retention_lowered_at > 0) json["retention_lowered_at"] = record.retention_lowered_at;
  if (!record.held_retention.empty()) json["held_retention_ms"] = record.held_retention;
  if (!record.start_offsets.empty()) json["start_offsets"] = value_from(record.start_offsets);
  if (!record.history_ends.empty()) json["history_ends"] = value_from(record.history_ends);
  return boost::json::serialize(json);
}

std::optional<TopicRecord> parse_topic_record(std::string_view text) {
  const auto read = [](const boost::json::value& json) {
    TopicRecord record{field(json, "source_cluster_id"),          field(json, "source_topic"),
                       topic_id_field(json, "source_topic_id"),   topic_id_field(json, "destination_topic_id"),
                       parse_state(field(json, "state")).value(), field<bool>(json, "adopted")};
    record.initial_offsets = field<OffsetList>(json, "initial_offsets");
    record.original_configs = field<kafka::Configs>(json, "original_configs");
    read_optional_keys(json.as_object(), record);
    return record;
  };
  return parse_object(text, read, record_version);
}

}  // namespace proxy
