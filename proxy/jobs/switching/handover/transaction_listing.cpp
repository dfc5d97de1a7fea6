#include "proxy/jobs/switching/handover/transaction_listing.hpp"

#include <fmt/format.h>

#include <utility>

#include "codec/crc32c.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy::switching {
namespace {

// Empty if the log of the transactions does not exist. Throws unless each broker agrees that it leads its part.
Async<std::vector<kafka::Leader>> confirm_coordinators(kafka::Client& source) {
  const std::string log = "__transaction_state";
  try {
    const auto topic = co_await source.topic(log, kafka::Freshness::refreshed);
    co_await source.offsets(log, topic.partitions(), kafka::OffsetSpec::log_start);
    co_return topic.leaders;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) throw;
  }
  co_return std::vector<kafka::Leader>();
}

}  // namespace

Async<std::vector<kafka::Transaction>> list_transactions(kafka::Client& source, bool is_unfinished) {
  const kafka::TransactionFilter filter{is_unfinished};
  return source.transactions(filter);
}

Async<std::vector<kafka::Transaction>> list_all_transactions(kafka::Client& source, std::set<std::string> known) {
  const auto coordinators = co_await confirm_coordinators(source);
  auto transactions = co_await list_transactions(source);
  auto missing = std::move(known);
  for (const auto& one : transactions) missing.erase(one.id);
  std::vector<Async<kafka::Transaction>> pending;
  pending.reserve(missing.size());
  for (const auto& id : missing) pending.push_back(source.transaction(id));
  const auto described = co_await gather(std::move(pending));
  transactions.append_range(described);
  const auto afterwards = co_await confirm_coordinators(source);
  if (afterwards != coordinators) throw RetriableError("a transaction coordinator of the source has moved");
  co_return transactions;
}

std::uint32_t checksum_of(const kafka::Transaction& transaction) {
  return codec::crc32c(std::as_bytes(std::span(transaction.id)));
}

// The coordinator raises the epoch too, when it aborts a transaction that a failover has left open.
std::uint32_t usage_checksum_of(const kafka::Transaction& transaction) {
  const auto text = fmt::format("{}|{}|{}|{}", transaction.id, transaction.producer.producer_id, transaction.start_time,
                                transaction.start_time < 0 ? transaction.producer.epoch : 0);
  return codec::crc32c(std::as_bytes(std::span(text)));
}

std::set<std::string> unfinished_ids(const std::vector<kafka::Transaction>& transactions) {
  std::set<std::string> ids;
  for (const auto& one : transactions)
    if (!one.is_finished) ids.insert(one.id);
  return ids;
}

}  // namespace proxy::switching
