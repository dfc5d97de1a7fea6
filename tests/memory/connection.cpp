#include "tests/memory/connection.hpp"

namespace memory {

using namespace std::chrono_literals;

bool Peer::is_running() const {
  if (!cluster) return false;
  const auto& broker = cluster->nodes[cluster->options.index_of(node)];
  return broker.is_running && broker.stops == stops;
}

void Connection::expect(const std::string& cluster_id) {
  if (cluster_id_.empty()) cluster_id_ = cluster_id;
}

Connection::Trip Connection::send() {
  auto& clock = network().clock();
  ++network().requests;
  const auto& faults = process_->faults;
  Trip trip{clock.now() + network().latency(), faults && faults->decide ? faults->decide(address_, api_) : Fault::none};
  if (trip.fault == Fault::delay) {
    trip.arrival += clock.between(1400ms, 1600ms);
    trip.fault = Fault::none;
  }
  trip.arrival = last_arrival_ = std::max(trip.arrival, last_arrival_);
  if (clock.now() < broken_.breaks_at) {
    if (!trip.arrives()) broken_.fault = trip.fault;
    trip.fault = broken_.fault;
    trip.breaks_at = std::max(broken_.breaks_at, trip.arrival);
  } else if (trip.fault != Fault::none) {
    trip.breaks_at = trip.arrival + network().latency_max;  // after the responses to earlier requests
    broken_ = trip;
  }
  return trip;
}

Peer Connection::connect() {
  if (peer_.is_running()) return peer_;
  const auto [cluster, node] = network().find(address_);
  if (!cluster || !cluster->node(node).is_running) throw failure(Fault::unreachable);
  if (!cluster_id_.empty() && cluster_id_ != cluster->options.id)
    throw kafka::wrong_cluster(to_string(address_), cluster->options.id, cluster_id_);
  peer_ = {cluster, node, cluster->node(node).stops};
  return peer_;
}

Handler Connection::handler(const Peer& peer) const {
  if (!peer.is_running()) throw failure(Fault::lose_response);
  return {*peer.cluster, peer.node, process_->principal};
}

Time Connection::respond() {
  last_response_ = std::max(last_response_, network().clock().now() + network().latency());
  return last_response_;
}

kafka::Error Connection::failure(Fault fault) const {
  if (fault == Fault::unreachable) return {kafka::Code::no_response, to_string(address_) + ": Connection refused"};
  return {kafka::Code::no_response, to_string(address_) + ": the connection was closed", proxy::FailureCause::closed};
}

}  // namespace memory
