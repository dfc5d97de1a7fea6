#include "proxy/jobs/mirror/sync/record_keeper.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/sync/backfill.hpp"
#include "proxy/jobs/mirror/sync/first_copy.hpp"
#include "proxy/jobs/mirror/sync/late_start.hpp"
#include "proxy/jobs/mirror/sync/ownership.hpp"

namespace proxy {
namespace {

using kafka::OffsetSpec;

// A failover cannot ask the source about them.
void note_selection_problems(TopicRecord::MirrorOptions& options, const admission::Admission& admission) {
  options.has_hidden_groups = admission.may_miss_groups();
  options.blind_patterns = admission.blind_patterns();
}

// A one-off run with fewer options must not make a later promotion skip groups or ACLs.
void add_options(TopicRecord::MirrorOptions& options, const MirrorClusters& clusters, const std::string& topic) {
  if (clusters.is_service) options = {};
  options.add(clusters.options(topic));
}

// An offline partition must not keep the others from starting.
Async<std::int64_t> unless_offline(Async<std::int64_t> offset, std::int64_t otherwise) {
  try {
    co_return co_await offset;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::leader_not_available) throw;
    co_return otherwise;
  }
}

// 0 for an offline partition.
Async<std::vector<std::int64_t>> source_offsets(kafka::Client& source, const SelectedTopic& topic, OffsetSpec spec) {
  std::vector<Async<std::int64_t>> offsets;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.partitions; ++partition.partition)
    offsets.push_back(unless_offline(source.offset(partition, spec), 0));
  return gather(std::move(offsets));
}

// Whether a copy with these ends has offsets that its source lacks.
Async<bool> has_records_before(kafka::Client& destination, const SelectedTopic& topic,
                               const std::vector<std::int64_t>& ends, const std::vector<std::int64_t>& source_starts) {
  std::vector<Async<std::int64_t>> pending;
  for (TopicPartition copy{topic.destination_name, 0}; copy.partition < std::ssize(ends); ++copy.partition)
    pending.push_back(unless_offline(destination.offset(copy, OffsetSpec::log_start), 0));
  const auto starts = co_await gather(std::move(pending));
  for (std::size_t i = 0; i < ends.size(); ++i)
    if (starts[i] < std::min(ends[i], source_starts[i])) co_return true;
  co_return false;
}

// For a copy that gets another source. If it followed that log start, the next deletion there would also take the
// history that only the copy has, so the operator has to ask for that.
void inherit_deletion_options(TopicRecord& record, const TopicRecord& earlier, bool has_history) {
  record.log_start_delay = earlier.log_start_delay;
  if (record.follow_log_start) return;
  if (!earlier.follows_log_start())
    record.follow_log_start = earlier.follow_log_start;
  else if (!has_history)
    record.follow_log_start = true;
}

}  // namespace

bool RecordKeeper::has_changed() const {
  const auto found = records_.all().find(topic_.destination_name);
  return found == records_.all().end() ? seen_record_.has_value() : found->second != seen_record_;
}

kafka::SendGuard RecordKeeper::guard() const {
  return [this, holds = records_.guard(topic_.destination_name)] { return holds() && !has_changed(); };
}

Async<std::optional<TopicRecord>> RecordKeeper::load() {
  co_await records_.refresh();
  seen_record_.reset();  // stays so if the record is not understood
  seen_record_ = records_.find(topic_.destination_name);
  co_return record_for_mirror(seen_record_, topic_, clusters_.source.metadata().cluster_id);
}

Async<bool> RecordKeeper::store(const TopicRecord& record) {
  // The record that is replaced may be about a newer topic than the last listing showed.
  if (seen_record_ && seen_record_->destination_topic_id != record.destination_topic_id) {
    const auto current = co_await clusters_.destination.topic(topic_.destination_name, kafka::Freshness::refreshed);
    if (current.id != record.destination_topic_id) throw RetriableError("the destination topic was recreated");
  }
  const auto stored = co_await records_.replace(topic_.destination_name, seen_record_, record);
  if (stored == TopicRecords::Stored::outdated) throw OutdatedRecord();
  if (stored == TopicRecords::Stored::yes) seen_record_ = record;
  co_return stored == TopicRecords::Stored::yes;
}

