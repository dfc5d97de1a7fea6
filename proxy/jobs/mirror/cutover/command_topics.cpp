#include "proxy/jobs/mirror/cutover/command_topics.hpp"

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"

namespace proxy::cutover {
namespace {

Async<bool> has_grown_at_source(MirrorClusters& clusters, std::string name, TopicRecord promotion) {
  const auto source = assessment::listed(clusters.source.metadata(), name);
  SelectedTopic topic{name, clusters.config.topic_prefix + name, source.partitions()};
  topic.destination_partitions =
      assessment::listed(clusters.destination.metadata(), topic.destination_name).partitions();
  topic.id = source.id;
  const auto ends = co_await clusters.source.offsets(name, topic.partitions, kafka::OffsetSpec::high_watermark);
  co_return co_await lacks_later_records(clusters, topic, promotion, ends);
}

}  // namespace

Async<std::vector<SelectedTopic>> CommandTopics::list() {
  if (is_moving_awaited_) co_await clusters_.source.refresh_metadata();
  std::vector<SelectedTopic> topics;
  for (const auto& [name, topic] : clusters_.source.metadata().topics) {
    if (moving_.contains(name) ? !is_moving_awaited_ : !list_.contains(name)) continue;
    const auto copy = clusters_.config.topic_prefix + name;
    const auto& record = readable_record(clusters_.records.all(), copy);
    if (record && !record->is_copied()) continue;
    topics.push_back({.name = name, .destination_name = copy, .partitions = topic.partitions(), .id = topic.id});
    others_[name] =
        record ? std::make_shared<TopicSettings>(TopicSettings{record->source_topic_id, record->destination_topic_id})
               : nullptr;
  }
  co_return topics;
}

AwaitedTopics::Topic CommandTopics::find(const std::string& name) const {
  return {.settings = (moving_.contains(name) ? moving_ : others_).at(name)};
}

// An application commits its input only with or after its output, so records of open transactions are no such output.
Async<bool> CommandTopics::may_have_output(TopicPartition partition, std::int64_t offset) {
  kafka::FetchRequest request{.offset = offset, .mode = kafka::FetchMode::uncommitted};
  const auto permit = co_await clusters_.lookup_memory().acquire(static_cast<std::size_t>(request.size_max));
  try {
    for (auto end = INT64_MAX; request.offset < end;) {
      auto fetched = co_await clusters_.source.read(partition, request);
      end = std::min(end, fetched.high_watermark);
      const auto from = request.offset;
      for (auto batch = codec::take_batch(fetched.records); !batch.empty();
           batch = codec::take_batch(fetched.records)) {
        if (batch.size() < sizeof(codec::RecordBatchHeader)) co_return true;
        const auto header = codec::load<codec::RecordBatchHeader>(batch);
        if (header.magic != 2 || !header.is_transactional() || header.is_control()) co_return true;
        request.offset = header.last_offset() + 1;
      }
      if (request.offset <= from || fetched.last_stable_offset != offset) co_return true;
    }
  } catch (const std::runtime_error&) {
    co_return true;
  }
  co_return false;
}

// A copy that only lags can still catch up, so it is overtaken instead.
Async<Gaps> CommandTopics::check_unawaited() {
  for (const auto& [name, topic] : list_) {
    const auto copy = clusters_.config.topic_prefix + name;
    const auto& record = readable_record(clusters_.records.all(), copy);
    const bool is_promoted = record && record->is_promoted();
    if (moving_.contains(name)) continue;
    bool is_lacking =
        topic.is_lacking() && (is_promoted || topic.has_diverged || topic.state == ListEntry::State::hidden ||
                               topic.state == ListEntry::State::refused);
    // Without a running mirror, nobody has listed what a source without a fence has got since.
    if (!is_lacking && is_promoted && record->is_sealed() && !record->unfenced) {
      is_lacking = co_await has_grown_at_source(clusters_, name, *record);
    }
    if (is_lacking) unawaited_.insert(name);
  }
  require_all_awaited();
  co_return Gaps();
}

void CommandTopics::require_all_awaited() const {
  if (unawaited_.empty()) return;
  throw FatalError("the destination lacks records of " + list_of(unawaited_) +
                   " that the mirror does not copy, so a group that writes there would skip their input. `mirrorpid "
                   "status` for those topics says what to do. If no group writes there, exclude them from the mirror");
}

}  // namespace proxy::cutover
