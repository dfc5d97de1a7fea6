#include "mapping/translation.hpp"

#include <algorithm>
#include <numeric>

namespace mapping {
namespace {

using TopicRows = std::vector<Translation::Topic>;
using IdOfTopic = TopicId Translation::Topic::*;

std::vector<std::uint32_t> index_by(const TopicRows& topics, IdOfTopic id) {
  std::vector<std::uint32_t> index(topics.size());
  std::iota(index.begin(), index.end(), 0U);
  std::ranges::sort(index, {}, [&](std::uint32_t at) -> const TopicId& { return topics[at].*id; });
  return index;
}

std::optional<std::uint32_t> find_by(const TopicRows& topics, const std::vector<std::uint32_t>& index, IdOfTopic id,
                                     const TopicId& wanted) {
  const auto at =
      std::ranges::lower_bound(index, wanted, {}, [&](std::uint32_t one) -> const TopicId& { return topics[one].*id; });
  if (at == index.end() || topics[*at].*id != wanted) return std::nullopt;
  return *at;
}

}  // namespace

std::int16_t Translation::Transaction::to_broker(std::int16_t epoch, bool is_raising_end_txn) const {
  if (epoch < 0) return epoch;
  if (epoch < client_epoch - (is_raising_end_txn ? 1 : 0)) return 0;
  const auto shifted = std::int64_t{epoch} + broker_epoch - client_epoch;
  return static_cast<std::int16_t>(std::clamp<std::int64_t>(shifted, 0, INT16_MAX));
}

// Sequences wrap from 2^31 - 1 to 0.
std::int32_t Translation::Sequence::counted_from_here(std::int32_t sequence) const {
  return static_cast<std::int32_t>((std::int64_t{sequence} - next) & INT32_MAX);
}

bool Translation::Sequence::is_appended(std::int32_t sequence) const {
  constexpr std::int32_t window = 1 << 24;
  return counted_from_here(sequence) > INT32_MAX - window;
}

const Translation::Sequence* Translation::Producer::find(Partition partition, std::int16_t epoch) const {
  const auto at = std::ranges::lower_bound(sequences, partition, {}, &Sequence::partition);
  return at != sequences.end() && at->partition == partition && at->epoch == epoch ? &*at : nullptr;
}

Translation::Translation(Term term, Tables tables)
    : term_(term),
      tables_(std::move(tables)),
      by_client_id_(index_by(tables_.topics, &Topic::client_id)),
      by_broker_id_(index_by(tables_.topics, &Topic::broker_id)) {
  std::ranges::sort(tables_.transactions, {}, &Transaction::client_id);
  std::ranges::sort(tables_.sequences, {}, &Sequence::key);
  std::ranges::sort(tables_.cutovers);
  for (const auto& cutover : tables_.cutovers) last_failover_ = std::max(last_failover_, cutover.term);
}

TopicId Translation::to_broker(const TopicId& client_id) const {
  const auto at = find_by(tables_.topics, by_client_id_, &Topic::client_id, client_id);
  return at ? tables_.topics[*at].broker_id : client_id;
}

TopicId Translation::to_client(const TopicId& broker_id) const {
  const auto at = find_topic(broker_id);
  return at ? tables_.topics[*at].client_id : broker_id;
}

std::optional<std::uint32_t> Translation::find_topic(const TopicId& broker_id) const {
  return find_by(tables_.topics, by_broker_id_, &Topic::broker_id, broker_id);
}

std::optional<std::uint32_t> Translation::find_topic(std::string_view name) const {
  const auto& topics = tables_.topics;
  const auto at =
      std::ranges::lower_bound(topics, name, {}, [](const Topic& one) -> std::string_view { return one.name; });
  if (at == topics.end() || at->name != name) return std::nullopt;
  return static_cast<std::uint32_t>(at - topics.begin());
}

Translation::Producer Translation::find_producer(ProducerId client_id) const {
  const auto transaction = std::ranges::lower_bound(tables_.transactions, client_id, {}, &Transaction::client_id);
  const bool has_transaction = transaction != tables_.transactions.end() && transaction->client_id == client_id;
  const auto sequences = std::ranges::equal_range(tables_.sequences, client_id, {}, &Sequence::client_id);
  return {has_transaction ? &*transaction : nullptr, {sequences.begin(), sequences.end()}};
}

std::int64_t Translation::end_of(Term then, Partition partition) const {
  auto end = no_end;
  for (const auto& cutover : std::ranges::equal_range(tables_.cutovers, partition, {}, &Cutover::partition))
    if (cutover.term > then) end = std::min(end, cutover.offset);
  return end;
}

}  // namespace mapping
