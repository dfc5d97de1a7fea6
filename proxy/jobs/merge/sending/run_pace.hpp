#pragma once
#include <array>

#include "proxy/base/scheduler.hpp"

namespace proxy {

struct RunLimit {
  std::size_t length;  // batches
  std::size_t size;    // bytes, unless one batch is larger
};

// Chooses how long a partition's runs are.
//
// A run costs two round trips beside the broker's work, so a distant destination gets longer ones. But a broker still
// appends a run long after its connection has failed, so that work must stay short.
class RunPace {
 public:
  using Duration = Scheduler::Duration;

  struct Run {
    std::size_t length, size;
    Duration duration;  // until its acknowledgement
  };

  RunLimit limit() const { return {length_max_, near_size_max * scale()}; }
  // How many bytes of the source fill a run to a distant destination. 0: it is near, and short runs cost little.
  std::size_t fetch_size() const;

  // One slow response does not make a destination distant.
  Duration round_trip() const { return std::min(round_trips_[0], round_trips_[1]); }

  // About what a small request takes, with the round trip between the replicas.
  Duration request_time() const { return round_trip() + std::chrono::milliseconds(1); }

  // Of a request that is no work for the broker.
  void note_round_trip(Duration duration) { round_trips_ = {round_trips_[1], duration}; }
  void restart() { length_max_ = 1; }
  // `length_max` is the limit that the run had.
  void note_run(const Run& run, std::size_t length_max);

 private:
  static constexpr std::size_t near_length_max = 2000, near_size_max = 1 << 20;

  std::size_t scale() const;

  std::array<Duration, 2> round_trips_{};
  std::size_t length_max_ = 1;
  std::size_t batch_size_ = 0;  // the mean of the last run
};

}  // namespace proxy
