#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "codec/api_names.hpp"
#include "proxy/relay/filters/batch_defects.hpp"
#include "proxy/relay/filters/collisions.hpp"
#include "proxy/relay/filters/produce_errors.hpp"
#include "proxy/relay/session/tally.hpp"

namespace proxy {

// One that people see: as the metric mirrorpid_NAME_total, and as NAME in the status.
struct Counter : Tally {
  Counter(std::vector<Counter*>& all, const char* the_name, const char* the_help) : name(the_name), help(the_help) {
    all.push_back(this);
  }
  const char* name;
  const char* help;
};

// Why a client connection has ended: what came first.
enum class Cause : std::uint8_t {
  failure,  // of the proxy itself
  client,
  broker,
  stop,
  idle,
  timeout,
  room,
  refused,
  denied,
  client_fault,
  broker_fault,
  tls,
  unreachable,
  switched,
  no_lease,
  login,
  broker_login,
  revoked,
};
inline constexpr std::array cause_names{
    "failure",      "client",       "broker", "stop",        "idle",   "timeout",  "room",  "refused",      "denied",
    "client_fault", "broker_fault", "tls",    "unreachable", "switch", "no_lease", "login", "broker_login", "revoked"};

// What a connection waits for while it is not read.
enum class Pause : std::uint8_t { client, broker, answers, memory };
inline constexpr std::array pause_names{"client", "broker", "answers", "memory"};

// What one thread has counted for one source. A line here is all that a new counter needs.
struct Counters {
  Counters() = default;
  Counters(const Counters&) = delete;
  Counters& operator=(const Counters&) = delete;

  void add(const Counters& other) {
    for (std::size_t i = 0; i < all.size(); ++i) all[i]->add(other.all[i]->get());
    const auto add_each = [](auto& to, const auto& from) {
      for (std::size_t i = 0; i < to.size(); ++i) to[i].add(from[i].get());
    };
    add_each(batches_kept_back, other.batches_kept_back);
    add_each(batches_defective, other.batches_defective);
    add_each(errors_by_code, other.errors_by_code);
    add_each(requests_by_api, other.requests_by_api);
    add_each(disconnects, other.disconnects);
    add_each(paused, other.paused);
    proxy_latency.add(other.proxy_latency);
    broker_latency.add(other.broker_latency);
  }
  void note_request(std::int16_t api_key) {
    requests.add();
    requests_by_api[std::min(static_cast<std::size_t>(api_key), codec::api_names.size())].add();
  }

  std::vector<Counter*> all;
  Counter connections{all, "connections", "Client connections accepted."};
  Counter connections_closed{all, "connections_closed", "Client connections that have ended."};
  Counter connections_refused{all, "connections_refused", "Client connections closed for who they are, or a limit."};
  Counter connections_idle{all, "connections_idle", "Client connections closed because nothing moved on them."};
  Counter connections_cut{all, "connections_cut", "Client connections closed to make room for others."};
  Counter dial_failures{all, "dial_failures", "Client connections whose broker could not be reached."};
  Counter client_faults{all, "client_faults", "Connections closed for what a client sent."};
  Counter requests_denied{all, "requests_denied", "Connections closed for a request that `deny_apis` names."};
  Counter logins{all, "logins", "Clients that `identify` has accepted."};
  Counter logins_refused{all, "logins_refused", "Clients that `identify` has refused."};
  Counter logins_renewed{all, "logins_renewed", "Sessions at brokers that were renewed for a user."};
  Counter broker_logins_failed{all, "broker_logins_failed", "Failed attempts to log in at a broker for a user."};
  Counter broker_faults{all, "broker_faults", "Connections closed for what a broker sent."};
  Counter requests{all, "requests", "Requests begun by clients."};
  Counter responses{all, "responses", "Responses passed on or given."};
  Counter request_bytes{all, "request_bytes", "Bytes of requests."};
  Counter response_bytes{all, "response_bytes", "Bytes of responses, as brokers sent them."};
  Counter batches_passed{all, "batches_passed", "Record batches left as they were."};
  Counter batches_mapped{all, "batches_mapped", "Record batches whose producer id was mapped."};
  Counter batches_rebuilt{all, "batches_rebuilt", "Record batches rebuilt for their holes or their append time."};
  Counter batches_empty{all, "batches_empty", "Record batches without records that were left out."};
  Counter batches_unmarked{all, "batches_unmarked", "Record batches whose producer id was the destination's own."};
  Counter batches_shared{all, "batches_shared",
                         "Chained producer ids that are also a source's own, seen by another route."};
  Counter batches_transactional{all, "batches_transactional",
                                "Record batches of a source's transactions that were forwarded as ordinary ones."};
  Counter possible_aliases{all, "possible_aliases", "Mapped producer ids past 31 bits."};
  Counter ids_marked{all, "ids_marked", "Producer ids of the destination's own that were marked for clients."};
  Counter ids_unmarked{all, "ids_unmarked", "Marked producer ids in requests other than Produce."};
  Counter ids_marked_upstream{all, "ids_marked_upstream",
                              "Producer ids that came marked from the destination: another mirrorpid is right behind."};
  Counter markers_mapped{all, "markers_mapped", "Producer ids of sources in transaction markers."};
  Counter connections_of_both_ids{
      all, "connections_of_both_ids",
      "Client connections that got a marked producer id and produced with an unmarked one."};
  Counter null_records{all, "null_records", "Null records fields made empty."};
  Counter rebootstraps{all, "rebootstraps", "Answers that the client meant another node."};
  Counter nodes_left_out{all, "nodes_left_out", "Addresses of nodes that have no listener."};

  std::uint64_t batches_refused() const {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < mapping::outcomes; ++i)
      if (is_refused(static_cast<mapping::Outcome>(i))) sum += batches_kept_back[i].get();
    for (const auto& tally : batches_defective) sum += tally.get();
    return sum;
  }

  std::array<Tally, refused_defects.size()> batches_defective;     // as `refused_defects`
  std::array<Tally, mapping::outcomes> batches_kept_back;          // refused or deferred; by mapping::Outcome
  std::array<Tally, produce_errors::counters> errors_by_code;      // in Produce responses
  std::array<Tally, codec::api_names.size() + 1> requests_by_api;  // by key; the last stands for all others
  std::array<Tally, cause_names.size()> disconnects;               // by Cause
  std::array<Tally, pause_names.size()> paused;                    // microseconds; by Pause
  // From when the thread was told that bytes are there until they were written, each turn: what a peer does not take
  // then is the peer's time, and in `paused`.
  Histogram proxy_latency;
  // From when a request had left until its answer began, but of those that wait for others to do something.
  Histogram broker_latency;
};

}  // namespace proxy
