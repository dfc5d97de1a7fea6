#pragma once
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/access/exposure.hpp"

namespace proxy {

// Keeps a mirror from writing records to a copy that everybody could read, although the source restricts them.
class PrivacyCheck {
 public:
  PrivacyCheck(MirrorClusters& clusters, AccessSync& access) : clusters_(clusters), access_(access) {}

  // Throws FatalError for such a copy. If the mirror syncs ACLs, an empty copy first gets its own.
  Async<> require(SelectedTopic topic, kafka::Freshness freshness);

 private:
  Async<kafka::Nothing> read();
  Async<bool> is_empty(const SelectedTopic& topic);

  MirrorClusters& clusters_;
  AccessSync& access_;
  ReadAccesses accesses_;
  Scheduler::Time valid_until_ = Scheduler::Time::min();
  Coalesced<kafka::Nothing> read_{clusters_.scheduler, [this] { return read(); }};
};

}  // namespace proxy
