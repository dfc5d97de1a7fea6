#pragma once
#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"

// Without the source, the mirrors' journal says which offsets the groups should have at the destination.
namespace proxy::assessment {

struct Facts;

// These have the offsets at which the groups skip no input.
struct JournalComparison {
  OffsetsByGroup ahead = {};    // they have committed at the destination
  OffsetsByGroup missing = {};  // their offsets have expired there, were deleted, or were never accepted
  std::string failure = {};     // why the groups were not compared
};

// Does not throw, and takes 30 s at most.
Async<JournalComparison> compare_with_journal(const Facts& facts, kafka::Client& destination);

}  // namespace proxy::assessment
