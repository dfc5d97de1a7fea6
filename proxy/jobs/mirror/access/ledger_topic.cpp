#include "proxy/jobs/mirror/access/ledger_topic.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {

LedgerTopic::LedgerTopic(kafka::Client& client) : scheduler_(client.scheduler()), topic_(ledger_topic(client)) {}

void LedgerTopic::throw_refusal() const {
  throw BlockedError(fmt::format("topic {} is unavailable: {}", ledger_topic_name, topic_.refusal()));
}

Async<> LedgerTopic::read() {
  const auto began_at = scheduler_.uptime();
  if (!co_await topic_.update(table_)) throw_refusal();
  read_at_ = began_at;
}

Async<> LedgerTopic::refresh() {
  co_await read();
  const std::pair end(table_.topic_id, table_.offset);
  if (end != parsed_up_to_) ledger_ = parse_ledger(table_.values);
  parsed_up_to_ = end;
}

Async<> LedgerTopic::store(const Ledger& desired) {
  std::vector<codec::Record> records;
  for (auto& [key, value] : ledger_records(ledger_, desired))
    records.push_back({scheduler_.timestamp(), std::move(key), std::move(value)});
  if (records.empty()) co_return;
  const auto is_stored = [this](const codec::Record& record) {
    const auto found = table_.values.find(*record.key);
    return found == table_.values.end() ? record.value.empty() : found->second == record.value;
  };
  while (!records.empty()) {
    const auto end = table_.offset;
    if (!co_await topic_.append_at(end, records)) throw_refusal();
    co_await read();
    const auto count = table_.offset - end;
    if (count <= 0 || count > std::ssize(records) || !std::all_of(records.begin(), records.begin() + count, is_stored))
      throw kafka::Error(
          kafka::Code::no_response,
          fmt::format("cannot write to {}: its followers lag, or others keep writing to it", ledger_topic_name));
    records.erase(records.begin(), records.begin() + count);
  }
  ledger_ = desired;
  parsed_up_to_ = {table_.topic_id, table_.offset};
}

Async<> LedgerTopic::confirm() {
  co_await read();
  if (std::pair(table_.topic_id, table_.offset) != parsed_up_to_)
    throw kafka::Error(kafka::Code::no_response, fmt::format("others keep writing to {}", ledger_topic_name));
}

kafka::SendGuard LedgerTopic::guard() const {
  return [this, deadline = read_at_ + std::chrono::seconds(20)] { return scheduler_.uptime() < deadline; };
}

}  // namespace proxy
