#include "proxy/jobs/mirror/instance/mirror_progress.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"

namespace proxy {

std::map<std::string, CatchUp::Topic> MirrorProgress::ready_topics() {
  std::map<std::string, CatchUp::Topic> ready;
  for (const auto& [name, topic] : topics_.topics())
    if (topic.settings()) ready[name] = {topic.topic().destination_partitions, topic.settings()};
  return ready;
}

// Padding and seeding wait for all partitions, so with one that has failed they never end.
bool MirrorProgress::has_pending_topics(const std::set<std::string>& failed) const {
  return !topics_.selection() || std::ranges::any_of(topics_.topics(), [&](const auto& entry) {
    return entry.second.is_in_backfill() ||
           (entry.second.state() == MirroredTopic::State::pending && !failed.contains(entry.first));
  });
}

std::optional<PartitionStatus> MirrorProgress::owned(const TopicPartition& partition) const {
  const auto* status = assignment_.find(partition);
  return status != nullptr ? std::optional(*status) : std::nullopt;
}

Async<std::optional<std::int64_t>> MirrorProgress::position_of(TopicPartition partition, std::int64_t target) {
  const auto settings = topics_.settings(partition.topic);
  if (!settings || !instance_.is_member()) co_return -1;
  const bool is_frozen =
      !settings->write_block.empty() && topics_.topics().at(partition.topic).state() == MirroredTopic::State::frozen;
  std::optional<std::int64_t> position;
  if (const auto* status = assignment_.find(partition)) {
    if (status->copy != settings->destination_id) co_return -1;
    if (status->is_held && status->position < target && barrier_.blocks_connector_offsets())
      throw FatalError(
          "it may have Kafka Connect's offsets, so it waits for the other topics, of which one is not copied or has an "
          "open transaction");
    if (status->state != PartitionStatus::State::stopped && !status->is_stuck) position = status->position;
  } else {
    position = co_await inspect(partition, settings);
  }
  if (is_frozen && position >= 0 && position < target) co_return std::nullopt;
  co_return position;
}

Async<std::optional<std::int64_t>> MirrorProgress::inspect(TopicPartition partition,
                                                           std::shared_ptr<const TopicSettings> settings) {
  const auto link = clusters_.link(partition, std::move(settings));
  try {
    co_return co_await inspect_copy(link);
  } catch (const DivergedError& error) {
    log::error("stopped " + to_string(partition) + ": " + error.what() + ". " +
               text_of(remedies::resolve_divergence, clusters_.config.origin));
    co_return std::nullopt;
  }
}

}  // namespace proxy
