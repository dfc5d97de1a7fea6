#pragma once
#include <stdexcept>
#include <string>
#include <string_view>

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
// The work stops. What it has copied is right.
struct FatalError : std::runtime_error {
  using runtime_error::runtime_error;
};
// The destination does not take markers. The replicator stops at the hole if that happens again and again.
struct MarkersRefused : std::runtime_error {
  using runtime_error::runtime_error;
};
// The replicator stops, because the destination's log is not a copy of the source's.
struct DivergedError : std::runtime_error {
  static constexpr std::string_view advice =
      ". The destination may have the only copy of some records. To keep them, exclude the topic or mirror it under a "
      "prefix; `mirrorpid failover` makes the copy an ordinary topic. Only if nobody needs them, remove the copy, and "
      "it is made again";

  explicit DivergedError(const std::string& finding) : runtime_error(finding + std::string(advice)) {}
};

}  // namespace proxy
