#include "proxy/mirror/lifecycle/topic_record.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace proxy {
namespace {

constexpr const char* topic_name = "__mirrorpid_topics";
constexpr std::int64_t version = 1;
constexpr std::array<std::string_view, 5> state_names{"padding", "seeding", "rolling", "cleaning", "mirroring"};

}  // namespace

std::string_view to_string(TopicRecord::State state) {
  return state_names.at(static_cast<std::size_t>(state));
}

std::string serialize(const TopicRecord& record) {
  boost::json::object configs;
  for (const auto& [key, value] : record.original_configs) configs[key] = value;
  return boost::json::serialize(boost::json::object{
      {"version", version},
      {"state", to_string(record.state)},
      {"source_cluster_id", record.source_cluster_id},
      {"source_topic", record.source_topic},
      {"source_topic_id", record.source_topic_id.text()},
      {"destination_topic_id", record.destination_topic_id.text()},
      {"adopted", record.is_adopted},
      {"follow_log_start",
       record.follow_log_start ? boost::json::value(*record.follow_log_start) : boost::json::value()},
      {"initial_offsets", boost::json::array(record.initial_offsets.begin(), record.initial_offsets.end())},
      {"seed_ends", boost::json::array(record.seed_ends.begin(), record.seed_ends.end())},
      {"original_configs", std::move(configs)},
  });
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
    for (const auto& offset : json.at("initial_offsets").as_array())
      record.initial_offsets.push_back(offset.as_int64());
    if (const auto* follows = json.as_object().if_contains("follow_log_start");
        follows != nullptr && !follows->is_null())
      record.follow_log_start = follows->as_bool();
    if (const auto* ends = json.as_object().if_contains("seed_ends"))
      for (const auto& offset : ends->as_array()) record.seed_ends.push_back(offset.as_int64());
    for (const auto& entry : json.at("original_configs").as_object())
      record.original_configs[entry.key()] = entry.value().as_string();
    return record;
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

TopicRecords::TopicRecords(MirrorClusters& clusters)
    : topic_(clusters, topic_name, {{"cleanup.policy", "compact"}},
             "a source topic that is recreated while no mirror runs may go unnoticed, and follow_log_start defaults to "
             "off"),
      update_(clusters.scheduler, [this] { return topic_.update(table_); }) {}

Async<std::optional<TopicRecord>> TopicRecords::load(std::string topic) {
  co_await update_();
  const auto found = table_.values.find(topic);
  if (found == table_.values.end()) co_return std::nullopt;
  auto record = parse_topic_record(found->second);
  if (!record)
    throw FatalError(std::string("its record in ") + topic_name +
                     " is damaged or from a later release: upgrade mirrorpid, or write a tombstone for key " + topic);
  co_return record;
}

Async<bool> TopicRecords::store(std::string topic, TopicRecord record) {
  const bool is_readable = co_await update_();  // a record that cannot be read must not be overwritten
  if (!is_readable) co_return false;
  co_return co_await topic_.put(std::move(topic), serialize(record));
}

}  // namespace proxy
