#include "proxy/relay/filters/order_rule.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace proxy {

OrderRule::Queue::iterator OrderRule::place_for(const SourcePosition& position, Queue& queue) {
  auto place = queue.end();
  for (auto left = std::min(passed_max, queue.size()); left > 0 && position.may_pass(std::prev(place)->position);
       --left)
    --place;
  return place;
}

bool OrderRule::is_next(const Batch& batch, Time now) {
  const auto found = closed_.find(batch.partition);
  if (found == closed_.end()) return true;
  auto& partition = found->second;
  const auto retried = partition.places.find(batch.tag);
  const bool is_new = retried == partition.places.end();
  if (is_new)
    remove_obsolete(partition, batch.position);
  else
    remove_given_up(partition, *retried->second, now);
  if (partition.queue.empty() || now - partition.failed_at > memory) {
    forget(found);
    return true;
  }
  if ((is_new ? place_for(batch.position, partition.queue) : retried->second) == partition.queue.begin()) return true;

  auto& stall = partition.stall;
  if (!stall.first_refusal_at) stall.first_refusal_at = now;
  if (is_new && now - *stall.first_refusal_at > patience && ++stall.late_batches > late_batches_max)
    is_out_of_patience_ = true;
  return false;
}

// A client that replaces a batch that was too large starts again from there. Java then sends the later batches in
// order, and franz-go gives their sequences to other records.
void OrderRule::remove_obsolete(ClosedPartition& partition, const SourcePosition& arrived) {
  auto& queue = partition.queue;
  const bool starts_again = queue.front().error == Error::Kind::too_large && arrived.replaces(queue.front().position);
  while (!queue.empty() && (starts_again || arrived.fences(queue.front().position))) remove(partition, queue.begin());
}

// A client can give up one refused batch after another, so the patience for each ends with that for the first. When a
// leader has come back, one retry is enough, because franz-go waits 5 s before its second.
void OrderRule::remove_given_up(ClosedPartition& partition, const FailedBatch& retried, Time now) {
  const auto is_given_up = [&](const FailedBatch& first) {
    using enum Error::Kind;
    if (first.error == not_leader && now - first.failed_at > patience)
      return first.last_response < retried.last_response;
    return first.last_response < retried.previous_response &&
           (first.error == too_large || now - std::min(first.failed_at, partition.stall.began_at) > patience);
  };
  // It ends at `retried` at the latest, whose last response is not before any of its own.
  while (is_given_up(partition.queue.front())) remove(partition, partition.queue.begin());
}

// The failures of an ordinary connection count too, because a tool's first batch can look like a producer's.
void OrderRule::note_response(std::span<const Batch> sent, std::span<const Error> errors, Time now) {
  if (unanswered_ > 0) --unanswered_;
  if (closed_.empty() && errors.empty()) {
    charge_.set(0);
    return;
  }
  ++responses_;
  for (const auto& batch : sent) {
    const auto error = std::ranges::lower_bound(errors, batch.partition, {}, &Error::partition);
    if (error != errors.end() && error->partition == batch.partition)
      note_failure(batch, *error, now);
    else
      note_end(batch, now);
  }
  sweep(now);
  constexpr std::size_t batch_size = 144, partition_size = 176;  // their nodes on the heap
  charge_.set(failed_count_ * batch_size + closed_.size() * partition_size);
}

void OrderRule::note_failure(const Batch& batch, const Error& error, Time now) {
  if (!applies() && failed_count_ >= failed_max) return;
  auto& partition = closed_[batch.partition];
  const auto [place, is_new] = partition.places.try_emplace(batch.tag);
  if (is_new) {
    place->second = partition.queue.insert(place_for(batch.position, partition.queue), {batch.tag, batch.position});
    ++failed_count_;
  }
  auto& failed = *place->second;
  failed.error = error.kind;
  failed.failed_at = partition.failed_at = now;
  failed.previous_response = std::exchange(failed.last_response, responses_);
  if (place->second == partition.queue.begin()) partition.stall = {now};
  // The broker has refused it anyway, and the client's retries would go to another one.
  if (error.kind == Error::Kind::not_leader) partition.stall = {partition.stall.began_at};
}

// The batch is stored, or refused for good.
void OrderRule::note_end(const Batch& batch, Time now) {
  const auto found = closed_.find(batch.partition);
  if (found == closed_.end()) return;
  auto& partition = found->second;
  const auto place = partition.places.find(batch.tag);
  if (place == partition.places.end()) return;
  if (place->second == partition.queue.begin()) partition.stall = {now};
  remove(partition, place->second);
  if (partition.queue.empty()) closed_.erase(found);
}

void OrderRule::remove(ClosedPartition& partition, Queue::iterator failed) {
  partition.places.erase(failed->tag);
  partition.queue.erase(failed);
  --failed_count_;
}

OrderRule::Partitions::iterator OrderRule::forget(Partitions::iterator partition) {
  failed_count_ -= partition->second.queue.size();
  return closed_.erase(partition);
}

// For the partitions that get no further batch. It looks at all of them, and so runs at most once a second.
void OrderRule::sweep(Time now) {
  if (now - swept_at_ < std::chrono::seconds(1)) return;
  swept_at_ = now;
  for (auto partition = closed_.begin(); partition != closed_.end();)
    partition = now - partition->second.failed_at > memory ? forget(partition) : std::next(partition);
}

}  // namespace proxy
