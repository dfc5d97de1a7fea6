#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"

// The states that a new copy of a compacted topic passes through before `mirroring` or a backfill. Each step follows
// from the logs alone, so any instance can take it, and again after a crash.
namespace proxy {

// By partition, the hole up to which the empty copy of a compacted topic is seeded. Empty: it gets markers.
// See seeding_obstacle() for `mode`.
Async<std::vector<std::int64_t>> plan_seeding(MirrorClusters& clusters, const SelectedTopic& topic,
                                              kafka::AdminMode mode, kafka::SendGuard guard = nullptr);

// Whether the empty copy of a compacted topic can have the delete policy without a retention, which padding needs.
Async<bool> can_pad_compacted(MirrorClusters& clusters, const SelectedTopic& topic);

// Sets the segment.ms of the rolling phase, ahead of its other settings.
Async<> begin_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic, kafka::SendGuard guard);
// Waits until every broker has the segment.ms of the rolling phase: there is only one marker to roll with.
Async<> await_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic);

// The state after the record's, if the destination is ready for it. Throws RetriableError if the cleaner has not
// finished and `is_overdue`.
Async<TopicRecord::State> next_state(MirrorClusters& clusters, const SelectedTopic& topic, const TopicRecord& record,
                                     bool is_overdue);

// Logs the beginning of a phase of seeding or of a backfill, and the end of the last.
void log_first_copy(const SelectedTopic& topic, std::optional<TopicRecord::State> before, TopicRecord::State after);

}  // namespace proxy