Async<> RecordKeeper::begin(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record,
                            kafka::TopicConfig& destination, bool existed_before) {
  if (!seen_record_ || seen_record_->phase() != TopicRecord::Phase::reversing)
    for (const auto& line : describe_replaced_retention(source, destination))
      clusters_.warn(fmt::format("topic {}: {}. {}", topic_.name, line, keep_longer_remedy));
  // The cautious assumptions: a missing beginning is reported as lost, and the destination has records.
  auto starts = source_offsets(clusters_.source, topic_, OffsetSpec::log_start);
  auto source_ends = source_offsets(clusters_.source, topic_, OffsetSpec::high_watermark);
  std::vector<Async<std::int64_t>> ends;
  for (TopicPartition copy{topic_.destination_name, 0};
       copy.partition < std::min(topic_.partitions, topic_.destination_partitions); ++copy.partition)
    ends.push_back(unless_offline(clusters_.destination.offset(copy, OffsetSpec::high_watermark), 1));
  TopicRecord record{clusters_.source.metadata().cluster_id, topic_.name, topic_.id, topic_.destination_id};
  record.follow_log_start = clusters_.config.follow_log_start;
  add_options(record.mirror, clusters_, topic_.name);
  // The applications' ACLs of a former source stay suspended, also when it is recreated or gets another source.
  if (seen_record_ &&
      (seen_record_->source_topic_id == topic_.id || seen_record_->destination_topic_id == topic_.destination_id))
    record.generation = seen_record_->generation;
  if (source_record && source_record->is_promoted()) record.generation = source_record->generation + 1;
  note_lineage(record, {clusters_.destination.metadata().cluster_id, topic_.destination_name}, source_record);
  record.source_steps = clusters_.source_steps(topic_);
  const auto source_starts = co_await starts;
  record.initial_offsets = source_starts;
  record.first_ends = co_await source_ends;
  const auto copied = co_await gather(std::move(ends));
  for (std::size_t i = 0; i < copied.size(); ++i) {
    if (copied[i] == 0) continue;
    record.is_adopted = true;
    record.initial_offsets[i] = 0;
  }
  if (record.is_adopted)
    plan_adoption(record, source_record, source_starts);
  else
    co_await plan_start(record, source, source_record);
  if (record.is_adopted && seen_record_ && seen_record_->destination_topic_id == topic_.destination_id) {
    const bool has_history = co_await has_records_before(clusters_.destination, topic_, copied, source_starts);
    inherit_deletion_options(record, *seen_record_, has_history);
  }
  while (!record.initial_offsets.empty() && record.initial_offsets.back() == 0) record.initial_offsets.pop_back();
  record.log_start_delay = clusters_.config.log_start_delay.value_or(record.log_start_delay);
  note_selection_problems(record.mirror, clusters_.admission);
  if (!record.is_adopted) record.began_at = clusters_.scheduler.timestamp();
  if (existed_before && !record.is_adopted && !clusters_.accepts(topic_in_use, topic_.name)) {
    const auto subscribers = co_await clusters_.subscribers_of(topic_.destination_name);
    if (subscribers == Subscribers::some)
      throw FatalError(with_offer(fmt::format("{}. {}", in_use_reason, in_use_remedy), in_use_offer,
                                  accept_text(topic_in_use, {topic_.name}, admission::accept_place(clusters_.config))));
    // Consumers without a group cannot be seen, so they get markers instead of padding as long as that is quick.
    record.existed_before =
        std::ranges::all_of(record.initial_offsets, [](std::int64_t start) { return start <= quick_markers_max; });
  }
  if (!record.is_adopted && !has_retention(destination)) record.retained_from.emplace();
  if (is_compacted(source) && !record.initial_offsets.empty() && !record.existed_before) {
    if (co_await can_pad_compacted(clusters_, topic_)) record.state = TopicRecord::State::padding;
  }
  // A copy that is taken over during its backfill still lacks replicas.
  if (seen_record_ && seen_record_->destination_topic_id == topic_.destination_id && seen_record_->replicas) {
    record.replicas = seen_record_->replicas;
    if (record.state == TopicRecord::State::mirroring) record.state = TopicRecord::State::replicating;
  }
  auto planned = record;
  const bool may_seed = !record.existed_before || clusters_.config.seeding == config::Seeding::always;
  if (is_compacted(source) && !record.is_adopted && !record.replicas && may_seed) {
    planned.seed_ends = co_await plan_seeding(clusters_, topic_, kafka::AdminMode::apply, guard());
    destination = co_await clusters_.destination.describe_config(topic_.destination_name);  // settings were tried on it
  }
  if (!planned.seed_ends.empty()) planned.state = TopicRecord::State::seeding;
  if (planned.seed_ends.empty() && !record.is_adopted && !record.replicas) co_await note_backfill(planned, destination);
  note_source_config(planned, source);

  co_await records_.refresh();  // another instance stores its record before it writes
  if (has_changed()) throw OutdatedRecord();
  settled_record_.reset();
  if (!record.is_adopted) {
    const bool is_stored = co_await store(planned);
    if (!is_stored && !planned.start_offsets.empty())
      throw FatalError("a late start needs the topic record, which is refused: " + records_.refusal() +
                       ". Allow the record, or start at `earliest`");
    record.is_adopted = true;  // without a stored record, seeding could not be resumed either
    settled_record_ = is_stored ? planned : record;
    log_first_copy(topic_, std::nullopt, settled_record_->state);
  }
  record_ = settled_record_.value_or(record);
}

