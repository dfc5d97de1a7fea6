#include "proxy/jobs/mirror/sync/late_start.hpp"

#include <algorithm>

#include "proxy/jobs/copy/reading/log_scanner.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"

namespace proxy {
namespace {

// The first offset of the batch that `start` names, and at most the last stable offset.
Async<std::int64_t> batch_boundary(kafka::Client& source, TopicPartition partition, config::Start start,
                                   kafka::Freshness freshness) {
  KafkaLog<> log(source, partition);
  const auto leader = co_await log.leader(freshness);
  const auto stable = co_await log.list_offset(leader, kafka::OffsetSpec::last_stable);
  if (start.kind != config::Start::Kind::time) co_return stable;
  const auto offset = co_await source.offset_at(partition, leader, start.timestamp);
  if (offset < 0 || offset >= stable) co_return stable;
  const LogView view{source.scheduler(), log, leader, false, "source"};
  const auto batch = co_await batch_from(view, offset);
  co_return batch ? std::min(offset, batch->header.base_offset.value()) : offset;
}

// A group that has read everything may have committed the offset after the last record, which is before the marker of
// that record's transaction. The copy must include that offset, or the group would be reset after a cutover.
Async<std::int64_t> find_start_offset(kafka::Client& source, TopicPartition partition, config::Start start,
                                      verification::ReadBudget& budget) {
  constexpr std::array<std::int64_t, 3> windows{2, 100, 10'000};
  const auto boundary = co_await source.retry(
      [&](kafka::Freshness freshness) { return batch_boundary(source, partition, start, freshness); });
  const auto log_start = co_await source.offset(partition, kafka::OffsetSpec::log_start);
  const verification::Log log{source, partition, "source"};
  verification::ReadShare share{budget};
  for (const auto window : windows) {
    if (boundary <= log_start) co_return 0;
    verification::LogScanner scanner(log, share, std::max(log_start, boundary - window), boundary);
    std::int64_t end = 0;
    for (;; scanner.skip_record()) {
      const auto record = co_await scanner.find_record();
      if (!record) break;
      end = record->offset + 1;
    }
    if (end > 0 || boundary - window <= log_start) co_return end;
  }
  co_return boundary;
}

Async<bool> begins_at_or_after(kafka::Client& cluster, TopicPartition partition, std::int64_t offset) {
  try {
    const auto start = co_await cluster.offset(partition, kafka::OffsetSpec::log_start);
    co_return start >= offset;
  } catch (const kafka::Error&) {
    co_return false;  // an offline partition must not hold up the topic's other work
  }
}

}  // namespace

bool begins_late(config::Start start, const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record,
                 const std::optional<TopicRecord>& stored, const std::string& destination_id) {
  const bool is_way_back = (source_record && source_record->source_cluster_id == destination_id) ||
                           (stored && stored->phase() == TopicRecord::Phase::reversing);
  return start.kind != config::Start::Kind::earliest && !is_compacted(source) && !is_way_back;
}

bool is_copied_again(config::Start start, const std::optional<TopicRecord>& stored, mapping::TopicId source_id) {
  return start.kind == config::Start::Kind::latest && is_a_copy(stored) && stored->mirror.starts_latest &&
         stored->source_topic_id == source_id;
}

std::optional<std::string> start_problem(config::Start start, std::int64_t now) {
  if (start.timestamp <= now) return std::nullopt;
  return "its start is in the future: give an earlier time, or `latest`";
}

Async<std::vector<std::int64_t>> find_start_offsets(kafka::Client& source, SelectedTopic topic, config::Start start) {
  verification::ReadBudget budget(source.scheduler());
  std::vector<Async<std::int64_t>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.partitions; ++partition.partition)
    pending.push_back(find_start_offset(source, partition, start, budget));
  auto offsets = co_await gather(std::move(pending));
  while (!offsets.empty() && offsets.back() == 0) offsets.pop_back();
  co_return offsets;
}

Async<std::vector<std::int64_t>> expected_start_offsets(MirrorClusters& clusters, SelectedTopic topic) {
  const auto start = clusters.config.start;
  if (start.kind == config::Start::Kind::earliest) co_return std::vector<std::int64_t>();
  if (clusters.destination.metadata().topics.contains(records_topic_name)) co_await clusters.records.refresh();
  if (const auto record = record_about(clusters.records.all(), topic.destination_name, topic.destination_id))
    co_return record->start_offsets;
  if (const auto found = clusters.records.all().find(topic.destination_name);
      found != clusters.records.all().end() && is_copied_again(start, found->second, topic.id))
    co_return found->second->start_offsets;
  const auto source_record = co_await clusters.source_record(topic);
  bool is_late =
      begins_late(start, stock_config(), source_record, std::nullopt, clusters.destination.metadata().cluster_id);
  for (TopicPartition copy{topic.destination_name, 0}; is_late && copy.partition < topic.destination_partitions;
       ++copy.partition) {
    const auto end = co_await clusters.destination.offset(copy, kafka::OffsetSpec::high_watermark);
    is_late = end == 0;  // a topic with records is adopted
  }
  if (!is_late) co_return std::vector<std::int64_t>();
  co_return co_await find_start_offsets(clusters.source, topic, start);
}

Async<bool> is_history_gone(kafka::Client& cluster, std::string topic, std::vector<std::int64_t> ends) {
  std::vector<Async<bool>> pending;
  for (TopicPartition partition{topic, 0}; partition.partition < std::ssize(ends); ++partition.partition)
    pending.push_back(begins_at_or_after(cluster, partition, offset_of(ends, partition.partition)));
  const auto results = co_await gather(std::move(pending));
  co_return !std::ranges::contains(results, false);
}

}  // namespace proxy
