#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "proxy/kafka/client/broker.hpp"
#include "tests/memory/clock.hpp"
#include "tests/memory/errors.hpp"

namespace memory {

struct State;

enum class Fault {
  none,
  lose_request,   // the connection breaks before the broker has read the request
  lose_response,  // the request takes effect, and then the connection breaks
  delay,          // the request, and those behind it, arrive about 1.5 s late
  unreachable,    // the connection is refused
};

// The faults of one process's connections.
struct Faults {
  // Called when a request is sent, with Kafka's name of its API, such as "Produce" or "IncrementalAlterConfigs".
  std::function<Fault(const config::HostPort&, std::string_view api)> decide;
  // What a gateway does to the requests of a run that have acks=0, while it keeps the connection.
  std::function<void(std::vector<std::vector<std::byte>>& batches)> alter_run;
  // How long the broker pauses after each of those, as a quota makes it.
  Duration run_pause = {};
  // Called when a run is sent, with its length and the end of the throttle time that its broker has last announced.
  std::function<void(std::size_t length, Time throttled_until)> on_run;
};

// What a listener of the proxy does to the producer IDs in a merge's runs.
class IdListener {
 public:
  virtual ~IdListener() = default;

  // Nothing: a batch with this ID would be refused.
  virtual std::optional<std::int64_t> stored_id(mapping::TopicId topic, std::int32_t partition,
                                                std::int64_t id) const = 0;
  // A batch with acks=all was refused, so its salt is stored soon.
  virtual void request_salt(mapping::TopicId topic, std::int32_t partition, std::int64_t id) = 0;

  bool names_ids = true;  // false: as for IDs whose salts have expired
};

// Connects clients to clusters. It must outlive both, and the clock must outlive it.
class Network {
 public:
  struct Listener {
    std::shared_ptr<State> cluster;
    std::int32_t node = -1;
  };

  explicit Network(Clock& clock) : clock_(clock) {}
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // `principal` has the form "User:name". A request that was sent takes effect even if its caller is destroyed.
  std::unique_ptr<kafka::Transport> transport(std::string principal, std::shared_ptr<Faults> faults = {},
                                              std::shared_ptr<IdListener> listener = {}, Duration skew = {},
                                              std::shared_ptr<kafka::SchemaRegistry> registry = {});

  Clock& clock() const { return clock_; }
  // That of the hosts whose date is this far ahead.
  proxy::Scheduler& clock(Duration skew);

  Duration latency_min = std::chrono::milliseconds(1), latency_max = std::chrono::milliseconds(3);  // each way
  std::uint64_t requests = 0;                                                                       // sent so far

  // ---- For clusters and transports

  void listen(const config::HostPort& address, Listener listener);
  // Without a cluster if nothing has that address.
  Listener find(const config::HostPort& address) const;
  Duration latency() { return clock_.between(latency_min, latency_max); }
  // Keeps a request running whose caller is gone.
  void adopt(proxy::Async<> request);

 private:
  Clock& clock_;
  std::map<Duration, SkewedClock> skewed_clocks_;
  std::map<std::pair<std::string, std::uint16_t>, Listener> listeners_;
  std::list<proxy::Async<>> orphans_;
};

}  // namespace memory
