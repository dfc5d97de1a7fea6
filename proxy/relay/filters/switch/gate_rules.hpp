#pragma once
#include <algorithm>
#include <chrono>
#include <cstdint>

#include "codec/api_names.hpp"
#include "proxy/relay/filters/stream_setup.hpp"

// What the gate of a switch does with each frame.
namespace proxy::gate {

// When a lease lapses, connections wait this long for the next one, and are then closed.
inline constexpr std::chrono::seconds lapse_hold_max{15};

// These change nothing in a cluster. They always pass, so that clients can connect and health checks succeed.
constexpr bool is_handshake(std::int16_t api_key) {
  return api_key == codec::api("ApiVersions") || api_key == codec::api("SaslHandshake") ||
         api_key == codec::api("SaslAuthenticate");
}

inline bool withholds_end_txn(const StreamSetup& setup, const PendingResponse& pending) {
  if (pending.api_key != codec::api("EndTxn") || setup.gate == Gate::releasing) return false;
  return setup.gate >= Gate::draining ||
         (setup.paused != nullptr && std::ranges::contains(*setup.paused, pending.producer_id));
}

// A request behind a withheld EndTxn waits too. Its response could not leave, so the hold would have to close the
// connection, and the client would never learn that it has committed.
inline bool holds_request(const StreamSetup& setup, std::int16_t api_key) {
  if (setup.gate == Gate::open || is_handshake(api_key)) return false;
  return setup.gate >= Gate::holding || (!setup.in_flight.empty() && withholds_end_txn(setup, setup.in_flight.back()));
}

// The proxy responds itself, because a Fetch that is held would block the commits behind it.
constexpr bool empties_fetch(Gate gate, std::int16_t api_key) {
  return gate == Gate::quiet && api_key == codec::api("Fetch");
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
    if (key == codec::api("JoinGroup") || key == codec::api("SyncGroup"))
      is_behind_a_wait = true;
    else if (key != codec::api("Fetch") && key != codec::api("EndTxn") && !is_handshake(key) && !pending.is_token)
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
