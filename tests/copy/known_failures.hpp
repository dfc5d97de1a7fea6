#pragma once
#include <array>

// Faults of the program that the simulations meet, and that are not fixed yet. They do not fail a seed. The default
// seeds fail if one no longer occurs, so that its entry is removed with the fix.
namespace standby::known {

struct Failure {
  const char* text;
};

inline constexpr Failure equal_records{"`verify` mistakes another source's or partition's equal records for copies"};
inline constexpr Failure changed_labels{"`verify` applies today's sequences and salts to earlier records"};
inline constexpr Failure false_missing_position{
    "a partition waits with position_missing for another source's equal record"};
inline constexpr Failure expiry_is_success{"`--once`, `status` and `verify` pass after records have expired unmerged"};
inline constexpr Failure stall_is_no_problem{"`status` passes while no instance reaches the destination"};
inline constexpr Failure other_copier{"a merge doubles what another tool has copied"};
inline constexpr Failure equal_cluster_ids{"a second source with the same cluster id is merged as the first"};
inline constexpr Failure default_retention{
    "a merge succeeds although the default retention deletes its records at once"};
inline constexpr Failure latest_skips_topic{"`start: latest` silently skips a topic that was created between two runs"};
inline constexpr std::array of_merge{&equal_records,     &changed_labels,      &false_missing_position,
                                     &expiry_is_success, &stall_is_no_problem, &other_copier,
                                     &equal_cluster_ids, &default_retention,   &latest_skips_topic};

inline constexpr Failure emptied_original{"a mirror makes a copy of a live topic that retention has emptied"};
inline constexpr Failure endless_hold{"one recreated topic holds the offsets of all groups for ever"};
inline constexpr Failure promotion_ends_hold{"a `promote` that times out commits held offsets"};
inline constexpr Failure invented_offset{"during a hold the mirror commits an offset that the group never had"};
inline constexpr Failure ready_without_copy{"a standby is Ready although a recreated former source gets no records"};
inline constexpr Failure metric_ignores_late_start{"failover_ready is 1 while a group is before a late start"};
inline constexpr std::array of_standby{&emptied_original, &endless_hold,       &promotion_ends_hold,
                                       &invented_offset,  &ready_without_copy, &metric_ignores_late_start};

inline constexpr Failure cut_off_instance{"`switch status` passes while an instance cannot reach the active cluster"};
inline constexpr Failure incomplete_standby{
    "`switch status` passes although `status` says that the standby is not Ready"};
inline constexpr std::array of_switch{&cut_off_instance, &incomplete_standby};

}  // namespace standby::known
