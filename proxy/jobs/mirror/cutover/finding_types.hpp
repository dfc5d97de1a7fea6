#pragma once
#include "proxy/checks/finding.hpp"

// What the steps of a cutover find, beyond the assessment.
namespace proxy::cutover::found {

// In the plan
inline constexpr FindingType groups_left_out{"groups_left_out", "the mirror syncs the groups {}, "};
inline constexpr FindingType no_groups{"no_groups", "", ": "};
inline constexpr FindingType group_active{"group_active"};
inline constexpr FindingType unchecked{"unchecked"};
inline constexpr FindingType data_loss{"data_loss"};
inline constexpr FindingType unfenced_source{"fence_risk", "", ": "};
inline constexpr FindingType last_copy{"source_deleted", "topic {} "};
inline constexpr FindingType not_saved{"not_saved", "topic {} "};
inline constexpr FindingType past_commit{"past_commit", "topic {} "};
inline constexpr FindingType other_source{"source_replaced", "topic {} ", ": "};

// While the topics move
inline constexpr FindingType group_ahead{"group_ahead", "group {} "};
inline constexpr FindingType group_before_start{"group_before_start", "group {} "};
inline constexpr FindingType before_late_start{
    .code = "group_before_start", .lead = "group {} ", .fails_failover = true};
inline constexpr FindingType fence_unconfirmed{"fence_unconfirmed"};
inline constexpr FindingType transaction_hangs{"transaction_hangs", "transactional id {} "};
inline constexpr FindingType stays_fenced{"source_fenced", "topic {} "};
inline constexpr FindingType padding_left{"padding_left", "{} "};
inline constexpr FindingType unsealed{"unsealed"};
inline constexpr FindingType foreign_records{.code = "foreign_records", .lead = "topic {} ", .fails_failover = true};
inline constexpr FindingType acls{"acls"};
inline constexpr FindingType unfinished{"unfinished", "topic {}: "};
inline constexpr FindingType unrestored{"unrestored"};

}  // namespace proxy::cutover::found
