// The requests with which a placeholder joins and leaves a classic group.
#include "codec/membership_messages.hpp"
#include "proxy/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

constexpr Call join_group_call{"JoinGroup", {5, 5}, &codec::join_group::response};
constexpr Call sync_group_call{"SyncGroup", {3, 3}, &codec::sync_group::response};

struct RemovePlaceholder : Api<Lane::groups, std::string, Nothing, Nothing> {
  static constexpr Call call{"LeaveGroup", {3, 3}, &codec::leave_group::response};
  static std::size_t capacity(codec::Version) { return 1; }

  static void write(codec::Writer& body, codec::Version, const Items& items) {
    body.string(items.begin()->first).array(1).string("").string(placeholder_instance_id);
  }
  // The member's own error can only say that there is none.
  static Results read(const codec::MessageValue& response, const Items& items) {
    const bool is_gone = code_of(response) == Code::unknown_member_id || code_of(response) == Code::group_id_not_found;
    return {{items.begin()->first, is_gone ? Nothing() : result(response)}};
  }
};

Async<Channel::Response> exchange_on(Channel& channel, const Call& call, BrokerConnection::WriteBody write,
                                     SendGuard guard) {
  co_await channel.ready(call);
  if (guard && !guard()) throw not_sent();
  auto response = co_await channel.send(call, write);
  if (const auto code = code_of(response->fields); code != Code::none) throw broker_error(code);
  co_return response;
}

// A broker reads nothing else from a connection while its JoinGroup waits, so each group has its own.
Async<Membership> join_as_placeholder(Endpoint endpoint, ClientOptions options, std::string group,
                                      GroupProtocol protocol, std::int32_t session_timeout_ms, SendGuard guard) {
  Channel channel(std::move(endpoint), std::move(options));
  const BrokerConnection::WriteBody write_join = [&](codec::Writer& body, codec::Version) {
    body.string(group).integer(session_timeout_ms).integer(session_timeout_ms);  // the second is for rebalances
    body.string("").string(placeholder_instance_id).string(protocol.type);
    body.array(1).string(protocol.name).bytes(std::as_bytes(std::span(protocol.metadata)));
  };
  const auto joined = co_await exchange_on(channel, join_group_call, write_join, guard);
  Membership membership{string_of(joined->fields["MemberId"]), int32_of(joined->fields["GenerationId"])};
  if (joined->fields["Members"].elements.size() != 1) throw Error(Code::non_empty_group, "the group has other members");

  // The group takes commits only once it is stable.
  const BrokerConnection::WriteBody write_sync = [&](codec::Writer& body, codec::Version) {
    body.string(group).integer(membership.generation).string(membership.member_id).string(placeholder_instance_id);
    body.array(0);
  };
  co_await exchange_on(channel, sync_group_call, write_sync, guard);
  co_return membership;
}

}  // namespace

Async<Membership> WireBroker::add_placeholder(const std::string& group, GroupProtocol protocol,
                                              std::int32_t session_timeout_ms, SendGuard guard) {
  constexpr std::chrono::seconds timeout{15};  // for the initial rebalance delay
  return join_as_placeholder(endpoint_, access_.options(timeout), group, std::move(protocol), session_timeout_ms,
                             std::move(guard));
}

Async<Nothing> WireBroker::remove_placeholder(const std::string& group) {
  return submit<RemovePlaceholder>(group, {});
}

}  // namespace proxy::kafka
