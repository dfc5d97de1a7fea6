#include "proxy/app/commands/preflight.hpp"

#include "proxy/kafka/clusters/cluster.hpp"
#include "proxy/kafka/clusters/first_contact.hpp"
#include "proxy/kafka/net/event_loop.hpp"

namespace proxy {

namespace found = preflight::found;

namespace {

// Only a warning, because the destination's rate is a prediction. It names the partition that is worst off.
void report_excess_holes(const std::string& topic, const std::map<std::int32_t, HoleRates>& holes,
                         preflight::Report& report) {
  const auto behind = std::ranges::count_if(holes, [](const auto& entry) { return entry.second.falls_behind; });
  if (behind == 0) return;
  const auto& [partition, rates] = *std::ranges::max_element(
      holes, {}, [](const auto& entry) { return entry.second.source - entry.second.destination; });
  const auto others = behind > 1 ? fmt::format(" (and {} more)", behind - 1) : "";
  report.add(found::falling_behind, Severity::warning, {topic},
             fmt::format("in partition {}{}, {}", partition, others, describe_excess(rates)), excess_remedy(rates));
}

std::string describe_unfillable(const verification::TopicEstimate& estimate, const preflight::MirrorReport& report) {
  const bool lacks_padding = estimate.log_start > 0 && !report.abilities.has_padding;
  return fmt::format(
      "{}, and {}",
      lacks_padding ? "without DeleteRecords, the offsets before its log start are gaps" : "it has offset gaps",
      report.marker_obstacle);
}

void check_group_connection(const config::Copy& copy, preflight::CopyReport& report) {
  if (!report.has_source) return;
  const config::Destination cluster{copy.source, 0, 0, {}, {}};
  if (const auto nodes = ClusterWatcher::ask_once(cluster, std::chrono::seconds(10)); !nodes)
    report.add(
        found::unreachable, Severity::problem, {},
        fmt::format("the {}'s consumer group cannot connect to the source: {}", copy.kind(), nodes.error().reason));
}

}  // namespace

preflight::MirrorReport run_preflight(EventLoop& loop, const config::Mirror& mirror, kafka::Client& source,
                                      kafka::Client& destination) {
  auto report = loop.run(preflight::check_mirror(mirror, source, destination));
  check_group_connection(mirror, report);
  return report;
}

preflight::MergeReport run_preflight(EventLoop& loop, const config::Merge& merge, kafka::Client& source,
                                     kafka::Client& destination) {
  auto report = loop.run(preflight::check_merge(merge, source, destination));
  check_group_connection(merge, report);
  return report;
}

std::optional<verification::Estimates> estimate_copy(EventLoop& loop, const config::Mirror& mirror,
                                                     kafka::Client& source, kafka::Client& destination,
                                                     preflight::MirrorReport& report, Severity on_error,
                                                     verification::Extent extent) {
  if (report.has(Severity::failure)) return std::nullopt;
  const auto& topics = report.selection.topics;
  try {
    auto estimates =
        loop.run(verification::estimate_topics(mirror, source, destination, topics, extent, report.abilities));
    for (std::size_t i = 0; i < topics.size(); ++i) {
      for (const auto& warning : estimates.topics[i].warnings)
        report.add(found::estimate, Severity::warning, {topics[i].name}, warning);
      report_excess_holes(topics[i].name, estimates.topics[i].holes, report);
      if (estimates.topics[i].markers > 0 && !report.marker_obstacle.empty())
        report.add(found::unfillable, Severity::problem, {topics[i].name},
                   describe_unfillable(estimates.topics[i], report),
                   "Its copy would end at the first gap, so exclude it unless you can change that");
    }
    return estimates;
  } catch (const std::runtime_error& error) {
    report.add_error(error, on_error, std::string("cannot estimate the copy: ") + error.what());
    return std::nullopt;
  }
}

std::string identify_cluster(const config::Cluster& cluster, preflight::Report& report) {
  const auto responses = ask_cluster_ids(cluster);
  std::map<std::string, std::string> ids;
  for (const auto& [address, id] : responses)
    if (id) ids[address] = *id;
  if (ids.empty()) return "";  // the other checks explain why a cluster cannot be reached
  for (const auto& [address, id] : responses)
    if (!id)
      report.add(found::unchecked, Severity::warning, {},
                 fmt::format("cannot tell to which cluster {} leads: {}", address, id.error().reason));
  const auto agreed = check_cluster_ids(ids, cluster.cluster_id);
  if (!agreed) report.add(found::wrong_cluster, Severity::failure, {}, agreed.error().reason);
  return agreed ? ids.begin()->second : "";
}

}  // namespace proxy
