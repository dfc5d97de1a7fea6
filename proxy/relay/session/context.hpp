#pragma once
#include <atomic>
#include <boost/align/aligned_allocator.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "codec/endpoints.hpp"
#include "config/config.hpp"
#include "config/server_names.hpp"
#include "mapping/pid_mapper.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/address_check.hpp"
#include "proxy/kafka/clusters/cluster.hpp"
#include "proxy/kafka/net/tls.hpp"
#include "proxy/kafka/net/uptime.hpp"
#include "proxy/relay/filters/batch_defects.hpp"
#include "proxy/relay/filters/collisions.hpp"
#include "proxy/relay/filters/switch/client_usage.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"
#include "proxy/relay/logins/login_pace.hpp"
#include "proxy/relay/logins/user_directory.hpp"
#include "proxy/relay/session/admission.hpp"
#include "proxy/relay/session/broker_offers.hpp"
#include "proxy/relay/session/counters.hpp"
#include "proxy/relay/session/queue.hpp"
#include "proxy/relay/session/source_counters.hpp"
#include "proxy/relay/session/turn_size.hpp"

namespace proxy {

// What has been logged already and is logged once. It keeps as many as a log should have of them.
class LoggedOnce {
 public:
  static constexpr std::size_t size_max = 1024;

  bool is_new(std::int64_t number) {
    const std::lock_guard lock(mutex_);
    return numbers_.size() < size_max && numbers_.insert(number).second;
  }

 private:
  std::mutex mutex_;
  std::set<std::int64_t> numbers_;
};

// What all sessions of a source share. Made at start and never changed after that.
struct SourceContext {
  std::size_t index;  // of its counters
  const config::Source& config;
  std::string name;
  mapping::PidMapper mapper;
  codec::Advertise advertise;                  // where clients reach a node
  TlsContext tls;                              // empty: plain
  mapping::SourceIndex state_index = {};       // once the state topic is loaded
  std::vector<std::int16_t> denied_apis = {};  // keys
  std::vector<std::int16_t> hidden_apis = {};  // ... that clients are not told of: these and the destination's
  std::unique_ptr<LoggedOnce> aliases = std::make_unique<LoggedOnce>();         // producer ids past 31 bits
  std::unique_ptr<LoggedOnce> shared_regions = std::make_unique<LoggedOnce>();  // of chained ids
  std::unique_ptr<LoggedOnce> left_out_nodes = std::make_unique<LoggedOnce>();
  std::unique_ptr<LoggedOnce> proxies_behind = std::make_unique<LoggedOnce>();      // 0: another mirrorpid is there
  std::unique_ptr<LoggedOnce> append_time_topics = std::make_unique<LoggedOnce>();  // hashes
};

// Whether it is one of the balancers that say whose connection it is.
bool is_balancer(const SourceContext& source, const boost::asio::ip::tcp::endpoint& from);

// What a listener stands for: a node of the destination, or for a source's own listener any bootstrap server.
struct ListenerContext {
  const SourceContext& source;
  std::optional<std::int32_t> node_id;
  config::HostPort bound;
};

// A cluster that connections are forwarded to: the destination, or its peer.
struct Upstream {
  explicit Upstream(const config::Destination& cluster) : config(cluster), nodes(cluster) {}

  const config::Destination& config;
  ClusterMap nodes;
  std::vector<TlsContext> tls;               // by SourceContext::index; empty ones: plain
  std::unique_ptr<const Access> own_access;  // only with `identify`: for BrokerOffers
  std::unique_ptr<AddressCheck> addresses;   // only with listeners
  LoginPace pace;
};

// Where a session's requests go, and how that is shown to its client. It is fixed for the session's life.
struct Route {
  Upstream& upstream;
  std::optional<ClientView> view = {};  // only with `switch`
  std::uint64_t tenure = 0;             // a session ends when the thread's route has another
  std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();

  mapping::Term term() const { return view ? view->translation->term() : mapping::Term(); }
};

// What all sessions share.
struct ServerContext {
  const config::Config& config;
  Admission& admission;
  ClientUsage& usage;
  const UserDirectory& users;
  CollisionContext* collisions = nullptr;                      // nothing with `state: off`
  std::vector<boost::asio::ip::tcp::endpoint> listeners = {};  // its own, as they are bound
  std::set<std::string> advertised = {};                       // host:port that stand for the destination's nodes
  std::map<std::uint16_t, config::NameRoutes> advertised_names = {};  // likewise, by their port
};

// What the sessions of one thread share, which never leave it: so nothing here needs a lock.
struct ThreadContext {
  static constexpr std::size_t carry_max = 64 << 10;  // undecided bytes that a session puts in front of what it reads

  ThreadContext(const ServerContext& the_server, std::size_t sources)
      : server(the_server), buffer(carry_max + TurnSize::max), counters(sources) {}

  bool has_lease() const { return lease_end == std::chrono::nanoseconds::max() || uptime() < lease_end; }
  bool has_lost_lease() const { return !has_lease() && uptime() - gate::lapse_hold_max >= lease_end; }

  const ServerContext& server;
  std::shared_ptr<const Route> route;  // of new sessions
  Gate gate = Gate::open;
  PausedProducers paused;
  GroupOrders groups;
  std::chrono::nanoseconds lease_end = std::chrono::nanoseconds::max();  // in uptime
  // All sessions read into it, each in its turn. Aligned, also where they do: the kernel copies a tenth faster then.
  std::vector<std::byte, boost::alignment::aligned_allocator<std::byte, 4096>> buffer;
  SourceCounters counters;  // other threads read them
  SessionQueue sessions;
  std::shared_ptr<const Users> users = server.users.current();  // as of the last tick
  BrokerOffers offers;
  // TLS handshakes cost a millisecond each, and who asks for one nothing: so many a tick, and half of the thread is
  // left.
  static constexpr int handshakes_a_tick = 125;
  int handshakes_left = handshakes_a_tick;
  TurnSize turn_size;
  std::uint64_t since_tick = 0;  // microseconds from the last tick to this one
  bool is_draining = false;
  std::set<std::string> draining_sources = {};  // names; with is_draining all are
  std::atomic<bool> was_cut_off = false;        // a session ended by its deadline left something unanswered or unsent

  // One a kind of line, so that none of them hides another.
  log::Limit client_faults, broker_faults, dial_failures, refusals, deferrals, cut_offs, unmarked_ids, markers, denials,
      logins, produce_errors, produce_retries, memory_waits;
  std::map<BatchDefect, log::Limit> defects;
};

}  // namespace proxy
