#pragma once
#include <set>
#include <string>

#include "config/config.hpp"

namespace proxy {

// What the ports and server names have stood for since another process got the same sockets. That process may have
// taken any of this one's configurations, or none. So until it has ended, no port or name may get a second meaning, or
// a client's region would depend on which process accepts its connection.
class JoinedRoutes {
 public:
  // Why `now` cannot replace the running configuration `before`, which is remembered. Empty: it can.
  std::string refuse_reload(const config::Config& before, const config::Config& now);
  // When no other process has the sockets.
  void forget() { served_.clear(); }

 private:
  struct Route {
    std::string address;  // that is bound
    std::string name;     // a pattern as in config/server_names.hpp, or empty for the port itself
    std::string meaning;

    auto operator<=>(const Route&) const = default;
  };

  static std::set<Route> routes_of(const config::Config& config);

  std::set<Route> served_;
};

}  // namespace proxy
