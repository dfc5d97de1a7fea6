#include "codec/producer_messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

ProducerEpoch producer_in(const MessageValue& fields) {
  return {fields["ProducerId"].number, static_cast<std::int16_t>(fields["ProducerEpoch"].number)};
}

struct ListTransactions : Api<Lane::groups, std::string, TransactionFilter, std::vector<std::string>> {
  static constexpr Call call{"ListTransactions", {0, 1}, &codec::list_transactions::response};

  static void write(Writer& body, Version version, const Items& items) {
    const auto& filter = items.begin()->second;
    if (filter.older_than_ms >= 0 && version < 1)
      body.array(1).string("Dead");  // which no broker lists
    else if (filter.is_unfinished)
      body.array(3).string("Ongoing").string("PrepareCommit").string("PrepareAbort");
    else
      body.array(0);
    body.array(filter.producer_ids.size());
    for (const auto id : filter.producer_ids) body.integer(id);
    if (version >= 1) body.integer(filter.older_than_ms);
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    Value ids;
    for (const auto& fields : response["TransactionStates"].elements)
      ids.push_back(string_of(fields["TransactionalId"]));
    return {{items.begin()->first, result(response, std::move(ids))}};
  }
};

struct DescribeTransactions : Api<Lane::groups, std::string, Nothing, Transaction> {
  static constexpr Call call{"DescribeTransactions", {0, 0}, &codec::describe_transactions::response};

  static void write(Writer& body, Version, const Items& items) {
    body.array(items.size());
    for (const auto& [id, item] : items) body.string(id);
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["TransactionStates"].elements) {
      const auto state = fields["TransactionState"].text();
      Transaction transaction{string_of(fields["TransactionalId"]), state == "Ongoing"};
      transaction.is_finished = !transaction.is_ongoing && !state.starts_with("Prepare");
      if (state.ends_with("Commit")) transaction.outcome = TransactionOutcome::commit;
      if (state.ends_with("Abort")) transaction.outcome = TransactionOutcome::abort;
      if (code_of(fields) == Code::none) transaction.producer = producer_in(fields);
      transaction.timeout_ms = int32_of(fields["TransactionTimeoutMs"]);
      transaction.start_time = fields["TransactionStartTimeMs"].number;
      for (const auto& topic : fields["Topics"].elements) transaction.topics.insert(string_of(topic["Topic"]));
      results.emplace(transaction.id,
                      code_of(fields) == Code::transactional_id_not_found ? transaction : result(fields, transaction));
    }
    return results;
  }
};

// A request about one transactional id.
template <typename Content>
struct Guarded {
  Content content;
  SendGuard guard;
};

template <typename Content, typename Value>
struct CoordinatorApi : Api<Lane::groups, std::string, Guarded<Content>, Value> {
  static std::size_t capacity(Version) { return 1; }
};

struct InitProducerId : CoordinatorApi<std::int32_t, ProducerEpoch> {
  static constexpr Call call{"InitProducerId", {2, 2}, &codec::init_producer_id::response};

  static void write(Writer& body, Version, const Items& items) {
    body.string(items.begin()->first).integer(items.begin()->second.content).no_tags();
  }

  static Results read(const MessageValue& response, const Items& items) {
    return {{items.begin()->first, result(response, producer_in(response))}};
  }
};

struct AddOffsetsToTxn : CoordinatorApi<std::pair<ProducerEpoch, std::string>, Nothing> {
  static constexpr Call call{"AddOffsetsToTxn", {3, 3}, &codec::add_offsets_to_txn::response};

  static void write(Writer& body, Version, const Items& items) {
    const auto& [producer, group] = items.begin()->second.content;
    body.string(items.begin()->first).integer(producer.producer_id).integer(producer.epoch).string(group).no_tags();
  }

  static Results read(const MessageValue& response, const Items& items) {
    return {{items.begin()->first, result(response)}};
  }
};

// From version 5 on, the coordinator raises the epoch and names it.
template <Version version>
struct EndTxn : CoordinatorApi<TransactionEnd, ProducerEpoch> {
  static constexpr Call call{"EndTxn", {version, version}, &codec::end_txn::response};

  static void write(Writer& body, Version, const Items& items) {
    const auto& end = items.begin()->second.content;
    body.string(items.begin()->first).integer(end.producer.producer_id).integer(end.producer.epoch);
    body.integer(static_cast<std::int8_t>(end.outcome == TransactionOutcome::commit)).no_tags();
  }

  static Results read(const MessageValue& response, const Items& items) {
    const auto& [id, item] = *items.begin();
    return {{id, result(response, version >= 5 ? producer_in(response) : item.content.producer)}};
  }
};

}  // namespace

Async<std::vector<std::string>> WireBroker::list_transactions(TransactionFilter filter) {
  return submit<ListTransactions>("", std::move(filter));
}

Async<Transaction> WireBroker::describe_transaction(const std::string& id) {
  return submit<DescribeTransactions>(id, {});
}

Async<ProducerEpoch> WireBroker::init_producer_id(const std::string& id, std::int32_t timeout_ms, SendGuard guard) {
  return submit<InitProducerId>(id, {timeout_ms, std::move(guard)});
}

Async<Nothing> WireBroker::add_offsets_to_transaction(const std::string& id, ProducerEpoch producer, std::string group,
                                                      SendGuard guard) {
  return submit<AddOffsetsToTxn>(id, {{producer, std::move(group)}, std::move(guard)});
}

Async<ProducerEpoch> WireBroker::end_transaction(const std::string& id, TransactionEnd end, SendGuard guard) {
  if (end.raises_epoch) return submit<EndTxn<5>>(id, {end, std::move(guard)});
  return submit<EndTxn<3>>(id, {end, std::move(guard)});
}

}  // namespace proxy::kafka
