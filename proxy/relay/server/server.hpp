#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/kafka/net/listen.hpp"
#include "proxy/relay/server/certificates.hpp"
#include "proxy/relay/server/listeners.hpp"
#include "proxy/relay/server/switch_control.hpp"
#include "proxy/relay/server/worker.hpp"
#include "proxy/relay/session/context.hpp"
#include "proxy/state/shared_store.hpp"

namespace proxy {

// What all threads have counted for a source.
struct Totals {
  std::string source;
  mapping::Region region;
  Counters counters;
};

using CounterVisitor = std::function<void(const std::string& source, const Counters& counters)>;

// What must be so that traffic can be served.
struct Condition {
  std::string_view name;
  std::string otherwise;  // what it says where it is not
  bool is_met;
};

// The region of a source: the one it is given, or the one that follows from its cluster id; else nothing.
mapping::Region region_of(const config::Source& source);

// Its cluster id as the state topic has it: of a UUID the canonical form.
std::string cluster_id_of(const config::Source& source);

// Its listeners' clusters and regions, in the order of the configuration.
std::vector<mapping::Source> mapped_sources(const config::Config& config);

// The proxy of one configuration: its listeners, its threads, and its look at the destination.
class Server {
 public:
  // The configuration must be free of problems, and outlive the server. `shared_store` is null only with `state: off`.
  // `users` must have been given the configuration before the server starts. `switch_instance` is null only without
  // `switch`, and outlives the server.
  explicit Server(const config::Config& config, std::shared_ptr<SharedStore> shared_store = nullptr,
                  std::shared_ptr<const UserDirectory> users = std::make_shared<UserDirectory>(),
                  SwitchControl* switch_instance = nullptr);
  ~Server();

  // What the configuration alone cannot tell: regions, TLS files, librdkafka's properties. Sentences with their places;
  // none: it can be started.
  static std::vector<std::string> check(const config::Config& config);

  // Binds every port, without listening, unless `open` has a socket for it. What `predecessor` knows and has admitted
  // counts. `held_by_others` is the sum of places() of all earlier servers.
  Result<> prepare(OpenListeners open = {}, const Server* predecessor = nullptr, std::size_t held_by_others = 0);
  // Loads the state topic, where there is one: nobody may be served before it is known whose the slots are. It is tried
  // until `is_cancelled` says so.
  Result<> load_state(const std::function<bool()>& is_cancelled);
  // Begins to serve, after load_state() where that was not called.
  Result<> start(const std::function<bool()>& is_cancelled = [] { return false; });

  // Accepts nobody any more: who waits at a socket that `successor` shares is served there. The connections of
  // `sources` end as by stop(), the others when their clients end them.
  void retire(std::set<std::string> sources, const Server& successor);
  bool has_connections() const;
  // The sources that trust a client CA which `successor` does not trust for them. Before retire().
  std::set<std::string> sources_with_withdrawn_ca(const Server& successor) const;
  // After retire(): whether no connection has yet to reach its broker. It waits for the workers' threads.
  bool is_settled();
  // Once it is settled: frees what only new connections need, and ends the threads that have no connection. Their
  // counters go to `keep`. No other thread may use the server meanwhile.
  void shrink(const CounterVisitor& keep);
  // Its share of the descriptor limit, in connections, and how many of those there may be.
  std::size_t places() const;
  std::size_t places_max() const { return listeners_.connections_max(); }

  // Takes what clients have sent by now, answers it, and ends; at most `drain_timeout`. False: not all was through.
  // `shared`: where another process listens, too, and serves who waits there.
  bool stop(const Endpoints& shared = {});

  // Calls back once each event loop has had a turn. On any thread, after start().
  void take_pulse(std::function<void()> is_alive);

  std::deque<Totals> totals() const;  // one a source, in the order of the configuration
  // Visits what each thread has counted for each source, if it has counted anything.
  void visit_counters(const CounterVisitor& visit) const;
  const ClusterMap& cluster() const { return upstreams_[switch_instance_ ? switch_instance_->active_site() : 0].nodes; }
  bool is_ready() const;
  std::vector<Condition> conditions() const;                                         // for that, one by one
  const std::vector<CertificateEnd>& certificates() const { return certificates_; }  // as they were at start
  bool is_stopping() const { return listeners_.is_stopping(); }
  // Nothing with `state: off`, without sources, or before prepare().
  const StateStore* store() const { return store_.get(); }
  std::size_t listeners() const { return listeners_.size(); }
  std::vector<int> sockets() { return listeners_.sockets(); }  // of the listeners; until it stops or retires
  std::size_t threads() const { return workers_.size(); }      // that serve connections

 private:
  std::string nodes_problem() const;
  Result<> make_upstreams();
  Result<> make_sources();
  Result<> await_orders(const std::function<bool()>& is_cancelled);
  Result<> start_threads();
  void visit_counters(const SourceCounters& counters, const CounterVisitor& visit) const;

  const config::Config& config_;
  std::deque<Upstream> upstreams_;  // as config::clusters_of()
  ClientUsage usage_;
  std::shared_ptr<const UserDirectory> users_;
  Admission admission_;
  ServerContext context_;
  std::deque<SourceContext> sources_;
  std::shared_ptr<SharedStore> shared_store_;
  std::shared_ptr<StateStore> store_;
  std::vector<CertificateEnd> certificates_;
  std::optional<CollisionContext> collisions_;
  std::vector<std::unique_ptr<Worker>> workers_;
  Listeners listeners_{context_, sources_, workers_};
  std::thread accepting_thread_;
  std::vector<std::thread> threads_;  // as `workers_`
  std::list<ClusterWatcher> watchers_;
  SwitchControl* switch_instance_;
  std::atomic<bool> is_serving_ = false;
};

}  // namespace proxy
