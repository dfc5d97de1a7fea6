#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "proxy/filters/switch/client_view.hpp"
#include "proxy/switching/journal/journal.hpp"

namespace proxy::switching {

// What the proxy is to do with its clients. The lease comes with the gate, so it never outruns that.
struct Orders {
  std::size_t site = 0;  // the active one: 0 for the destination, 1 for the peer
  ClientView view = {};
  Gate gate = Gate::open;
  PausedProducers paused = {};
  GroupOrders groups = {};
  // Connections end when this changes: with the cluster, and if a fence may have come and gone during a lapse.
  std::uint64_t tenure = 0;
  Scheduler::Duration lease_end = {};  // in uptime
  std::string copy_target = {};        // the cluster that the mirror may write to during the lease; empty: none

  bool operator==(const Orders&) const = default;
};

// Why clients cannot be forwarded to a broker.
struct RouteFault {
  std::int32_t node;
  std::string text;
  bool lacks_port = false;  // false: a connection has failed
};

enum class SiteRole { active, standby };

// The proxy, as an instance steers it.
class Host {
 public:
  virtual ~Host() = default;

  // Closes the connections of other tenures.
  virtual void apply(const Orders& orders) = 0;
  // Whether all connections obey the last orders. Under Gate::holding, no request that changes anything is in flight.
  virtual bool has_obeyed() const = 0;
  // The site's broker list is fresh.
  virtual Async<std::vector<RouteFault>> check_route(std::size_t site, SiteRole role) = 0;
  // Tries the logins of the users of `identify` there. `repeats`: also those that have succeeded lately.
  virtual Async<LoginReport> check_logins(std::size_t site, bool repeats) = 0;
  // A client stays with the cluster that it first met, so an address that leads to another needs a new one. The former
  // must stay valid.
  virtual Site reconnect(std::size_t site) = 0;
};

}  // namespace proxy::switching
