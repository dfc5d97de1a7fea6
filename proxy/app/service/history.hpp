#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "proxy/app/service/runner/runner.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {

// What is remembered of a moment: gauges as they were, and totals since the start. 80 and 48 bytes each.
struct SourceSample {
  std::uint64_t sessions = 0;
  std::uint64_t request_bytes = 0;
  std::uint64_t response_bytes = 0;
  std::uint64_t dial_failures = 0;
  std::uint64_t batches_refused = 0;
  std::uint64_t nodes_left_out = 0;
  std::uint64_t ids_marked_upstream = 0;
  std::uint64_t connections_cut = 0;
  std::uint64_t faults = 0;  // connections ended for what a client or a broker sent
  std::uint64_t requests = 0;
};
struct MirrorSample {
  std::uint64_t lag_offsets = 0;
  std::uint64_t behind_seconds = 0;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  std::uint64_t expired_offsets = 0;
  std::uint64_t partitions_stopped = 0;
};
struct Sample {
  std::chrono::system_clock::time_point time;
  std::vector<SourceSample> sources;
  std::vector<MirrorSample> mirrors, merges = {};
};

// Whose numbers a sample has, in that order: a reload may change it.
struct Sampled {
  std::vector<std::string> sources, mirrors, merges = {};

  bool operator==(const Sampled&) const = default;
};

Sampled sampled(const std::deque<Totals>& totals, const Runners& mirrors);
Sample take_sample(const std::deque<Totals>& totals, const Runners& mirrors);

// The last hour. Belongs to one thread.
class SampleHistory {
 public:
  static constexpr std::chrono::seconds interval{10};
  static constexpr std::size_t samples_max = std::chrono::hours(1) / interval + 1;  // with both ends

  // Of sources and mirrors that are gone nothing is kept; those that are new have been at 0.
  void follow(Sampled names);
  void add(Sample sample);
  // {"interval_seconds": 10, "times": [...], "sources": [{"name": ..., "sessions": [...], ...}], "mirrors": [...],
  // "merges": [...]}: each list has a number a sample, the oldest first.
  std::string json() const;

 private:
  Sampled names_;
  std::deque<Sample> samples_;
};

}  // namespace proxy
