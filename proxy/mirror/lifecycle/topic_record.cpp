#include "proxy/mirror/lifecycle/topic_record.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace proxy {
namespace {

constexpr std::int64_t version = 1;
constexpr std::array<std::string_view, 12> state_names{"padding",   "seeding",   "rolling",   "cleaning",
                                                       "mirroring", "promoting", "prepared",  "cancelling",
                                                       "committed", "promoted",  "reversing", "recopying"};

template <typename T>
boost::json::array to_array(const std::vector<T>& values) {
  boost::json::array array(values.begin(), values.end());
  return array;
}

boost::json::object to_json(const Cutover& cutover) {
  return {{"offsets", to_array(cutover.offsets)}, {"timestamp", cutover.timestamp}};
}

std::vector<std::int64_t> read_offsets(const boost::json::value& json) {
  std::vector<std::int64_t> offsets;
  for (const auto& offset : json.as_array()) offsets.push_back(offset.as_int64());
  return offsets;
}

Cutover read_cutover(const boost::json::value& json) {
  return {read_offsets(json.at("offsets")), json.at("timestamp").as_int64()};
}

void read_optional_keys(const boost::json::object& json, TopicRecord& record) {
  for (const auto& [key, value] : json) {
    if (value.is_null()) continue;
    if (key == "follow_log_start") record.follow_log_start = value.as_bool();
    if (key == "seed_ends") record.seed_ends = read_offsets(value);
    if (key == "owner") record.owner = value.as_string();
    if (key == "unfenced")
      record.unfenced = {std::string(value.at("value").as_string()), value.at("override").as_bool()};
    if (key == "cutover") record.cutover = read_cutover(value);
    if (key == "reversed_at") record.reversed_at = read_cutover(value);
    if (key == "generation") record.generation = value.as_int64();
    if (key == "replication_factor") record.replication_factor = value.to_number<std::int16_t>();
  }
  const auto* mirror = json.if_contains("mirror");
  if (mirror == nullptr) return;
  record.mirror = {
      std::string(mirror->at("group").as_string()), {}, mirror->at("acls").as_bool(), mirror->at("quotas").as_bool()};
  for (const auto& pattern : mirror->at("groups").as_array()) record.mirror.groups.emplace_back(pattern.as_string());
}

}  // namespace

void TopicRecord::MirrorOptions::add(const MirrorOptions& other) {
  group = other.group;
  for (const auto& pattern : other.groups)
    if (std::ranges::count(groups, pattern) == 0) groups.push_back(pattern);
  acls = acls || other.acls;
  quotas = quotas || other.quotas;
}

std::string_view to_string(TopicRecord::State state) {
  return state_names.at(static_cast<std::size_t>(state));
}

std::string serialize(const TopicRecord& record) {
  boost::json::object configs;
  for (const auto& [key, value] : record.original_configs) configs[key] = value;
  const auto& mirror = record.mirror;
  boost::json::object json{
      {"version", version},
      {"state", to_string(record.state)},
      {"source_cluster_id", record.source_cluster_id},
      {"source_topic", record.source_topic},
      {"source_topic_id", record.source_topic_id.text()},
      {"destination_topic_id", record.destination_topic_id.text()},
      {"adopted", record.is_adopted},
      {"follow_log_start",
       record.follow_log_start ? boost::json::value(*record.follow_log_start) : boost::json::value()},
      {"initial_offsets", to_array(record.initial_offsets)},
      {"seed_ends", to_array(record.seed_ends)},
      {"original_configs", std::move(configs)},
      {"mirror",
       {{"group", mirror.group},
        {"groups", to_array(mirror.groups)},
        {"acls", mirror.acls},
        {"quotas", mirror.quotas}}},
      {"generation", record.generation},
  };
  if (!record.owner.empty()) json["owner"] = record.owner;
  if (record.unfenced)
    json["unfenced"] = {{"value", record.unfenced->value}, {"override", record.unfenced->is_override}};
  if (record.cutover != Cutover()) json["cutover"] = to_json(record.cutover);
  if (record.reversed_at != Cutover()) json["reversed_at"] = to_json(record.reversed_at);
  if (record.replication_factor >= 0) json["replication_factor"] = record.replication_factor;
  return boost::json::serialize(json);
}

std::optional<TopicRecord> parse_topic_record(std::string_view text) {
  try {
    const auto json = boost::json::parse(text);
    const auto string = [&](const char* key) { return std::string(json.at(key).as_string()); };
    const auto* state = std::ranges::find(state_names, string("state"));
    if (json.at("version") != version || state == state_names.end()) return std::nullopt;
    TopicRecord record{string("source_cluster_id"),
                       string("source_topic"),
                       mapping::TopicId::parse(string("source_topic_id")).value(),
                       mapping::TopicId::parse(string("destination_topic_id")).value(),
                       static_cast<TopicRecord::State>(state - state_names.begin()),
                       json.at("adopted").as_bool()};
    record.initial_offsets = read_offsets(json.at("initial_offsets"));
    read_optional_keys(json.as_object(), record);
    for (const auto& entry : json.at("original_configs").as_object())
      record.original_configs[entry.key()] = entry.value().as_string();
    return record;
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

}  // namespace proxy
