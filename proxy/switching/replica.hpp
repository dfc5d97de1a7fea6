#pragma once
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy/filters/client_view.hpp"
#include "proxy/switching/conclusion.hpp"
#include "proxy/switching/replica_status.hpp"

namespace proxy::switching {

// What the proxy is to do with its clients. The lease comes with the gate, so it never outruns that.
struct Orders {
  std::size_t site = 0;  // the active one: 0 for the destination, 1 for the peer
  ClientView view = {};
  Gate gate = Gate::open;
  Scheduler::Duration lease_end = {};  // in uptime
};

// The proxy, as a replica steers it.
class Host {
 public:
  virtual ~Host() = default;

  // Closes the connections of other terms.
  virtual void apply(const Orders& orders) = 0;
  // Whether all connections obey the last orders. Under Gate::holding, no request that changes anything is in flight.
  virtual bool has_obeyed() const = 0;
  // Why clients could not be forwarded to the site, whose broker list is fresh.
  virtual Async<std::vector<std::string>> check_route(std::size_t site) = 0;
  // Fills in the name, and what the clients use.
  virtual void describe(Member& member) const = 0;
};

// A proxy's part in switches. It follows the journals, steers its host, and concludes a switch whose command is gone.
class Replica {
 public:
  Replica(const std::vector<Site>& sites, Host& host);

  ReplicaStatus status();
  // Gives up the lease for good.
  void withdraw();
  // Tells the others, once the host has stopped forwarding.
  Async<> leave();

 private:
  Member describe();
  void follow();
  std::size_t index_of(const Journal& journal);
  Journal* standby();

  Async<> confirm();
  Async<> check_standby();
  Async<> supervise();
  bool is_in_charge(const State& state);
  Async<> work(State state);
  Async<> initialise();
  Async<> tidy(State state);
  Async<std::optional<std::int16_t>> common_transaction_version();

  Host& host_;
  Journals journals_;
  Scheduler& scheduler_;
  Member member_;
  std::optional<Orders> orders_;
  Rank ordered_;               // the state of `orders_`
  Phase phase_ = Phase::idle;  // of that state
  Scheduler::Time idle_at_, phase_began_at_;
  std::string damage_;
  bool has_withdrawn_ = false;
  Signal has_orders_;
  Presence presence_;
  Conclusion conclusion_;
  Async<> confirming_, checking_, supervising_;
};

}  // namespace proxy::switching