// Partitions that are still to be added would get the replication factor of one that is being backfilled.
Async<> RecordKeeper::note_backfill(TopicRecord& planned, const kafka::TopicConfig& destination) {
  if (topic_.destination_partitions < topic_.partitions) co_return;
  const auto copy = co_await clusters_.destination.topic(topic_.destination_name, kafka::Freshness::cached);
  const bool has_followers = replication_factor_of(copy) > 1;
  const auto partitions = co_await plan_backfill(clusters_, topic_, planned.initial_offsets, has_followers);
  if (partitions.empty()) co_return;
  // With a broker down, the copy could not become ready until that returns.
  if (std::ranges::any_of(copy.in_sync_counts, [&](auto count) { return count < replication_factor_of(copy); })) {
    warn_of_no_backfill(clusters_, topic_, "a replica that is not in sync");
    co_return;
  }
  planned.replicas = replicas_of(copy, destination, partitions);
  if (planned.state != TopicRecord::State::padding) planned.state = TopicRecord::State::backfilling;
}

// A former source can become a copy without `reverse`, and a copy can get another source. What that source never had,
// it has not deleted. A copy of another cluster keeps what the new source lacks now, because that source's record may
// not be readable.
void RecordKeeper::plan_adoption(TopicRecord& record, const std::optional<TopicRecord>& source_record,
                                 const std::vector<std::int64_t>& source_starts) const {
  if (source_record) record.history_ends = beginnings_of(*source_record);
  if (!seen_record_ || seen_record_->destination_topic_id != topic_.destination_id) return;
  record.history_ends = later_offsets(later_offsets(record.history_ends, seen_record_->history_ends), source_starts);
  // The new source may have records from before the copy's beginning, as the first cluster of a chain does.
  record.start_offsets = seen_record_->is_chained ? beginnings_of(*seen_record_) : seen_record_->start_offsets;
}

