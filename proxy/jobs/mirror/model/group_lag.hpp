#pragma once
#include <cstdlib>

#include "proxy/jobs/copy/model/status.hpp"

namespace proxy {

// Whether a group's offset `awaited`, or a later commit, has reached the destination. A group that keeps committing is
// never at the same offset in both clusters.
inline bool has_arrived(std::int64_t awaited, std::int64_t source, std::int64_t destination) {
  return destination >= std::min(awaited, source) && destination <= source;
}

// How far, and since when, one group's offset for one partition differs between the clusters.
class OffsetLag {
 public:
  void saw_source(std::int64_t offset, std::int64_t timestamp) {
    source_ = offset;
    update(timestamp);
  }
  // -1: the group has no offset there.
  void saw_destination(std::int64_t offset, std::int64_t timestamp) {
    destination_ = offset;
    update(timestamp);
  }

  // The offsets that the group has committed at the source, and would read again from a copy that ends at `end`.
  std::int64_t reread(std::int64_t end) const {
    return destination_ < 0 ? 0 : std::max<std::int64_t>(std::min(source_, end) - destination_, 0);
  }

  std::int64_t destination() const { return destination_; }
  bool is_behind() const { return destination_ < source_; }
  bool is_ahead() const { return destination_ > source_; }

  void add_to(GroupStatus& group) const {
    if (since_ == 0) return;
    const auto offsets = std::abs(source_ - std::max<std::int64_t>(destination_, 0));
    group.lag += std::min(offsets, INT64_MAX - group.lag);  // a group may commit any number
    if (group.differs_since == 0 || since_ < group.differs_since) group.differs_since = since_;
  }

 private:
  void update(std::int64_t timestamp) {
    if (since_ != 0 && !has_arrived(awaited_, source_, destination_)) return;
    awaited_ = source_;
    since_ = source_ == destination_ ? 0 : timestamp;
  }

  std::int64_t source_ = 0, destination_ = -1;
  std::int64_t awaited_ = 0, since_ = 0;
};

}  // namespace proxy
