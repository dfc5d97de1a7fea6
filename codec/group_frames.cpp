#include "codec/group_frames.hpp"

#include <algorithm>

#include "codec/api_names.hpp"
#include "codec/frame.hpp"
#include "codec/membership_messages.hpp"
#include "codec/request_peek.hpp"
#include "codec/splice.hpp"
#include "codec/translated_messages.hpp"
#include "codec/writer.hpp"

namespace codec {
namespace {

// Its positions are offsets in the frame.
template <typename Head>
Cursor behind_head(std::span<std::byte> frame) {
  Cursor in(frame);
  in.take(sizeof(Head));
  return in;
}

// Of an array or of bytes; -1 for null.
std::int64_t read_length(Cursor& in, bool is_flexible = true) {
  return is_flexible ? std::int64_t{in.unsigned_varint()} - 1 : in.integer<std::int32_t>();
}

std::span<std::byte> take_elements(Cursor& in, std::int64_t count, std::size_t size) {
  return in.take(static_cast<std::size_t>(std::max<std::int64_t>(count, 0)) * size);
}

// Skips an array of topics or subtopologies, each with its partitions.
template <typename SkipName>
Ownership read_partitions(Cursor& in, SkipName skip_name) {
  const auto count = read_length(in);
  auto ownership = count < 0 ? Ownership::unstated : Ownership::none;
  for (auto left = count; left > 0 && in.good(); --left) {
    skip_name();
    if (!take_elements(in, read_length(in), sizeof(std::int32_t)).empty()) ownership = Ownership::some;
    skip_tags(in, true);
  }
  return in.good() ? ownership : Ownership::unstated;
}

Ownership read_topic_partitions(Cursor& in) {
  constexpr std::size_t topic_id_size = 16;
  return read_partitions(in, [&] { in.take(topic_id_size); });
}

// Active, standby and warm-up tasks.
Ownership read_tasks(Cursor& in) {
  auto ownership = Ownership::unstated;
  for (int kind = 0; kind < 3; ++kind)
    ownership = std::max(ownership, read_partitions(in, [&] { read_string(in, true); }));
  return ownership;
}

}  // namespace

std::optional<std::vector<std::byte>> with_member_id(std::span<std::byte> request, std::string_view member_id) {
  const auto head = load<RequestHead>(request);
  const auto& response = head.api_key == join_group::response.api_key ? join_group::response : leave_group::response;
  auto in = behind_head<RequestHead>(request);
  const auto begin = read_sender(in, head.api_key, head.api_version).member_id_at;
  if (!in.good() || begin == 0) return std::nullopt;
  const Splice other{begin, in.position() - begin,
                     Writer(response.is_flexible(head.api_version)).string(member_id).data()};
  return apply_splices(request, std::span(&other, 1));
}

std::optional<std::vector<std::byte>> commit_as(std::span<std::byte> request, std::string_view member_id,
                                                std::int32_t generation) {
  const auto head = load<RequestHead>(request);
  const bool is_transactional = head.api_key == api("TxnOffsetCommit");
  const bool is_flexible = is_transactional || head.api_version >= 8;
  auto in = behind_head<RequestHead>(request);
  const auto member_id_at = read_sender(in, head.api_key, head.api_version).member_id_at;
  Writer out(is_flexible);
  out.integer(generation).string(member_id);
  if (is_transactional || head.api_version >= 7) {
    read_string(in, is_flexible);  // GroupInstanceId
    out.null_string();
  }
  if (!in.good() || member_id_at == 0) return std::nullopt;
  const auto begin = member_id_at - sizeof generation;
  const Splice other{begin, in.position() - begin, out.data()};
  return apply_splices(request, std::span(&other, 1));
}

Result<std::span<std::byte>> join_error_field(std::span<std::byte> response, Version version) {
  auto in = behind_head<ResponseHead>(response);
  skip_tags(in, join_group::response.is_flexible(version));
  if (version >= 2) in.integer<std::int32_t>();  // ThrottleTimeMs
  const auto position = in.position();
  in.integer<std::int16_t>();
  if (!in.good()) return make_error_code(Error::truncated);
  return response.subspan(position, sizeof(std::int16_t));
}

std::vector<std::byte> rebalance_error_response(std::int16_t api_key, Version version, std::int32_t correlation_id,
                                                Code error) {
  const bool is_join = api_key == join_group::response.api_key;
  Writer out((is_join ? join_group::response : sync_group::response).is_flexible(version));
  out.integer(correlation_id).no_tags();
  if (version >= (is_join ? 2 : 1)) out.integer(std::int32_t{0});  // ThrottleTimeMs
  out.integer(to_wire(error));
  if (!is_join) {
    if (version >= 5) out.null_string().null_string();  // ProtocolType, ProtocolName
    return out.bytes({}).no_tags().frame();
  }
  out.integer(std::int32_t{-1});        // GenerationId
  if (version >= 7) out.null_string();  // ProtocolType
  out.string("").string("");            // ProtocolName, Leader
  if (version >= 9) out.integer(std::int8_t{0});
  return out.string("").array(0).no_tags().frame();
}

HeartbeatRequest read_heartbeat_request(std::span<std::byte> request) {
  const auto head = load<RequestHead>(request);
  const bool is_streams = head.api_key == streams_group_heartbeat::response.api_key;
  auto in = behind_head<RequestHead>(request);
  read_sender(in, head.api_key, head.api_version);
  HeartbeatRequest read{in.integer<std::int32_t>()};
  if (is_streams) read.endpoint_epoch = in.integer<std::int32_t>();
  read_string(in, true);  // InstanceId
  read_string(in, true);  // RackId
  read.rebalance_timeout_ms = in.integer<std::int32_t>();
  if (is_streams) {
    const bool has_topology = in.integer<std::int8_t>() > 0;  // which only a joining member sends
    read.ownership = has_topology ? Ownership::none : read_tasks(in);
    return read;
  }
  for (auto topics = read_length(in); topics > 0 && in.good(); --topics) read_string(in, true);
  if (head.api_version >= 1) read_string(in, true);  // SubscribedTopicRegex
  read_string(in, true);                             // ServerAssignor
  read.ownership = read_topic_partitions(in);
  return read;
}

void set_member_epoch(std::span<std::byte> request, std::int32_t epoch) {
  const auto head = load<RequestHead>(request);
  auto in = behind_head<RequestHead>(request);
  read_sender(in, head.api_key, head.api_version);
  const auto field = in.take(sizeof epoch);
  if (in.good()) store(field, boost::endian::big_int32_t(epoch));
}

Result<HeartbeatResponse> HeartbeatResponse::read(std::span<std::byte> frame, std::int16_t api_key, Version version) {
  HeartbeatResponse response;
  response.frame_ = frame;
  auto in = behind_head<ResponseHead>(frame);
  skip_tags(in, true);
  in.integer<std::int32_t>();  // ThrottleTimeMs
  response.error_code_ = in.position();
  in.integer<std::int16_t>();
  read_string(in, true);  // ErrorMessage
  read_string(in, true);  // MemberId
  in.take(8);             // MemberEpoch, HeartbeatIntervalMs
  response.interval_end_ = in.position();
  if (api_key == streams_group_heartbeat::response.api_key) {
    in.take(version >= 1 ? 12 : 8);  // the recovery lag, and the interval of task offsets
    for (auto statuses = read_length(in); statuses > 0 && in.good(); --statuses) {
      in.integer<std::int8_t>();
      read_string(in, true);
      skip_tags(in, true);
    }
    response.assignment_ = in.position();
    read_tasks(in);
    response.assignment_end_ = in.position();
    if (version >= 1) in.integer<std::int8_t>();  // TopologyDescriptionRequired
    response.endpoint_epoch_ = in.position();
    in.integer<std::int32_t>();
  } else {
    response.assignment_ = in.position();
    if (in.integer<std::int8_t>() >= 0) {
      read_topic_partitions(in);
      skip_tags(in, true);
    }
    response.assignment_end_ = in.position();
  }
  if (!in.good()) return make_error_code(Error::truncated);
  return response;
}

Code HeartbeatResponse::error_code() const {
  return load_code(frame_.subspan(error_code_));
}

void HeartbeatResponse::set_error_code(Code code) {
  store_code(frame_.subspan(error_code_), code);
}

std::vector<std::byte> HeartbeatResponse::accepted(const Acceptance& acceptance) const {
  Writer head(true), empty(true);
  head.integer(to_wire(Code::none)).null_string().string(acceptance.member_id);
  head.integer(acceptance.member_epoch).integer(acceptance.heartbeat_interval_ms);
  std::vector<Splice> splices{{error_code_, interval_end_ - error_code_, head.data()}};
  if (endpoint_epoch_)
    empty.array(0).array(0).array(0);
  else
    empty.integer(std::int8_t{1}).array(0).no_tags();
  splices.push_back({assignment_, assignment_end_ - assignment_, empty.data()});
  if (const auto epoch = acceptance.endpoint_epoch; endpoint_epoch_)
    splices.push_back({*endpoint_epoch_, sizeof epoch, Writer(true).integer(epoch).data()});
  return apply_splices(frame_, splices);
}

}  // namespace codec
