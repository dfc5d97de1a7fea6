#pragma once
#include <cstdint>

#include "proxy/filters/gate.hpp"
#include "proxy/filters/in_flight.hpp"

// What the gate of a switch does with each frame.
namespace proxy::gate {

inline constexpr std::int16_t fetch = 1, join_group = 11, sync_group = 14, sasl_handshake = 17, api_versions = 18,
                              add_offsets_to_txn = 25, end_txn = 26, sasl_authenticate = 36;

// These change nothing in a cluster. They always pass, so that clients can connect and health checks succeed.
constexpr bool is_handshake(std::int16_t api_key) {
  return api_key == api_versions || api_key == sasl_handshake || api_key == sasl_authenticate;
}

constexpr bool holds_request(Gate gate, std::int16_t api_key) {
  return gate == Gate::holding && !is_handshake(api_key);
}

// The proxy responds itself, because a Fetch that is held would block the commits behind it.
constexpr bool empties_fetch(Gate gate, std::int16_t api_key) {
  return gate >= Gate::settling && api_key == fetch;
}

constexpr bool withholds_response(Gate gate, std::int16_t api_key) {
  return gate >= Gate::draining && api_key == end_txn;
}

// Whether a held connection still has a request in flight that could change the cluster.
enum class Traffic {
  quiet,
  ending,   // its response is on the way
  blocked,  // its response comes after one that may take until the end of the switch
};

inline Traffic traffic_of(const InFlight& in_flight) {
  auto traffic = Traffic::quiet;
  bool is_behind_a_wait = false;
  for (const auto& pending : in_flight) {
    const auto key = pending.api_key;
    if (key == end_txn || key == join_group || key == sync_group)
      is_behind_a_wait = true;
    else if (key != fetch && !is_handshake(key) && !pending.is_token)
      traffic = is_behind_a_wait ? Traffic::blocked : Traffic::ending;
  }
  return traffic;
}

// What a connection does under Gate::holding, so that no request that could change the cluster stays in flight.
enum class HoldStep { stay, wait, close };

// `is_sending`: a part of a request has not reached the broker's socket yet.
inline HoldStep hold_step(const InFlight& in_flight, bool is_sending, bool may_wait) {
  const auto traffic = traffic_of(in_flight);
  if (traffic == Traffic::quiet && !is_sending) return HoldStep::stay;
  return traffic != Traffic::blocked && may_wait ? HoldStep::wait : HoldStep::close;
}

}  // namespace proxy::gate
