// The client's calls that go to the coordinators of groups and transactions.
#include <fmt/format.h>

#include <list>

#include "proxy/kafka/client/client.hpp"

namespace proxy::kafka {
namespace {

// A coordinator writes one batch for a request, with a record for each partition. That batch must not exceed the
// max.message.bytes of __consumer_offsets, which is 1 MiB by default.
GroupOffsets take_commit_part(const std::string& group, GroupOffsets& offsets) {
  constexpr std::size_t part_size_max = 256 << 10, record_overhead = 64;
  GroupOffsets part;
  for (std::size_t size = 0; !offsets.empty() && size < part_size_max;) {
    auto next = offsets.extract(offsets.begin());
    size += record_overhead + group.size() + next.key().topic.size() + next.mapped().metadata.size();
    part.insert(std::move(next));
  }
  return part;
}

}  // namespace

template <typename T>
Async<T> Client::to_coordinator(CoordinatorKey key, Cluster::Purpose purpose, GroupRequest<T> send,
                                Freshness freshness) {
  constexpr std::size_t coordinators_max = 100'000;
  if (freshness == Freshness::refreshed) {
    coordinators_.erase(key);
    co_await cluster_.refresh_brokers();
  }
  if (!coordinators_.contains(key)) {
    auto address = co_await cluster_.request<config::HostPort>(
        metadata().controller, {"FindCoordinator", purpose.operation, purpose.resource},
        [&](Broker& to) { return to.find_coordinator(key.second, key.first); });
    if (coordinators_.size() >= coordinators_max) coordinators_.clear();
    coordinators_[key] = std::move(address);
  }
  try {
    co_return co_await cluster_.request<T>(coordinators_.at(key), purpose, std::ref(send));
  } catch (const Error& error) {
    if (error.is_retriable()) coordinators_.erase(key);
    throw;
  }
}

// The purpose's resource is the group or the transactional id.
template <typename T>
Async<T> Client::to_coordinator(CoordinatorType type, Cluster::Purpose purpose, GroupRequest<T> send) {
  return retry([this, type, purpose = std::move(purpose), send = std::move(send)](Freshness freshness) {
    return to_coordinator<T>(CoordinatorKey(type, purpose.resource), purpose, send, freshness);
  });
}

template <typename T>
Async<T> Client::to_coordinator(const std::string& group, const char* api, GroupRequest<T> send) {
  return to_coordinator<T>(CoordinatorType::group, {api, "Read", group}, std::move(send));
}

Async<GroupListing> Client::list_groups() {
  std::map<std::int32_t, Async<std::vector<Group>>> pending;
  for (const auto& broker : metadata().brokers)
    pending[broker.first] =
        cluster_.request<std::vector<Group>>(broker.first, {"ListGroups"}, [](Broker& to) { return to.list_groups(); });
  GroupListing listing;
  for (auto& request : pending) {
    try {
      const auto groups = co_await request.second;
      listing.groups.append_range(groups);
    } catch (const Error& error) {
      listing.errors.emplace_back(error.code(), fmt::format("broker {}: {}", request.first, error.what()));
    }
  }
  co_return listing;
}

Async<std::shared_ptr<const GroupOffsets>> Client::group_offsets(const Group& group) {
  return to_coordinator<std::shared_ptr<const GroupOffsets>>(
      group.id, group.type == GroupType::share ? "DescribeShareGroupOffsets" : "OffsetFetch",
      [group](Broker& to) { return to.group_offsets(group); });
}

Async<std::map<TopicPartition, Error>> Client::commit_offsets(Group group, GroupOffsets offsets, SendGuard guard) {
  std::map<TopicPartition, Error> errors;
  if (const auto found = placeholders_.find(group.id); found != placeholders_.end()) group.committer = found->second;
  const auto* api = group.type == GroupType::share ? "AlterShareGroupOffsets" : "OffsetCommit";
  while (!offsets.empty()) {
    const auto part = take_commit_part(group.id, offsets);
    errors.merge(co_await to_coordinator<decltype(errors)>(
        group.id, api, [&](Broker& to) { return to.commit_offsets(group, part, guard); }));
  }
  for (auto& entry : errors) entry.second = cluster_.explain(entry.second, {api, "Read", entry.first.topic});
  co_return errors;
}

Async<Subscription> Client::subscription(Group group) {
  if (group.is_empty || group.type == GroupType::share) co_return Subscription{.is_complete = group.is_empty};
  if (group.type != GroupType::classic) {
    const auto* api = group.type == GroupType::streams ? "StreamsGroupDescribe" : "ConsumerGroupDescribe";
    co_return co_await to_coordinator<Subscription>(group.id, api,
                                                    [&](Broker& to) { return to.describe_subscription(group); });
  }
  Subscription all;
  auto described = co_await members(group.id);
  for (auto& member : described) {
    if (member.client_id == mirror_member_id) continue;  // a mirror reads nothing through its group
    if (member.topics)
      all.topics.merge(*member.topics);
    else
      all.is_complete = false;
  }
  co_return all;
}

Async<std::set<std::string>> Client::share_group_topics(Group group) {
  auto subscription =
      co_await to_coordinator<Subscription>(CoordinatorType::group, {"DescribeShareGroupOffsets", "Describe", group.id},
                                            [&](Broker& to) { return to.describe_subscription(group); });
  co_return std::move(subscription.topics);
}

Async<std::vector<GroupMember>> Client::members(const std::string& group) {
  return to_coordinator<std::vector<GroupMember>>(group, "DescribeGroups",
                                                  [group](Broker& to) { return to.describe_classic_group(group); });
}

Async<GroupDescription> Client::describe_group(const Group& group) {
  return to_coordinator<GroupDescription>(CoordinatorType::group, {"DescribeGroups", "Describe", group.id},
                                          [group](Broker& to) { return to.describe_group(group); });
}

Async<Membership> Client::add_placeholder(std::string group, GroupProtocol protocol,
                                          std::chrono::milliseconds session_timeout, SendGuard guard) {
  auto membership = co_await to_coordinator<Membership>(group, "JoinGroup", [&](Broker& to) {
    return to.add_placeholder(group, protocol, static_cast<std::int32_t>(session_timeout.count()), guard);
  });
  placeholders_[group] = membership;
  co_return membership;
}

Async<std::string> Client::reserve_member_id(const std::string& group, GroupProtocol protocol,
                                             std::chrono::milliseconds lifetime, SendGuard guard) {
  return to_coordinator<std::string>(group, "JoinGroup", [=](Broker& to) {
    return to.reserve_member_id(group, protocol, static_cast<std::int32_t>(lifetime.count()), guard);
  });
}

Async<Nothing> Client::remove_placeholder(const std::string& group, std::vector<std::string> member_ids) {
  placeholders_.erase(group);
  return to_coordinator<Nothing>(group, "LeaveGroup",
                                 [=](Broker& to) { return to.remove_placeholder(group, member_ids); });
}

Async<std::set<std::string>> Client::topics_with_pending_offsets(const Group& group) {
  return to_coordinator<std::set<std::string>>(
      group.id, "OffsetFetch", [id = group.id](Broker& to) { return to.topics_with_pending_offsets(id); });
}

Async<std::vector<Transaction>> Client::transactions_at(std::int32_t node, TransactionFilter filter) {
  std::vector<Async<Transaction>> pending;
  try {
    const auto ids = co_await cluster_.request<std::vector<std::string>>(
        node, {"ListTransactions"}, [&](Broker& to) { return to.list_transactions(filter); });
    for (const auto& id : ids)
      pending.push_back(cluster_.request<Transaction>(node, {"DescribeTransactions"},
                                                      [&](Broker& to) { return to.describe_transaction(id); }));
  } catch (const Error& error) {
    if (error.code() != Code::unsupported_api) throw;
  }
  co_return co_await gather(std::move(pending));
}

Async<std::vector<Transaction>> Client::transactions(TransactionFilter filter) {
  std::list<Async<std::vector<Transaction>>> pending;
  for (const auto& broker : metadata().brokers) pending.push_back(transactions_at(broker.first, filter));
  std::vector<Transaction> all;
  for (auto& request : pending) {
    const auto some = co_await request;
    all.append_range(some);
  }
  co_return all;
}

Async<Transaction> Client::transaction(const std::string& id) {
  return to_coordinator<Transaction>(CoordinatorType::transaction, {"DescribeTransactions", "Describe", id},
                                     [id](Broker& to) { return to.describe_transaction(id); });
}

Async<ProducerEpoch> Client::init_producer_id(const std::string& id, std::int32_t timeout_ms, SendGuard guard) {
  return to_coordinator<ProducerEpoch>(CoordinatorType::transaction, {"InitProducerId", "Write", id},
                                       [=](Broker& to) { return to.init_producer_id(id, timeout_ms, guard); });
}

Async<Nothing> Client::add_offsets_to_transaction(const std::string& id, ProducerEpoch producer, std::string group,
                                                  SendGuard guard) {
  return to_coordinator<Nothing>(CoordinatorType::transaction, {"AddOffsetsToTxn", "Write", id},
                                 [=](Broker& to) { return to.add_offsets_to_transaction(id, producer, group, guard); });
}

Async<ProducerEpoch> Client::end_transaction(const std::string& id, TransactionEnd end, SendGuard guard) {
  return to_coordinator<ProducerEpoch>(CoordinatorType::transaction, {"EndTxn", "Write", id},
                                       [=](Broker& to) { return to.end_transaction(id, end, guard); });
}

}  // namespace proxy::kafka
