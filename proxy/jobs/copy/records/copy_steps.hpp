#pragma once
#include <boost/json/fwd.hpp>
#include <map>
#include <set>
#include <string>

#include "mapping/topic_id.hpp"

// The ways by which records reach a topic. Each mirror and merge passes them on, so that a ring can be seen.
namespace proxy {

struct TopicRecord;

// A mirror, or a merge that also copies what was copied into its source.
struct CopyStep {
  mapping::TopicId from, to;
  std::string source_id = {}, group = {};  // of a merge

  bool is_mirror() const { return source_id.empty(); }
  auto operator<=>(const CopyStep&) const = default;
};
using CopySteps = std::set<CopyStep>;

using MergePositions = std::map<std::string, std::string>;  // the values of a cluster's __mirrorpid_merges

// Whether a merge has stored a position for this destination topic.
bool is_merged(const MergePositions& merges, const std::string& name, const mapping::TopicId& id);

// The steps that lead to a topic. `record` may be null.
CopySteps steps_into(const mapping::TopicId& topic, const MergePositions& merges, const TopicRecord* record);
// Those that lead to `last.from` without entering `last.to`, nearest first up to a limit. A step that was passed all
// the way round a ring could never be removed.
CopySteps steps_before(const CopyStep& last, const CopySteps& steps);
// Those that a record of this topic can take.
CopySteps steps_from(const mapping::TopicId& topic, const CopySteps& steps);

// Begins the keys of __mirrorpid_merges that steps_into() reads for this topic.
std::string steps_prefix(const mapping::TopicId& to);
// The record of __mirrorpid_merges with the steps up to `last`. Without steps it is a tombstone.
std::string steps_key(const CopyStep& last);
std::string steps_value(const CopySteps& steps);

boost::json::array steps_to_json(const CopySteps& steps);
CopySteps steps_from_json(const boost::json::value& json);

}  // namespace proxy
