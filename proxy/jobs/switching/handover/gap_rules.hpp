#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy/jobs/mirror/cutover/report.hpp"
#include "proxy/jobs/switching/journal/state.hpp"
#include "proxy/relay/filters/switch/offset_bounds.hpp"

// Which offsets a failover must fill, and where it cannot. docs/internals/switch.md has the reasons.
namespace proxy::switching {

// The markers of one failover. The clients wait while they are written.
inline constexpr std::int64_t gap_markers_max = 1'000'000;

// What the journal of a failover's target has about the instances.
struct BoundsEvidence {
  struct Report {
    BoundsReport head;
    OffsetBounds bounds;
  };

  std::map<std::string, std::string> instances;  // the names of those that have not left, by id
  std::vector<Report> reports;
};

struct KnownBounds {
  OffsetBounds bounds = {};
  std::set<std::string> unknown_instances = {};  // they may have handed out higher offsets
  // The keys of `bounds` that a running instance has reported. The others may be of topics that were deleted since.
  std::set<std::string> live_topics = {};
};

using IsCurrent = std::function<bool(const BoundsReport&)>;

// `is_current` says whether the report of an instance that has not ended is late enough.
KnownBounds combine_bounds(const BoundsEvidence& evidence, mapping::Term since, const IsCurrent& is_current);

struct PartitionGap {
  kafka::TopicPartition partition;
  std::int64_t bound;
  std::optional<std::int64_t> end = {};  // nothing: the partition takes no markers now

  std::int64_t size() const { return bound - end.value_or(0); }
};

// One for each partition with a bound, without its end.
std::vector<PartitionGap> bounded_partitions(const std::vector<mapping::Translation::Topic>& topics,
                                             const OffsetBounds& bounds);

// The topics whose offsets were handed out before the standby had a copy. Nothing can be filled for them.
std::set<std::string> uncopied_topics(const std::vector<mapping::Translation::Topic>& topics, const KnownBounds& known);

struct GapPlan {
  std::vector<PartitionGap> gaps = {};
  std::int64_t markers = 0;
  std::set<std::string> unfilled_topics = {};
};

// The shortest gaps come first, so that one topic that is far behind does not cost the others their markers.
GapPlan plan_gaps(std::vector<PartitionGap> partitions);

enum class FailoverStage { planned, done };

// Adds a problem for each cause for which consumers can skip records. Returns whether there is one.
bool report_gaps(const Gaps& gaps, FailoverStage stage, cutover::Report& report);

}  // namespace proxy::switching
