#include "tests/proxy/relay/order_simulation.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace proxy::order_simulation {

using namespace std::chrono_literals;

Simulation::Simulation(Habit habit, std::uint32_t seed) : habit_(habit), random_(seed) {
  rule_.emplace().note_copied_batch();
}

Simulation::Outcome Simulation::run() {
  for (const auto end = now_ + 10min; now_ < end && !is_done(); now_ += 5ms) {
    if (now_ >= next_outage_at_) {
      outage_ends_at_ = now_ + std::chrono::milliseconds(20 + random_() % 3000);
      next_outage_at_ = outage_ends_at_ + std::chrono::milliseconds(random_() % 12'000);
    }
    if (chance(50)) send();
    if (chance(70) && !sent_.empty() && !rule_->must_wait()) rule_->must_close() ? reconnect() : forward();
    if (chance(70) && !forwarded_.empty()) respond();
    if (chance(50) && !answered_.empty()) receive();
  }
  return outcome_;
}

bool Simulation::is_done() const {
  return std::ranges::all_of(
      producers_, [](const Producer& one) { return one.next == records && one.failed.empty() && one.in_flight == 0; });
}

// Offsets and sequences wrap around in the middle of a run.
OrderRule::Batch Simulation::as_seen(const Batch& batch) const {
  const std::uint32_t start = 1 - records / 2;
  const bool is_copy = sends_offsets_ && habit_ != Habit::changes_epoch;
  return {
      .partition = {.topic = 1, .partition = batch.partition},
      .tag = batch.first | std::uint64_t{batch.end} << 16U | std::uint64_t{batch.epoch + batch.variant} << 32U,
      .position = {.offset = is_copy ? start + batch.first : 0,
                   .producer = is_copy ? 0U : 1U,
                   .sequence = (batch.epoch == 0 ? start + batch.first : batch.first - batch.epoch_start) & INT32_MAX,
                   .epoch = static_cast<std::int16_t>(batch.epoch),
                   .is_from_log = is_copy}};
}

std::optional<Simulation::Batch> Simulation::next_batch(int partition) {
  auto& producer = producers_[static_cast<std::size_t>(partition)];
  auto& failed = producer.failed;
  if (producer.in_flight >= window_) return std::nullopt;
  const bool is_alone = habit_ == Habit::retries_each_alone;
  const auto retry = is_alone ? std::ranges::min_element(failed, {}, &Batch::due_at)
                              : std::ranges::min_element(failed, {}, &Batch::first);
  if (retry != failed.end()) {
    // A batch is due at Time() if its turn has come with an earlier one.
    const bool begins_round = !is_alone && std::ranges::any_of(failed, [](auto& one) { return one.due_at != Time(); });
    if (now_ >= retry->due_at && !(begins_round && producer.in_flight > 0)) {
      auto batch = *retry;
      failed.erase(retry);
      if (begins_round)
        for (auto& later : failed) later.due_at = {};
      if (begins_round && habit_ == Habit::changes_bytes) ++batch.variant;
      return batch;
    }
    if (!is_alone || producer.in_flight + failed.size() >= window_) return std::nullopt;
  }
  if (producer.next == records) return std::nullopt;
  const auto first = std::exchange(producer.next, producer.next + batch_records);
  return Batch{.partition = partition, .first = first, .end = producer.next};
}

void Simulation::send() {
  Request request;
  for (int partition = 0; partition < partitions; ++partition) {
    auto batch = chance(70) ? next_batch(partition) : std::nullopt;
    if (!batch) continue;
    auto& producer = producers_[static_cast<std::size_t>(partition)];
    batch->epoch = producer.epoch;
    batch->epoch_start = producer.epoch_start;
    request.batches.push_back(*batch);
    ++producer.in_flight;
  }
  if (!request.batches.empty()) sent_.push_back(std::move(request));
}

void Simulation::forward() {
  auto& request = forwarded_.emplace_back(std::move(sent_.front()));
  sent_.pop_front();
  rule_->note_request();
  for (const auto& batch : request.batches) request.replies.push_back(reply_to(batch));
}

Simulation::Reply Simulation::reply_to(const Batch& batch) {
  const auto index = static_cast<std::size_t>(batch.partition);
  auto& producer = producers_[index];
  const bool is_admitted = rule_->admits(as_seen(batch), now_);
  const bool is_large = habit_ == Habit::splits && batch.first % 400 < 8 && batch.end - batch.first > 2;
  if (now_ < outage_ends_at_ || (is_admitted && is_large)) {
    producer.broker_error_at = now_;
    return now_ < outage_ends_at_ ? Reply::retriable : Reply::too_large;
  }
  if (!is_admitted) {
    ++outcome_.refusals;
    const auto recovery = now_ - producer.broker_error_at;
    outcome_.longest_recovery = std::max(outcome_.longest_recovery, recovery);
    outcome_.longest_stall = std::max(outcome_.longest_stall, std::min(recovery, now_ - producer.stored_at));
    return Reply::retriable;
  }
  for (const auto record : std::views::iota(batch.first, batch.end)) {
    if (!producer.is_stored[record]) outcome_.partitions[index].log.push_back(record);
    producer.is_stored[record] = true;
  }
  producer.stored_at = now_;
  return Reply::stored;
}

void Simulation::respond() {
  const auto& request = answered_.emplace_back(std::move(forwarded_.front()));
  forwarded_.pop_front();
  std::vector<OrderRule::Batch> batches;
  std::vector<OrderRule::Error> errors;
  using Kind = OrderRule::Error::Kind;
  for (const auto& [batch, reply] : std::views::zip(request.batches, request.replies)) {
    batches.push_back(as_seen(batch));
    if (reply != Reply::stored)
      errors.push_back({batches.back().partition, reply == Reply::too_large ? Kind::too_large : Kind::retriable});
  }
  rule_->note_response(batches, errors, now_);
}

void Simulation::receive() {
  const auto request = std::move(answered_.front());
  answered_.pop_front();
  for (const auto& [batch, reply] : std::views::zip(request.batches, request.replies)) {
    --producers_[static_cast<std::size_t>(batch.partition)].in_flight;
    if (reply != Reply::stored) take_error(batch, reply);
  }
}

void Simulation::take_error(Batch batch, Reply reply) {
  auto& producer = producers_[static_cast<std::size_t>(batch.partition)];
  auto& failed = producer.failed;
  const auto is_oldest = std::ranges::none_of(failed, [&](const Batch& other) { return other.first < batch.first; });
  ++batch.failures;
  const int backoff = habit_ == Habit::retries_each_alone ? std::min(1000, 50 << std::min(batch.failures, 5)) : 100;
  batch.due_at = now_ + std::chrono::milliseconds(backoff * static_cast<int>(80 + random_() % 41) / 100);

  if (habit_ == Habit::gives_up_at_once || (habit_ == Habit::gives_up && batch.failures > 3)) return give_up(batch);
  if (habit_ == Habit::changes_epoch && is_oldest && batch.failures > 5 && now_ < outage_ends_at_) {
    ++producer.epoch;
    producer.epoch_start = batch.end;
    return give_up(batch);
  }
  if (reply == Reply::too_large) {
    failed.push_back(batch);
    batch.first = failed.back().end = (batch.first + batch.end) / 2;
  }
  if (habit_ == Habit::goes_back && is_oldest) {
    constexpr std::uint32_t checkpoints = 7 * batch_records;
    for (auto first = batch.first / checkpoints * checkpoints; first < batch.first; first += batch_records)
      failed.push_back({batch.partition, first, first + batch_records, 0, 0, 0, batch.due_at});
  }
  failed.push_back(batch);
}

void Simulation::give_up(const Batch& batch) {
  outcome_.partitions[static_cast<std::size_t>(batch.partition)].given_up.append_range(
      std::views::iota(batch.first, batch.end));
}

// The client gets the responses that have left. The requests that the proxy has not taken fail.
void Simulation::reconnect() {
  ++outcome_.closed_connections;
  for (auto& request : std::exchange(sent_, {})) {
    request.replies.assign(request.batches.size(), Reply::retriable);
    answered_.push_back(std::move(request));
  }
  while (!answered_.empty()) receive();
  rule_.emplace().note_copied_batch();
}

}  // namespace proxy::order_simulation
