#include "proxy/merge/position/position_copy.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"

namespace proxy {
namespace {

bool is_for_other_source_topic(const MergeRoute& route, const StoredPosition& stored) {
  return stored.destination_id == route.settings.destination_id && !parse_commit(stored.commit).is_for(route.settings);
}

}  // namespace

Async<> PositionCopy::store(kafka::CommittedOffset commit, std::vector<DatedFinding> findings) {
  auto& clusters = route_.clusters;
  StoredPosition position{std::move(commit), route_.settings.destination_id, clusters.group, {}, std::move(findings)};
  std::ranges::copy_if(clusters.config.topics, std::back_inserter(position.patterns),
                       [](const std::string& pattern) { return !config::as_topic_name(pattern); });
  auto text = serialize(position);
  if (text == stored_ && clusters.positions.refusal().empty()) co_return;
  const auto key = route_.key();
  co_await clusters.positions.put(key, text);
  stored_ = std::move(text);
}

std::optional<std::string> PositionCopy::detect_other_merge() {
  const auto& clusters = route_.clusters;
  const auto stored = clusters.positions.find(route_.key());
  if (!stored || stored_.empty() || !clusters.positions.refusal().empty()) return std::nullopt;
  if (is_for_other_source_topic(route_, *stored)) {
    stored_.clear();
    // After the source topic was recreated, one late write of the former owner looks the same.
    if (++other_topic_sightings_ != 2) return std::nullopt;
    return fmt::format(
        "another source cluster has the id {} too, and is merged into the same topic, which can also skip records: "
        "merge the two into different topics",
        clusters.source.metadata().cluster_id);
  }
  if (stored->group == clusters.group) return std::nullopt;
  stored_.clear();
  if (std::exchange(other_group_, stored->group) == stored->group) return std::nullopt;
  return fmt::format("another merge copies the partition in the group {}: stop one of the two", stored->group);
}

}  // namespace proxy
