#include "codec/request_peek.hpp"

#include <algorithm>
#include <optional>

#include "codec/api_names.hpp"
#include "codec/frame.hpp"

namespace codec {
namespace {

struct MemberIdLayout {
  bool is_flexible;
  std::size_t gap;                    // the numbers between the group id and the member id
  bool has_transactional_id = false;  // before the group id
};

std::optional<MemberIdLayout> member_id_layout(std::int16_t api_key, std::int16_t version) {
  switch (api_key) {
    case api("OffsetCommit"): return version >= 1 ? std::optional(MemberIdLayout{version >= 8, 4}) : std::nullopt;
    case api("JoinGroup"): return MemberIdLayout{version >= 6, version >= 1 ? 8U : 4U};
    case api("Heartbeat"): return MemberIdLayout{version >= 4, 4};
    case api("TxnOffsetCommit"): return version >= 3 ? std::optional(MemberIdLayout{true, 14, true}) : std::nullopt;
    case api("ConsumerGroupHeartbeat"):
    case api("StreamsGroupHeartbeat"): return MemberIdLayout{true, 0};
    default: return std::nullopt;
  }
}

}  // namespace

std::string_view read_string(Cursor& in, bool is_flexible) {
  const auto size = is_flexible ? std::int64_t{in.unsigned_varint()} - 1 : in.integer<std::int16_t>();
  if (size < 0) return {};
  const auto bytes = in.take(static_cast<std::size_t>(size));
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

void skip_tags(Cursor& in, bool is_flexible) {
  for (auto tags = is_flexible ? in.unsigned_varint() : 0; tags > 0 && in.good(); --tags) {
    in.unsigned_varint();
    in.take(in.unsigned_varint());
  }
}

RequestSender read_sender(Cursor& in, std::int16_t api_key, std::int16_t version) {
  RequestSender sender{read_string(in, false)};
  const auto layout = member_id_layout(api_key, version);
  if (!layout) return sender;
  skip_tags(in, layout->is_flexible);
  if (layout->has_transactional_id) read_string(in, layout->is_flexible);
  sender.group_id = read_string(in, layout->is_flexible);
  in.take(layout->gap);
  sender.member_id = read_string(in, layout->is_flexible);
  return sender;
}

RequestSender peek_sender(std::span<std::byte> bytes) {
  const auto head = load<RequestHead>(bytes);
  const auto frame_size = static_cast<std::size_t>(head.size) + frame_prefix_size;
  Cursor in(bytes.first(std::clamp(frame_size, sizeof head, bytes.size())).subspan(sizeof head));
  return read_sender(in, head.api_key, head.api_version);
}

}  // namespace codec
