#pragma once
#include "proxy/jobs/copy/trial/verdict.hpp"

// The steps of a mirror's trial, in the order in which they are tried.
namespace proxy::trial::steps {

inline constexpr Step create{"create", "create a topic with the settings of a copy", "mirroring", true};
inline constexpr Step records{"records", "write under the mirror's producer ID, and read back", "mirroring", true};
inline constexpr Step resend{"resend", "resend a batch, and skip a sequence number",
                             "reliable mirroring, because a delayed request is appended again and stops the partition",
                             true};
inline constexpr Step resume{"resume", "continue as a restarted mirror does",
                             "mirroring past a restart or a change of leader", true};
inline constexpr Step markers{"markers", "fill a hole with transaction markers",
                              "topics with holes, from transactions or compaction. A partition stops at its first hole",
                              false};
inline constexpr Step padding{"padding", "advance a log with padding and DeleteRecords",
                              "following the source's log start. Partitions that do not begin at offset 0 need markers",
                              false};
inline constexpr Step partitions{"partitions", "add a partition", "following a topic whose partition count grows",
                                 false};
inline constexpr Step policy{"policy", "change cleanup.policy, with unlimited retention",
                             "seeding, and padding in compacted topics. Markers take their place", false};
inline constexpr Step seeding{"seeding", "have the log cleaner remove padding from holes",
                              "a fast first copy of compacted topics. Their holes need markers", false};
inline constexpr Step fence{"fence", "make a topic refuse writes, and accept them again",
                            "moving away from this cluster with `switch`, or with `promote` unless it has --no-fence",
                            false};
inline constexpr Step seal{
    "seal", "make the brokers refuse a mirror's delayed write",
    "certainty that no request of a mirror is appended after a failover. Stop the mirror before you start "
    "applications",
    false};
inline constexpr Step settings{"settings", "change settings, as a promotion does",
                               "following the source's settings, and restoring them at a promotion", false};
inline constexpr Step backfill{"backfill", "take a partition's followers away, and give them back",
                               "a fast first copy of topics with many transactions. Their holes are pipelined", false};
inline constexpr Step remove{"remove", "delete the topic", "`reverse --recopy` to this cluster", true};

}  // namespace proxy::trial::steps
