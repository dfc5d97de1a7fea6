#include "proxy/jobs/mirror/cutover/transaction_watch.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/measurement.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;

bool involves(const kafka::Transaction& transaction, const FenceTargets& targets) {
  return std::ranges::any_of(targets, [&](const FenceTarget& one) { return transaction.topics.contains(one.name); });
}

// A coordinator retries the markers of such a partition, however long that takes.
Async<bool> has_enough_replicas(kafka::Client& client, std::string topic) {
  const auto metadata = co_await client.topic(topic, kafka::Freshness::refreshed);
  const auto config = co_await client.describe_config(topic);
  co_return unavailable_partitions(metadata, client.metadata().brokers, number_of(config, min_in_sync_key, 1)).empty();
}

}  // namespace

Async<std::vector<std::int64_t>> TransactionWatch::stable_ends(const FenceTargets& targets) {
  std::vector<Async<std::vector<std::int64_t>>> pending;
  pending.reserve(targets.size());
  for (const auto& target : targets)
    pending.push_back(assessment::stable_ends(client_, target.name, target.partitions));
  const auto topics = co_await gather(std::move(pending));
  std::vector<std::int64_t> ends;
  for (const auto& some : topics) ends.append_range(some);
  co_return ends;
}

// The logs do not show a transaction whose records were all refused, and the listing may be incomplete.
Async<std::vector<std::int64_t>> TransactionWatch::require_no_transactions(const FenceTargets& targets) {
  auto ends = stable_ends(targets);
  const kafka::TransactionFilter unfinished;
  const auto transactions = co_await client_.transactions(unfinished);
  std::vector<std::string> ids;
  for (const auto& target : targets) {
    const auto is_waiting = [&](const auto& one) { return !one.is_ongoing && one.topics.contains(target.name); };
    if (std::ranges::none_of(transactions, is_waiting)) continue;
    if (co_await has_enough_replicas(client_, target.name)) continue;
    ending_since_.clear();
    throw RetriableError("transaction markers for " + target.name +
                         " wait for a partition without a leader or enough replicas in sync. Start its brokers");
  }
  const auto now = client_.scheduler().now();
  auto earlier = std::exchange(ending_since_, {});
  for (const auto& transaction : transactions) {
    if (!involves(transaction, targets)) continue;
    // Markers that take this long were refused by an earlier fence, and will not come.
    const auto since = earlier.try_emplace(transaction.id, now).first->second;
    if (!transaction.is_ongoing) ending_since_[transaction.id] = since;
    if (transaction.is_ongoing || now < since + 3s) ids.push_back(transaction.id);
  }
  if (!ids.empty())
    throw RetriableError(
        fmt::format("these transactional ids have an open transaction: {}. Stop their producers, or wait for their "
                    "transaction.timeout.ms",
                    fmt::join(ids, ", ")));
  co_return co_await ends;
}

// A producer that the first stage refuses aborts its transaction, and may begin another.
Async<> TransactionWatch::require_quiet(const FenceTargets& targets) {
  const auto before = co_await require_no_transactions(targets);
  co_await client_.scheduler().sleep(1s);
  const auto after = co_await require_no_transactions(targets);
  auto index = std::ranges::mismatch(before, after).in1 - before.begin();
  for (const auto& target : targets) {
    if (index < target.partitions)
      throw RetriableError(
          fmt::format("{}-{} still receives writes or transaction markers: stop its producers", target.name, index));
    index -= target.partitions;
  }
}

Async<> TransactionWatch::report_unfinished(const FenceTargets& targets, Report& report) {
  const kafka::TransactionFilter unfinished;
  const auto transactions = co_await client_.transactions(unfinished);
  for (const auto& transaction : transactions)
    if (involves(transaction, targets))
      report.warn(found::transaction_hangs, {transaction.id},
                  "began a transaction at the old source that the fence keeps from ending",
                  "See \"Transactional "
                  "producers\" in the manual's failover page");
}

}  // namespace proxy::cutover
