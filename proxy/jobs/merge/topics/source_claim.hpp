#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Two clusters that are merged under one source id would get the same mapped producer IDs and positions.
namespace proxy {

struct ClaimFacts {
  std::optional<Kinship> holder = {};  // of the cluster that has claimed the id; nothing: none has
  bool is_holders_group = false;
  bool has_moved_from_holder = false;
  bool has_any_commit = false, has_operator_commit = false, has_merged = false;  // the group; the last under this id
  // At the destination, for a selected topic: with this cluster's topic id, with it from other brokers, and without.
  bool has_own_position = false, has_cloned_position = false, has_other_position = false;
};

enum class ClaimOutcome {
  holds,
  second_source,
  possible_clone,
};
ClaimOutcome judge_claim(const ClaimFacts& facts);

// Claims the source's id at the destination if it is free. A problem means that nothing may be written.
Async<std::optional<Finding>> claim_source_id(MergeClusters& clusters, Selection selection, kafka::AdminMode mode);

}  // namespace proxy
