#pragma once
#include <map>
#include <memory>
#include <string>

#include "proxy/jobs/switching/journal/presence.hpp"

namespace proxy::switching {

// Keeps the bounds of the offsets that an instance hands out, and stores them where a failover looks for them: when its
// plan asks, when it has moved the clients, and when the instance ends.
class BoundsKeeper {
 public:
  BoundsKeeper(Journals& journals, Presence& presence, const Member& self, Signal& has_read);

  // For the connections of this term. Those of the term before are kept for the report.
  std::shared_ptr<SharedBounds> bounds_of(mapping::Term term);
  // Once the instance has stopped forwarding. False: a failover would not find its bounds.
  Async<bool> store_at_end();

 private:
  struct SeenTopic {
    mapping::TopicId client_id;
    Scheduler::Time seen_at;
  };

  struct Served {
    mapping::Term term = {};
    std::shared_ptr<SharedBounds> bounds = nullptr;  // null: the instance has not served it
    std::map<std::string, SeenTopic> topics = {};    // of the term's active cluster, by name
  };

  Async<> run();
  Journal* failover_target();
  Async<> store(Journal& target, BoundsReport report);
  static OffsetBounds selected_bounds(const Served& served, const config::Mirror& config);
  void forget_deleted_topics();

  Journals& journals_;
  Presence& presence_;
  const Member& self_;
  Signal& has_read_;
  Served current_, previous_;
  Async<> running_;
};

}  // namespace proxy::switching
