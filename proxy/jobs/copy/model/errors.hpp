#pragma once
#include <stdexcept>

// The type of an error tells the loop that catches it whether to retry, wait or stop. That loop is a replicator, a sync
// task or a command. Failed requests are kafka::Error.
namespace proxy {

// The work recovers its position and continues.
struct RetriableError : std::runtime_error {
  using runtime_error::runtime_error;
};
// The work continues once somebody has removed the cause.
struct BlockedError : std::runtime_error {
  using runtime_error::runtime_error;
};
// The cause lies in the state topic, and not in the settings.
struct RestoreNeeded : BlockedError {
  using BlockedError::BlockedError;
};
// The work stops. What it has copied is right.
struct FatalError : std::runtime_error {
  using runtime_error::runtime_error;
};
// The destination does not take markers. The replicator stops at the hole if that happens again and again.
struct MarkersRefused : std::runtime_error {
  using runtime_error::runtime_error;
};
// The replicator stops, because the destination's log is not a copy of the source's. Whoever reports that adds
// remedies::resolve_divergence.
struct DivergedError : std::runtime_error {
  using runtime_error::runtime_error;
};

}  // namespace proxy
