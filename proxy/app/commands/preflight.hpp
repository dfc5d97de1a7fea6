#pragma once
#include "proxy/jobs/merge/inspect/check/check.hpp"
#include "proxy/jobs/mirror/preflight/estimate.hpp"
#include "proxy/jobs/mirror/preflight/preflight.hpp"
#include "proxy/kafka/net/event_loop.hpp"

// What `check --connect` shares with `--dry-run` of `mirror` and `merge`.
namespace proxy {

// Runs the mirror's or merge's checks, and also connects through librdkafka, as its consumer group does.
preflight::MirrorReport run_preflight(EventLoop& loop, const config::Mirror& mirror, kafka::Client& source,
                                      kafka::Client& destination);
preflight::MergeReport run_preflight(EventLoop& loop, const config::Merge& merge, kafka::Client& source,
                                     kafka::Client& destination);

// Estimates the selected topics, and reports those that need markers and cannot get them. Returns nothing if the
// report has a failure, or if the estimate fails, which is reported as `on_error`.
std::optional<verification::Estimates> estimate_copy(EventLoop& loop, const config::Mirror& mirror,
                                                     kafka::Client& source, kafka::Client& destination,
                                                     preflight::MirrorReport& report, Severity on_error,
                                                     verification::Extent extent);

// The id that the cluster's bootstrap servers report. Empty if none responds, or if one leads to another cluster.
std::string identify_cluster(const config::Cluster& cluster, preflight::Report& report);

}  // namespace proxy
