#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy::assessment {

using State = TopicRecord::State;
using Phase = TopicRecord::Phase;

Standing standing_of(const Facts& facts, const TopicFacts& topic) {
  using enum Standing;
  const auto &record = topic.destination.record, &back = topic.source.record;
  if (topic.has_unreadable_record) return unreadable;
  if (record && record->phase() == Phase::reversing) return reversing;
  const bool is_copied_back = back && !back->is_promoted() && back->source_cluster_id == facts.destination.id;
  if (!record) {
    if (topic.stored && topic.destination.permissions.is_hidden) return hidden;
    if (record_for_mirror(topic.stored, topic.topic, facts.source.id)) return promoted_deleted;
    if (is_copied_back && back->is_copied() && back->source_topic == topic.topic.destination_name) return original;
  }
  const MirrorTarget target{facts.destination.id, topic.stored, topic.destination.config};
  const bool is_of_source = record && (record->source_cluster_id == facts.source.id || !record->is_synced());
  const bool is_judged =
      !topic.destination.exists() || (facts.uses_source() && facts.request.purpose != Purpose::reverse);
  if (is_judged && !is_of_source && !is_fenced(topic.destination.config) &&
      returns_to(target, facts.request.config, topic.topic, back))
    return returning;
  if (!record && !topic.destination.exists()) return missing;
  if (record && record->is_promoted() && is_superseded(*record, back)) return promoted_back;
  if (is_fenced(topic.destination.config)) return former_source;
  if (!record) return unrecorded;
  if (record->is_promoted())
    return is_copied_back || (record->is_reversed && !facts.has_source()) ? copied_back : promoted;
  if (!facts.has_source()) return copy;
  if (record->source_cluster_id != facts.source.id || record->source_topic != topic.topic.name) return foreign_copy;
  return topic.source.exists() ? copy : orphan;
}

bool is_copyable(Standing standing) {
  using enum Standing;
  return standing == missing || standing == unrecorded || standing == foreign_copy || standing == copy;
}

std::string state_name(const Facts& facts, const TopicFacts& topic) {
  const auto standing = standing_of(facts, topic);
  const auto& record = topic.destination.record;
  if (standing == Standing::former_source && (!record || record->is_copied())) return "fenced";
  if (topic.has_divergence() || (standing == Standing::foreign_copy && !topic.source.exists())) return "diverged";
  if (!record || (standing == Standing::foreign_copy && record->is_synced()))
    return topic.destination.exists() || topic.has_unreadable_record ? "unrecorded" : "missing";
  const auto is_blocked = [&](const PartitionFacts& one) {
    const bool is_known = one.progress != PartitionFacts::Progress::unknown;
    return !one.report.problem.empty() &&
           (is_known ? one.progress == PartitionFacts::Progress::behind && topic.may_be_running : !one.source_end);
  };
  if (record->state == State::mirroring && std::ranges::any_of(topic.partitions, is_blocked)) return "blocked";
  return record->is_released && record->state == State::promoted ? "released" : std::string(to_string(record->state));
}

std::set<std::string> source_clusters(const config::Mirror& config, const std::string& source_id,
                                      const std::vector<TopicRecord>& copies) {
  std::set<std::string> known, possible;
  for (const auto& record : copies) {
    if (record.source_cluster_id == source_id || is_recorded_by(config, record)) known.insert(record.source_cluster_id);
    if (!config.is_from_file() || record.mirror.name.empty()) possible.insert(record.source_cluster_id);
  }
  return known.empty() ? possible : known;
}

std::vector<std::int32_t> unavailable_partitions(const Facts& facts, const TopicSide& destination) {
  auto min_in_sync = number_of(destination.config, min_in_sync_key, 1);
  // The mirror need not be allowed to describe its own topics. They have the default, which the copies show.
  if (destination.config.values.empty())
    for (const auto& other : facts.topics)
      if (!other.destination.config.overrides.contains(min_in_sync_key))
        min_in_sync = std::max(min_in_sync, number_of(other.destination.config, min_in_sync_key, 1));
  return proxy::unavailable_partitions(destination.metadata, facts.destination.brokers, min_in_sync);
}

bool is_recreated(const TopicFacts& topic) {
  const auto id = topic.source.record->source_topic_id;
  return id != topic.topic.destination_id && id != mapping::TopicId();
}

std::optional<TopicRecord> inherited_promotion(const Facts& facts, const TopicFacts& topic) {
  auto promotion = topic.stored_at_source;
  if (!promotion || !promotion->is_promoted() || promotion->source_cluster_id != facts.destination.id ||
      is_fenced(topic.source.config))
    return std::nullopt;
  // The record outlives a later failback, which only the destination's record shows.
  const auto& other = topic.stored;
  if (other && other->is_promoted() && (other->source_topic_id == topic.topic.id || !is_superseded(*other, promotion)))
    return std::nullopt;
  const bool is_former_source = promotion->source_topic_id == topic.topic.destination_id;
  const bool was_reversed = other && !other->is_promoted() && other->source_cluster_id == facts.source.id;
  if (topic.destination.exists() && !is_former_source && !was_reversed) return std::nullopt;
  promotion->state = State::promoted;  // nothing is left to finish on a deleted topic
  promotion->cutover.offsets.clear();
  promotion->promoted_starts.clear();
  promotion->start_offsets.clear();
  promotion->history_ends.clear();
  promotion->unrestored.reset();
  return promotion;
}

