#pragma once
#include <sys/socket.h>
#include <sys/un.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace proxy {

// The name of a Unix socket, see unix(7): a path, or behind an '@' a name that is no file and exists on this machine,
// or in this container's network, for as long as somebody listens.
struct LocalAddress {
  explicit LocalAddress(std::string_view name);  // cut off where it is too long

  const sockaddr* data() const { return reinterpret_cast<const sockaddr*>(&address); }

  sockaddr_un address{};
  socklen_t size;
};

// Whether the other end of a connection is a process of the same user.
bool is_same_user(int socket);

// Sends `text`, which must not be empty, as one message, and with it descriptors, which stay the sender's too: at most
// descriptors_max. `to`: where the socket is not connected. False: it did not get through.
constexpr std::size_t descriptors_max = 253;  // SCM_MAX_FD of the kernel
bool send_message(int socket, std::string_view text, const std::vector<int>& descriptors = {},
                  const LocalAddress* to = nullptr);

// Descriptors of the next message, which are the caller's to close. Nothing: there is no further message.
std::optional<std::vector<int>> receive_descriptors(int socket);

}  // namespace proxy
