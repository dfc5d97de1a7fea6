#include "tests/memory/coordinators.hpp"

#include <algorithm>

#include "tests/memory/state.hpp"

namespace memory {
namespace {

constexpr std::chrono::milliseconds marker_backoff{250};

void erase_topic(kafka::GroupOffsets& offsets, const std::string& topic) {
  std::erase_if(offsets, [&](const auto& entry) { return entry.first.topic == topic; });
}

}  // namespace

kafka::GroupDescription Groups::Group::describe() const {
  if (scripted.empty()) return type == kafka::GroupType::classic ? classic.describe() : consumer.describe();
  kafka::GroupDescription described{};
  described.members = scripted;
  described.is_stable = std::ranges::all_of(scripted, [](const auto& member) { return member.topics.has_value(); });
  for (auto& member : described.members) member.is_classic = type == kafka::GroupType::classic;
  if (described.is_stable && type == kafka::GroupType::classic)
    described.protocol = {"consumer", "range", Subscription().serialize()};
  return described;
}

kafka::Code Groups::Group::commit_error(const kafka::Membership& sender) const {
  if (scripted.empty())
    return type == kafka::GroupType::classic ? classic.commit_error(sender) : consumer.commit_error(sender);
  return type == kafka::GroupType::share ? kafka::Code::non_empty_group : kafka::Code::unknown_member_id;
}

const Groups::Group* Groups::find(const std::string& id) const {
  const auto found = by_id.find(id);
  return found == by_id.end() ? nullptr : &found->second;
}

void Groups::forget_topic(const std::string& topic) {
  for (auto& entry : by_id) erase_topic(entry.second.offsets, topic);
}

void Groups::unload(State& cluster, std::int32_t node) {
  for (auto& [id, group] : by_id) {
    const auto* coordinator = cluster.coordinator(offsets_topic, id).partition;
    if (coordinator != nullptr && coordinator->leader != node) continue;
    group.classic.reload(cluster.clock.now());
    group.consumer.reload(cluster.clock.now());
  }
}

proxy::Async<> Groups::supervise(State& cluster) {
  constexpr std::chrono::milliseconds interval{100};
  for (bool has_members = false;;) {
    if (!has_members) co_await cluster.clock.wait(joined);
    co_await cluster.clock.sleep(interval);
    has_members = false;
    for (auto& [id, group] : by_id) {
      if (group.classic.is_idle() && group.consumer.is_empty()) continue;
      has_members = true;
      if (cluster.coordinator(offsets_topic, id).partition == nullptr) {
        unload(cluster, -1);
      } else {
        group.classic.expire(cluster.clock.now());
        group.consumer.expire(cluster.clock.now());
      }
    }
  }
}

void Transactions::forget_topic(const std::string& topic) {
  for (auto& entry : by_id)
    for (auto& group : entry.second.offsets) erase_topic(group.second, topic);
}

Transactions::Transaction* Transactions::open(const std::string& id) {
  if (cluster_.coordinator(transactions_topic, id).partition == nullptr) return nullptr;
  if (!by_id.contains(id)) by_id.emplace(id, Transaction{next_producer_id()});
  auto& transaction = by_id.at(id);
  if (transaction.has_timed_out) return nullptr;
  if (transaction.phase == Phase::complete) {
    transaction.phase = Phase::ongoing;
    transaction.outcome = kafka::TransactionOutcome::none;
    transaction.start_time = cluster_.timestamp();
    const auto& timeouts = cluster_.policies.transaction_timeouts;
    transaction.deadline =
        cluster_.clock.now() + (timeouts.contains(id) ? timeouts.at(id) : cluster_.options.transaction_timeout);
    if (transaction.deadline < wakes_at_) changed_.notify();
  }
  return transaction.phase == Phase::ongoing ? &transaction : nullptr;
}

bool Transactions::end(const std::string& id, bool commits) {
  const auto found = by_id.find(id);
  if (found == by_id.end() || cluster_.coordinator(transactions_topic, id).partition == nullptr) return false;
  auto& transaction = found->second;
  transaction.has_timed_out = false;
  if (transaction.phase != Phase::ongoing) return false;
  transaction.phase = commits ? Phase::prepare_commit : Phase::prepare_abort;
  send_markers(id, transaction);
  if (transaction.phase != Phase::complete) changed_.notify();
  return true;
}

void Transactions::fence(Transaction& transaction) const {
  transaction.last_epoch = cluster_.options.has_transaction_version_2() ? transaction.epoch : std::int16_t{-1};
  ++transaction.epoch;
  transaction.sequences.clear();
}

Transactions::Transaction& Transactions::owned_by(const std::string& id, std::int64_t producer_id) {
  const auto found = by_id.find(id);
  if (found == by_id.end() || found->second.producer_id != producer_id) refuse(Code::invalid_producer_id_mapping);
  return found->second;
}

Transactions::Transaction& Transactions::ready_for(const std::string& id, kafka::ProducerEpoch producer) {
  auto& transaction = owned_by(id, producer.producer_id);
  if (transaction.epoch != producer.epoch) refuse(Code::producer_fenced);
  if (transaction.phase != Phase::complete && transaction.phase != Phase::ongoing)
    refuse(Code::concurrent_transactions);
  return transaction;
}

kafka::ProducerEpoch Transactions::initialise(const std::string& id, std::int32_t timeout_ms,
                                              kafka::ProducerEpoch current) {
  if (!by_id.contains(id)) {
    by_id.emplace(id, Transaction{next_producer_id(), -1});
    current = {};
  }
  auto& transaction = by_id.at(id);
  const bool is_new_producer = current.producer_id < 0;
  if (!is_new_producer && current.producer_id != transaction.producer_id) refuse(Code::producer_fenced);
  // Kafka aborts an ongoing transaction before it looks at the epoch, so even a zombie's request has that effect.
  if (transaction.phase == Phase::ongoing) {
    fence(transaction);
    end(id, false);
    refuse(Code::concurrent_transactions);
  }
  if (transaction.phase != Phase::complete) refuse(Code::concurrent_transactions);

  Transaction next{transaction.producer_id, transaction.epoch};
  next.timeout_ms = timeout_ms;
  next.last_epoch = current.epoch;
  if (is_new_producer || current.epoch == transaction.epoch)
    ++next.epoch;
  else if (current.epoch != transaction.last_epoch)
    refuse(Code::producer_fenced);
  transaction = std::move(next);
  return {transaction.producer_id, transaction.epoch};
}

Transactions::Transaction& Transactions::extend(const std::string& id, kafka::ProducerEpoch producer) {
  auto& transaction = ready_for(id, producer);
  transaction.has_timed_out = false;
  open(id);
  return transaction;
}

void Transactions::verify(const std::string& id, kafka::ProducerEpoch producer,
                          const kafka::TopicPartition& partition) {
  if (!ready_for(id, producer).partitions.contains(partition)) refuse(Code::transaction_abortable);
}

// Version 5 raises the epoch, so its retry has the epoch before the current one. A retry of an earlier version has the
// current epoch, and finds the transaction ended.
kafka::ProducerEpoch Transactions::finish(const std::string& id, const kafka::TransactionEnd& request) {
  using kafka::TransactionOutcome;
  auto& transaction = owned_by(id, request.producer.producer_id);
  const bool has_ended = transaction.outcome != TransactionOutcome::none;
  const bool is_current = request.producer.epoch == transaction.epoch;
  const bool is_retry =
      has_ended && (request.raises_epoch ? request.producer.epoch + 1 == transaction.epoch : is_current);
  if (is_retry) {
    if (transaction.outcome != request.outcome) refuse(Code::invalid_txn_state);
    if (transaction.phase != Phase::complete) refuse(Code::concurrent_transactions);
    return {transaction.producer_id, transaction.epoch};
  }
  if (!is_current || (has_ended && transaction.phase != Phase::complete)) refuse(Code::producer_fenced);
  // Version 5 may abort a transaction that has not begun.
  if (request.raises_epoch && request.outcome == TransactionOutcome::abort) extend(id, request.producer);
  if (transaction.phase != Phase::ongoing) refuse(Code::invalid_txn_state);
  if (request.raises_epoch) transaction.last_epoch = transaction.epoch++;
  end(id, request.outcome == TransactionOutcome::commit);
  return {transaction.producer_id, transaction.epoch};
}

// A coordinator repeats a marker after a retriable error. After any other, only its successor does.
void Transactions::send_markers(const std::string& id, Transaction& transaction) {
  const auto* coordinator = cluster_.coordinator(transactions_topic, id).partition;
  transaction.outcome =
      transaction.phase == Phase::prepare_commit ? kafka::TransactionOutcome::commit : kafka::TransactionOutcome::abort;
  if (coordinator == nullptr) return;
  const Marker marker{transaction.producer_id, transaction.epoch, coordinator->log.epoch(),
                      transaction.phase == Phase::prepare_commit};
  if (transaction.refused_in_epoch != marker.coordinator_epoch) transaction.refused.clear();
  std::erase_if(transaction.partitions, [&](const kafka::TopicPartition& partition) {
    const auto at = cluster_.find(partition);
    if (at.partition == nullptr) return true;
    if (at.partition->leader < 0 || transaction.refused.contains(partition)) return false;
    const auto error = cluster_.append_marker(at, marker);
    if (error != kafka::Code::none && error != kafka::Code::not_enough_replicas) {
      transaction.refused.insert(partition);
      transaction.refused_in_epoch = marker.coordinator_epoch;
    }
    return error == kafka::Code::none;
  });
  for (const auto& [group, offsets] : std::exchange(transaction.offsets, {}))
    if (marker.commits)
      for (const auto& [partition, offset] : offsets) cluster_.groups.by_id[group].offsets[partition] = offset;
  if (transaction.partitions.empty()) transaction.phase = Phase::complete;
}

void Transactions::resume() {
  for (auto& [id, transaction] : by_id) {
    if (transaction.phase == Phase::ongoing && transaction.deadline <= cluster_.clock.now() &&
        cluster_.coordinator(transactions_topic, id).partition != nullptr) {
      transaction.phase = Phase::prepare_abort;
      transaction.has_timed_out = true;
      fence(transaction);
    }
    if (transaction.phase == Phase::prepare_commit || transaction.phase == Phase::prepare_abort)
      send_markers(id, transaction);
  }
  if (next_deadline() < wakes_at_) changed_.notify();
}

Time Transactions::next_deadline() const {
  auto next = Time::max();
  for (const auto& [id, transaction] : by_id) {
    if (cluster_.coordinator(transactions_topic, id).partition == nullptr) continue;
    if (transaction.phase == Phase::ongoing)
      next = std::min(next, transaction.deadline);
    else if (transaction.partitions.size() > transaction.refused.size())
      next = std::min(next, cluster_.clock.now() + marker_backoff);
  }
  return next;
}

proxy::Async<> Transactions::supervise() {
  for (;;) {
    wakes_at_ = next_deadline();
    co_await cluster_.clock.wait(changed_, wakes_at_);
    resume();
  }
}

}  // namespace memory
