#pragma once
#include <string>

#include "config/types/copy.hpp"
#include "proxy/jobs/copy/reading/context.hpp"

// The remedies that name commands, flags or keys. A file with `switch` has other ones: its instances run the mirror,
// and `promote` and `failover` refuse the file.
namespace proxy {

// Whether a remedy ends with the offer to delete the topic at the destination. Nothing shows then that the source has
// its records.
enum class Deletion { not_offered, offered };

struct Remedy {
  const char* for_mirror;
  const char* for_switch;
  Deletion deletion = Deletion::not_offered;
};

namespace remedies {
inline constexpr auto instances_mirror_it =
    "Wait for the instances, which mirror it within 30 s or log why they cannot.";
inline constexpr auto cancel_by_hand =
    "The instances end a switch. If none is under way, run `mirrorpid switch cancel`.";

inline constexpr Remedy check_source{
    "Check its address and the network. If it is lost, `mirrorpid failover` promotes the remaining copies "
    "as they are.",
    "Check its address and the network. If it is lost, use `mirrorpid switch --failover`."};
inline constexpr Remedy fail_over_if_lost{"If the source is lost, use `mirrorpid failover`.",
                                          "If the active cluster is lost, use --failover."};
inline constexpr Remedy move_without_loss{"`promote` would lose nothing", "without --failover, nothing would be lost"};
inline constexpr Remedy separate_clusters{
    "If they are the same cluster, check the addresses or give the topics a prefix",
    "If they are the same cluster, check the addresses"};
inline constexpr Remedy check_source_pattern{"Check the pattern, --exclude and the Describe ACL.",
                                             "Check `switch.topics`, `switch.exclude` and the Describe ACL."};
inline constexpr Remedy check_copy_pattern{"Check the pattern, --to, --prefix and the Read ACL on __mirrorpid_topics.",
                                           "Check `switch.topics` and the Read ACL on __mirrorpid_topics."};
inline constexpr Remedy avoid_name{"Exclude it, or use another prefix.", "Exclude it."};
inline constexpr Remedy start_mirror{
    "Start `mirrorpid mirror`, or `serve` with its file. A running one notices new topics and partitions within 30 s, "
    "or logs why it cannot.",
    instances_mirror_it};
inline constexpr Remedy finish_first_copy{"Keep `mirrorpid mirror` running until the state is mirroring.",
                                          "Wait until the instances have brought it to the state mirroring."};
inline constexpr Remedy record_copy{
    "If the mirror has just started, wait for it. Otherwise run `mirrorpid mirror` of this release with access to "
    "__mirrorpid_topics, or `mirrorpid reverse` after a failover.",
    "If the instances have just started, wait for them. Otherwise give them access to __mirrorpid_topics, or run "
    "`mirrorpid reverse` after a failover."};
inline constexpr Remedy try_destination{"`mirrorpid mirror --dry-run --trial` shows what the destination supports",
                                        "`mirrorpid check --trial` shows what the destination supports"};
inline constexpr Remedy resolve_divergence{
    "Exclude the topic, or mirror it under a prefix. `mirrorpid release` makes the copy an ordinary topic.",
    "Exclude the topic.", Deletion::offered};
inline constexpr Remedy release_orphan{
    "`mirrorpid release` makes the copy an ordinary topic with the source's retention.",
    "`switch.delete_copies_after` removes such copies.", Deletion::offered};
inline constexpr Remedy check_replaced_source{
    "If the old cluster is lost, `mirrorpid failover` makes the copy the live topic. Otherwise check "
    "--from, or exclude the topic.",
    "Check the clusters' addresses in the file. If they are right, exclude the topic.", Deletion::offered};
inline constexpr Remedy exclude_released{
    "After a test, discard it with `mirrorpid release --discard`, which loses the test's records. If the source is "
    "lost, `mirrorpid failover` says what to do. Otherwise exclude it.",
    "Exclude it."};
inline constexpr Remedy check_foreign_copy{
    "Check --from, or let a mirror from this source take it over.",
    "Check the clusters' addresses in the file, or wait for the instances to take it over."};
inline constexpr Remedy leave_to_owner{"Check --from, exclude the topic, or use another prefix.",
                                       "Check the clusters' addresses in the file.", Deletion::offered};
inline constexpr Remedy use_other_direction{
    "Use the mirror's file with --config, which follows the direction, or name the cluster that has the original as "
    "--from.",
    "Exclude it, or move it to the active cluster with `mirrorpid promote` and then `mirrorpid reverse`, "
    "both with --from and --to."};
inline constexpr Remedy make_copy{
    "To make it a copy, run `mirrorpid reverse` to this destination, or with the mirror's --config and this topic.",
    "To make it a copy, run `mirrorpid reverse`: with this file if a switch has fenced it, and otherwise "
    "for this topic alone, with --to this destination and --from the other cluster."};
inline constexpr Remedy prepare_failback{
    "If its applications have not moved, see \"Undoing a promotion\" in the manual. Otherwise prepare a failback: run "
    "`mirrorpid reverse` for it, with the same --config or with the promoted cluster as --from.",
    "If a switch has promoted it, run `mirrorpid reverse` with this file. Otherwise exclude it. The standby may "
    "have the last copy of some records. Only if nobody needs them, delete the topic at the standby and run "
    "`mirrorpid switch cancel`."};
inline constexpr Remedy discard_promotion{"Exclude it, or discard the promotion with `mirrorpid promote --cancel`.",
                                          "Exclude it, or discard the promotion with `mirrorpid switch cancel`."};
inline constexpr Remedy discard_trial{
    "If its applications have moved, keep it: stop its producers at the source, and exclude it or fail back as the "
    "manual describes. If the promotion was a "
    "test, discard its copy, which may have the last copy of some records. Only if nobody needs them, delete "
    "the topic at the destination and run `mirrorpid promote --cancel` for it.",
    "Exclude it, or discard the promoted copy. The standby may have the last copy of some records. Only if nobody "
    "needs them, delete the topic at the standby and run `mirrorpid switch cancel`."};
inline constexpr Remedy update_list{
    "Run `mirrorpid mirror` of this release with access to __mirrorpid_progress. A running one updates the "
    "list within a minute.",
    "Wait for the instances, which update it within a minute if they may write to __mirrorpid_progress."};
inline constexpr Remedy lift_foreign_fence{
    "If that has finished, mirror from there, and otherwise cancel it. If that cluster is lost, lift the "
    "fence by hand: see \"The fence\" in the manual.",
    "If that was an earlier standby, run `mirrorpid switch cancel`. Otherwise exclude it, or lift the fence "
    "by hand: see \"The fence\" in the manual."};
inline constexpr Remedy finish_commit{
    "Unless it is still running, repeat `mirrorpid promote` or `mirrorpid failover`.",
    "The instances finish a switch. If none is under way, repeat `mirrorpid promote` for it, with --from "
    "and --to."};
inline constexpr Remedy finish_cancellation{"Unless it is still running, repeat `mirrorpid promote --cancel`.",
                                            cancel_by_hand};
inline constexpr Remedy finish_promotion{
    "Unless it is still running, repeat `mirrorpid promote`, or undo it with --cancel.", cancel_by_hand};
inline constexpr Remedy finish_prepared{
    "Unless it is still running, repeat `mirrorpid promote`, or undo it with --cancel. It is prepared, so "
    "--commit finishes it.",
    cancel_by_hand};
inline constexpr Remedy sync_groups{
    "Run `mirrorpid mirror`. It skips stopped partitions, and groups with members or commits of their own at the "
    "destination. To sync such a group again, delete it there.",
    instances_mirror_it};
inline constexpr Remedy avoid_share_group{"Upgrade it, or leave the group out of --groups.",
                                          "A switch cannot move a share group: stop its consumers and delete it."};
inline constexpr Remedy stop_members{"stop them, or leave it out of --groups", "stop them"};
inline constexpr Remedy sync_acls{"Run `mirrorpid mirror` with --acls.", instances_mirror_it};
inline constexpr Remedy enable_acls{"Run `mirrorpid mirror` with --acls.",
                                    "Set `switch.acls: true`, or create them there yourself."};
inline constexpr Remedy create_acls{
    "The mirror's log says why. Otherwise create them there yourself, and mirror without --acls.",
    "The instances' log says why. Otherwise create them there yourself, and set `switch.acls: false`."};
inline constexpr Remedy sync_quotas{"Run `mirrorpid mirror` with --quotas.", instances_mirror_it};
inline constexpr Remedy enable_quotas{"Run `mirrorpid mirror` with --quotas.",
                                      "Set `switch.quotas: true`, or set them there yourself."};
inline constexpr Remedy stop_applications{
    "Stop its applications there. If they are to stay, as after a failover test, delete the promoted topic "
    "instead and run `promote --cancel`.",
    "Stop the applications that bypass the proxy, or wait a minute for their sessions to expire."};
inline constexpr Remedy check_direction{"Check the direction, and name only promoted topics", "Exclude it"};
inline constexpr Remedy repeat_promotion{"Repeat `promote` or `failover`",
                                         "Repeat `mirrorpid promote` for it, with --from and --to"};
inline constexpr Remedy reverse_from_live{"Name the cluster that the applications use as --from",
                                          "Exclude it, or reverse it alone, with --from and --to"};
inline constexpr Remedy check_destination{"Check --to, which may be a new cluster in place of the old source.",
                                          "Check the clusters' addresses in the file.", Deletion::offered};
}  // namespace remedies

std::string text_of(Remedy remedy, config::Origin origin);

// Every advice to delete a copy comes from one of these two. It says first that this could lose records, unless the
// source responds and the copy is known to have nothing else.
std::string deletion_advice(config::Origin origin);
std::string recopy_advice(const TopicSettings& settings);

}  // namespace proxy
