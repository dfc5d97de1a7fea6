#pragma once
#include <array>

// Faults of the program that the simulations meet, and that are not fixed yet. They do not fail a seed. The default
// seeds fail if one no longer occurs, so that its entry is removed with the fix.
namespace standby::known {

struct Failure {
  const char* text;
};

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
