#include "proxy/relay/filters/switch/group_rewriter.hpp"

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

bool is_commit(std::int16_t api_key) {
  return api_key == codec::api("OffsetCommit") || api_key == codec::api("TxnOffsetCommit");
}

codec::Code error_for_member(Gate gate, const PendingResponse& pending, codec::Code code) {
  switch (pending.api_key) {
    case codec::api("Heartbeat"): return groups::heartbeat_error(gate, pending.group, code);
    case codec::api("OffsetCommit"): return groups::commit_error(pending.group.standing, code);
    case codec::api("TxnOffsetCommit"): return groups::transactional_commit_error(code);
    default: return groups::member_error(pending.group.standing, code);
  }
}

}  // namespace

const CarriedGroup* GroupRewriter::find_group(std::uint64_t group) const {
  const auto* all = setup_.groups != nullptr ? setup_.groups->carried_groups.get() : nullptr;
  return all != nullptr && all->contains(group) ? &all->at(group) : nullptr;
}

const CarriedGroup* GroupRewriter::find_carried(std::uint64_t group, std::uint64_t member) const {
  const auto* found = find_group(group);
  return found != nullptr && found->members.contains(member) ? found : nullptr;
}

groups::Standing GroupRewriter::standing_of(std::uint64_t group, std::uint64_t member) const {
  if (setup_.groups == nullptr) return groups::Standing::ordinary;
  if (setup_.groups->late_members.contains(member)) return groups::Standing::late;
  if (const auto* carried = find_carried(group, member)) {
    if (carried->is_classic) return groups::Standing::carried;
    if (setup_.groups->awaited_groups.contains(group)) return groups::Standing::awaited;
  }
  return setup_.groups->revoking_groups.contains(group) ? groups::Standing::revoking : groups::Standing::ordinary;
}

// A placeholder can outlast its switch, or be left from one that a failover has ended.
bool GroupRewriter::may_have_placeholder(std::uint64_t group) const {
  const auto* found = find_group(group);
  return setup_.gate != Gate::open || (found != nullptr && !found->is_classic);
}

bool GroupRewriter::needs_prefix(std::int16_t api_key) {
  return api_key == codec::api("JoinGroup") || api_key == codec::api("LeaveGroup");
}

// A member commits its offsets before it sends JoinGroup. So it is reported as held until the response, whether the
// gate holds that request or it has already reached the coordinator.
void GroupRewriter::note_prefix(std::span<std::byte> prefix) {
  const auto sender = codec::peek_sender(prefix);
  const auto member = member_hash(sender.member_id);
  if (codec::load<codec::RequestHead>(prefix).api_key == codec::api("LeaveGroup")) {
    if (setup_.gate != Gate::open) usage_.note_left(member);
    return;
  }
  joining_group_ = member_hash(sender.group_id);
  joining_member_ = member;
  usage_.note_held(member);
  if (setup_.gate != Gate::open) usage_.note_heard(member);
}

bool GroupRewriter::holds_join() const {
  return groups::holds_join(setup_.gate, standing_of(joining_group_, joining_member_),
                            joining_member_ == member_hash(""));
}

bool GroupRewriter::edits_request(std::int16_t api_key) const {
  if (api_key == codec::api("Heartbeat") || is_modern_heartbeat(api_key)) return true;
  return setup_.groups != nullptr && (setup_.groups->carried_groups || !setup_.groups->late_members.empty()) &&
         (needs_prefix(api_key) || is_commit(api_key) || api_key == codec::api("SyncGroup"));
}

// A heartbeat can wait in a stalled instance while its member goes on through another. The coordinator would then raise
// the member's epoch without telling it, and fence it at its next heartbeat. One that leaves the group is still valid.
bool GroupRewriter::is_abandoned(std::span<std::byte> frame) const {
  return is_modern_heartbeat(codec::load<codec::RequestHead>(frame).api_key) && setup_.observer.has_client_left() &&
         codec::read_heartbeat_request(frame).member_epoch >= 0;
}

