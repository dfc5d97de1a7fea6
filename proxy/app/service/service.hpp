#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <shared_mutex>
#include <string>
#include <vector>

#include "config/config.hpp"
#include "proxy/app/service/instance_thread.hpp"
#include "proxy/app/service/runner/runner.hpp"
#include "proxy/jobs/merge/model/shared_table.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {

// What `serve` runs: the proxy and the mirrors of the latest configuration, and what is left of those before it.
//
// A new configuration gets a server of its own, which shares the sockets that listen already. Connections of sources
// that are as before stay with the server that has them, until they end; all others are drained. Mirrors that are as
// before are not touched. So whatever a reload changes, nobody else notices it.
//
// One thread uses it. Others that look at it hold its lock meanwhile.
class Service {
 public:
  // How many earlier servers may keep their connections, and with how many threads in all. Beyond that, the oldest are
  // drained. A server without connections has ended, and does not count.
  static constexpr std::size_t retired_max = 100, retired_threads_max = 512;
  // With `switch`, each of them stays a member of the journal, and logs in with the credentials of its time.
  static constexpr std::size_t retired_switches_max = 7;
  static constexpr std::chrono::hours retired_switch_time_max{24};
  static constexpr std::size_t generations_max = retired_max + 6;  // drained ones can wait long for responses

  // The configuration must be free of problems. `on_failure` is called on another thread when nothing can be served
  // rightly any more, and the process must begin anew.
  Service(config::Config config, std::function<void()> on_failure);

  // `open`: sockets that listen already, as far as there are some.
  Result<> prepare(OpenListeners open = {});
  Result<> start(const std::function<bool()>& is_cancelled);
  // Whatever goes wrong, all stays as it was, and the failure says why. `config` must be free of problems. `open`:
  // other processes' sockets, beside those that this one has.
  Result<> reload(config::Config config, std::vector<int> open, const std::function<bool()>& is_cancelled);
  // Those that the latest configuration listens with; until the next call that changes something.
  std::vector<int> sockets() { return generations_.back().server.sockets(); }
  // To be called every second or so: ends what nobody needs any more.
  void look_after();
  // As the Server's.
  bool stop(const Endpoints& shared);
  // As the Server's; on any thread.
  void take_pulse(std::function<void()> is_alive) {
    const auto guard = lock();
    generations_.back().server.take_pulse(std::move(is_alive));
  }

  std::shared_lock<std::shared_mutex> lock() const { return std::shared_lock(mutex_); }
  const config::Config& config() const { return generations_.back().config; }
  const Server& server() const { return generations_.back().server; }
  // Null without `switch`.
  const InstanceThread* switch_instance() const { return generations_.back().switch_instance.get(); }
  const Runners& copies() const { return copies_; }  // the mirrors and merges
  std::shared_ptr<const Users> users() const { return users_->current(); }
  // That of the latest configuration. Null until a listener or a merge needs it.
  std::shared_ptr<const StateStore> store() const;
  // Of the latest configuration's sources, since the program began.
  std::deque<Totals> totals() const;

  std::atomic<std::uint64_t> reloads = 0, reloads_failed = 0;
  std::atomic<bool> is_latest_refused = false;  // of the configurations that came after the first

 private:
  struct Generation {
    Generation(config::Config the_config, std::shared_ptr<SharedStore> the_store,
               std::shared_ptr<const UserDirectory> users)
        : config(std::move(the_config)),
          store(std::move(the_store)),
          switch_instance(config.switching ? std::make_unique<InstanceThread>() : nullptr),
          server(config, store, std::move(users), switch_instance.get()) {}

    config::Config config;
    const std::shared_ptr<SharedStore> store;  // null with `state: off`, or with mirrors alone
    DestinationTables tables;
    const std::unique_ptr<InstanceThread> switch_instance;
    Server server;
    const std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();
  };
  using Generations = std::list<Generation>;

  // What is new in a configuration, already at work.
  struct Begun {
    Generations generation;  // one
    Runners copies;
  };

  Result<Begun> begin(config::Config config, std::vector<int> open, const std::function<bool()>& is_cancelled);
  void end(Generations::iterator generation);
  void drain_oldest();
  void keep_counted(const std::string& source, const Counters& counters);
  std::size_t places() const;
  void follow_switch();
  void follow_directions();
  void take_users(const config::Config& config);
  std::shared_ptr<SharedStore> store_for(const config::Config& config) const;
  static Runners runners_of(const Generation& generation, const std::set<std::string>& names);
  void replace_copies(const std::set<std::string>& gone, Runners begun);

  std::function<void()> on_failure_;
  const std::shared_ptr<UserDirectory> users_ = std::make_shared<UserDirectory>();
  mutable std::shared_mutex mutex_;        // of all below, which one thread changes
  Generations generations_;                // the latest last
  std::map<std::string, Counters> ended_;  // what threads that have ended had counted, by source
  Runners copies_;
  std::vector<config::Mirror> switch_mirror_;      // none or one; that in `copies_`
  std::map<std::string, std::uint64_t> reversed_;  // the fingerprints of the reversed mirrors in `copies_`, by name
  std::list<std::future<void>> ending_;            // mirrors that hand over what they had; whose thread uses this alone
};

// Why a running program cannot take `now` in the place of `before`. Empty: it can.
std::string refuse_reload(const config::Config& before, const config::Config& now);

}  // namespace proxy
