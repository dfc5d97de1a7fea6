#include "proxy/relay/filters/order_rule.hpp"

#include <algorithm>

namespace proxy {

bool OrderRule::is_next(const Batch& batch, Time now) const {
  const auto found = closed_.find(batch.partition);
  return found == closed_.end() || found->second.tags.front() == batch.tag || found->second.has_expired(now);
}

// The failures of an ordinary connection count too, because a tool's first batch can look like a producer's.
void OrderRule::note_response(std::span<const Batch> sent, std::span<const PartitionKey> retriable, Time now) {
  if (unanswered_ > 0) --unanswered_;
  if (closed_.empty() && retriable.empty()) return;
  for (const auto& batch : sent) {
    // The whole partition opens at once. A client that retries nothing would otherwise be refused for ever.
    if (const auto found = closed_.find(batch.partition); found != closed_.end()) {
      if (found->second.tags.front() == batch.tag)
        found->second.since = now;
      else if (found->second.has_expired(now))
        open(found);
    }
    if (std::ranges::binary_search(retriable, batch.partition))
      note_failure(batch, now);
    else
      note_end(batch);
  }
  forget_expired(now);
  constexpr std::size_t batch_size = 96, partition_size = 144;  // their nodes on the heap
  charge_.set(failed_count_ * batch_size + closed_.size() * partition_size);
}

void OrderRule::note_failure(const Batch& batch, Time now) {
  if (!applies() && failed_count_ >= failed_max) return;
  const auto [found, is_new] = closed_.try_emplace(batch.partition);
  auto& failed = found->second;
  if (is_new) failed.since = now;
  if (failed.places.contains(batch.tag)) return;
  failed.places.emplace(batch.tag, failed.tags.insert(failed.tags.end(), batch.tag));
  ++failed_count_;
}

void OrderRule::note_end(const Batch& batch) {
  const auto found = closed_.find(batch.partition);
  if (found == closed_.end()) return;
  auto& failed = found->second;
  const auto place = failed.places.extract(batch.tag);
  if (place.empty()) return;
  failed.tags.erase(place.mapped());
  --failed_count_;
  if (failed.tags.empty()) closed_.erase(found);
}

OrderRule::Closed::iterator OrderRule::open(Closed::iterator partition) {
  failed_count_ -= partition->second.tags.size();
  return closed_.erase(partition);
}

// For the partitions that get no further batch. It looks at all of them, and so runs at most once a second.
void OrderRule::forget_expired(Time now) {
  if (now - swept_at_ < std::chrono::seconds(1)) return;
  swept_at_ = now;
  for (auto partition = closed_.begin(); partition != closed_.end();)
    partition = partition->second.has_expired(now) ? open(partition) : std::next(partition);
}

}  // namespace proxy
