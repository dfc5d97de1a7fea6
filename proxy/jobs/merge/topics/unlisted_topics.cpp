#include "proxy/jobs/merge/topics/unlisted_topics.hpp"

#include <ranges>

#include "proxy/jobs/merge/model/verdict.hpp"
#include "proxy/jobs/merge/topics/topic_findings.hpp"

namespace proxy {
namespace {

// The cache also has the missing topics that were requested by name.
bool is_listed(const kafka::Metadata& cluster, const std::string& topic) {
  return cluster.topic(topic).partitions() > 0;
}

enum class Presence { listed, deleted, hidden };

Async<Presence> presence_of(kafka::Client& source, std::string topic) {
  try {
    co_await source.topic(topic, kafka::Freshness::refreshed);
  } catch (const kafka::Error& error) {
    if (error.is_authorization_failure()) co_return Presence::hidden;
    if (error.code() == kafka::Code::unknown_topic_or_partition) co_return Presence::deleted;
    throw;
  }
  co_return Presence::listed;
}

std::string how_to_retire(const MergeClusters& clusters, const std::string& topic) {
  return clusters.names_literally(topic) ? "take it out of the merge's topics"
                                         : "add it to " + clusters.setting("exclude");
}

// A topic whose ACLs were deleted with it looks the same. So one of a pattern that no instance of 0.7 or later has
// merged may have been gone for long, and is only a warning.
Finding hidden_topic(const MergeClusters& clusters, const std::string& topic,
                     const PositionStore::Positions& positions) {
  const bool was_seen =
      std::ranges::any_of(positions, [](const auto& entry) { return entry.second.backlog.has_value(); });
  return {
      &merge_found::topic_unreadable,
      was_seen || clusters.names_literally(topic) ? Severity::problem : Severity::warning,
      {topic},
      "the topic has a position, but the source no longer lets this user describe it, so its records are not merged",
      "Grant Read and DescribeConfigs on it again. If it was deleted with its ACLs, or is no longer needed, " +
          how_to_retire(clusters, topic)};
}

std::int64_t lost_offsets(const MergeClusters& clusters, const PositionStore::Positions& positions) {
  std::int64_t sum = 0;
  for (const auto& [key, position] : positions) sum += loss_with_topic(clusters, key.source, position).offsets;
  return sum;
}

}  // namespace

Async<> UnlistedTopics::list_source() {
  const auto earlier_outage = std::exchange(unread_since_, unread_since_.value_or(listed_at_));
  const auto began_at = clusters_.scheduler.now();
  co_await clusters_.source.refresh_metadata();
  // A request over a silent link can also succeed when that returns.
  if (clusters_.scheduler.now() < began_at + std::chrono::seconds(5)) unread_since_ = earlier_outage;
  listed_at_ = clusters_.scheduler.timestamp();
}

// The new topic's first partition reports it, because its position replaces those of the deleted topic.
void UnlistedTopics::note_recreated_topics(const Selection& selection) {
  for (const auto& topic : selection.topics)
    if (const auto stored =
            clusters_.positions.find({clusters_.destination_of(topic.name), clusters_.source_id, {topic.name, 0}});
        stored && !stored->deleted_at && stored->source_topic_id() != topic.id &&
        !clusters_.source_moves.record_of(topic.name, topic.id))
      clusters_.recreated_unread[topic.name] = *unread_since_;
}

Async<> UnlistedTopics::review(Selection& selection) {
  const auto& config = clusters_.config;
  std::vector<std::string> candidates, excluded;
  for (const auto& key : clusters_.positions.topics_of(clusters_.source_id)) {
    const auto& topic = key.source.topic;
    if (is_listed(clusters_.source.metadata(), topic))
      long_gone_.erase(topic);
    else if (key.destination == clusters_.destination_of(topic) && matches(config.topics, topic))
      (matches(config.exclude, topic, true) ? excluded : candidates).push_back(topic);
  }
  std::vector<Finding> found;
  std::vector<Async<bool>> pending;
  pending.reserve(candidates.size());
  for (const auto& topic : candidates) pending.push_back(judge(topic, found));
  const auto are_unlisted = co_await gather(std::move(pending));
  if (unread_since_ && mode_ == kafka::AdminMode::apply) note_recreated_topics(selection);
  unread_since_.reset();
  names_.clear();
  for (const auto& [name, is_unlisted] : std::views::zip(candidates, are_unlisted))
    if (is_unlisted) names_.insert(name);
  TopicFindings(mode_).publish(findings_, std::move(found));
  if (selection.topics.empty() && names_.empty() && excluded.empty()) co_return;
  std::erase_if(selection.unmatched, [&](const std::string& pattern) {
    const auto is_match = [&](const std::string& topic) { return matches({pattern}, topic); };
    return std::ranges::any_of(names_, is_match) || std::ranges::any_of(excluded, is_match);
  });
}

// Without those of partitions that are merged from another cluster now, and of another cluster with this source's id.
PositionStore::Positions UnlistedTopics::positions_of(const std::string& topic) const {
  const auto& source = clusters_.source.metadata();
  const auto claim = clusters_.positions.claim(clusters_.source_id);
  const bool is_others_id = claim && kinship(claim->cluster, source) == Kinship::other;
  auto positions = clusters_.positions.of_topic({clusters_.destination_of(topic), clusters_.source_id, {topic, 0}});
  std::erase_if(positions, [&](const auto& entry) {
    const auto details = parse_commit(entry.second.commit).details.value_or(CommitDetails());
    const auto departure = clusters_.positions.departure(entry.first);
    return (departure && departure->serial > details.serial) ||
           (is_others_id && is_from_other_brokers(details.broker, source));
  });
  return positions;
}

Async<bool> UnlistedTopics::judge(std::string topic, std::vector<Finding>& found) {
  if (long_gone_.contains(topic)) co_return true;
  try {
    auto positions = positions_of(topic);
    if (positions.empty()) co_return false;
    const auto is_undated = [](const auto& entry) { return !entry.second.deleted_at; };
    const bool is_named = clusters_.names_literally(topic);
    if (is_named || std::ranges::any_of(positions, is_undated)) {
      auto presence = co_await presence_of(clusters_.source, topic);
      // A ZooKeeper broker that has just started knows no topics yet, and the partitions' owners may have caught up
      // since their last checkpoint.
      if (presence == Presence::deleted && !names_.contains(topic) && std::ranges::any_of(positions, is_undated)) {
        co_await clusters_.scheduler.sleep_until(clusters_.scheduler.next_tick(checkpoint_interval) +
                                                 checkpoint_interval / 2);
        co_await clusters_.positions.refresh();
        positions = positions_of(topic);
        presence = co_await presence_of(clusters_.source, topic);
      }
      if (presence == Presence::hidden) found.push_back(hidden_topic(clusters_, topic, positions));
      if (presence != Presence::deleted) co_return presence == Presence::hidden;
    }
    if (mode_ == kafka::AdminMode::apply) {
      co_await store_deletion(positions);
      positions = positions_of(topic);
    }
    const auto unread_since = positions.empty() ? std::nullopt : positions.begin()->second.unread_since;
    const auto now = clusters_.scheduler.timestamp();
    const auto is_old = [&](const auto& entry) { return reported_until(entry.second.deleted_at.value_or(now)) <= now; };
    if (const auto lost = lost_offsets(clusters_, positions); lost > 0) {
      found.push_back({&merge_found::records_deleted,
                       Severity::problem,
                       {topic},
                       deleted_topic_text(lost),
                       "This is reported for a day after the merge has noticed it. To end that sooner, " +
                           how_to_retire(clusters_, topic)});
    } else if (unread_since && !std::ranges::all_of(positions, is_old)) {
      found.push_back(deletion_during_outage(merge_found::topic_deleted, *unread_since));
      found.back().subjects = {topic};
    } else if (is_named) {
      found.push_back({&merge_found::topic_deleted,
                       Severity::warning,
                       {topic},
                       "the source has deleted the topic. All records that the merge had seen were merged",
                       "Unless it will be created again, " + how_to_retire(clusters_, topic)});
    } else if (std::ranges::all_of(positions, is_old)) {
      long_gone_.insert(topic);
      for (const auto& entry : positions) clusters_.backlogs.erase(entry.first.source);
    }
  } catch (const BlockedError& error) {
    found.push_back({&merge_found::blocked, Severity::problem, {topic}, error.what()});
  }
  co_return true;
}

Async<> UnlistedTopics::note_backlog(SelectedTopic topic) {
  std::map<TopicPartition, std::pair<std::int64_t, Async<std::int64_t>>> pending;
  for (const auto& [key, position] : positions_of(topic.name))
    if (position.source_topic_id() == topic.id)
      pending[key.source] = {position.commit.offset,
                             clusters_.source.offset(key.source, kafka::OffsetSpec::high_watermark)};
  for (auto& entry : pending) {
    const auto end = co_await entry.second.second;
    clusters_.backlogs[entry.first] = {topic.id, {entry.second.first, end}};
  }
}

Async<> UnlistedTopics::store_deletion(PositionStore::Positions positions) {
  std::vector<Async<>> writes;
  for (auto& entry : positions) {
    auto& position = entry.second;
    const auto backlog = last_backlog(clusters_, entry.first.source, position);
    if (position.deleted_at && backlog == position.backlog) continue;
    position.backlog = backlog;
    if (!position.deleted_at) position.unread_since = unread_since_;
    position.deleted_at = position.deleted_at.value_or(clusters_.scheduler.timestamp());
    writes.push_back(clusters_.positions.put(entry.first, serialize(position)));
  }
  if (writes.empty()) co_return;
  for (auto& write : writes) co_await write;
  co_await clusters_.positions.refresh();
}

}  // namespace proxy
