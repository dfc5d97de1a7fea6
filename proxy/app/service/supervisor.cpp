#include "proxy/app/service/supervisor.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <string_view>
#include <utility>

#include "proxy/base/descriptor_limit.hpp"
#include "proxy/base/local_socket.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/number.hpp"

namespace proxy {
namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

// 0 where there is none.
std::uint64_t number(const char* name) {
  return number_or<std::uint64_t>(variable(name), 0);
}

}  // namespace

Supervisor::Supervisor() : address_(variable("NOTIFY_SOCKET")) {
  if (address_.empty()) return;
  // Inherited from a program that has a watchdog of its own, the variable is not for us.
  const auto process = variable("WATCHDOG_PID");
  if (!process.empty() && process != std::to_string(getpid())) return;
  interval_ = std::chrono::microseconds(number("WATCHDOG_USEC") / 3);
}

Supervisor::~Supervisor() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  stopped_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void Supervisor::send(const std::string& lines, const std::vector<int>& descriptors) const {
  if (address_.empty()) return;
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const LocalAddress to(address_);
  send_message(socket, lines, descriptors, &to);
  close(socket);
}

void Supervisor::show(const std::string& status) {
  constexpr std::size_t size_max = 600;  // before escaping; systemd drops a message of more than 4 KiB
  if (std::exchange(status_, status) != status) tell("STATUS=" + log::printable(status.substr(0, size_max)));
}

void Supervisor::keep(const std::vector<int>& sockets) const {
  tell("FDSTOREREMOVE=1\nFDNAME=listener");
  for (auto from = sockets.begin(); from != sockets.end();) {
    const auto to = from + std::min<std::ptrdiff_t>(descriptors_max, sockets.end() - from);
    send("FDSTORE=1\nFDNAME=listener", {from, to});
    from = to;
  }
}

// A pipe's end that the service manager closes when it comes to it, after all before it: see sd_notify_barrier(3).
void Supervisor::wait_until_heard() const {
  int ends[2];
  if (address_.empty() || pipe2(ends, O_CLOEXEC) != 0) return;
  send("BARRIER=1", {ends[1]});
  close(ends[1]);
  constexpr int patience = 5000;  // ms
  pollfd state{ends[0], 0, 0};
  poll(&state, 1, patience);
  close(ends[0]);
}

std::vector<int> Supervisor::kept() {
  constexpr int first = 3;  // see sd_listen_fds(3)
  if (variable("LISTEN_PID") != std::to_string(getpid())) return {};
  std::vector<int> sockets(std::min<std::size_t>(number("LISTEN_FDS"), raise_descriptor_limit()));
  std::iota(sockets.begin(), sockets.end(), first);
  return sockets;
}

void Supervisor::watch(TakePulse take_pulse) {
  if (interval_ > std::chrono::microseconds::zero())
    thread_ = std::thread([this, take_pulse = std::move(take_pulse)] { run(take_pulse); });
}

void Supervisor::run(const TakePulse& take_pulse) {
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    if (unanswered_ < unanswered_max) {
      ++unanswered_;
      take_pulse([this] {
        tell("WATCHDOG=1");
        unanswered_ = 0;
      });
    }
    stopped_.wait_for(lock, interval_, [this] { return is_stopping_; });
  }
}

}  // namespace proxy
