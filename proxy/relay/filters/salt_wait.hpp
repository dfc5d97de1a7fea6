#pragma once
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>

#include "proxy/kafka/net/sink.hpp"
#include "proxy/relay/filters/stream_setup.hpp"

namespace proxy {

// Holds one buffered Produce request with acks=0 until its batches have their salts, because its client cannot be told
// to retry.
//
// A salt is written only for a client that may write to the partition. So the broker gets a probe on the client's
// connection: a Produce request with acks=1 that names the partitions without any batch. Its response is treated like
// that to a deferred batch.
class SaltWait {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::minutes time_max{2};

  // True: the request is to be forwarded, because it has its salts, or waiting would not help. Otherwise a probe may
  // have gone to `out`, and the caller asks again after pause().
  bool is_over(std::span<std::byte> frame, const StreamSetup& setup, Sink& out, Clock::time_point now);
  std::chrono::milliseconds pause() const { return pause_; }

 private:
  std::optional<Clock::time_point> since_;
  std::chrono::milliseconds pause_{0};
  bool has_probed_ = false;  // since the session could last ask for topic IDs
};

}  // namespace proxy
