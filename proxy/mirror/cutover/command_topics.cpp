#include "proxy/mirror/cutover/command_topics.hpp"

namespace proxy::cutover {

Async<std::vector<SelectedTopic>> CommandTopics::list() {
  const auto& config = clusters_.config;
  if (is_moving_awaited_) co_await clusters_.source.refresh_metadata();
  std::vector<SelectedTopic> topics;
  for (const auto& [name, topic] : clusters_.source.metadata().topics) {
    const auto stored = clusters_.records.all().find(config.topic_prefix + name);
    if (stored == clusters_.records.all().end()) continue;
    const auto& record = stored->second;
    if (!record || !record->is_copied()) continue;
    // A switch moves all of its mirror's topics.
    const bool is_other = !config.is_of_switch() && record->mirror.holds_offsets && list_.contains(name);
    if (moving_.contains(name) ? !is_moving_awaited_ : !is_other) continue;
    topics.push_back(
        {.name = name, .destination_name = stored->first, .partitions = topic.partitions(), .id = topic.id});
    others_[name] =
        std::make_shared<TopicSettings>(TopicSettings{record->source_topic_id, record->destination_topic_id});
  }
  co_return topics;
}

AwaitedTopics::Topic CommandTopics::find(const std::string& name) const {
  return {.settings = (moving_.contains(name) ? moving_ : others_).at(name)};
}

}  // namespace proxy::cutover
