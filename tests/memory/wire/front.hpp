#pragma once
#include "tests/memory/network.hpp"
#include "tests/memory/wire/socket.hpp"

namespace memory::wire {

// Connects to a broker that serves the requests of messages.hpp as frames. Null if the connection is refused. A broker
// that has stopped closes the connection when the next request arrives.
std::unique_ptr<Socket> connect(Network& network, const config::HostPort& address, std::string principal);

}  // namespace memory::wire
