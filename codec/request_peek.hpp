#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include <string>
#include "codec/cursor.hpp"

namespace codec {

// Who has sent a request. Each field is empty if the request lacks it, or if the bytes end before it.
struct RequestSender {
  std::string_view client_id;
  // Of a member's requests in all group protocols, and of both kinds of offset commit.
  std::string_view group_id = {}, member_id = {};
  std::string_view transactional_id = {};                         // of Produce and TxnOffsetCommit
  std::int32_t session_timeout_ms = 0, rebalance_timeout_ms = 0;  // of JoinGroup
  std::int32_t generation = -1;  // of a commit; a member's epoch in the newer protocols
  std::size_t member_id_at = 0;  // the cursor's position at the member id's length
};

// Looks at the first bytes of a frame, at least a RequestHead. The views point into them.
RequestSender peek_sender(std::span<std::byte> bytes);
// The same with a cursor behind the RequestHead, which it leaves behind the last field that it has read.
RequestSender read_sender(Cursor& in, std::int16_t api_key, std::int16_t version);

// The user in the first SaslAuthenticate request of PLAIN or SCRAM. Empty for any other request, or if the bytes end
// before the name does.
std::string peek_user(std::span<std::byte> bytes, std::string_view mechanism);

// The ClientSoftwareName of an ApiVersions request. Empty for any other request, or if the bytes end before it does.
std::string_view peek_software(std::span<std::byte> bytes);

// A null string has a null data().
std::string_view read_string(Cursor& in, bool is_flexible);
void skip_tags(Cursor& in, bool is_flexible);

}  // namespace codec
