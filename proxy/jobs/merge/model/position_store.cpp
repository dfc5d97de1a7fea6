#include "proxy/jobs/merge/model/position_store.hpp"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

#include "codec/crc32c.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/positions_topic.hpp"

namespace proxy {
namespace {

constexpr std::string_view departure_suffix = ":moved";

// No topic's name has a colon.
std::string text_of(const PositionKey& key) {
  return fmt::format("{}:{}:{}:{}", key.destination, key.source_id, key.source.topic, key.source.partition);
}

// No position's key begins like this.
std::string claim_prefix(const std::string& source_id) {
  return fmt::format("{}{}:", InternalTopic::ordered_prefix, source_id);
}

// No source's ID has a slash.
std::string claim_prefix(const std::string& destination, const mapping::TopicId& id, Exclusive what) {
  return fmt::format("{}/{}/{}/{}/", InternalTopic::ordered_prefix, destination, id.text(),
                     what == Exclusive::keys ? "keys" : "schemas");
}

std::string group_prefix(const std::string& source_id) {
  return fmt::format("/groups/{}/", source_id);
}

// Without a colon, so that it does not pass for a position's.
std::string request_key(const PositionKey& key) {
  return fmt::format("/requests/{}/{}/{}/{}", key.destination, key.source_id, key.source.topic, key.source.partition);
}

Finding not_kept(const std::string& refusal) {
  return {&merge_found::position_not_kept,
          Severity::problem,
          {},
          "positions cannot be kept at the destination, and without them a merge could lose or duplicate records",
          fmt::format("Let the merge create, read and write the topic {} there. The cause: {}", positions_topic_name,
                      refusal)};
}

}  // namespace

PositionStore::PositionStore(kafka::Client& client, std::shared_ptr<SharedTable> table)
    : scheduler_(client.scheduler()),
      topic_(positions_topic(client)),
      table_(scheduler_, topic_, std::move(table), TableView::IfRefused::becomes_empty) {}

std::optional<StoredPosition> PositionStore::find(const PositionKey& key) const {
  const auto* found = table_->find(text_of(key));
  if (found == nullptr) return std::nullopt;
  return parse_position(found->first, found->second);
}

std::optional<Departure> PositionStore::departure(const PositionKey& key) const {
  const auto* found = table_->find(text_of(key) + std::string(departure_suffix));
  if (found == nullptr) return std::nullopt;
  return parse_departure(found->first, found->second);
}

std::optional<PositionRequest> PositionStore::request(const PositionKey& key) const {
  const auto* found = table_->find(request_key(key));
  if (found == nullptr) return std::nullopt;
  const auto request = parse_position_request(found->first, found->second);
  return scheduler_.timestamp() < request.until ? std::optional(request) : std::nullopt;
}

template <typename Predicate>
bool PositionStore::any_position(const std::string& prefix, const Predicate& predicate) const {
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr; at = table_->after(*at, prefix))
    if (!at->first.ends_with(departure_suffix) && predicate(parse_position(at->first, at->second))) return true;
  return false;
}

PositionStore::Positions PositionStore::sources_of(const std::string& destination, const mapping::TopicId& id,
                                                   Detail detail) const {
  Positions positions;
  const auto prefix = destination + ":";
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr;) {
    const auto& [text, value] = *std::exchange(at, table_->after(*at, prefix));
    if (text.ends_with(departure_suffix)) continue;
    auto position = parse_known_position(value);
    if (!position || position->destination_id != id) continue;
    const auto source = text.substr(prefix.size(), text.rfind(':') - prefix.size());
    const auto colon = source.rfind(':');
    PositionKey key{destination, source.substr(0, colon), {source.substr(colon + 1)}};
    std::from_chars(text.data() + text.rfind(':') + 1, text.data() + text.size(), key.source.partition);
    positions.emplace(std::move(key), std::move(*position));
    if (detail == Detail::topics) at = table_->first_from(prefix + source + ";", prefix);
  }
  return positions;
}

std::vector<std::string> PositionStore::names_below(const std::string& parent) const {
  std::vector<std::string> names;
  const auto prefix = parent + ":";
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr;) {
    const auto child = at->first.substr(0, at->first.find(':', prefix.size()));
    names.push_back(child.substr(prefix.size()));
    at = table_->first_from(child + ";", prefix);  // the character after the colon skips this child's keys
  }
  return names;
}

PositionStore::Positions PositionStore::of_partition(const std::string& destination, const TopicPartition& source,
                                                     const mapping::TopicId& id) const {
  Positions positions;
  if (id == mapping::TopicId()) return positions;
  for (const auto& source_id : source_ids(destination)) {
    const PositionKey key{destination, source_id, source};
    const auto* found = table_->find(text_of(key));
    if (found == nullptr) continue;
    auto position = parse_known_position(found->second);
    if (position && position->source_topic_id() == id) positions.emplace(key, std::move(*position));
  }
  return positions;
}

std::vector<PositionKey> PositionStore::topics_of(const std::string& source_id) const {
  std::vector<PositionKey> topics;
  for (const auto* first = table_->first_from("", ""); first != nullptr;) {
    const auto colon = first->first.find(':');
    const auto destination = first->first.substr(0, colon);
    if (!destination.empty()) topics.append_range(topics_of(source_id, destination) | std::views::as_rvalue);
    first = colon == std::string::npos ? table_->after(*first, "") : table_->first_from(destination + ";", "");
  }
  return topics;
}

std::vector<PositionKey> PositionStore::topics_of(const std::string& source_id, const std::string& destination) const {
  std::vector<PositionKey> topics;
  const auto parent = fmt::format("{}:{}", destination, source_id);
  for (const auto& name : names_below(parent)) topics.push_back({destination, source_id, {name, 0}});
  return topics;
}

