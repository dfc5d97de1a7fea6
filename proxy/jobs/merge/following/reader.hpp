#pragma once
#include "proxy/jobs/merge/following/facts.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// The requests of a round. They read only commits, offsets and metadata, and never a record.
namespace proxy::following {

// Whether the commits at the source are those of a merge or a mirror.
bool is_of_a_job(const kafka::GroupOffsets& commits);

struct Listing {
  std::set<std::string> groups = {};  // that the key `groups` selects
  std::string error = {};             // why some may be missing
};
Async<Listing> list_selected_groups(MergeClusters& clusters);

// An error of one group or topic is part of the result. Throws kafka::Error if nothing can be decided.
Async<Reading> read_round(MergeClusters& clusters, std::set<std::string> topics, std::set<std::string> groups);

// Whether the merge has copied one of these partitions up to an open transaction.
Async<bool> waits_for_transaction(MergeClusters& clusters, const Reading& reading,
                                  std::vector<kafka::TopicPartition> partitions);

}  // namespace proxy::following
