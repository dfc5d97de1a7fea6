#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "codec/cursor.hpp"

namespace codec {

// Who has sent a request. Each field is empty if the request lacks it, or if the bytes end before it.
struct RequestSender {
  std::string_view client_id;
  // Of JoinGroup, of the heartbeats of all group protocols, and of both kinds of offset commit.
  std::string_view group_id = {}, member_id = {};
};

// Looks at the first bytes of a frame, at least a RequestHead. The views point into them.
RequestSender peek_sender(std::span<std::byte> bytes);
// The same with a cursor behind the RequestHead, which it leaves behind the last field that it has read.
RequestSender read_sender(Cursor& in, std::int16_t api_key, std::int16_t version);

// A null string has a null data().
std::string_view read_string(Cursor& in, bool is_flexible);
void skip_tags(Cursor& in, bool is_flexible);

}  // namespace codec
