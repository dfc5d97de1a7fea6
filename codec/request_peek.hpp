#pragma once
#include <cstddef>
#include <span>
#include <string_view>

namespace codec {

// Who has sent a request. Each field is empty if the request lacks it, or if the bytes end before it.
struct RequestSender {
  std::string_view client_id;
  std::string_view member_id;  // of JoinGroup, and of the heartbeats of all group protocols
};

// Looks at the first bytes of a frame, at least a RequestHead. The views point into them.
RequestSender peek_sender(std::span<std::byte> bytes);

}  // namespace codec
