#pragma once
#include <atomic>
#include <cstddef>
#include <deque>
#include <vector>

#include "proxy/relay/session/counters.hpp"

namespace proxy {

// What one thread has counted, by SourceContext::index. A source gets its counters when they are first used, so that
// sources without connections cost neither memory nor the time to add them up.
class SourceCounters {
 public:
  explicit SourceCounters(std::size_t sources) : by_source_(sources) {}

  // These three are for the thread that counts.
  Counters& operator[](std::size_t source) {
    auto& counters = by_source_[source];
    if (counters == nullptr) counters = &used_.emplace_back();
    return *counters;
  }
  auto begin() { return used_.begin(); }
  auto end() { return used_.end(); }

  // On any thread. Null if nothing has been counted.
  const Counters* find(std::size_t source) const { return by_source_[source]; }

 private:
  std::deque<Counters> used_;
  std::vector<std::atomic<Counters*>> by_source_;
};

}  // namespace proxy
