#pragma once
#include <cstdint>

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

// See GroupOrders. `carried` is a classic member, and `awaited` is a carried one of the newer protocols.
enum class Standing : std::uint8_t { ordinary, revoking, carried, awaited, late };

// What the response to a member's request depends on.
struct Request {
  codec::HeartbeatRequest heartbeat = {};  // of the consumer and streams protocols
  Standing standing = Standing::ordinary;
  std::uint64_t group = 0, member = 0;  // see member_hash()
  bool is_rebalance_due = true;         // see GroupOrders
  bool is_join_deferred = false;        // the coordinator has got another epoch, which it refuses
};

// To a member that joins while its group may have a placeholder. That of the newer protocols has a protocol type of its
// own, so the coordinator lets nobody in, with errors at which a client would give up.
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

// A late static member may have joined without getting the response. It has to join again, and would give up at
// FENCED_INSTANCE_ID.
constexpr Code join_error(Standing standing, Code code) {
  return standing == Standing::late && code == Code::fenced_instance_id ? Code::unknown_member_id : code;
}

// To Heartbeat and SyncGroup. A carried member is to join, and learns only there whether it has lost its partitions.
constexpr Code member_error(Standing standing, Code code) {
  return standing == Standing::carried && is_stale(code) ? Code::rebalance_in_progress : join_error(standing, code);
}

constexpr Code heartbeat_error(Gate gate, const Request& request, Code code) {
  if (code == Code::none && is_rebalancing(gate, request.standing)) return Code::rebalance_in_progress;
  if (request.standing == Standing::carried && !request.is_rebalance_due && is_stale(code)) return Code::none;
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

// The proxy responds to an awaited member in the coordinator's place. When the rebalance is due it takes the member's
// partitions, so the member commits as in any rebalance.
// A late member has lost them already. Without a rebalance listener it would join again in the middle of a batch, and
// commit that with its new epoch.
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
  // A failover has taken a streams member back to a coordinator that repeats an assignment only for one that joins. Any
  // error makes a member state its tasks, and one that still has some must not lose them.
  return request.ownership == codec::Ownership::none ? Code::fenced_member_epoch : Code::coordinator_load_in_progress;
}

}  // namespace proxy::groups
