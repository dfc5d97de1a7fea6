#include "codec/request_peek.hpp"

#include <algorithm>
#include <optional>

#include <boost/algorithm/string/replace.hpp>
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
    case api("Heartbeat"):
    case api("SyncGroup"): return MemberIdLayout{version >= 4, 4};
    case api("LeaveGroup"):
      return MemberIdLayout{version >= 4, version >= 4 ? 1U : version == 3 ? 4U : 0U};  // the first
    case api("TxnOffsetCommit"): return version >= 3 ? std::optional(MemberIdLayout{true, 14, true}) : std::nullopt;
    case api("ConsumerGroupHeartbeat"):
    case api("StreamsGroupHeartbeat"): return MemberIdLayout{true, 0};
    default: return std::nullopt;
  }
}

Cursor cursor_behind_head(std::span<std::byte> bytes) {
  const auto frame_size = static_cast<std::size_t>(load<RequestHead>(bytes).size) + frame_prefix_size;
  return Cursor(bytes.first(std::clamp(frame_size, sizeof(RequestHead), bytes.size())).subspan(sizeof(RequestHead)));
}

// The field after `skipped` separators. Empty unless another separator ends it.
std::string_view field_of(std::string_view text, char separator, int skipped) {
  for (;; --skipped) {
    const auto end = text.find(separator);
    if (end == std::string_view::npos) return {};
    if (skipped == 0) return text.substr(0, end);
    text.remove_prefix(end + 1);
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
  if (api_key == api("Produce") && version >= 3) {
    skip_tags(in, version >= 9);
    sender.transactional_id = read_string(in, version >= 9);
  }
  const auto layout = member_id_layout(api_key, version);
  if (!layout) return sender;
  skip_tags(in, layout->is_flexible);
  if (layout->has_transactional_id) sender.transactional_id = read_string(in, layout->is_flexible);
  sender.group_id = read_string(in, layout->is_flexible);
  const auto gap = in.take(layout->gap);
  if (in.good() && gap.size() >= sizeof(std::int32_t)) {
    const std::int32_t last = load<boost::endian::big_int32_t>(gap.last(sizeof(std::int32_t)));
    if (api_key == api("OffsetCommit") || api_key == api("TxnOffsetCommit")) sender.generation = last;
    if (api_key == api("JoinGroup")) {
      sender.session_timeout_ms = load<boost::endian::big_int32_t>(gap);
      sender.rebalance_timeout_ms = last;  // version 0 has one timeout for both
    }
  }
  sender.member_id_at = in.position();
  sender.member_id = read_string(in, layout->is_flexible);
  return sender;
}

RequestSender peek_sender(std::span<std::byte> bytes) {
  const auto head = load<RequestHead>(bytes);
  auto in = cursor_behind_head(bytes);
  return read_sender(in, head.api_key, head.api_version);
}

std::string_view peek_software(std::span<std::byte> bytes) {
  const auto head = load<RequestHead>(bytes);
  if (head.api_key != api("ApiVersions") || head.api_version < 3) return {};
  auto in = cursor_behind_head(bytes);
  read_string(in, false);
  skip_tags(in, true);
  return read_string(in, true);
}

// PLAIN sends "authzid NUL user NUL password", and SCRAM begins with "n,authzid,n=user,r=nonce".
std::string peek_user(std::span<std::byte> bytes, std::string_view mechanism) {
  const bool is_flexible = load<RequestHead>(bytes).api_version >= 2;
  auto in = cursor_behind_head(bytes);
  read_string(in, false);
  skip_tags(in, is_flexible);
  const auto content = in.take(is_flexible ? in.unsigned_varint() - 1 : in.integer<std::uint32_t>());
  const std::string_view token(reinterpret_cast<const char*>(content.data()), content.size());
  if (mechanism == "PLAIN") return std::string(field_of(token, '\0', 1));
  const auto field = field_of(token, ',', 2);
  if (!mechanism.starts_with("SCRAM-") || !field.starts_with("n=")) return "";
  return boost::replace_all_copy(boost::replace_all_copy(std::string(field.substr(2)), "=2C", ","), "=3D", "=");
}

}  // namespace codec
