#pragma once
#include "proxy/mirror/selection.hpp"

namespace proxy::verification {

// What remains to be copied of a topic or partition.
struct Estimate {
  std::int64_t offsets = 0;
  double markers = 0;          // the offsets without a committed record, extrapolated from samples
  std::int64_t log_start = 0;  // the highest at the source
  std::vector<std::string> warnings;

  void add(const Estimate& other);
  double seconds() const;
};

// Returns an estimate for each topic, with warnings about the settings that the destination would refuse. Changes
// nothing in either cluster.
Async<std::vector<Estimate>> estimate_topics(const config::Mirror& config, kafka::Client& source,
                                             kafka::Client& destination, const std::vector<SelectedTopic>& topics);

}  // namespace proxy::verification
