#include "proxy/jobs/copy/model/bottleneck.hpp"

#include <array>

namespace proxy {
namespace {

using namespace std::chrono_literals;

class Votes {
 public:
  void add(Bottleneck choice) { ++counts_.at(static_cast<std::size_t>(choice)); }
  // `none` wins only without other votes.
  Bottleneck winner() const {
    const auto* most = std::max_element(counts_.begin() + 1, counts_.end());
    return *most == 0 ? Bottleneck::none : static_cast<Bottleneck>(most - counts_.begin());
  }

 private:
  std::array<std::size_t, std::size(bottleneck_names)> counts_{};
};

}  // namespace

Bottleneck BottleneckMonitor::sample(const MirrorStatus& status, kafka::FetchPressure pressure, Scheduler::Time now,
                                     Scheduler::Duration cpu_time) {
  Votes partitions;
  std::uint64_t backlog = 0;
  for (const auto& [name, partition] : status.partitions) {
    if (partition.waiting_for == Bottleneck::none || partition.source_stable <= partition.position) continue;
    backlog += static_cast<std::uint64_t>(partition.source_stable - partition.position);
    // Fetches that wait for memory wait for the writes of other partitions.
    if (partition.waiting_for != Bottleneck::link || pressure == kafka::FetchPressure::none)
      partitions.add(partition.waiting_for);
    else if (pressure == kafka::FetchPressure::rate)
      partitions.add(Bottleneck::rate);
    else if (pressure == kafka::FetchPressure::budget)
      partitions.add(Bottleneck::memory);
    else if (pressure == kafka::FetchPressure::quota)
      partitions.add(Bottleneck::quota);
  }
  samples_.push_back({now, cpu_time, status.total.offsets + backlog, partitions.winner()});
  while (now - samples_.front().time > 6s) samples_.pop_front();

  const auto& first = samples_.front();
  if (backlog == 0 || now - first.time < 3s || status.total.offsets >= first.goal) return Bottleneck::none;
  if ((cpu_time - first.cpu_time) * 10 > (now - first.time) * 8) return Bottleneck::cpu;
  Votes recent;
  for (const auto& one : samples_) recent.add(one.waiting_for);
  return recent.winner();
}

}  // namespace proxy
