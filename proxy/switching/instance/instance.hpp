#pragma once
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy/filters/switch/client_usage.hpp"
#include "proxy/filters/switch/client_view.hpp"
#include "proxy/switching/instance/caretaker.hpp"
#include "proxy/switching/instance/instance_status.hpp"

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

  bool operator==(const Orders&) const = default;
};

// The proxy, as an instance steers it.
class Host {
 public:
  virtual ~Host() = default;

  // Closes the connections of other tenures.
  virtual void apply(const Orders& orders) = 0;
  // Whether all connections obey the last orders. Under Gate::holding, no request that changes anything is in flight.
  virtual bool has_obeyed() const = 0;
  // Why clients could not be forwarded to the site, whose broker list is fresh.
  virtual Async<std::vector<std::string>> check_route(std::size_t site) = 0;
  // A client stays with the cluster that it first met, so an address that leads to another needs a new one. The former
  // must stay valid.
  virtual Site reconnect(std::size_t site) = 0;
};

// A proxy's part in switches. It follows the journals, steers its host, and concludes a switch whose command is gone.
class Instance {
 public:
  // `name`: host and process.
  Instance(const std::vector<Site>& sites, Host& host, ClientUsage& usage, std::string name);

  InstanceStatus status();
  // Gives up the lease for good.
  void withdraw();
  // Tells the others, once the host has stopped forwarding.
  Async<> leave();

 private:
  Member describe();
  void follow();
  void report_held();
  ClientView view_of(const State& state, const Journal& active);
  Journal* active();
  Journal* standby();

  void start_work();
  Async<> watch_sites();
  Async<> confirm();
  Async<> report();
  Async<> check_standby();
  Async<> answer(Journal& journal);

  Host& host_;
  ClientUsage& usage_;
  Journals journals_;
  Scheduler& scheduler_;
  Member member_;
  std::optional<Orders> orders_;
  Rank ordered_;               // the state of `orders_`
  Phase phase_ = Phase::idle;  // of that state
  Scheduler::Time idle_at_, phase_began_at_, held_reported_at_;
  std::string damage_, standby_problem_;
  bool has_withdrawn_ = false;
  std::optional<std::size_t> moved_site_;  // its address leads elsewhere, although its brokers respond
  Signal has_read_;
  Presence presence_;
  std::optional<Caretaker> caretaker_;
  Async<> reporting_, admitting_, confirming_, watching_;
};

}  // namespace proxy::switching
