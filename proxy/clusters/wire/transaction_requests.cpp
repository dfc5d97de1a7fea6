#include "codec/producer_messages.hpp"
#include "proxy/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

struct ListTransactions : Api<Lane::groups, std::string, TransactionFilter, std::vector<std::string>> {
  static constexpr Call call{"ListTransactions", {0, 0}, &codec::list_transactions::response};

  static void write(Writer& body, Version, const Items& items) {
    const auto& filter = items.begin()->second;
    if (filter.is_unfinished)
      body.array(3).string("Ongoing").string("PrepareCommit").string("PrepareAbort");
    else
      body.array(0);
    body.array(filter.producer_ids.size());
    for (const auto id : filter.producer_ids) body.integer(id);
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
      Transaction transaction{string_of(fields["TransactionalId"]), fields["TransactionState"].text() == "Ongoing"};
      for (const auto& topic : fields["Topics"].elements) transaction.topics.insert(string_of(topic["Topic"]));
      results.emplace(transaction.id,
                      code_of(fields) == Code::transactional_id_not_found ? transaction : result(fields, transaction));
    }
    return results;
  }
};

}  // namespace

Async<std::vector<std::string>> WireBroker::list_transactions(TransactionFilter filter) {
  return submit<ListTransactions>("", std::move(filter));
}

Async<Transaction> WireBroker::describe_transaction(const std::string& id) {
  return submit<DescribeTransactions>(id, {});
}

}  // namespace proxy::kafka
