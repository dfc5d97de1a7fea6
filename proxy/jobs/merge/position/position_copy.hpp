#pragma once
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// Keeps the copy of one partition's position at the destination.
class PositionCopy {
 public:
  explicit PositionCopy(const MergeRoute& route) : route_(route) {}

  // Adds the merge's settings. Skips the write if nothing has changed.
  Async<> store(StoredPosition position);
  // Describes another merge that has replaced the copy, as last read, unless that was reported before. Merges that
  // begin together do not see each other's positions at their takeover, and two clusters with one id pass for one
  // source.
  std::optional<Finding> detect_other_merge(std::uint32_t own_broker);

 private:
  const MergeRoute& route_;
  std::string stored_;       // as the destination has it, or has refused it
  std::string other_group_;  // that was last seen to store it too
  std::uint64_t other_topic_sightings_ = 0;
};

}  // namespace proxy
