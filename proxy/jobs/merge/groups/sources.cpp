#include "proxy/jobs/merge/groups/sources.hpp"
#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/jobs/merge/inspect/verify/verify.hpp"

namespace proxy::group_move {
namespace {

// A source's earlier positions can be stored under its former ids, and under its topic's name from before a move.
bool has_position_key(const Source& source, const PositionKey& key) {
  auto& clusters = *source.clusters;
  const auto& topic = key.source.topic;
  // Kafka deletes a group's offsets with their topic, so the group could not have read on there either.
  if (key.source_id == clusters.source_id && clusters.destination_of(topic) == key.destination &&
      (source.deleted_topics.contains(topic) ||
       std::ranges::contains(source.selection.topics, topic, &SelectedTopic::name)))
    return true;
  return std::ranges::any_of(source.partitions, [&](const auto& entry) {
    const auto& first = entry.second.front();
    if (first.to.topic != key.destination || !first.choice.source_ids.contains(key.source_id)) return false;
    const auto former = former_source_of(first.route(clusters));
    if (former && former->name == topic && former->source_id == key.source_id) return true;
    // Only the commit tells a former id from that of a cloned site, which has the same topic id.
    const auto& known = first.choice.replaced ? first.choice.replaced : first.choice.position;
    return entry.first == topic && known && known->commit.details &&
           std::ranges::contains(known->commit.details->former_ids, key.source_id);
  });
}

// Whether the positions are for a deleted topic of the hub's name. A mirror's copy has another id too, but the records.
bool is_for_deleted_topic(const MergeClusters& clusters, const PositionKey& key) {
  const auto& topics = clusters.destination.metadata().topics;
  if (!topics.contains(key.destination)) return false;
  const auto id = topics.at(key.destination).id;
  if (clusters.destination_moves.record_of(key.destination, id)) return false;
  try {
    return std::ranges::none_of(clusters.positions.of_topic(key),
                                [&](const auto& entry) { return entry.second.destination_id == id; });
  } catch (const BlockedError&) {
    return false;  // a newer release has stored them
  }
}

// Why the records would be sought in the wrong place, or empty.
std::string route_problem(const inspect::SurveyedPartition& partition) {
  if (!partition.has_destination)
    return fmt::format("the destination lacks or hides {}: check `into`, `partitions` and the ACLs, and run the merge",
                       to_string(partition.to));
  if (const auto* details = partition.details(); details != nullptr && details->partition != partition.to.partition)
    return fmt::format(
        "the merge sends partition {} to partition {}, not to {}: give this command the merge's `partitions`",
        partition.from.partition, details->partition, partition.to.partition);
  return "";
}

}  // namespace

Async<Source> open_source(NamedMerge merge) {
  Source source;
  source.clusters = co_await inspect::open_clusters(merge.config, merge.source, merge.destination);
  source.selection = select_topics(merge.config, "", merge.source.metadata(), {});
  co_await inspect::require_own_source_id(*source.clusters, source.selection);
  UnlistedTopics unlisted(*source.clusters, kafka::AdminMode::validate_only);
  co_await unlisted.review(source.selection);
  for (const auto& finding : unlisted.findings())
    if (!finding.is(merge_found::topic_deleted)) throw BlockedError(finding.text());
  source.deleted_topics = unlisted.names();
  // A pattern may wait for future topics, whereas a name is misspelt or hidden.
  std::erase_if(source.selection.unmatched, [&](const std::string& pattern) {
    const auto name = config::as_topic_name(pattern);
    return !name || matches(merge.config.exclude, *name);
  });
  if (!source.selection.unmatched.empty()) throw BlockedError(source.selection.unmatched_message());
  co_return source;
}

Async<> survey_source(Source& source, std::set<std::string> topics) {
  auto selection = source.selection;
  std::erase_if(selection.topics, [&](const SelectedTopic& one) { return !topics.contains(one.name); });
  inspect::TopicList list;
  const auto partitions = co_await survey(*source.clusters, selection, list, inspect::NewTopics::awaited);
  source.partitions.clear();
  source.failures.clear();
  for (const auto& topic : list.left_out)
    source.failures[topic] = "the merge leaves it out, so leave it out here with --exclude";
  for (const auto& finding : list.findings.all())
    for (const auto& topic : finding.subjects) source.failures[topic] = finding.message;
  for (const auto& partition : partitions)
    if (const auto problem = route_problem(partition); !problem.empty())
      source.failures.try_emplace(partition.from.topic, problem);
  for (const auto& partition : partitions)
    if (!source.failures.contains(partition.from.topic)) source.partitions[partition.from.topic].push_back(partition);
}

Marks usable_marks(const inspect::SurveyedPartition& partition) {
  const auto* details = partition.details();
  if (details == nullptr) return {};
  auto marks = details->marks.all();
  std::erase_if(marks, [&](const Mark& mark) { return mark.position > partition.position(); });
  return Marks(marks);
}

bool may_have_deleted(const inspect::SurveyedPartition& partition, std::int64_t offset, std::int64_t log_start) {
  if (offset >= log_start) return false;
  if (!partition.is_committed() || partition.position() < log_start) return true;
  const auto& details = *partition.details();
  return details.last.offset < 0 || offset <= details.last.offset || details.loss.offsets > 0 ||
         details.marks.empty() || offset < details.marks.oldest().position;
}

std::vector<std::string> unnamed_sources(const std::vector<Source>& sources, const std::string& hub_topic) {
  const auto& clusters = *sources.front().clusters;
  const auto& positions = clusters.positions;
  const auto unknown = [&](const std::string& reason) {
    return std::vector{fmt::format("it is unknown which sources {} has: {}", hub_topic, reason)};
  };
  if (!positions.refusal().empty()) return unknown(positions.refusal());
  const auto ids = positions.source_ids(hub_topic);
  if (ids.empty()) return unknown(fmt::format("no merge has stored a position for it in {}", positions_topic_name));
  std::vector<std::string> reasons;
  for (const auto& id : ids) {
    for (const auto& key : positions.topics_of(id, hub_topic))
      if (std::ranges::none_of(sources, [&](const Source& source) { return has_position_key(source, key); }) &&
          !is_for_deleted_topic(clusters, key))
        reasons.push_back(fmt::format("{} also has records from {} of source {}, which this command does not name. {}",
                                      hub_topic, key.source.topic, id,
                                      ids.size() == 1 && id != clusters.source_id
                                          ? "If that is this source, give it that " + clusters.setting("source_id")
                                          : "Use --config with all merges into that topic, and without --merge"));
  }
  return reasons;
}

}  // namespace proxy::group_move