Async<> RecordKeeper::plan_start(TopicRecord& record, const kafka::TopicConfig& source,
                                 const std::optional<TopicRecord>& source_record) {
  const auto start = clusters_.config.start;
  if (!clusters_.late_topics.contains(topic_.name)) co_return;
  if (!begins_late(start, source, source_record, seen_record_, clusters_.destination.metadata().cluster_id)) {
    if (is_compacted(source)) clusters_.warn("topic " + topic_.name + ": " + compacted_ignores_start);
    co_return;
  }
  if (const auto problem = start_problem(start, clusters_.scheduler.timestamp())) throw FatalError(*problem);
  if (is_copied_again(start, seen_record_, topic_.id))
    record.start_offsets = seen_record_->start_offsets;
  else
    record.start_offsets = co_await find_start_offsets(clusters_.source, topic_, start);
  record.start_offsets.resize(std::min(record.start_offsets.size(), record.initial_offsets.size()));
  for (std::size_t i = 0; i < record.start_offsets.size(); ++i)
    record.initial_offsets[i] = std::max(record.initial_offsets[i], record.start_offsets[i]);
  if (!record.start_offsets.empty())
    log::info("the copy begins late, without the source's history", {{"topic", topic_.name}});
}

void RecordKeeper::note_options() {
  if (clusters_.holds_offsets() && !record_->mirror.groups.empty() && !record_->mirror.holds_offsets)
    clusters_.unheld_topics.insert(topic_.name);
  add_options(record_->mirror, clusters_, topic_.name);
}

Async<> RecordKeeper::withdraw_open_copy() {
  if (!settled_record_ || !settled_record_->mirror.accepts_open_copy ||
      clusters_.accepts(admission::found::open_copy, topic_.name))
    co_return;
  auto record = *settled_record_;
  record.mirror.accepts_open_copy = record_->mirror.accepts_open_copy = false;
  co_await store(record);
  settled_record_ = record;
}

void RecordKeeper::note_source(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record) {
  auto& record = *record_;
  if (topic_.id != mapping::TopicId()) record.source_topic_id = topic_.id;  // an upgraded source gains topic ids
  record.log_start_delay = clusters_.config.log_start_delay.value_or(record.log_start_delay);
  note_lineage(record, {clusters_.destination.metadata().cluster_id, topic_.destination_name}, source_record);
  record.source_steps = clusters_.source_steps(topic_);
  if (!clusters_.config.copies_only_records()) note_selection_problems(record.mirror, clusters_.admission);
  // A failover within the delay must not restore the retention that was lowered by mistake.
  const auto delayed = delayed_retention(record, source);
  note_source_config(record, source);
  record.held_retention = held_retention(source, source_record);
  const auto now = clusters_.scheduler.timestamp();
  const auto lowered_at = record.retention_lowered_at > 0 ? record.retention_lowered_at : now;
  const bool is_delayed = !delayed.empty() && now < lowered_at + record.log_start_delay.count();
  record.retention_lowered_at = is_delayed ? lowered_at : 0;
  if (!is_delayed) return;
  for (const auto& [key, value] : delayed) record.source_configs[key] = value;
}

Async<> RecordKeeper::note_history() {
  auto& record = *record_;
  auto pending = is_history_gone(clusters_.source, topic_.name, record.start_offsets);
  const bool is_gone_at_copy =
      co_await is_history_gone(clusters_.destination, topic_.destination_name, record.history_ends);
  const bool is_gone_at_source = co_await pending;
  if (is_gone_at_source) record.start_offsets.clear();
  if (is_gone_at_copy) record.history_ends.clear();
  // Earlier releases do not record where a first copy ends, so it counts as finished once it has caught up.
  if (record.first_ends.empty() && record.reversed_at.offsets.empty())
    record.first_ends = co_await source_offsets(clusters_.source, topic_, OffsetSpec::high_watermark);
}

Async<> RecordKeeper::note_retention(const kafka::TopicConfig& destination) {
  auto noted = *record_;
  if (has_retention(destination) == !noted.retained_from) co_return;
  noted.retained_from.reset();
  if (!has_retention(destination))
    noted.retained_from = co_await clusters_.destination.offsets(topic_.destination_name, topic_.destination_partitions,
                                                                 OffsetSpec::log_start);
  co_await store(noted);
  settled_record_ = record_ = noted;
}

}  // namespace proxy
