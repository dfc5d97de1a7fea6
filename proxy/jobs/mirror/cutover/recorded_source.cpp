#include "proxy/jobs/mirror/cutover/recorded_source.hpp"

#include <algorithm>

#include "config/parse.hpp"
#include "proxy/base/log.hpp"

namespace proxy::cutover {
namespace {

// A promotion may have fenced the source of a copy with `unfenced`, which then loses nothing.
bool may_lose_records(const std::optional<TopicRecord>& record) {
  return record && (record->is_copied() || record->is_released) && !record->unfenced;
}

Async<bool> has_source_topic(const assessment::Facts& facts, kafka::Client& client) {
  try {
    co_await finishes_within(client.scheduler(), std::chrono::seconds(3), client.refresh_metadata());
  } catch (const std::runtime_error& error) {
    log::debug(error.what());
  }
  const auto& source = client.metadata();
  co_return std::ranges::any_of(facts.topics, [&](const assessment::TopicFacts& topic) {
    const auto& record = topic.destination.record;
    return may_lose_records(record) && record->source_cluster_id == source.cluster_id &&
           source.topics.contains(record->source_topic) &&
           source.topics.at(record->source_topic).id == record->source_topic_id;
  });
}

}  // namespace

Async<bool> has_recorded_source(const assessment::Facts& facts, decltype(Context::connect_to) connect_to) {
  constexpr std::size_t addresses_max = 20;
  std::set<std::string> addresses;
  for (const auto& topic : facts.topics)
    if (const auto& record = topic.destination.record; may_lose_records(record))
      addresses.insert_range(record->mirror.source);
  std::vector<Async<bool>> pending;
  for (const auto& address : addresses)
    if (const auto server = config::parse_host_port(address); server && pending.size() < addresses_max)
      pending.push_back(has_source_topic(facts, connect_to(*server)));
  const auto results = co_await gather(std::move(pending));
  co_return std::ranges::contains(results, true);
}

}  // namespace proxy::cutover
