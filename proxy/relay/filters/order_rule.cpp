#include "proxy/relay/filters/order_rule.hpp"

#include <algorithm>

namespace proxy {

bool OrderRule::is_next(const Batch& batch, Time now) {
  const auto found = closed_.find(batch.partition);
  if (found == closed_.end()) return true;
  auto& failed = found->second;
  forget_absent(failed, now, batch.tag);
  if (failed.queue.empty()) {
    closed_.erase(found);
    return true;
  }
  if (failed.queue.front().tag == batch.tag) return true;
  if (now - failed.progress_at > patience) is_out_of_patience_ = true;
  return false;
}

// The failures of an ordinary connection count too, because a tool's first batch can look like a producer's.
void OrderRule::note_response(std::span<const Batch> sent, std::span<const RetriableError> errors, Time now) {
  if (unanswered_ > 0) --unanswered_;
  if (closed_.empty() && errors.empty()) {
    charge_.set(0);
    return;
  }
  for (const auto& batch : sent) {
    const auto found = closed_.find(batch.partition);
    if (found != closed_.end() && found->second.queue.front().tag == batch.tag) found->second.progress_at = now;
    const auto error = std::ranges::lower_bound(errors, batch.partition, {}, &RetriableError::partition);
    if (error != errors.end() && error->partition == batch.partition) {
      note_failure(batch.partition, {batch.tag, now, error->is_not_leader});
    } else if (found != closed_.end()) {
      remove(found->second, batch.tag);
      if (found->second.queue.empty()) closed_.erase(found);
    }
  }
  sweep(now);
  constexpr std::size_t batch_size = 112, partition_size = 144;  // their nodes on the heap
  charge_.set(failed_count_ * batch_size + closed_.size() * partition_size);
}

void OrderRule::note_failure(PartitionKey partition, const Failure& failure) {
  if (!applies() && failed_count_ >= failed_max) return;
  const auto [found, is_new] = closed_.try_emplace(partition);
  auto& failed = found->second;
  if (is_new) failed.progress_at = failure.at;
  if (const auto place = failed.places.find(failure.tag); place != failed.places.end()) {
    *place->second = failure;
    return;
  }
  failed.places.emplace(failure.tag, failed.queue.insert(failed.queue.end(), failure));
  ++failed_count_;
}

void OrderRule::remove(Failed& failed, std::uint64_t tag) {
  const auto place = failed.places.extract(tag);
  if (place.empty()) return;
  failed.queue.erase(place.mapped());
  --failed_count_;
}

// Only a retry shows that the client has seen the errors. Any other batch may have been in flight behind them.
void OrderRule::forget_absent(Failed& failed, Time now, std::optional<std::uint64_t> arrived) {
  const bool is_retry = arrived && failed.places.contains(*arrived);
  while (!failed.queue.empty() && failed.queue.front().tag != arrived) {
    const auto oldest = failed.queue.front();
    const auto absence = now - std::max(oldest.at, failed.progress_at);
    if (absence <= (is_retry && oldest.is_not_leader ? short_memory : memory)) return;
    remove(failed, oldest.tag);
  }
}

// For the partitions that get no further batch. It looks at all of them, and so runs at most once a second.
void OrderRule::sweep(Time now) {
  if (now - swept_at_ < std::chrono::seconds(1)) return;
  swept_at_ = now;
  for (auto partition = closed_.begin(); partition != closed_.end();) {
    forget_absent(partition->second, now, std::nullopt);
    partition = partition->second.queue.empty() ? closed_.erase(partition) : std::next(partition);
  }
}

}  // namespace proxy
