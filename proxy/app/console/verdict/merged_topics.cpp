#include <fmt/format.h>

#include "proxy/app/console/verdict/job.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::verdict {

Async<> require_no_merged_topics(const MirrorCommand& command, Connections& clusters) {
  auto& destination = clusters.destination();
  if (command.mirror.is_from_file() || !destination.metadata().topics.contains(positions_topic_name)) co_return;
  PositionStore positions(destination);
  co_await positions.refresh();
  const auto records = co_await load_records(destination);
  const auto& source = clusters.source().metadata();
  for (const auto& topic : select_topics(command.mirror, source, destination.metadata()).topics) {
    if (is_a_copy(record_about(records, topic.destination_name, topic.destination_id))) continue;
    for (const auto& [key, position] : positions.sources_of(topic.destination_name, topic.destination_id)) {
      if (key.source.topic != topic.name || position.source_topic_id() != topic.id) continue;
      const auto options = key.source_id == source.cluster_id ? "" : " --source-id " + shell_word(key.source_id);
      throw std::invalid_argument(fmt::format("topic {} is written by a merge, and not by a mirror: add --merged{}",
                                              topic.destination_name, options));
    }
  }
}

}  // namespace proxy::verdict
