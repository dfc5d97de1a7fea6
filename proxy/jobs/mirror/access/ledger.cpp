#include "proxy/jobs/mirror/access/ledger.hpp"

#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <charconv>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"

namespace proxy {
namespace {

namespace json = boost::json;
using Records = std::vector<std::pair<std::string, std::string>>;

constexpr std::int64_t version = 1;

json::array to_json(const Acl& acl) {
  return {static_cast<int>(acl.resource),  static_cast<int>(acl.pattern),   acl.name, acl.principal, acl.host,
          static_cast<int>(acl.operation), static_cast<int>(acl.permission)};
}

json::array to_json(const Acls& acls) {
  json::array array;
  for (const auto& acl : acls) array.push_back(to_json(acl));
  return array;
}

json::object to_json(const StagedAcls& acls) {
  return {{"copy", to_json(acls.copy)}, {"promoted", to_json(acls.promoted)}};
}

json::object to_json(const TopicAccess& topic) {
  auto object = to_json(topic.acls);
  object["source_cluster_id"] = topic.source_cluster_id;
  object["topic_id"] = topic.topic_id.text();
  object["clients"] = topic.clients;
  object["mirror_principals"] = json::array(topic.mirror_principals.begin(), topic.mirror_principals.end());
  object["released"] = topic.is_released;
  return object;
}

json::object to_json(const AclClaim& claim) {
  return {{"timestamp", claim.timestamp}, {"revoked", claim.is_revoked}};
}

// The values are strings, because Boost.JSON does not parse every double exactly.
json::object to_json(const QuotaClaim& claim) {
  json::array values;
  for (const auto value : claim.values) values.emplace_back(fmt::format("{}", value));
  return {{"source_cluster_id", claim.source_cluster_id}, {"values", std::move(values)}};
}

std::string key_text(const std::string& name) {
  return name;
}

std::string key_text(const Acl& acl) {
  return json::serialize(to_json(acl));
}

std::string key_text(const kafka::QuotaKey& key) {
  return json::serialize(json::object{{"entity", json::value_from(key.entity)}, {"name", key.name}});
}

template <typename Map>
void add_changed(Records& records, const char* kind, const Map& before, const Map& after) {
  for (const auto& [key, value] : after) {
    if (const auto old = before.find(key); old != before.end() && old->second == value) continue;
    auto object = to_json(value);
    object["version"] = version;
    records.emplace_back(kind + key_text(key), json::serialize(object));
  }
}

template <typename Map>
void add_deleted(Records& records, const char* kind, const Map& before, const Map& after) {
  for (const auto& entry : before)
    if (!after.contains(entry.first)) records.emplace_back(kind + key_text(entry.first), "");
}

// Smaller values are wildcards in a DeleteAcls filter.
template <typename Enum>
Enum read_code(const json::value& value, Enum first) {
  const auto code = static_cast<Enum>(value.to_number<std::int8_t>());
  if (code < first) throw std::invalid_argument("code");
  return code;
}

Acl read_acl(const json::value& value) {
  const auto& fields = value.as_array();
  return {read_code(fields.at(0), Acl::Resource::topic), read_code(fields.at(1), Acl::Pattern::literal),
          json::value_to<std::string>(fields.at(2)),     json::value_to<std::string>(fields.at(3)),
          json::value_to<std::string>(fields.at(4)),     read_code(fields.at(5), Acl::Operation::all),
          read_code(fields.at(6), Acl::Permission::deny)};
}

StagedAcls read_staged(const json::value& value) {
  StagedAcls acls;
  for (const auto& acl : value.at("copy").as_array()) acls.copy.insert(read_acl(acl));
  for (const auto& acl : value.at("promoted").as_array()) acls.promoted.insert(read_acl(acl));
  return acls;
}

TopicAccess read_topic(const json::value& value) {
  return {.source_cluster_id = field(value, "source_cluster_id"),
          .topic_id = topic_id_field(value, "topic_id"),
          .acls = read_staged(value),
          .clients = field(value, "clients"),
          .mirror_principals = field<std::set<std::string>>(value, "mirror_principals"),
          .is_released = field<bool>(value, "released")};
}

kafka::QuotaKey read_quota_key(const json::value& value) {
  return {field<decltype(kafka::QuotaKey::entity)>(value, "entity"), field(value, "name")};
}

QuotaClaim read_quota_claim(const json::value& value) {
  QuotaClaim claim{field(value, "source_cluster_id"), {}};
  for (const auto& element : value.at("values").as_array()) {
    const auto& text = element.as_string();
    double number = 0;
    if (std::from_chars(text.begin(), text.end(), number).ec != std::errc()) throw std::invalid_argument("number");
    claim.values.insert(number);
  }
  return claim;
}

void read_record(Ledger& ledger, const std::string& key, const json::value& value) {
  if (value.at("version") != version) throw std::invalid_argument("version");
  const auto name = key.substr(key.find(':') + 1);
  if (key.starts_with("clients:")) {
    ledger.clients[name] = read_staged(value);
  } else if (key.starts_with("topic:")) {
    const auto& topic = ledger.topics[name] = read_topic(value);
    if (!ledger.clients.contains(topic.clients)) throw std::invalid_argument("clients");  // their keys sort first
  } else if (key.starts_with("acl:")) {
    ledger.claims[read_acl(json::parse(name))] = {value.at("timestamp").as_int64(), value.at("revoked").as_bool()};
  } else if (key.starts_with("quota:")) {
    ledger.quotas[read_quota_key(json::parse(name))] = read_quota_claim(value);
  }
}

}  // namespace

bool Ledger::owns(const Acl& acl, std::int64_t now) const {
  const auto found = claims.find(acl);
  return found != claims.end() && found->second.holds(now);
}

Acls Ledger::foreign(Acls acls, std::int64_t now) const {
  std::erase_if(acls, [&](const Acl& acl) { return owns(acl, now); });
  return acls;
}

StagedAcls Ledger::acls_of(const std::set<std::string>& names) const {
  StagedAcls all;
  const auto add = [&](const StagedAcls& acls) {
    all.copy.insert_range(acls.copy);
    all.promoted.insert_range(acls.promoted);
  };
  std::set<std::string> added;
  for (const auto& [name, topic] : topics) {
    if (!names.contains(name)) continue;
    add(topic.acls);
    if (added.insert(topic.clients).second) add(clients.at(topic.clients));
  }
  return all;
}

std::string digest(const StagedAcls& acls) {
  const auto text = json::serialize(to_json(acls));
  std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), bytes.data());
  return fmt::format("{:02x}", fmt::join(bytes, ""));
}

Records ledger_records(const Ledger& before, const Ledger& after) {
  Records records;
  add_changed(records, "clients:", before.clients, after.clients);
  add_changed(records, "acl:", before.claims, after.claims);
  add_changed(records, "topic:", before.topics, after.topics);
  add_changed(records, "quota:", before.quotas, after.quotas);
  add_deleted(records, "quota:", before.quotas, after.quotas);
  add_deleted(records, "topic:", before.topics, after.topics);
  add_deleted(records, "acl:", before.claims, after.claims);
  add_deleted(records, "clients:", before.clients, after.clients);
  return records;
}

Ledger parse_ledger(const std::map<std::string, std::string>& records) {
  Ledger ledger;
  for (const auto& [key, value] : records) {
    try {
      read_record(ledger, key, json::parse(value));
    } catch (const std::exception&) {
      throw BlockedError(fmt::format(
          "a record in {} is damaged or from a later release: upgrade mirrorpid, or write a tombstone for key {}",
          ledger_topic_name, log::printable(key)));
    }
  }
  return ledger;
}

}  // namespace proxy
