#include "proxy/jobs/merge/topics/renaming.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"

namespace proxy {
namespace {

Async<RenamingFacts::Feed> feed_of(MergeClusters& clusters, SelectedTopic topic) {
  using Feed = RenamingFacts::Feed;
  const auto& listed = clusters.source.metadata().topics;
  if (const auto positions = listed.find(positions_topic_name);
      positions == listed.end() || positions->second.partitions() == 0)
    co_return Feed::none;
  co_await clusters.source_positions.refresh();
  const auto feeding = clusters.source_positions.sources_of(topic.name, topic.id);
  if (feeding.empty()) co_return Feed::none;
  auto feed = Feed::renamed_from_destination;
  for (const auto& [key, position] : feeding) {
    const auto& name = key.source.topic;
    if (!clusters.is_from_destination(key, position)) co_return Feed::others;
    if (name == topic.name || !topic.name.contains(name)) feed = Feed::only_destination;
  }
  co_return feed;
}

Async<bool> has_had_records(kafka::Client& source, SelectedTopic topic) {
  const auto ends = co_await source.offsets(topic.name, topic.partitions, kafka::OffsetSpec::high_watermark);
  co_return std::ranges::any_of(ends, [](std::int64_t end) { return end > 0; });
}

}  // namespace

Renaming judge_renaming(const RenamingFacts& facts) {
  using Feed = RenamingFacts::Feed;
  const bool is_merged = facts.is_created_by_merge || facts.feed != Feed::none;
  if ((facts.has_own_text && (is_merged || facts.starts_latest)) || facts.feed == Feed::renamed_from_destination ||
      (facts.is_created_by_merge && facts.feed == Feed::only_destination))
    return Renaming::returning;
  const bool is_suspect = (facts.has_own_text || facts.is_created_by_merge) && !facts.starts_latest;
  return is_suspect && facts.feed == Feed::none && !facts.has_had_records ? Renaming::too_early : Renaming::allowed;
}

// The offsets are read before the positions, which then show the merge of any record.
Async<Renaming> judge_renaming(MergeClusters& clusters, SelectedTopic topic, kafka::TopicConfig config) {
  if (!clusters.renaming || clusters.names_literally(topic.name)) co_return Renaming::allowed;
  RenamingFacts facts{clusters.renaming->may_have_made(topic.name),
                      is_created_by_merge(config),
                      {},
                      false,
                      clusters.config.start.kind == config::Start::Kind::latest};
  if (facts.has_own_text || facts.is_created_by_merge)
    facts.has_had_records = co_await has_had_records(clusters.source, topic);
  facts.feed = co_await feed_of(clusters, topic);
  if (judge_renaming(facts) == Renaming::allowed) co_return Renaming::allowed;
  co_await clusters.positions.refresh();
  const PositionKey first{clusters.destination_of(topic.name), clusters.source_id, {topic.name, 0}};
  co_return clusters.positions.find(first) ? Renaming::allowed : judge_renaming(facts);
}

Finding returning_topics(const MergeClusters& clusters, Finding::Subjects topics) {
  return {
      &merge_found::topic_left_out, Severity::warning, std::move(topics),
      fmt::format("left out as another merge's copy, which {} could copy around in a circle under ever longer names",
                  clusters.config.into),
      fmt::format(
          "Add the copies to {}. To merge what applications write to one, name it literally, and set {} to skip",
          clusters.setting("exclude"), clusters.setting("chained"))};
}

}  // namespace proxy
