#include "codec/request_peek.hpp"

#include <algorithm>
#include <optional>

#include "codec/cursor.hpp"
#include "codec/frame.hpp"

namespace codec {
namespace {

// These requests begin with the group id. Numbers may stand between that and the member id.
struct MemberIdLayout {
  bool is_flexible;
  std::size_t gap;
};

std::optional<MemberIdLayout> member_id_layout(std::int16_t api_key, std::int16_t version) {
  constexpr std::int16_t join_group = 11, heartbeat = 12, consumer_heartbeat = 68, streams_heartbeat = 88;
  switch (api_key) {
    case join_group: return MemberIdLayout{version >= 6, version >= 1 ? 8U : 4U};
    case heartbeat: return MemberIdLayout{version >= 4, 4};
    case consumer_heartbeat:
    case streams_heartbeat: return MemberIdLayout{true, 0};
    default: return std::nullopt;
  }
}

std::string_view peek_string(Cursor& in, bool is_compact) {
  const auto size = is_compact ? std::int64_t{in.unsigned_varint()} - 1 : in.integer<std::int16_t>();
  const auto bytes = in.take(static_cast<std::size_t>(std::max<std::int64_t>(size, 0)));
  return in.good() ? std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()) : "";
}

}  // namespace

RequestSender peek_sender(std::span<std::byte> bytes) {
  const auto head = load<RequestHead>(bytes);
  const auto frame_size = static_cast<std::size_t>(head.size) + frame_prefix_size;
  Cursor in(bytes.first(std::clamp(frame_size, sizeof head, bytes.size())).subspan(sizeof head));
  RequestSender sender{peek_string(in, false), {}};
  const auto layout = member_id_layout(head.api_key, head.api_version);
  if (!layout) return sender;
  for (auto tags = layout->is_flexible ? in.unsigned_varint() : 0; tags > 0 && in.good(); --tags) {
    in.unsigned_varint();
    in.take(in.unsigned_varint());
  }
  peek_string(in, layout->is_flexible);
  in.take(layout->gap);
  sender.member_id = peek_string(in, layout->is_flexible);
  return sender;
}

}  // namespace codec
