#include "proxy/merge/model/position_store.hpp"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/copy/model/selection.hpp"
#include "proxy/merge/model/findings.hpp"

namespace proxy {
namespace {

constexpr std::int64_t positions_version = 1;
constexpr std::string_view departure_suffix = ":moved";

// No topic's name has a colon.
std::string text_of(const PositionKey& key) {
  return fmt::format("{}:{}:{}:{}", key.destination, key.source_cluster_id, key.source.topic, key.source.partition);
}

std::string string_at(const boost::json::value& json, const char* key) {
  return std::string(json.at(key).as_string());
}

mapping::TopicId topic_id_at(const boost::json::value& json, const char* key) {
  const auto id = mapping::TopicId::parse(string_at(json, key));
  if (!id) throw std::invalid_argument("no topic id");
  return *id;
}

template <typename Read>
auto parse_value(const std::string& key, const std::string& text, const Read& read) {
  try {
    const auto json = boost::json::parse(text);
    if (json.at("version") != positions_version) throw std::invalid_argument("another version");
    return read(json);
  } catch (const std::exception&) {
    throw BlockedError(
        fmt::format("the record {} of topic {} at the destination is not understood. If a newer release wrote it, "
                    "upgrade; otherwise write a tombstone for it",
                    key, positions_topic_name));
  }
}

}  // namespace

std::string serialize(const StoredPosition& position) {
  boost::json::object json{{"version", positions_version},
                           {"position", position.commit.offset},
                           {"leader_epoch", position.commit.leader_epoch},
                           {"metadata", position.commit.metadata},
                           {"destination_topic_id", position.destination_id.text()},
                           {"group", position.group},
                           {"patterns", boost::json::array(position.patterns.begin(), position.patterns.end())}};
  auto& findings = json["findings"].emplace_array();
  for (const auto& [finding, until] : position.findings)
    findings.push_back({{"code", finding.type->code},
                        {"severity", name_of(finding.severity)},
                        {"message", finding.message},
                        {"remedy", finding.remedy},
                        {"until", until}});
  return boost::json::serialize(json);
}

StoredPosition parse_position(const std::string& key, const std::string& text) {
  return parse_value(key, text, [](const boost::json::value& json) {
    StoredPosition position{{json.at("position").as_int64(), string_at(json, "metadata"),
                             json.at("leader_epoch").to_number<std::int32_t>()},
                            topic_id_at(json, "destination_topic_id"),
                            string_at(json, "group")};
    for (const auto& pattern : json.at("patterns").as_array()) position.patterns.emplace_back(pattern.as_string());
    for (const auto& finding : json.at("findings").as_array()) {
      const auto severity =
          string_at(finding, "severity") == name_of(Severity::warning) ? Severity::warning : Severity::problem;
      for (const auto* type : merge_found::of_partitions)
        if (string_at(finding, "code") == type->code)
          position.findings.push_back(
              {{type, severity, {}, string_at(finding, "message"), string_at(finding, "remedy")},
               finding.at("until").as_int64()});
    }
    return position;
  });
}

PositionStore::PositionStore(kafka::Client& client, std::string merge)
    : topic_(client, std::move(merge), positions_topic_name,
             {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}},
             "the merge's positions are only in its group at the source"),
      refresh_(client.scheduler(), [this] { return read(); }) {}

Async<> PositionStore::refresh() {
  co_await refresh_();
}

Async<kafka::Nothing> PositionStore::read() {
  const bool is_read = co_await topic_.update(table_);
  read_refusal_ = is_read ? "" : topic_.refusal();
  if (!is_read) table_ = {};
  co_return kafka::Nothing();
}

std::optional<StoredPosition> PositionStore::find(const PositionKey& key) const {
  const auto found = table_.values.find(text_of(key));
  if (found == table_.values.end()) return std::nullopt;
  return parse_position(found->first, found->second);
}

std::optional<Departure> PositionStore::departure(const PositionKey& key) const {
  const auto found = table_.values.find(text_of(key) + std::string(departure_suffix));
  if (found == table_.values.end()) return std::nullopt;
  return parse_value(found->first, found->second, [](const boost::json::value& json) {
    const auto* generation = json.as_object().if_contains("generation");
    return Departure{string_at(json, "cluster_id"), topic_id_at(json, "topic_id"), json.at("serial").as_int64(),
                     generation != nullptr ? generation->as_int64() : 0};
  });
}

template <typename Predicate>
bool PositionStore::any_position(const std::string& prefix, const Predicate& predicate) const {
  for (auto at = table_.values.lower_bound(prefix); at != table_.values.end() && at->first.starts_with(prefix); ++at)
    if (!at->first.ends_with(departure_suffix) && predicate(parse_position(at->first, at->second))) return true;
  return false;
}

std::set<std::pair<std::string, std::string>> PositionStore::sources_of(const std::string& destination,
                                                                        const mapping::TopicId& id) const {
  std::set<std::pair<std::string, std::string>> sources;
  const auto prefix = destination + ":";
  for (auto at = table_.values.lower_bound(prefix); at != table_.values.end() && at->first.starts_with(prefix); ++at) {
    if (at->first.ends_with(departure_suffix) || parse_position(at->first, at->second).destination_id != id) continue;
    const auto source = at->first.substr(prefix.size(), at->first.rfind(':') - prefix.size());
    const auto colon = source.rfind(':');
    sources.emplace(source.substr(0, colon), source.substr(colon + 1));
  }
  return sources;
}

bool PositionStore::is_fed_without(const std::string& destination, const std::string& source_cluster_id,
                                   const std::string& source_topic) const {
  const auto prefix = fmt::format("{}:{}:", destination, source_cluster_id);
  const auto any = [](const StoredPosition&) { return true; };
  const auto selects = [&](const StoredPosition& one) { return matches(one.patterns, source_topic, true); };
  return any_position(prefix, any) && !any_position(prefix + source_topic + ":", any) && !any_position(prefix, selects);
}

Async<bool> PositionStore::put(const PositionKey& key, std::string value) {
  return write(text_of(key), std::move(value));
}

Async<bool> PositionStore::put(const PositionKey& key, const Departure& departure) {
  const boost::json::object json{{"version", positions_version},
                                 {"cluster_id", departure.cluster_id},
                                 {"topic_id", departure.topic_id.text()},
                                 {"serial", departure.serial},
                                 {"generation", departure.generation}};
  return write(text_of(key) + std::string(departure_suffix), boost::json::serialize(json));
}

Async<bool> PositionStore::write(std::string key, std::string value) {
  const bool is_written = co_await topic_.put(std::move(key), std::move(value));
  write_refusal_ = is_written ? "" : topic_.refusal();
  co_return is_written;
}

}  // namespace proxy
