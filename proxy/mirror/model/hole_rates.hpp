#pragma once
#include <string>

namespace proxy {

// Of one partition, per second. Adjacent offsets without a committed record count as one hole.
struct HoleRates {
  double source = 0;
  double destination = 0;  // the most that the mirror can fill
  bool falls_behind = false;

  bool operator==(const HoleRates&) const = default;
};

// Holes are pipelined when the source makes this share of what the destination allows without. A queue that is busier
// takes very long to empty.
inline constexpr double pipelining_load = 0.8;

// The finding about a partition that falls behind.
std::string describe_excess(const HoleRates& rates);

inline constexpr const char* fewer_holes_remedy =
    "Have its producers commit less often (in Kafka Streams, a longer commit.interval.ms), run the mirror nearer to "
    "the destination, and leave `pipelining` on.";

}  // namespace proxy