PositionStore::Positions PositionStore::of_topic(const PositionKey& key) const {
  Positions positions;
  const auto prefix = fmt::format("{}:{}:{}:", key.destination, key.source_id, key.source.topic);
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr; at = table_->after(*at, prefix)) {
    const auto& [text, value] = *at;
    if (text.ends_with(departure_suffix)) continue;
    auto own = key;
    std::from_chars(text.data() + prefix.size(), text.data() + text.size(), own.source.partition);
    positions.emplace(std::move(own), parse_position(text, value));
  }
  return positions;
}

std::vector<std::string> PositionStore::claim_keys(const std::string& prefix) const {
  std::vector<std::string> keys;
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr; at = table_->after(*at, prefix))
    keys.push_back(at->first);
  std::ranges::sort(keys, {}, [this](const std::string& key) { return std::ranges::find(table_->ordered_keys, key); });
  return keys;
}

std::optional<SourceClaim> PositionStore::claim(const std::string& source_id) const {
  const auto keys = claim_keys(claim_prefix(source_id));
  if (keys.empty()) return std::nullopt;
  return parse_source_claim(keys.front(), table_->find(keys.front())->second);
}

std::optional<TopicClaim> PositionStore::topic_claim(const std::string& destination, const mapping::TopicId& id,
                                                     Exclusive what) const {
  const auto keys = claim_keys(claim_prefix(destination, id, what));
  if (keys.empty()) return std::nullopt;
  return parse_topic_claim(keys.front(), table_->find(keys.front())->second);
}

// Each attempt has its own key, because writing a key again would move it behind a rival's.
Async<> PositionStore::write_claim(const std::string& prefix, std::string value) {
  auto key = fmt::format("{}{}-{}", prefix, codec::crc32c(std::as_bytes(std::span(value))),
                         scheduler_.now().time_since_epoch().count());
  return write(std::move(key), std::move(value));
}

Async<> PositionStore::add_claim(const std::string& source_id, const SourceClaim& claim) {
  return write_claim(claim_prefix(source_id), serialize(claim));
}

Async<TopicClaim> PositionStore::claim_topic(std::string destination, mapping::TopicId id, Exclusive what,
                                             TopicClaim claim) {
  const auto prefix = claim_prefix(destination, id, what);
  const auto turn = co_await claiming_.try_emplace(prefix, scheduler_, 1).first->second.acquire(1);
  if (!topic_claim(destination, id, what)) {
    const auto value = serialize(claim);
    co_await write_claim(prefix, value);
    co_await refresh();
  }
  const auto first = topic_claim(destination, id, what);
  if (!first) throw RetriableError(fmt::format("{} does not show the claim on {}", positions_topic_name, destination));
  co_return *first;
}

std::map<std::string, std::string> PositionStore::groups_of(const std::string& source_id) const {
  std::map<std::string, std::string> groups;
  const auto prefix = group_prefix(source_id);
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr; at = table_->after(*at, prefix))
    groups[at->first.substr(prefix.size())] = parse_group(at->first, at->second);
  return groups;
}

Async<> PositionStore::put_group(const std::string& source_id, const std::string& group, const std::string& into) {
  return write_if_changed(group_prefix(source_id) + group, serialize_group(into));
}

Async<> PositionStore::renew_claim(std::string source_id, SourceClaim claim) {
  const auto keys = claim_keys(claim_prefix(source_id));
  for (auto index = keys.size(); index-- > 0;) {
    const auto value = index == 0 ? serialize(claim) : "";
    co_await write(keys[index], value);
  }
}

bool PositionStore::is_fed_without(const std::string& destination, const std::string& source_id,
                                   const std::string& source_topic) const {
  const auto prefix = fmt::format("{}:{}:", destination, source_id);
  const auto any = [](const StoredPosition&) { return true; };
  const auto selects = [&](const StoredPosition& one) { return matches(one.patterns, source_topic, true); };
  return any_position(prefix, any) && !any_position(prefix + source_topic + ":", any) && !any_position(prefix, selects);
}

CopySteps PositionStore::steps_to(const mapping::TopicId& topic, const std::optional<TopicRecord>& record) const {
  const auto prefix = steps_prefix(topic);
  std::map<std::string, std::string> stored;
  for (const auto* at = table_->first_from(prefix, prefix); at != nullptr; at = table_->after(*at, prefix))
    stored.insert(*at);
  return steps_into(topic, stored, record ? &*record : nullptr);
}

Async<> PositionStore::put(const PositionKey& key, std::string value) {
  return write(text_of(key), std::move(value));
}

Async<> PositionStore::put(const PositionKey& key, const Departure& departure) {
  return write(text_of(key) + std::string(departure_suffix), serialize(departure));
}

Async<> PositionStore::put_request(const PositionKey& key, const std::optional<PositionRequest>& request) {
  return write(request_key(key), request ? serialize(*request) : "");
}

Async<> PositionStore::put(const CopyStep& last, const CopySteps& steps) {
  return write_if_changed(steps_key(last), steps_value(steps));
}

Async<> PositionStore::write_if_changed(std::string key, std::string value) {
  const auto* stored = table_->find(key);
  if (value != (stored == nullptr ? "" : stored->second)) co_await write(key, value);
}

Async<> PositionStore::write(std::string key, std::string value) {
  require_readable();  // or this could replace what the merge has not seen
  if (!co_await topic_.put(std::move(key), std::move(value))) throw FindingError(not_kept(topic_.refusal()));
}

std::optional<Finding> PositionStore::problem() const {
  return refusal().empty() ? std::nullopt : std::optional(not_kept(refusal()));
}

void PositionStore::require_readable() const {
  if (const auto refused = problem()) throw FindingError(*refused);
}

}  // namespace proxy
