#include "proxy/jobs/mirror/assessment/journal_comparison.hpp"

#include <ranges>

#include "proxy/jobs/mirror/assessment/facts.hpp"
#include "proxy/jobs/mirror/lifecycle/group_journal.hpp"

namespace proxy::assessment {
namespace {

using OffsetsOfGroups = std::map<std::string, std::shared_ptr<const kafka::GroupOffsets>>;

// A mirror renews an entry every hour, for as long as the source has the group's offset.
constexpr std::chrono::milliseconds entry_age_max = std::chrono::hours(3);

// Applications commit in a topic once it is promoted. The commits of a failover test must not outlast a real failover.
bool is_compared(const Facts& facts, const TopicFacts& topic) {
  const auto& record = topic.destination.record;
  const bool is_test = record && record->is_released && facts.request.purpose == Purpose::failover;
  return (is_a_copy(record) || is_test) && !topic.options.groups.empty();
}

// Share groups are left out, because Kafka's tools reset them in another way.
Async<OffsetsOfGroups> read_offsets(const Facts& facts, kafka::Client& destination) {
  OffsetsOfGroups all;
  if (!co_await may_have_groups(destination)) co_return all;
  const auto listing = co_await destination.list_groups();
  require_complete(listing, destination.metadata());
  std::set<std::string> selected;
  for (const auto& topic : facts.topics) selected.insert_range(topic.options.groups);
  const auto patterns = std::ranges::to<std::vector>(selected);
  std::map<std::string, Async<std::shared_ptr<const kafka::GroupOffsets>>> pending;
  for (const auto& group : listing.groups)
    if (group.type == kafka::GroupType::share)
      all[group.id] = nullptr;
    else if (matches(patterns, group.id))
      pending[group.id] = destination.group_offsets(group);
  for (auto& entry : pending) {
    try {
      all.emplace(entry.first, co_await entry.second);
    } catch (const kafka::Error& error) {
      if (!error.is_authorization_failure()) throw;  // it then counts as missing, if a mirror has synced it
    }
  }
  co_return all;
}

void compare_partition(const TopicFacts& topic, std::int32_t index, const JournalValues& journal,
                       const OffsetsOfGroups& groups, JournalComparison& result) {
  const auto& record = *topic.destination.record;
  const TopicPartition copy{topic.topic.destination_name, index};
  const auto reported_at = topic.partitions.at(static_cast<std::size_t>(index)).report.timestamp;
  const auto current_since = std::max({reported_at - entry_age_max.count(), record.began_at, std::int64_t{1}});
  for (const auto& group : journal_groups(journal, copy)) {
    const auto entries = find_entries(journal, group, copy);
    const auto& latest = entries.latest();
    const auto offsets = groups.find(group);
    if (!latest || !matches(topic.options.groups, group) || (offsets != groups.end() && !offsets->second)) continue;
    if (offsets == groups.end() || !offsets->second->contains(copy)) {
      if (reported_at > 0 && latest->timestamp >= current_since) result.missing[group][copy] = latest->offset;
      continue;
    }
    const auto offset = offsets->second->at(copy).offset;
    if (offset > std::max(latest->offset, offset_of(record.reversed_at.offsets, index)) &&
        !(entries.synced && entries.synced->has(offset)))
      result.ahead[group][copy] = latest->offset;
  }
}

// A group at the log start skips nothing.
Async<> forget_harmless(kafka::Client& destination, const OffsetsOfGroups& groups, OffsetsByGroup& ahead) {
  std::map<TopicPartition, Async<std::int64_t>> pending;
  for (const auto& entry : ahead)
    for (const auto& one : entry.second)
      if (!pending.contains(one.first))
        pending[one.first] = destination.offset(one.first, kafka::OffsetSpec::log_start);
  std::map<TopicPartition, std::int64_t> starts;
  for (auto& entry : pending) starts.emplace(entry.first, co_await entry.second);
  for (auto& [group, offsets] : ahead)
    std::erase_if(offsets,
                  [&](const auto& one) { return groups.at(group)->at(one.first).offset <= starts.at(one.first); });
  std::erase_if(ahead, [](const auto& entry) { return entry.second.empty(); });
}

// The journal is read last, because a running mirror writes it before its commits.
Async<> compare(const Facts& facts, kafka::Client& destination, JournalComparison& result) {
  const auto groups = co_await destination.retry([&](kafka::Freshness) { return read_offsets(facts, destination); });
  auto journal = journal_topic(destination);
  InternalTopic::Table table;
  if (!co_await journal.update(table)) throw std::runtime_error(journal.refusal());
  for (const auto& topic : facts.topics)
    for (std::int32_t index = 0; is_compared(facts, topic) && index < std::ssize(topic.partitions); ++index)
      compare_partition(topic, index, table.values, groups, result);
  co_await forget_harmless(destination, groups, result.ahead);
}

}  // namespace

Async<JournalComparison> compare_with_journal(const Facts& facts, kafka::Client& destination) {
  JournalComparison result;
  if (std::ranges::none_of(facts.topics, [&](const auto& topic) { return is_compared(facts, topic); }))
    co_return result;
  try {
    if (!co_await finishes_within(destination.scheduler(), std::chrono::seconds(30),
                                  compare(facts, destination, result)))
      result = {.failure = "no response within 30 s"};
  } catch (const std::runtime_error& error) {
    result = {.failure = error.what()};
  }
  co_return result;
}

}  // namespace proxy::assessment
