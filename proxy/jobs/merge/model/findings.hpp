#pragma once
#include <array>

#include "proxy/checks/finding.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

// What a merge finds. The subject is the source's topic, unless the finding concerns the whole merge.
namespace proxy::merge_found {

// Of the merge, and of its topics.
inline constexpr FindingType foreign_group{"foreign_group"};
inline constexpr FindingType position_not_kept{"position_not_kept"};
inline constexpr FindingType not_merged{"not_merged"};
inline constexpr FindingType topics_differ{"topics_differ"};
inline constexpr FindingType keeps_other_records{"topics_differ"};  // a problem, although the topic is merged
inline constexpr FindingType shared_keys{"shared_keys"};
inline constexpr FindingType foreign_keys{"shared_keys"};  // which no merge has written
inline constexpr FindingType ends_compaction{"ends_compaction"};
inline constexpr FindingType not_permitted{"not_permitted"};
inline constexpr FindingType topic_left_out{"topic_left_out"};
inline constexpr FindingType unmatched{"unmatched"};
inline constexpr FindingType same_cluster_id{"same_cluster_id"};
inline constexpr FindingType source_fenced{"source_moved"};
inline constexpr FindingType topic_unreadable{"topic_unreadable"};
inline constexpr FindingType repartition_topic{"repartition_topic"};
inline constexpr FindingType topic_deleted{"topic_deleted"};
inline constexpr FindingType searching{"searching"};
inline constexpr FindingType shared_registry{"shared_registry"};
inline constexpr FindingType paused{"paused"};
inline constexpr FindingType destination_unsupported{"destination_unsupported"};

// Of the groups that follow it.
inline constexpr FindingType group_behind{"group_behind"};
inline constexpr FindingType group_not_followed{"group_not_followed"};
inline constexpr FindingType no_groups{"no_groups"};

// Of a partition.
inline constexpr FindingType position_missing{"position_missing"};
inline constexpr FindingType copied_by_tool{"position_missing"};  // which `import offsets` can end
inline constexpr FindingType source_moved{"source_moved"};
inline constexpr FindingType blocked{"blocked"};
inline constexpr FindingType position_inferred{"position_inferred"};
inline constexpr FindingType source_truncated{"source_truncated"};
inline constexpr FindingType destination_truncated{"destination_truncated"};
inline constexpr FindingType position_reset{"position_reset"};
inline constexpr FindingType records_deleted{"records_deleted"};
inline constexpr FindingType missed_tombstones{"missed_tombstones"};
inline constexpr FindingType run_damaged{"run_damaged"};
inline constexpr FindingType small_batches{"small_batches"};
inline constexpr FindingType source_id_changed{"source_id_changed"};
inline constexpr FindingType stalled{"stalled"};
inline constexpr FindingType position_unconfirmed{"position_unconfirmed"};
inline constexpr FindingType records_would_expire{"records_would_expire"};
inline constexpr FindingType records_would_return{"records_would_return"};
inline constexpr FindingType records_skipped{"records_skipped"};
inline constexpr FindingType future_timestamp{"future_timestamp"};
inline constexpr FindingType throttled{"throttled"};
inline constexpr FindingType throttled_at_source{"throttled"};  // which is stored like the other
inline constexpr FindingType partitions_changed{"partitions_changed"};
inline constexpr FindingType shared_region{"shared_region"};
inline constexpr FindingType open_transaction{"open_transaction"};
inline constexpr FindingType records_left_out{"records_left_out"};
inline constexpr FindingType schema_unknown{"schema_unknown"};
inline constexpr FindingType schema_refused{"schema_refused"};
inline constexpr FindingType schemas_changed{"schemas_changed"};
inline constexpr FindingType registry_changed{"registry_changed"};
// `status` reads these from the partition's stored position, and derives the others itself.
inline constexpr std::array of_partitions{
    &position_missing,      &source_moved,         &blocked,           &position_inferred, &source_truncated,
    &destination_truncated, &run_damaged,          &shared_registry,   &position_reset,    &records_deleted,
    &small_batches,         &same_cluster_id,      &source_id_changed, &stalled,           &position_unconfirmed,
    &records_would_expire,  &records_would_return, &records_skipped,   &future_timestamp,  &throttled,
    &shared_region,         &not_permitted,        &position_not_kept, &schema_unknown,    &schema_refused,
    &registry_changed,      &missed_tombstones};

// Only of the commands.
inline constexpr FindingType not_checked{"unchecked"};
inline constexpr FindingType not_running{"not_running"};
inline constexpr FindingType doubts{"doubts"};

}  // namespace proxy::merge_found

namespace proxy {

// Whether a partition's finding refuses its whole topic.
inline bool refuses_topic(const Finding& finding) {
  return finding.is(merge_found::not_merged) || finding.is(merge_found::foreign_keys);
}

// A partition waits until an operator has acted on the finding.
class FindingError : public BlockedError {
 public:
  FindingError(const FindingType& type, const std::string& message, const std::string& remedy)
      : BlockedError(remedy.empty() ? message : message + type.link + remedy), type_(&type) {}
  explicit FindingError(const Finding& finding) : FindingError(*finding.type, finding.message, finding.remedy) {}

  const FindingType& type() const { return *type_; }

 private:
  const FindingType* type_;
};

}  // namespace proxy
