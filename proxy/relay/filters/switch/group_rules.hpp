#pragma once
#include <cstdint>

#include "codec/error_codes.hpp"
#include "codec/group_frames.hpp"
#include "proxy/relay/filters/switch/gate.hpp"

// How groups move in a switch. No rule needs a memory of earlier requests, so a member may change its connection or its
// instance at any time. docs/internals/architecture.md has the reasons.
namespace proxy::groups {

using codec::Code;

// A streams member repeats its last EndpointInformationEpoch. This one says that the proxy has taken its tasks.
inline constexpr std::int32_t emptied_endpoint_epoch = INT32_MIN;
inline constexpr std::int32_t alert_heartbeat_interval_ms = 500;

// See GroupOrders. `carried` is a classic member, and `awaited` is a carried one of the newer protocols.
enum class Standing : std::uint8_t { ordinary, revoking, carried, awaited, late };

// What the response to a member's request depends on.
struct Request {
  codec::HeartbeatRequest heartbeat = {};  // of the consumer and streams protocols
  Standing standing = Standing::ordinary;
  std::uint64_t group = 0, member = 0;  // see member_hash()
  bool is_join_deferred = false;        // the proxy has replaced epoch 0, so that the coordinator refuses the join
};

// The error for a member that joins while its group may have a placeholder. The placeholder of a consumer or streams
// group has a protocol type of its own, so the coordinator refuses every join. Clients take those errors for fatal, so
// they get a retriable one instead.
constexpr Code admission_error(Code code) {
  const bool is_refused = code == Code::group_id_not_found || code == Code::inconsistent_group_protocol;
  return is_refused ? Code::coordinator_load_in_progress : code;
}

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

// A static member gives up at FENCED_INSTANCE_ID. A late one may have joined without getting the response, and has to
// join again. A carried one joins without a member id, so a delayed JoinGroup of its own can fence its retry.
constexpr Code join_error(Standing standing, Code code) {
  if (code != Code::fenced_instance_id) return code;
  if (standing == Standing::carried) return Code::coordinator_load_in_progress;
  return standing == Standing::late ? Code::unknown_member_id : code;
}

// To Heartbeat and SyncGroup. A carried member is to join, and learns only there whether it has lost its partitions.
constexpr Code member_error(Standing standing, Code code) {
  return standing == Standing::carried && is_stale(code) ? Code::rebalance_in_progress : join_error(standing, code);
}

constexpr Code heartbeat_error(Gate gate, const Request& request, Code code) {
  if (code == Code::none && is_rebalancing(gate, request.standing)) return Code::rebalance_in_progress;
  return member_error(request.standing, code);
}

// After a switch. Any member has to rejoin, and would give up at GROUP_ID_NOT_FOUND.
constexpr Code commit_error(Standing standing, Code code) {
  if (code == Code::group_id_not_found) code = Code::unknown_member_id;
  if (standing == Standing::awaited && is_stale(code)) return Code::stale_member_epoch;
  return member_error(standing, code);
}

// For a carried member, as in any rebalance whose generation has formed: its transaction has to be aborted.
constexpr Code transactional_commit_error(Code code) {
  return is_stale(code) ? Code::illegal_generation : code;
}

// ---- The consumer and streams protocols

// Whether the proxy replaces the error of a coordinator that does not know the member with a successful heartbeat
// response. That has an empty assignment, so an awaited member commits and gives up its partitions as in any rebalance.
// A late member has lost its partitions already, but gets that response too. After the error, one without a rebalance
// listener would rejoin while it still processes old records, and commit their offsets with its new epoch.
constexpr bool stands_in(const Request& request, Code code) {
  const bool is_unknown = code == Code::group_id_not_found || code == Code::unknown_member_id;
  return (request.standing == Standing::awaited || request.standing == Standing::late) && is_unknown &&
         request.heartbeat.member_epoch > 0 && request.heartbeat.ownership != codec::Ownership::none;
}

// To any other heartbeat of a member that has joined.
constexpr Code member_heartbeat_error(bool has_switched, const codec::HeartbeatRequest& request, Code code) {
  // A member of a former cluster's group would give up.
  if (code == Code::group_id_not_found && has_switched) return Code::unknown_member_id;
  if (code != Code::none || request.member_epoch < 0 || request.endpoint_epoch != emptied_endpoint_epoch) return code;
  // The proxy has taken this streams member's tasks, and then a failover has brought it back to its old coordinator,
  // which repeats an assignment only to a member that joins. So a member without tasks is fenced, and rejoins. One that
  // may still have tasks must not lose them: it gets a retriable error, after which its heartbeats list its tasks.
  return request.ownership == codec::Ownership::none ? Code::fenced_member_epoch : Code::coordinator_load_in_progress;
}

}  // namespace proxy::groups