// A carried member commits as the placeholder, which the coordinator accepts only until anybody else can get a
// partition. A malformed request stays as it is, for the broker to refuse.
groups::Request GroupRewriter::edit_request(std::vector<std::byte>& frame) {
  const std::int16_t api_key = codec::load<codec::RequestHead>(frame).api_key;
  const auto sender = codec::peek_sender(frame);
  const auto group = member_hash(sender.group_id), member = member_hash(sender.member_id);
  groups::Request request{.standing = standing_of(group, member), .group = group, .member = member};
  const bool is_awaited = request.standing == groups::Standing::awaited;
  if (setup_.gate != Gate::open) usage_.note_heard(member);
  if (is_modern_heartbeat(api_key)) {
    const auto& heartbeat = request.heartbeat = codec::read_heartbeat_request(frame);
    if (heartbeat.rebalance_timeout_ms > 0) usage_.note_poll_timeout(member, heartbeat.rebalance_timeout_ms);
    if (heartbeat.member_epoch < 0 && setup_.gate != Gate::open) usage_.note_left(member);
    if (is_awaited && (heartbeat.ownership == codec::Ownership::none || heartbeat.member_epoch < 0))
      usage_.note_revoked(member);
    // If this member joined a classic group, the coordinator would convert the group and assign it partitions that
    // carried members still own. So its join gets an epoch that the coordinator refuses, and the member retries.
    const auto* found = find_group(group);
    request.is_join_deferred =
        heartbeat.member_epoch == 0 && setup_.gate != Gate::open && found != nullptr && found->is_classic;
    if (request.is_join_deferred) codec::set_member_epoch(frame, INT32_MAX);
  }
  if (request.standing != groups::Standing::carried && !is_awaited) return request;

  const auto& carried = *find_carried(group, member);
  const auto& own = carried.members.at(member);
  std::optional<std::vector<std::byte>> edited;
  // An earlier epoch may be from before the member has lost its partitions and joined again.
  if (is_commit(api_key) && (!is_awaited || sender.generation == own.epoch))
    edited = codec::commit_as(frame, carried.placeholder_id, carried.generation);
  if (needs_prefix(api_key)) edited = codec::with_member_id(frame, own.id);
  if (edited) frame = std::move(*edited);
  return request;
}

codec::Roles GroupRewriter::begin(const codec::Api& api, const PendingResponse& pending) {
  pending_ = &pending;
  const bool is_carried =
      pending.group.standing == groups::Standing::carried || pending.group.standing == groups::Standing::awaited;
  if (api.key == codec::api("Heartbeat") || (api.key == codec::api("OffsetCommit") && has_switched_) ||
      (is_carried && (api.key == codec::api("SyncGroup") || api.key == codec::api("TxnOffsetCommit"))))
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
  codec::store_code(step.value, error_for_member(setup_.gate, *pending_, codec::load_code(step.value)));
  return true;
}

codec::ErrorCode GroupRewriter::edit(const codec::Api& api, const PendingResponse& pending, WholeResponse& response) {
  if (is_modern_heartbeat(api.key)) return edit_heartbeat(pending, response);
  if (api.key != codec::api("JoinGroup")) return {};
  usage_.note_held(ConnectionUsage::nobody);
  const auto field = codec::join_error_field(response.frame(), pending.version);
  if (!field) return field.error();
  const auto code = groups::join_error(pending.group.standing, codec::load_code(*field));
  codec::store_code(*field, may_have_placeholder(joining_group_) ? groups::admission_error(code) : code);
  return {};
}

codec::ErrorCode GroupRewriter::edit_heartbeat(const PendingResponse& pending, WholeResponse& response) {
  auto read = codec::HeartbeatResponse::read(response.frame(), pending.api_key, pending.version);
  if (!read) return read.error();
  const auto& request = pending.group;
  const auto code = read->error_code();
  const auto* carried = groups::stands_in(request, code) ? find_carried(request.group, request.member) : nullptr;
  if (request.is_join_deferred) {
    read->set_error_code(codec::Code::coordinator_load_in_progress);
  } else if (carried != nullptr && carried->members.at(request.member).epoch >= request.heartbeat.member_epoch) {
    const auto& own = carried->members.at(request.member);
    response.replace(
        read->accepted({own.id, own.epoch, groups::alert_heartbeat_interval_ms, groups::emptied_endpoint_epoch}));
  } else if (request.heartbeat.member_epoch != 0) {
    read->set_error_code(groups::member_heartbeat_error(has_switched_, request.heartbeat, code));
  } else if (may_have_placeholder(request.group)) {
    read->set_error_code(groups::admission_error(code));
  }
  return {};
}

}  // namespace proxy
