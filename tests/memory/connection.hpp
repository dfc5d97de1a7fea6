#pragma once
#include "tests/memory/handler.hpp"
#include "tests/memory/network.hpp"

namespace memory {

// What the connections of one client have in common.
struct Process {
  Network& network;
  std::string principal;
  std::shared_ptr<Faults> faults;
  std::shared_ptr<IdListener> listener = {};  // null: it connects to the brokers themselves
  Duration skew = {};
};

// One run of a broker, from its start to its stop.
struct Peer {
  std::shared_ptr<State> cluster;
  std::int32_t node = -1;
  std::uint32_t stops = 0;

  bool is_running() const;
};

// Carries the requests of one kind from a client to an address, in order. It connects again whenever it has to.
class Connection {
 public:
  // The fate of one request.
  struct Trip {
    Time arrival;
    Fault fault;
    Time breaks_at = {};  // when the client notices a fault other than a delay

    bool arrives() const { return fault == Fault::none || fault == Fault::lose_response; }
  };

  Connection(std::shared_ptr<const Process> process, config::HostPort address, std::string_view api)
      : process_(std::move(process)), address_(std::move(address)), api_(api) {}

  Network& network() const { return process_->network; }
  const std::shared_ptr<Faults>& faults() const { return process_->faults; }
  // From now on, connecting to another cluster fails.
  void expect(const std::string& cluster_id);

  Trip send();
  // The broker that gets a request now. Throws if there is none.
  Peer connect();
  // Throws if the broker has stopped.
  Handler handler(const Peer& peer) const;
  // When a response that leaves now arrives.
  Time respond();
  kafka::Error failure(Fault fault) const;

  Time throttled_until;  // the client sends nothing before then

 private:
  std::shared_ptr<const Process> process_;
  config::HostPort address_;
  std::string_view api_;
  std::string cluster_id_;
  Peer peer_;
  Time last_arrival_, last_response_;
  Trip broken_{{}, Fault::none};  // the requests that are sent before `breaks_at` share its fault
};

}  // namespace memory
