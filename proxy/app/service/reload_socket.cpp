#include "proxy/app/service/reload_socket.hpp"

#include <poll.h>
#include <unistd.h>

#include <utility>

#include "proxy/base/finally.hpp"
#include "proxy/base/local_socket.hpp"

namespace proxy {
namespace {

constexpr int reload_backlog = 8;
constexpr std::size_t reload_response_max = 4096;
constexpr std::string_view reload_succeeded = "ok";

int open_reload_socket() {
  return socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

LocalAddress reload_address(pid_t process) {
  return LocalAddress(fmt::format("@mirrorpid/reload/{}", process));
}

// Containers that share a network can have equal process IDs, so the socket's name alone proves nothing.
bool is_connected_to(int connection, pid_t process) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == process;
}

}  // namespace

// If the name is taken, requests fail, and the file is still watched.
ReloadSocket::ReloadSocket() : socket_(open_reload_socket()) {
  const auto address = reload_address(getpid());
  if (socket_ >= 0 && bind(socket_, address.data(), address.size) == 0) listen(socket_, reload_backlog);
}

ReloadSocket::~ReloadSocket() {
  respond(Failure{"mirrorpid is stopping"});
  close(socket_);
}

bool ReloadSocket::has_requests() {
  for (int count = 0; count < reload_backlog; ++count) {
    const int peer = accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (peer < 0) break;
    if (is_same_user(peer))
      requests_.push_back(peer);
    else
      close(peer);
  }
  return !requests_.empty();
}

void ReloadSocket::respond(const Result<>& reloaded) {
  const auto response =
      reloaded ? std::string(reload_succeeded) : reloaded.error().reason.substr(0, reload_response_max);
  for (const int peer : std::exchange(requests_, {})) {
    send_message(peer, response);
    close(peer);
  }
}

Result<> request_reload(pid_t process) {
  const int connection = open_reload_socket();
  if (connection < 0) return failure("cannot open a socket: {}", std::generic_category().message(errno));
  const Finally clean_up([connection] { close(connection); });
  const auto address = reload_address(process);
  if (connect(connection, address.data(), address.size) != 0 || !is_connected_to(connection, process))
    return failure("process {} takes no such request: it must be `mirrorpid serve`, and have started to serve",
                   process);
  if (!is_same_user(connection))
    return failure("process {} belongs to another user: run this command as that user", process);

  constexpr int timeout_ms = 180'000;  // a reload can wait for a minute, and another one may be running
  pollfd state{connection, POLLIN, 0};
  std::string response(reload_response_max, '\0');
  const auto size = poll(&state, 1, timeout_ms) > 0 ? recv(connection, response.data(), response.size(), 0) : 0;
  if (size <= 0) return failure("process {} has not reported the result: see its log", process);
  response.resize(static_cast<std::size_t>(size));
  return response == reload_succeeded ? Result<>() : Failure{response};
}

}  // namespace proxy
