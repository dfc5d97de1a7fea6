#pragma once
#include <deque>

#include "tests/memory/clock.hpp"

namespace memory {

// A broker's measurement of a byte rate, with Kafka's default of eleven samples of a second.
class ByteQuota {
 public:
  // Counts a request, and returns its throttle time: how long `rate` takes for the bytes that exceed it in the window.
  std::chrono::milliseconds record(std::int64_t bytes, std::int64_t rate, Time now);

 private:
  struct Sample {
    Time began_at;
    std::int64_t bytes;
  };

  std::deque<Sample> samples_;
};

}  // namespace memory
