#include "proxy/app/service/door.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <random>
#include <thread>
#include <utility>

#include "proxy/base/descriptor_limit.hpp"
#include "proxy/base/local_socket.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/kafka/net/listen.hpp"

namespace proxy {
namespace {

// The same for all who serve the same.
std::string name_for(const config::Config& config) {
  auto served = fmt::format("{} {}", config.destination.fingerprint, config.state ? config.state->topic : "");
  for (const auto& source : config.sources) served += fmt::format(" {}", source.fingerprint);
  return fmt::format("@mirrorpid/{:016x}", std::hash<std::string>()(served));
}

// A joining process states its `identify` in the name of its own socket.
std::string identify_prefix(const config::Config& config) {
  std::string all;
  for (const auto& source : config.sources)
    all += fmt::format(" {}", source.identify ? source.identify->fingerprint : 0);
  return fmt::format("mirrorpid/joining/{:016x}/", std::hash<std::string>()(all));
}

bool has_same_identify(int peer, const config::Config& config) {
  sockaddr_un address{};
  socklen_t size = sizeof address - 1;
  if (getpeername(peer, reinterpret_cast<sockaddr*>(&address), &size) != 0) return false;
  return std::string_view(&address.sun_path[1]).starts_with(identify_prefix(config));
}

// The connection to one who opens `name`, or -1.
int enter(const std::string& name, const config::Config& config) {
  const int socket = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const LocalAddress address(name);
  const LocalAddress own(fmt::format("@{}{}", identify_prefix(config), std::random_device()()));
  if (socket >= 0 && bind(socket, own.data(), own.size) == 0 && connect(socket, address.data(), address.size) == 0 &&
      is_same_user(socket))
    return socket;
  ::close(socket);
  return -1;
}

void limit_waiting(int socket, int option, std::chrono::seconds time) {
  const timeval limit{time.count(), 0};
  setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
}

// Until there is something to read; false: in vain.
bool wait_to_read(int socket, const std::function<bool()>& is_cancelled) {
  constexpr std::chrono::seconds patience{70};  // who takes a new configuration answers after that
  const auto give_up = std::chrono::steady_clock::now() + patience;
  pollfd state{socket, POLLIN, 0};
  while (poll(&state, 1, 100) == 0)
    if (is_cancelled() || std::chrono::steady_clock::now() > give_up) return false;
  return true;
}

// A lock on all of the file, as of fcntl(2): it is the process's, and ends with it.
struct flock whole(short type) {
  struct flock lock{};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;
  return lock;
}

std::set<boost::asio::ip::tcp::endpoint> endpoints_of(const std::vector<int>& sockets) {
  std::set<boost::asio::ip::tcp::endpoint> endpoints;
  for (const int socket : sockets)
    if (const auto endpoint = door_of(socket)) endpoints.insert(*endpoint);
  return endpoints;
}

bool is_free(const config::HostPort& address) {
  boost::asio::io_context io;
  return bind_to(io, address).has_value();
}

}  // namespace

std::vector<int> Door::knock(const config::Config& config, const std::function<bool()>& is_cancelled) {
  const auto name = name_for(config);
  if (config.sources.empty() || (is_open() && name == name_)) return {};
  raise_descriptor_limit();
  // Whose own door is open is asked by the others, and need not wait for them.
  const std::chrono::seconds patience{is_open() ? 0 : 5};
  const auto give_up = std::chrono::steady_clock::now() + patience;
  int socket = -1;
  while ((socket = enter(name, config)) < 0) {
    if (is_cancelled() || (!has_company() && is_free(config.sources.front().listen))) return {};
    if (std::chrono::steady_clock::now() >= give_up) {
      if (!is_open())
        log::warn("nobody to join: no mirrorpid of this user runs here with the same destination, state and sources");
      return {};
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  std::vector<int> all;
  while (wait_to_read(socket, is_cancelled)) {
    const auto some = receive_descriptors(socket);
    if (!some) break;
    all.insert(all.end(), some->begin(), some->end());
  }
  if (!all.empty()) {
    join(all.front());
    all.erase(all.begin());
  } else if (config::identifies_clients(config) && !is_cancelled()) {
    log::warn(
        "nobody to join: the running mirrorpid shares its ports only with one that has the same `identify`. Change its "
        "file first");
  }
  note_shared(all);
  ::close(socket);  // says that it has company now
  return all;
}

void Door::answer(const config::Config& config, const std::vector<int>& sockets) {
  // A port that was given up is this process's alone if it comes back.
  if (!shared_.empty()) {
    const auto open = endpoints_of(sockets);
    std::erase_if(shared_, [&](const auto& endpoint) { return !open.contains(endpoint); });
  }
  if (const auto name = name_for(config); name != name_) {
    close_own();
    name_ = name;
  }
  if (!is_open()) {
    // In vain where one who serves the same has it: that one answers, and when it ends the name is free.
    socket_ = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const LocalAddress address(name_);
    if (bind(socket_, address.data(), address.size) != 0 || listen(socket_, 8) != 0) close_own();
  }
  for (int peer = 0; (peer = accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0; ::close(peer)) {
    if (!is_same_user(peer) || !has_same_identify(peer, config)) continue;
    constexpr std::chrono::seconds patience{1};
    limit_waiting(peer, SO_SNDTIMEO, patience);
    limit_waiting(peer, SO_RCVTIMEO, patience);
    if (company_ < 0) join(memfd_create("mirrorpid", MFD_CLOEXEC));
    bool is_through = send_message(peer, "company", {company_});
    for (auto from = sockets.begin(); is_through && from != sockets.end();) {
      const auto to = from + std::min<std::ptrdiff_t>(descriptors_max, sockets.end() - from);
      is_through = send_message(peer, "listeners", {from, to});
      from = to;
    }
    if (!is_through) continue;
    note_shared(sockets);
    shutdown(peer, SHUT_WR);    // that was all
    receive_descriptors(peer);  // nothing comes; it hangs up
    log::milestone("another mirrorpid has the same ports now, and will say that it is serving");
  }
}

// Where it is the file from before, closing one descriptor of it ends the lock, so that comes first.
void Door::join(int company) {
  if (company_ >= 0) ::close(company_);
  company_ = company;
  auto lock = whole(F_RDLCK);
  fcntl(company_, F_SETLK, &lock);
}

bool Door::has_company() const {
  auto lock = whole(F_WRLCK);
  return company_ >= 0 && fcntl(company_, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void Door::close_own() {
  if (is_open()) ::close(std::exchange(socket_, -1));
}

// The own lock goes first: of two that leave at once neither relies on the other.
Endpoints Door::leave() {
  close_own();
  auto lock = whole(F_UNLCK);
  fcntl(company_, F_SETLK, &lock);
  const bool are_others_left = has_company();
  if (company_ >= 0) ::close(std::exchange(company_, -1));
  const auto shared = std::exchange(shared_, {});
  return are_others_left ? Endpoints(shared.begin(), shared.end()) : Endpoints();
}

void Door::note_shared(const std::vector<int>& sockets) {
  shared_.merge(endpoints_of(sockets));
}

}  // namespace proxy
