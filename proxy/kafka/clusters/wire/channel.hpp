#pragma once
#include <memory>

#include "proxy/kafka/client/broker.hpp"
#include "proxy/kafka/clusters/broker_connection.hpp"
#include "proxy/kafka/clusters/cluster_pin.hpp"
#include "proxy/kafka/net/event_loop.hpp"

namespace proxy::kafka {

// What all connections of a client must lead to; see TransportOptions. The first one replaces Target::either.
struct Expectation {
  Target target = Target::brokers;
  const std::string* listener_of = nullptr;
  std::shared_ptr<ClusterPin> pin = nullptr;
  std::vector<config::HostPort> bootstrap_servers = {};  // of the pin
};

struct Endpoint {
  EventLoop& loop;
  config::HostPort address;
  const std::string& cluster_id;  // that the broker must report; empty: not known yet
  std::shared_ptr<Expectation> expectation = std::make_shared<Expectation>();
  // When one of the connections to this broker last timed out. A gateway may then have dropped the idle ones too, and
  // finding that out would take a timeout for each.
  std::shared_ptr<Scheduler::Time> silent_at = std::make_shared<Scheduler::Time>();
};

// A pipelined connection to one broker. It connects on demand, reconnects before a SASL session expires, and pauses
// for as long as the broker throttles it. A broken connection fails every request in flight; nothing is resent.
class Channel {
 public:
  using Response = std::shared_ptr<BrokerConnection::Response>;
  // Waits for the memory that a response of this size takes. Until then the response stays in the socket.
  using Admit = std::function<Async<Semaphore::Permit>(std::size_t)>;
  struct Request {
    const Call* call;
    BrokerConnection::WriteBody write_body;
    bool has_response = false;
  };

  Channel(Endpoint endpoint, ClientOptions options);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  ~Channel();

  // Waits until a request can be written at once, and returns the negotiated version.
  Async<codec::Version> ready(const Call& call);
  // Encodes the request before it returns. Must follow ready() without a suspension in between. The requests in
  // `before` go ahead of it, and their responses are dropped.
  Async<Response> send(const Call& call, const BrokerConnection::WriteBody& write_body,
                       std::span<const Request> before = {}, Admit admit = {});

  // Sends a request that has no response, and returns whether the peer ends the connection within `limit`.
  Async<bool> is_ended_by(Request request, Scheduler::Duration limit);

  // Whether the broker has one of the call's versions. Must follow ready() in the same way.
  bool offers(const Call& call) const;

  Scheduler& scheduler() const;

 private:
  struct Connection;

  Endpoint endpoint_;
  ClientOptions options_;
  std::shared_ptr<Connection> connection_;
};

}  // namespace proxy::kafka
