#include "proxy/clusters/client/transaction_requests.hpp"

#include "codec/producer_messages.hpp"
#include "proxy/clusters/client/cluster.hpp"

namespace proxy::kafka {
namespace {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

struct ListTransactions : Api<Lane::groups, std::string, Nothing, std::vector<std::string>> {
  static constexpr Call call{"ListTransactions", {0, 0}, &codec::list_transactions::response};

  static void write(Writer& body, Version, const Items&) {
    body.array(3).string("Ongoing").string("PrepareCommit").string("PrepareAbort").array(0).no_tags();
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

Async<std::vector<Transaction>> unfinished_at(Cluster& cluster, std::int32_t node) {
  std::vector<Async<Transaction>> pending;
  try {
    auto listing = cluster.request<ListTransactions>(node, "", {}, "Describe");
    const auto ids = co_await listing;
    for (const auto& id : ids) pending.push_back(cluster.request<DescribeTransactions>(node, id, {}, "Describe"));
  } catch (const Error& error) {
    if (error.code() != Code::unsupported_api) throw;
  }
  co_return co_await gather(std::move(pending));
}

}  // namespace

Async<std::vector<Transaction>> unfinished_transactions(Client& client) {
  std::list<Async<std::vector<Transaction>>> pending;
  for (const auto& broker : client.metadata().brokers) pending.push_back(unfinished_at(client.cluster(), broker.first));
  std::vector<Transaction> all;
  for (auto& request : pending) {
    const auto some = co_await request;
    all.insert(all.end(), some.begin(), some.end());
  }
  co_return all;
}

}  // namespace proxy::kafka
