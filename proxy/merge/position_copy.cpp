#include "proxy/merge/position_copy.hpp"

#include "config/patterns.hpp"

namespace proxy {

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

std::optional<std::string> PositionCopy::notice_other_group() {
  const auto& clusters = route_.clusters;
  const auto stored = clusters.positions.find(route_.key());
  if (!stored || stored->group == clusters.group || stored_.empty() || !clusters.positions.refusal().empty())
    return std::nullopt;
  stored_.clear();
  if (std::exchange(other_group_, stored->group) == stored->group) return std::nullopt;
  return stored->group;
}

}  // namespace proxy
