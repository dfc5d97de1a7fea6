#include "proxy/jobs/switching/handover/transaction_mover.hpp"

#include <ranges>
#include <utility>

namespace proxy::switching {

Async<std::vector<mapping::Handover::Transaction>> TransactionMover::move(
    std::vector<kafka::Transaction> transactions) {
  std::vector<Async<mapping::Handover::Transaction>> pending;
  for (auto& transaction : transactions)
    if (transaction.producer.epoch >= 0) pending.push_back(move_one(std::move(transaction)));
  return gather(std::move(pending));
}

std::set<std::string> TransactionMover::ids() const {
  return moved_ | std::views::keys | std::ranges::to<std::set>();
}

Async<mapping::Handover::Transaction> TransactionMover::move_one(kafka::Transaction transaction) {
  if (transaction.is_ongoing) transaction.outcome = kafka::TransactionOutcome::commit;
  auto& moved = moved_[transaction.id];
  bool is_moved = moved.producer.epoch >= 0;
  if (is_moved) {
    const auto there = co_await destination_.transaction(transaction.id);
    is_moved = there.producer == moved.producer && there.outcome == transaction.outcome &&
               there.timeout_ms == transaction.timeout_ms && !there.is_ongoing;
  }
  if (!is_moved) {
    moved.producer = {};
    moved.producer = co_await recreate(transaction);
  }
  const auto earlier_id = moved.source_id;
  if (transaction.producer.epoch > 0 || earlier_id < 0) moved.source_id = transaction.producer.producer_id;
  co_return mapping::Handover::Transaction{{{transaction.producer.producer_id}, transaction.producer.epoch},
                                           {{moved.producer.producer_id}, moved.producer.epoch},
                                           {earlier_id}};
}

Async<kafka::ProducerEpoch> TransactionMover::recreate(kafka::Transaction transaction) {
  // Near the limit, the coordinator would change the producer id between the epochs that clients are mapped to.
  constexpr std::int16_t epoch_max = INT16_MAX - 4;
  const auto& id = transaction.id;
  kafka::ProducerEpoch producer;
  // Zombies are mapped to 0, which must be neither the current epoch nor the one before it.
  while (producer.epoch < 2 || producer.epoch > epoch_max)
    producer = co_await destination_.init_producer_id(id, transaction.timeout_ms, guard_);
  if (transaction.outcome == kafka::TransactionOutcome::none) co_return producer;
  const std::string group = empty_transaction_group;
  co_await destination_.add_offsets_to_transaction(id, producer, group, guard_);
  const kafka::TransactionEnd end{producer, transaction.outcome, raises_epochs_};
  co_return co_await destination_.end_transaction(id, end, guard_);
}

}  // namespace proxy::switching
