#pragma once
#include <cstddef>
#include <span>
#include <string>

namespace proxy {

// What the first bytes of a TLS connection say.
struct ClientHello {
  enum class State { incomplete, malformed, complete };

  State state = State::incomplete;
  std::string server_name = {};  // of a complete one, as the client has sent it; empty: none
  std::string problem = {};      // of a malformed one
};

// It does none of a handshake's cryptography.
ClientHello read_client_hello(std::span<const std::byte> bytes);

// The first bytes of a handshake that asks for this name, or for none if it is empty.
std::string write_client_hello(const std::string& server_name);

}  // namespace proxy
