#include "proxy/filters/switch/first_batches.hpp"

#include <algorithm>

namespace proxy {
namespace {

// A cluster forgets a producer that is idle, or whose timestamps are old. Then its first sequence is not the expected
// one, and the lowest that it keeps retrying counts. That is usual where the former cluster did not know it.
constexpr std::int64_t unknown_first_wait_ms = 5'000, known_first_wait_ms = 30'000;
// After this, the producer has given up the batch with the lowest sequence.
constexpr std::int64_t retry_wait_ms = 10'000;
// A batch that was admitted is appended within this time.
constexpr std::int64_t question_time_ms = 1'000;

}  // namespace

bool FirstBatches::admits(const Batch& batch) {
  const std::lock_guard lock(mutex_);
  if (has_ended()) return true;
  const std::pair key(batch.partition, batch.producer_id);
  // What is forgotten is learnt again, at the price of a retry.
  if (producers_.size() >= mapping::Translation::rows_max && !producers_.contains(key)) {
    producers_.clear();
    first_seen_at_.clear();
  }
  const auto first_seen_at = first_seen_at_.try_emplace(batch.producer_id, batch.arrived_at).first->second;
  auto& producer = producers_[key];
  if (producer.is_known) return true;
  asked_until_[batch.partition] = batch.arrived_at + question_time_ms;

  const auto wait_ms = batch.first_sequence ? known_first_wait_ms : unknown_first_wait_ms;
  if (batch.epoch != producer.epoch || batch.arrived_at > producer.since + wait_ms + retry_wait_ms)
    producer = {.epoch = batch.epoch, .lowest = batch.sequence, .since = batch.arrived_at};
  producer.lowest = std::min(producer.lowest, batch.sequence);
  const auto waits_since = start_ == Start::failover ? first_seen_at : producer.since;
  return batch.sequence == batch.first_sequence.value_or(0) ||
         (batch.sequence == producer.lowest && batch.arrived_at >= waits_since + wait_ms);
}

std::vector<FirstBatches::Partition> FirstBatches::questions(std::int64_t now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(asked_until_, [now](const auto& entry) { return entry.second < now; });
  std::vector<Partition> partitions;
  partitions.reserve(asked_until_.size());
  for (const auto& entry : asked_until_) partitions.push_back(entry.first);
  return partitions;
}

void FirstBatches::note_known(Partition partition, mapping::ProducerId producer_id) {
  const std::lock_guard lock(mutex_);
  if (const auto found = producers_.find({partition, producer_id}); found != producers_.end())
    found->second.is_known = true;
}

void FirstBatches::end() {
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  producers_.clear();
  first_seen_at_.clear();
  asked_until_.clear();
}

}  // namespace proxy