bool has_deleted_log(const TopicFacts& topic) {
  const auto &promoted = topic.source.record, &record = topic.destination.record;
  if (promoted->destination_topic_id == topic.topic.id) return false;
  return record ? !record->is_copied() || record->source_topic_id != topic.topic.id : !is_recreated(topic);
}

std::optional<Obstacle> reversal_obstacle(const Facts& facts, const TopicFacts& topic) {
  const auto &promoted = topic.source.record, &record = topic.destination.record;
  if (topic.has_unreadable_record)
    return Obstacle{"its record is damaged or from a later release", "Upgrade mirrorpid"};
  if (topic.destination.permissions.is_hidden && promoted)
    return Obstacle{"it may not be described at the destination", "Grant Describe, or exclude it"};
  // A mirror copies a topic that was created since the promotion.
  if (!topic.destination.exists() && (!promoted || promoted->is_copied())) return std::nullopt;
  if (!promoted || !promoted->is_promoted())
    return Obstacle{"it was not promoted to this command's source", facts.remedy(remedies::check_direction)};
  if (promoted->is_released)
    return Obstacle{"it was released, so the destination still has the live topic", "Exclude it"};
  if (promoted->state == State::committed)
    return Obstacle{"its promotion is unfinished", facts.remedy(remedies::repeat_promotion)};
  if (promoted->source_topic != topic.topic.name) return Obstacle{prefix_obstacle};
  // A topic that was recreated at the destination after a failback has only the deleted one's record to show that.
  if (is_superseded(*promoted, topic.destination.exists() && is_recreated(topic) ? topic.stored : record))
    return Obstacle{"it has since been promoted to the destination",
                    facts.request.config.origin == config::Origin::mirrors
                        ? "Name the topics of one direction, as in `reverse TOPIC --config FILE`"
                        : facts.remedy(remedies::reverse_from_live)};
  const bool is_outdated_copy = record && record->state == State::mirroring &&
                                record->source_cluster_id == facts.source.id && has_deleted_log(topic);
  if (record && record->is_copied() && record->source_topic_id != topic.topic.id && !is_outdated_copy)
    return Obstacle{"at the destination it is the copy of another topic", "Promote it there first"};
  // A new cluster may take the place of the old source, but nothing is deleted in one that --to names by mistake.
  const auto has_records = [](const PartitionFacts& one) { return one.destination_end != 0; };
  const bool is_ours = record && record->source_topic_id == topic.topic.id;
  if (promoted->source_cluster_id != facts.destination.id && !is_ours && topic.destination.exists() &&
      std::ranges::any_of(topic.partitions, has_records))
    return Obstacle{"it was promoted from cluster " + promoted->source_cluster_id + ", and cluster " +
                        facts.destination.id + " has other records under its name",
                    facts.remedy(remedies::check_destination)};
  if (record && record->state == State::recopying && !facts.request.recopies)
    return Obstacle{"it is being recopied", "Repeat the command with --recopy"};
  const auto owner = fence_owner_in(topic.destination.config);
  const bool has_fenced = promoted->unfenced || (record && record->phase() == Phase::reversing);
  if ((!owner.empty() && owner != fence_owner(facts.source.id, topic.topic.name)) ||
      (is_fenced(topic.destination.config) && !has_fenced))
    return Obstacle{"it is fenced at the destination by a promotion to another cluster",
                    "If that is unfinished, cancel it. "
                    "Otherwise reverse from that cluster, or lift the fence by hand and start a mirror that names the "
                    "topic: see \"The fence\" in "
                    "the manual"};
  return std::nullopt;
}

ReversalNeed reversal_need(const Facts& facts, const TopicFacts& topic) {
  using enum ReversalNeed;
  const auto &promoted = topic.source.record, &record = topic.destination.record;
  if (reversal_obstacle(facts, topic)) return refused;
  if (!promoted || !promoted->is_promoted()) return nothing;
  if (record && record->state == State::recopying) return deletion;
  if (!topic.destination.exists()) return filling;
  if (!record || !record->is_copied() || has_deleted_log(topic) ||
      (record->state == State::mirroring && topic.has_divergence()))
    return comparison;
  // Joining the group again would only disturb a mirror that has caught up.
  const auto is_level = [](const PartitionFacts& one) { return one.progress != PartitionFacts::Progress::behind; };
  const bool is_filled = record->phase() != Phase::first_copy && std::ranges::all_of(topic.partitions, is_level);
  return is_recreated(topic) && facts.request.recopies && !is_filled ? filling : nothing;
}

}  // namespace proxy::assessment
