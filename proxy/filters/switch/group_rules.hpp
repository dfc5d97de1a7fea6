#pragma once
#include <cstdint>

#include "codec/api_names.hpp"
#include "codec/error_codes.hpp"
#include "codec/group_frames.hpp"
#include "proxy/filters/switch/gate.hpp"

// How groups move in a switch. No rule needs a memory of earlier requests, so a member may change its connection or its
// instance at any time. docs/internals/architecture.md has the reasons.
namespace proxy::groups {

using codec::Code;

// A streams member repeats its last EndpointInformationEpoch. This one says that the proxy has taken its tasks.
inline constexpr std::int32_t emptied_endpoint_epoch = INT32_MIN;
inline constexpr std::int32_t alert_heartbeat_interval_ms = 500;

enum class Standing : std::uint8_t { ordinary, revoking, carried, late };  // see GroupOrders

// What the response to a member's request depends on.
struct Request {
  codec::HeartbeatRequest heartbeat = {};  // of the consumer and streams protocols
  Standing standing = Standing::ordinary;
};

// ---- The classic protocol

constexpr bool is_rebalancing(Gate gate, Standing standing) {
  return gate >= Gate::settling && standing == Standing::revoking;
}

// A new member would get partitions that the switch does not know of, and begin a rebalance in which Streams cannot end
// its transactions.
constexpr bool holds_join(Gate gate, Standing standing, bool is_new_member) {
  return is_rebalancing(gate, standing) || (gate >= Gate::settling && is_new_member);
}

// What a coordinator says to a member's former id, or to a placeholder that has left.
constexpr bool is_stale(Code code) {
  return code == Code::unknown_member_id || code == Code::illegal_generation || code == Code::fenced_instance_id;
}

// A late static member may have joined without getting the response. It has to join again, and would give up at
// FENCED_INSTANCE_ID.
constexpr Code join_error(Standing standing, Code code) {
  return standing == Standing::late && code == Code::fenced_instance_id ? Code::unknown_member_id : code;
}

// To Heartbeat and SyncGroup. A carried member is to join, and learns only there whether it has lost its partitions.
constexpr Code member_error(Standing standing, Code code) {
  return standing == Standing::carried && is_stale(code) ? Code::rebalance_in_progress : join_error(standing, code);
}

constexpr Code heartbeat_error(Gate gate, Standing standing, Code code) {
  if (code == Code::none && is_rebalancing(gate, standing)) return Code::rebalance_in_progress;
  return member_error(standing, code);
}

// After a switch. Any member has to rejoin, and would give up at GROUP_ID_NOT_FOUND.
constexpr Code commit_error(Standing standing, Code code) {
  if (code == Code::group_id_not_found) code = Code::unknown_member_id;
  return member_error(standing, code);
}

// For a carried member, as in any rebalance whose generation has formed: its transaction has to be aborted.
constexpr Code transactional_commit_error(Code code) {
  return is_stale(code) ? Code::illegal_generation : code;
}

// ---- The consumer and streams protocols

// Until it gets a response, the member repeats that it owns nothing. That is how a cancelled switch finds it.
constexpr bool withholds_heartbeat(Gate gate, std::int16_t api_key, const Request& request) {
  return gate >= Gate::settling && api_key == codec::api("ConsumerGroupHeartbeat") &&
         request.heartbeat.member_epoch >= 0 && request.heartbeat.ownership == codec::Ownership::none;
}

struct Reply {
  Code error_code = Code::none;
  bool is_emptied = false;  // it has an empty assignment

  bool operator==(const Reply&) const = default;
};

// To a heartbeat that the coordinator has accepted. That sends an assignment only if it has changed, or the request has
// all fields.
constexpr Reply consumer_reply(Gate gate, const codec::HeartbeatRequest& request, bool has_assignment) {
  const bool owns_none = request.ownership == codec::Ownership::none;
  if (gate < Gate::settling)  // this error makes the member send all fields
    return {owns_none && !request.has_all_fields && !has_assignment ? Code::not_coordinator : Code::none};
  if (owns_none) return {Code::coordinator_load_in_progress};
  // A member that owns nothing would not acknowledge an empty assignment, and so never learn of the real one.
  return {.is_emptied = request.ownership == codec::Ownership::some || !has_assignment};
}

// This coordinator repeats an assignment only for a member that joins. Any error makes a member state its tasks, and
// one that still has some must not lose them.
constexpr Reply streams_reply(Gate gate, const codec::HeartbeatRequest& request) {
  if (gate >= Gate::settling) return {.is_emptied = true};
  if (request.endpoint_epoch != emptied_endpoint_epoch || request.member_epoch == 0) return {};
  return {request.ownership == codec::Ownership::none ? Code::fenced_member_epoch : Code::coordinator_load_in_progress};
}

constexpr Reply reply_to_heartbeat(Gate gate, bool has_switched, std::int16_t api_key,
                                   const codec::HeartbeatRequest& request, Code code, bool has_assignment) {
  // A member of a former cluster's group would give up. For one that joins, the error is real.
  if (code == Code::group_id_not_found && has_switched && request.member_epoch != 0) return {Code::unknown_member_id};
  if (code != Code::none || request.member_epoch < 0) return {code};
  return api_key == codec::api("StreamsGroupHeartbeat") ? streams_reply(gate, request)
                                                        : consumer_reply(gate, request, has_assignment);
}

}  // namespace proxy::groups
