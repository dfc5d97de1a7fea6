#pragma once
#include "proxy/checks/finding.hpp"

// What the switch's commands find, beyond a promotion.
namespace proxy::switching::found {

// The journal and the instances
inline constexpr FindingType under_way{"switch_under_way"};
inline constexpr FindingType past_commit{"past_commit"};
inline constexpr FindingType no_standby{"no_standby", "{} ", ": "};
inline constexpr FindingType term_limit{"term_limit"};
inline constexpr FindingType table_limit{"table_limit"};
inline constexpr FindingType no_replicas{"no_replicas"};
inline constexpr FindingType replica_count{"replica_count"};
inline constexpr FindingType replica_problem{"replica_problem", "instance {}: "};
inline constexpr FindingType other_standby{"other_standby", "instance {}: "};
inline constexpr FindingType selection{"selection", "instance {}: "};
inline constexpr FindingType replicas_running{"replicas_running", "instance {}: "};
inline constexpr FindingType not_permitted{"not_permitted"};
inline constexpr FindingType weak_topic{"weak_topic", "topic {}: "};
inline constexpr FindingType unanswered{"unanswered"};

// The other cluster
inline constexpr FindingType unreachable{"unreachable", "{} "};
inline constexpr FindingType same_cluster{"same_cluster", "{} "};
inline constexpr FindingType foreign_journal{"foreign_journal", "{} "};
inline constexpr FindingType foreign_cluster{"foreign_cluster", "{} "};
inline constexpr FindingType damaged_journal{"journal_damaged", "{} "};
inline constexpr FindingType not_fenced{"not_fenced", "{} "};
inline constexpr FindingType diverged{"diverged", "topic {}: "};
inline constexpr FindingType journal_remains{"journal_remains", "cluster {} "};
inline constexpr FindingType copies_remain{"copies_remain", "{} "};

// Topics
inline constexpr FindingType unselected{"unselected", "topic {}: "};
inline constexpr FindingType excluded{"excluded", "topic {}: "};
inline constexpr FindingType source_deleted{"source_deleted", "topic {}: "};
inline constexpr FindingType obsolete{"obsolete", "topic {}: "};
inline constexpr FindingType promoted{"promoted", "topic {}: "};
inline constexpr FindingType lagging{.code = "lagging", .lead = "partition {}: ", .subject = SubjectKind::partition};
inline constexpr FindingType under_replicated{
    .code = "under_replicated", .lead = "partition {}: ", .subject = SubjectKind::partition};
inline constexpr FindingType epoch_limit{
    .code = "epoch_limit", .lead = "partition {}: ", .subject = SubjectKind::partition};

// Groups
inline constexpr FindingType share_group{"share_group", "share group {}: "};
inline constexpr FindingType group_active{"group_active", "group {}: "};
inline constexpr FindingType group_protocol{"group_protocol", "group {}: "};
inline constexpr FindingType group_ahead{"group_ahead", "group {}: "};
inline constexpr FindingType uncommitted{.code = "uncommitted",
                                         .lead = "group {}: ",
                                         .if_accepted = "the groups may skip records or read them again",
                                         .subject = SubjectKind::group_in_partition};
inline constexpr FindingType subscription_unknown{"unchecked", "group {}: "};

// What the instances see of the clients
inline constexpr FindingType member_bypass{"bypass", "client {}: "};
inline constexpr FindingType producer_bypass{"bypass", "topic {}: "};
inline constexpr FindingType api_version{"api_version", "client {}: "};
inline constexpr FindingType unacknowledged{"unacknowledged", "client {}: "};
inline constexpr FindingType reads_markers{"reads_markers", "client {}: "};
inline constexpr FindingType report_incomplete{"unchecked"};

// Whether a cluster can serve them
inline constexpr FindingType no_route{"no_route", "instance {}: "};
inline constexpr FindingType no_access{"access", "user {}: "};
inline constexpr FindingType acl_pattern{"acl_pattern", "{}: "};
inline constexpr FindingType broker_limit{"broker_limit", "{}: "};
inline constexpr FindingType broker_default{"broker_default", "{}: "};

// Transactions
inline constexpr FindingType open_transaction{"open_transaction", "transactional id {}: "};
inline constexpr FindingType transaction_timeout{"transaction_timeout", "transactional id {}: "};
inline constexpr FindingType transaction_active{"transaction_active", "transactional id {}: "};
inline constexpr FindingType transaction_hangs{"transaction_hangs", "transactional id {}: "};
inline constexpr FindingType transaction_used{"transaction_used", "transactional id {}: "};
inline constexpr FindingType transactions_unlisted{"transactions_unlisted"};
inline constexpr FindingType transaction_version{"transaction_version"};

// Logins
inline constexpr FindingType sasl_differs{"sasl_differs"};
inline constexpr FindingType login_refused{"login_refused"};
inline constexpr FindingType scram_users{"scram_users", "user {}: "};
inline constexpr FindingType login_untested{"login_untested", "user {}: "};
inline constexpr FindingType instance_login{"login_refused", "instance {}: "};
inline constexpr FindingType instance_untested{"login_untested", "instance {}: "};
inline constexpr FindingType users_differ{"users_differ", "instance {}: "};
inline constexpr FindingType names_differ{"names_differ", "user {}: "};
inline constexpr FindingType fewer_permissions{"fewer_permissions", "user {}: "};

// The outcome
inline constexpr FindingType replica_late{"replica_late"};
inline constexpr FindingType member_late{"member_late", "client {}: "};
inline constexpr FindingType not_handed_over{"not_handed_over", "group {}: "};
inline constexpr FindingType not_rejoined{"not_rejoined", "group {}: "};
inline constexpr FindingType clients_held{"clients_held"};
inline constexpr FindingType left_fenced{"left_fenced", "topic {}: "};
inline constexpr FindingType setting_lost{"setting_lost", "topic {}: "};
inline constexpr FindingType left_behind{"left_behind", "partition {}: "};
inline constexpr FindingType step_failed{"step_failed"};

// A failover
inline constexpr FindingType no_copies{"missing", "{} "};
inline constexpr FindingType incomplete_copy{"incomplete_copy", "topic {}: "};
inline constexpr FindingType data_loss{"data_loss"};
inline constexpr FindingType unknown_bounds{"stop_consumers", "instance {}: "};
inline constexpr FindingType unfilled_gap{"stop_consumers", "topic {}: "};
inline constexpr FindingType stranded_replicas{"stranded_replicas"};
inline constexpr FindingType not_exactly_once{"not_exactly_once"};

}  // namespace proxy::switching::found
