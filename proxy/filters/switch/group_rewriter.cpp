#include "proxy/filters/switch/group_rewriter.hpp"

#include <algorithm>
#include <utility>

#include "codec/api_names.hpp"
#include "codec/frame.hpp"
#include "codec/request_peek.hpp"

namespace proxy {
namespace {

bool is_modern_heartbeat(std::int16_t api_key) {
  return api_key == codec::api("ConsumerGroupHeartbeat") || api_key == codec::api("StreamsGroupHeartbeat");
}

}  // namespace

groups::Standing GroupRewriter::standing_of(std::uint64_t group, std::uint64_t member) const {
  if (setup_.groups == nullptr) return groups::Standing::ordinary;
  if (setup_.groups->carried_members.contains(member)) return groups::Standing::carried;
  if (setup_.groups->late_members.contains(member)) return groups::Standing::late;
  return setup_.groups->deferred_groups.contains(group) ? groups::Standing::deferred : groups::Standing::ordinary;
}

// A member whose JoinGroup has reached the coordinator before the gate has committed too.
void GroupRewriter::note_join(std::span<std::byte> prefix) {
  const auto sender = codec::peek_sender(prefix);
  joining_group_ = member_hash(sender.group_id);
  joining_member_ = member_hash(sender.member_id);
  usage_.note_held(joining_member_);
}

bool GroupRewriter::holds_join() const {
  return groups::is_rebalancing(setup_.gate, standing_of(joining_group_, joining_member_));
}

bool GroupRewriter::edits_request(std::int16_t api_key) const {
  if (api_key == codec::api("Heartbeat") || is_modern_heartbeat(api_key)) return true;
  return setup_.groups != nullptr && !(setup_.groups->carried_members.empty() && setup_.groups->late_members.empty()) &&
         (api_key == codec::api("JoinGroup") || api_key == codec::api("OffsetCommit") ||
          api_key == codec::api("TxnOffsetCommit"));
}

// A malformed request stays as it is, for the broker to refuse.
groups::Request GroupRewriter::edit_request(std::vector<std::byte>& frame) {
  const auto head = codec::load<codec::RequestHead>(frame);
  const auto sender = codec::peek_sender(frame);
  const auto member = member_hash(sender.member_id);
  groups::Request request{.standing = standing_of(member_hash(sender.group_id), member)};
  if (is_modern_heartbeat(head.api_key)) {
    request.heartbeat = codec::read_heartbeat_request(frame);
    if (const auto ownership = request.heartbeat.ownership; ownership != codec::Ownership::unstated)
      usage_.note_held(ownership == codec::Ownership::none ? member : ConnectionUsage::nobody);
  }
  if (request.standing != groups::Standing::carried) return request;

  auto edited = head.api_key == codec::api("JoinGroup")         ? codec::join_as_new_member(frame)
                : head.api_key == codec::api("TxnOffsetCommit") ? codec::commit_without_member(frame)
                                                                : std::nullopt;
  if (!edited) return request;
  frame = std::move(*edited);
  if (codec::load<codec::RequestHead>(frame).api_version != head.api_version) request.client_version = head.api_version;
  return request;
}

codec::Roles GroupRewriter::begin(const codec::Api& api, const PendingResponse& pending) {
  pending_ = &pending;
  if (api.key == codec::api("Heartbeat") || (api.key == codec::api("OffsetCommit") && has_switched_))
    return {codec::Role::error_code};
  if (is_modern_heartbeat(api.key) && setup_.gate >= Gate::alert) return {codec::Role::heartbeat_interval};
  return {};
}

bool GroupRewriter::on_field(const codec::Walker::Step& step, const BatchPlace&) {
  using boost::endian::big_int32_t;
  if (step.role == codec::Role::heartbeat_interval) {
    const std::int32_t interval = codec::load<big_int32_t>(step.value);
    codec::store(step.value, big_int32_t(std::min(interval, groups::alert_heartbeat_interval_ms)));
    return true;
  }
  const auto code = codec::load_code(step.value);
  const auto standing = pending_->group.standing;
  codec::store_code(step.value, pending_->api_key == codec::api("Heartbeat")
                                    ? groups::heartbeat_error(setup_.gate, standing, code)
                                    : groups::commit_error(standing, code));
  return true;
}

codec::ErrorCode GroupRewriter::edit(const codec::Api& api, const PendingResponse& pending, WholeResponse& response) {
  if (is_modern_heartbeat(api.key)) return edit_heartbeat(pending, response);
  if (api.key != codec::api("JoinGroup")) return {};
  usage_.note_held(ConnectionUsage::nobody);
  if (pending.group.standing == groups::Standing::late) {
    const auto field = codec::join_error_field(response.frame(), pending.version);
    if (!field) return field.error();
    codec::store_code(*field, groups::member_error(groups::Standing::late, codec::load_code(*field)));
  }
  if (pending.group.client_version < 0) return {};
  auto converted = codec::convert_join_response(response.frame(), pending.group.client_version);
  if (!converted) return converted.error();
  response.replace(std::move(*converted));
  return {};
}

codec::ErrorCode GroupRewriter::edit_heartbeat(const PendingResponse& pending, WholeResponse& response) {
  auto read = codec::HeartbeatResponse::read(response.frame(), pending.api_key, pending.version);
  if (!read) return read.error();
  const auto reply = groups::reply_to_heartbeat(setup_.gate, has_switched_, pending.api_key, pending.group.heartbeat,
                                                read->error_code(), read->has_assignment());
  if (setup_.gate < Gate::settling || reply == groups::Reply()) usage_.note_held(ConnectionUsage::nobody);
  read->set_error_code(reply.error_code);
  if (reply.is_emptied) response.replace(read->with_empty_assignment(groups::emptied_endpoint_epoch));
  return {};
}

}  // namespace proxy
