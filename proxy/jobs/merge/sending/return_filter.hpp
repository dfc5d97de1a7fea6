#pragma once
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/labels.hpp"
#include "proxy/jobs/merge/model/rings.hpp"
#include "proxy/jobs/merge/sending/direct_regions.hpp"

namespace proxy {

enum class Passage {
  copied,
  left_out,  // `chained` is skip, or the batch may have come from the destination topic itself
  withheld,  // it is left out although the destination topic lacks it, because a further merge reads that topic
};

// Decides which batches of a partition are left out because they have come from the destination, as `chained` says.
class ReturnFilter {
 public:
  explicit ReturnFilter(const MergeRoute& route)
      : route_(route), fetched_at_(route.clusters.scheduler.now()), direct_regions_(route) {}

  // A reading of the state topic is reused until the next call, and could lack the salt of a newer batch.
  void note_fetch() { fetched_at_ = route_.clusters.scheduler.now(); }

  // False for nearly all batches, which then need no coroutine.
  bool concerns(std::int64_t producer_id) const {
    return producer_id < mapping::no_producer_id.value ||
           is_mirrored_from(route_.clusters.destination_region, producer_id);
  }
  // Throws BlockedError if an operator has to decide.
  Async<Passage> passage_of(std::int64_t producer_id);
  // When the ways into the source were last read.
  Scheduler::Time read_at() const { return read_at_; }

 private:
  // What the clusters say about the ways between the two topics.
  struct Ways {
    OnwardCopies onward = {};
    // The source ids that stand for the destination, and what becomes of their records.
    std::map<std::string, Passage> destination_ids = {};
    std::set<std::string> cloned_ids = {};  // those among them that may stand for a clone of it instead
    std::optional<Ring> ring = {};
    bool is_two_way = false;
    bool are_merges_known = true;  // those into the source
    std::optional<TopicRecord> source_record = {};
  };

  Async<Ways> read_ways();
  Async<Passage> passage_by_ways(std::int64_t producer_id);
  bool is_mirrored_back() const;
  Async<> require_ring_member(mapping::ProducerId id);

  const MergeRoute& route_;
  Scheduler::Time fetched_at_;
  DirectRegions direct_regions_;
  Ways ways_;
  Scheduler::Time read_at_ = Scheduler::Time::min();  // of `ways_`
  std::set<mapping::Region> regions_;                 // of the batches so far
};

}  // namespace proxy
