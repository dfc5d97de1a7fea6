#pragma once
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "config/config.hpp"
#include "proxy/kafka/net/listen.hpp"

namespace proxy {

// The door between processes that serve the same on one machine, or in one container network: through it the next one
// gets the listening sockets of those that run. All accept from then on, and whichever ends, nobody is turned away. So
// a new version begins before the old one ends.
//
// Only processes of the same user are let in, and only with the same sources, destination and state topic: where two
// would take one port's clients for different sources, strangers would meet. See JoinedRoutes for reloads.
class Door {
 public:
  Door() = default;
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;
  ~Door() { leave(); }

  // The sockets of a process that serves the same. None: there is none, or `is_cancelled`. Where something else has the
  // port, a door is waited for, some seconds: it opens a moment after a start.
  std::vector<int> knock(const config::Config& config, const std::function<bool()>& is_cancelled);
  // The same for a new configuration, which one of those that share sockets takes first, and binds what is new in it.
  std::vector<int> knock_again(const config::Config& config, const std::function<bool()>& is_cancelled) {
    return has_company() ? knock(config, is_cancelled) : std::vector<int>();
  }
  // Answers who has knocked since the last call; at most a second each. `sockets`: those that listen now.
  void answer(const config::Config& config, const std::vector<int>& sockets);
  // Whether another process has the same sockets, and has not left.
  bool has_company() const;
  // Closes the door. Where others are left that listen, too, and serve whoever waits there.
  Endpoints leave();

 private:
  bool is_open() const { return socket_ >= 0; }
  void close_own();
  void join(int company);
  void note_shared(const std::vector<int>& sockets);

  std::string name_;
  int socket_ = -1;
  // A file without a name on which each process that has the sockets holds a lock.
  int company_ = -1;
  std::set<boost::asio::ip::tcp::endpoint> shared_;  // of the sockets that came or went through the door
};

}  // namespace proxy
