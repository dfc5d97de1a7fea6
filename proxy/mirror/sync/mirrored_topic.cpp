#include "proxy/mirror/sync/mirrored_topic.hpp"

#include <fmt/format.h>

#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/model/remedies.hpp"
#include "proxy/mirror/replication/recovery.hpp"
#include "proxy/mirror/sync/first_copy.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::OffsetSpec;

constexpr auto cleaning_patience = 1min;

// Another instance or a command has changed the topic record since it was read.
struct OutdatedRecord : std::exception {};

std::string reason_for(MirroredTopic::State state) {
  if (state == MirroredTopic::State::left_out) return "left out: another mirror copies it here from the destination";
  return state == MirroredTopic::State::promoted ? "no longer mirrored: it was promoted at the destination" : "";
}

// A one-off run with fewer options must not make a later promotion skip groups or ACLs.
void note_options(TopicRecord::MirrorOptions& options, const MirrorClusters& clusters) {
  if (clusters.is_service) options = {};
  options.add(clusters.options());
}

// Retrying does not help, as with a name that collides with another in '.' and '_'.
bool is_refusal(const kafka::Error& error) {
  return !error.is_retriable() && !error.is_authorization_failure() && error.code() != Code::offset_out_of_range;
}

// An instance of release 0.2 in the group keeps changing two of the settings back, which must not hold up the phases.
bool has_phase_settings(SeedPhase phase, kafka::Configs changes) {
  changes.erase("retention.ms");
  return phase == SeedPhase::none || changes.size() == (phase == SeedPhase::writing ? changes.count("segment.ms") : 0);
}

// An offline partition must not keep the others from starting.
Async<std::int64_t> unless_offline(Async<std::int64_t> offset, std::int64_t otherwise) {
  try {
    co_return co_await offset;
  } catch (const kafka::Error& error) {
    if (error.code() != Code::leader_not_available) throw;
    co_return otherwise;
  }
}

}  // namespace

bool MirroredTopic::is_due(const SelectedTopic& topic, Scheduler::Duration interval) const {
  // Padding and seeding can take hours, so a phase is checked less often the longer it lasts.
  if (state_ == State::pending)
    interval = phase_ == TopicRecord::State::mirroring
                   ? 0s
                   : std::min<Scheduler::Duration>((clusters_.scheduler.now() - phase_began_at_) / 10, 10s);
  return clusters_.scheduler.now() >= checked_at_ + interval || is_urgent() || topic.id != topic_.id ||
         topic.destination_id != topic_.destination_id || topic.partitions != topic_.partitions ||
         topic.destination_partitions != topic_.destination_partitions;
}

bool MirroredTopic::is_urgent() const {
  return has_record_changed() || (settings_ && settings_->is_doubted);
}

bool MirroredTopic::has_record_changed() const {
  const auto found = records_.all().find(topic_.destination_name);
  return found == records_.all().end() ? seen_record_.has_value() : found->second != seen_record_;
}

// A late change of an earlier seeding phase would undo the next one's.
kafka::SendGuard MirroredTopic::guard() const {
  return [this, holds = records_.guard(topic_.destination_name)] { return holds() && !has_record_changed(); };
}

// The record is consulted here because reconcile() may be waiting for a source that is gone.
std::shared_ptr<const TopicSettings> MirroredTopic::settings() const {
  const auto found = records_.all().find(topic_.destination_name);
  const bool is_released = found != records_.all().end() && found->second && !found->second->is_copied();
  return state_ == State::refused || is_released ? nullptr : settings_;
}

Async<> MirroredTopic::reconcile(SelectedTopic topic) {
  topic_ = std::move(topic);
  checked_at_ = clusters_.scheduler.now();
  if (state_ == State::in_sync) state_ = State::pending;
  try {
    const auto state = co_await synchronize();
    enter(state, reason_for(state));
  } catch (const OutdatedRecord&) {
    state_ = State::pending;
  } catch (const DivergedError& error) {
    const bool is_of_other = seen_record_ && seen_record_->destination_topic_id == topic_.destination_id &&
                             seen_record_->source_cluster_id != clusters_.source.metadata().cluster_id;
    enter(State::frozen, fmt::format("its partitions and configuration at the destination stay as they are: {}{}. {}",
                                     is_of_other ? "it is the copy of cluster " + seen_record_->source_cluster_id +
                                                       ", and the source is a new or another cluster: "
                                                 : "",
                                     error.what(), text_of(Remedy::resolve_divergence, clusters_.config.origin)));
  } catch (const FatalError& error) {
    enter(State::refused, std::string("not copied: ") + error.what());
  } catch (const kafka::Error& error) {
    if (!is_refusal(error)) throw;
    enter(settings_ && topic_.destination_partitions > 0 ? State::frozen : State::refused, error.what());
  }
}

void MirroredTopic::enter(State state, const std::string& reason) {
  state_ = state;
  if (std::exchange(reason_, reason) == reason || reason.empty()) return;
  const bool is_fault = state == State::frozen || state == State::refused;
  log::write(is_fault ? log::Level::error : log::Level::info, "topic " + topic_.name + ": " + reason,
             {{"mirror", clusters_.config.name}});
}

Async<MirroredTopic::State> MirroredTopic::synchronize() {
  auto stored = co_await load_record();
  if (stored && !stored->is_synced()) co_return co_await follow_command(*stored);
  if (topic_.partitions == 0) throw RetriableError("the source does not list its partitions");
  if (topic_.destination_partitions > topic_.partitions)
    throw FatalError(fmt::format("it has {} partitions at the destination and {} at the source. {}",
                                 topic_.destination_partitions, topic_.partitions,
                                 text_of(Remedy::resolve_divergence, clusters_.config.origin)));
  auto probing = clusters_.destination.topic_permissions(topic_.destination_name);
  auto asking = clusters_.destination.platform_features();
  const auto source = co_await describe_source();
  const auto permissions = co_await probing;
  const auto features = co_await asking;
  if (topic_.destination_partitions == 0) {
    const bool is_returning = co_await is_copy_of_destination();
    if (is_returning) co_return State::left_out;
    co_await create(source, retention_for(clusters_.config.follow_log_start.value_or(true), features, permissions, {}));
  }
  auto destination = co_await clusters_.destination.describe_config(topic_.destination_name);
  stored = co_await load_record();
  if (stored && !stored->is_synced()) throw OutdatedRecord();
  if (!stored) {
    const bool is_original = co_await is_original_at_destination();
    if (is_original) co_return State::left_out;
  }
  if (is_fenced(destination))
    throw FatalError(
        "it is fenced at the destination, as `mirrorpid promote` leaves a source: run `mirrorpid reverse` to make it a "
        "copy");
  const bool is_new = !record_ || record_->destination_topic_id != topic_.destination_id;
  if (stored)
    record_ = settled_record_ = stored;
  else if (is_new)
    co_await begin_record(source, destination);
  if (clusters_.config.follow_log_start) record_->follow_log_start = clusters_.config.follow_log_start;
  retention_ = retention_for(record_->follows_log_start(), features, permissions, destination);

  // Replicators start only after this attempt, so that the topic is configured before their first write.
  std::exception_ptr error;
  try {
    co_await update(source, destination);
  } catch (const std::runtime_error&) {
    error = std::current_exception();
  }
  auto settings = settings_for(source, destination);
  if (settings.seed_phase == SeedPhase::rolling && (!settings_ || settings_->seed_phase != SeedPhase::rolling)) {
    if (error) std::rethrow_exception(error);
    co_await await_rolling_config(clusters_, topic_);
  }
  publish(std::move(settings));
  if (error) std::rethrow_exception(error);
  if (!settings_->write_block.empty() && configs_.changes(desired(source), destination).empty()) {
    configs_.reconsider();
    throw kafka::Error(Code::invalid_config, settings_->write_block + ", which the destination does not take");
  }
  // The permission to store the record may have been granted since, or the records deleted.
  if (!stored && !is_new) co_await store(*record_);
  co_return record_->state == TopicRecord::State::mirroring ? State::in_sync : State::pending;
}

Async<kafka::TopicConfig> MirroredTopic::describe_source() {
  auto pending = clusters_.source_record(topic_);
  auto config = co_await clusters_.source.describe_config(topic_.name);
  source_record_ = co_await pending;
  if (auto disputes = disputed_settings(config); std::exchange(disputes_, disputes) != disputes)
    for (const auto& line : disputes) clusters_.warn("topic " + topic_.name + ": " + line);
  co_return real_config(std::move(config), source_record_);
}

// While a command has the topic, a mirror at most copies its records.
Async<MirroredTopic::State> MirroredTopic::follow_command(const TopicRecord& record) {
  if (!record.is_copied()) {
    settings_.reset();
    record_.reset();
    if (record.is_promoted()) co_return State::promoted;
    constexpr auto reason = "`mirrorpid reverse` has not finished with it. If that no longer runs, repeat it";
    if (!clusters_.is_service) throw FatalError(reason);
    state_ = State::pending;
    throw RetriableError(reason);
  }
  if (record.source_cluster_id != clusters_.source.metadata().cluster_id)
    throw FatalError("it is being promoted as the copy of another cluster");
  record_ = settled_record_ = record;
  if (settings_ && settings_->seed_phase == SeedPhase::none && settings_->write_block.empty() &&
      settings_->destination_id == topic_.destination_id && settings_->reversed_at == record.reversed_at)
    co_return State::in_sync;
  const auto source = co_await describe_source();
  const auto destination = co_await clusters_.destination.describe_config(topic_.destination_name);
  retention_ = Retention::source;  // the least that the copy must keep; the command sets the rest
  publish(settings_for(source, destination));
  co_return settings_->write_block.empty() ? State::in_sync : State::pending;
}

// After a promotion, mirrors may run in both directions, and each sees the other's copies of new topics. Between other
// clusters, a mirror from a copy to its original is a failback by hand.
Async<bool> MirroredTopic::is_original_at_destination() {
  const auto has_moved = [this](const auto& entry) {
    const auto& record = entry.second;
    return record && record->source_cluster_id == clusters_.source.metadata().cluster_id &&
           (record->is_promoted() || record->generation > 0);
  };
  if (std::ranges::none_of(records_.all(), has_moved)) co_return false;
  auto other = co_await clusters_.source_record(topic_);
  if (!other) {  // the other mirror stores its record a moment after it creates the copy
    co_await clusters_.scheduler.sleep(3s);
    other = co_await clusters_.source_record(topic_);
  }
  co_return other && other->is_copied() && other->source_topic_id == topic_.destination_id;
}

// Two mirrors that copied each other's copies would never end. The other one's group at the destination has this
// source's cluster id and the prefix in its name.
Async<bool> MirroredTopic::is_copy_of_destination() {
  std::set<std::string> groups;
  for (std::size_t size = 1; size < topic_.name.size(); ++size) {
    const auto& topics = clusters_.destination.metadata().topics;
    if (const auto found = topics.find(topic_.name.substr(size));
        found != topics.end() && found->second.partitions() > 0)
      groups.insert(fmt::format("{}{}-{}", mirror_group_prefix, clusters_.source.metadata().cluster_id,
                                topic_.name.substr(0, size)));
  }
  if (groups.empty()) co_return false;
  if (state_ == State::left_out) co_return true;
  const auto listing = co_await clusters_.destination.list_groups();
  for (const auto& group : listing.groups)
    if (groups.contains(group.id)) co_return true;
  for (const auto& error : listing.errors)
    if (error.is_retriable()) throw RetriableError(error.what());
  co_return false;
}

Async<> MirroredTopic::create(const kafka::TopicConfig& source, Retention retention) {
  auto& client = clusters_.destination;
  const ConfigPolicy policy{retention};
  const auto original = co_await clusters_.source.topic(topic_.name, kafka::Freshness::cached);
  const auto adjustments = co_await create_copy(clusters_.config, client, topic_.destination_name, original, source,
                                                policy, kafka::AdminMode::apply);
  configs_.keep(adjustments);
  auto pending =
      client.retry([&](kafka::Freshness freshness) { return client.topic(topic_.destination_name, freshness); });
  const auto created = co_await pending;
  topic_.destination_id = created.id;
  topic_.destination_partitions = created.partitions();
  log::info("created a topic at the destination", {{"mirror", clusters_.config.name},
                                                   {"topic", topic_.destination_name},
                                                   {"partitions", std::to_string(topic_.partitions)}});
  if (const auto replicas = replication_factor_of(created); replicas < replication_factor_of(original))
    clusters_.warn(fmt::format("topic {}: the copy has {} replicas, and the source {}", topic_.name, replicas,
                               replication_factor_of(original)));
}

Async<std::optional<TopicRecord>> MirroredTopic::load_record() {
  co_await records_.refresh();
  seen_record_.reset();  // stays so if the record is not understood
  seen_record_ = records_.find(topic_.destination_name);
  co_return record_for_mirror(seen_record_, topic_, clusters_.source.metadata().cluster_id);
}

// False: the destination refuses topic records.
Async<bool> MirroredTopic::store(const TopicRecord& record) {
  // The record that is replaced may be about a newer topic than the last listing showed.
  if (seen_record_ && seen_record_->destination_topic_id != record.destination_topic_id) {
    const auto current = co_await clusters_.destination.topic(topic_.destination_name, kafka::Freshness::refreshed);
    if (current.id != record.destination_topic_id) throw RetriableError("the destination topic was recreated");
  }
  auto pending = records_.replace(topic_.destination_name, seen_record_, record);
  const auto stored = co_await pending;
  if (stored == TopicRecords::Stored::outdated) throw OutdatedRecord();
  if (stored == TopicRecords::Stored::yes) seen_record_ = record;
  co_return stored == TopicRecords::Stored::yes;
}

// Stores the record of an empty topic. A topic with records is adopted, and update() stores its record after comparing.
Async<> MirroredTopic::begin_record(const kafka::TopicConfig& source, kafka::TopicConfig& destination) {
  std::vector<Async<std::int64_t>> starts, ends;
  for (TopicPartition copy{topic_.destination_name, 0}; copy.partition < topic_.partitions; ++copy.partition) {
    // The cautious assumptions: a missing beginning is reported as lost, and the destination has records.
    starts.push_back(unless_offline(clusters_.source.offset({topic_.name, copy.partition}, OffsetSpec::log_start), 0));
    if (copy.partition < topic_.destination_partitions)
      ends.push_back(unless_offline(clusters_.destination.offset(copy, OffsetSpec::high_watermark), 1));
  }
  TopicRecord record{clusters_.source.metadata().cluster_id, topic_.name, topic_.id, topic_.destination_id};
  record.follow_log_start = clusters_.config.follow_log_start;
  note_options(record.mirror, clusters_);
  // The applications' ACLs of a former source stay suspended, also when it is recreated or gets another source.
  if (seen_record_ &&
      (seen_record_->source_topic_id == topic_.id || seen_record_->destination_topic_id == topic_.destination_id))
    record.generation = seen_record_->generation;
  if (source_record_ && source_record_->is_promoted()) record.generation = source_record_->generation + 1;
  record.is_chained = is_a_copy(source_record_);
  record.initial_offsets = co_await gather(std::move(starts));
  const auto copied = co_await gather(std::move(ends));
  for (std::size_t i = 0; i < copied.size(); ++i) {
    if (copied[i] == 0) continue;
    record.is_adopted = true;
    record.initial_offsets[i] = 0;
  }
  while (!record.initial_offsets.empty() && record.initial_offsets.back() == 0) record.initial_offsets.pop_back();
  record.log_start_delay = clusters_.config.log_start_delay.value_or(0ms);
  if (!record.is_adopted && !has_retention(destination)) record.retained_from.emplace();
  if (is_compacted(source) && !record.initial_offsets.empty()) {
    const bool can_pad = co_await can_pad_compacted(clusters_, topic_);
    if (can_pad) record.state = TopicRecord::State::padding;
  }
  auto planned = record;
  if (is_compacted(source) && !record.is_adopted) {
    planned.seed_ends = co_await plan_seeding(clusters_, topic_, kafka::AdminMode::apply, guard());
    destination = co_await clusters_.destination.describe_config(topic_.destination_name);  // settings were tried on it
  }
  if (!planned.seed_ends.empty()) planned.state = TopicRecord::State::seeding;
  note_source_config(planned, source);

  co_await records_.refresh();  // another instance stores its record before it writes
  if (has_record_changed()) throw OutdatedRecord();
  settled_record_.reset();
  if (!record.is_adopted) {
    const bool is_stored = co_await store(planned);
    record.is_adopted = true;  // without a stored record, seeding could not be resumed either
    settled_record_ = is_stored ? planned : record;
    if (settled_record_->state == TopicRecord::State::seeding)
      log::info("seeding", {{"mirror", clusters_.config.name}, {"topic", topic_.name}, {"phase", "writing"}});
  }
  record_ = settled_record_.value_or(record);
}

// Brings the record up to date with the source and the mirror's options.
void MirroredTopic::note_settings(const kafka::TopicConfig& source) {
  auto& record = *record_;
  if (topic_.id != mapping::TopicId()) record.source_topic_id = topic_.id;  // an upgraded source gains topic ids
  // Only at the start, so that instances with different options do not keep replacing each other's.
  if (!settings_) note_options(record.mirror, clusters_);
  record.log_start_delay = clusters_.config.log_start_delay.value_or(record.log_start_delay);
  record.is_chained = is_a_copy(source_record_);
  // A failover within the delay must not restore the retention that was lowered by mistake.
  const auto delayed = delayed_retention(record, source);
  note_source_config(record, source);
  const auto now = clusters_.scheduler.now();
  retention_lowered_at_ = delayed.empty() ? std::nullopt : std::optional(retention_lowered_at_.value_or(now));
  for (const auto& [key, value] : delayed)
    if (now < *retention_lowered_at_ + record.log_start_delay) record.source_configs[key] = value;
}

Async<> MirroredTopic::update(const kafka::TopicConfig& source, kafka::TopicConfig& destination) {
  auto& record = *record_;
  if (is_source_recreated(record, topic_)) throw DivergedError("the source topic was deleted and recreated");
  if (seed_phase(record.state) != SeedPhase::none && !is_compacted(source))
    throw DivergedError("the source stopped being compacted during seeding, so the padding cannot be removed");
  note_settings(source);

  const bool lacks_partitions = topic_.destination_partitions < topic_.partitions;
  const auto changes = configs_.changes(desired(source), destination);
  if (std::exchange(phase_, record.state) != record.state) phase_began_at_ = clusters_.scheduler.now();
  const bool is_overdue = clusters_.scheduler.now() > phase_began_at_ + cleaning_patience;
  // A phase's settings come first: looking for its end fails while a replica is offline.
  auto next = record.state;
  if (has_phase_settings(seed_phase(next), changes)) next = co_await next_state(clusters_, topic_, record, is_overdue);
  if (record_ == settled_record_ && next == record.state && !lacks_partitions && changes.empty())
    co_return co_await note_retention(destination);

  const bool has_begun = co_await check_copy(settings_for(source, destination));
  const auto updated = has_begun ? in_state(record, next) : record;
  if (updated != settled_record_) co_await store(updated);
  if (updated.state != record.state && !record.seed_ends.empty())
    log::info("seeding", {{"mirror", clusters_.config.name},
                          {"topic", topic_.name},
                          {"phase", next == TopicRecord::State::mirroring ? "done" : std::string(to_string(next))}});
  if (updated.state != record.state) phase_began_at_ = clusters_.scheduler.now();
  settled_record_ = record = updated;
  co_await alter(source, destination);
  if (lacks_partitions) co_await add_partitions();
  co_await note_retention(destination);
}

// What the copy's own retention has deleted until it was turned off is no loss.
Async<> MirroredTopic::note_retention(const kafka::TopicConfig& destination) {
  auto noted = *record_;
  if (has_retention(destination) == !noted.retained_from) co_return;
  noted.retained_from.reset();
  if (!has_retention(destination)) {
    std::vector<Async<std::int64_t>> starts;
    for (TopicPartition copy{topic_.destination_name, 0}; copy.partition < topic_.destination_partitions;
         ++copy.partition)
      starts.push_back(clusters_.destination.offset(copy, OffsetSpec::log_start));
    noted.retained_from = co_await gather(std::move(starts));
  }
  co_await store(noted);
  settled_record_ = record_ = noted;
}

Async<> MirroredTopic::add_partitions() {
  auto pending = clusters_.destination.create_partitions(topic_.destination_name, topic_.partitions, guard());
  const bool has_added = co_await pending;
  topic_.destination_partitions = topic_.partitions;
  if (has_added)
    log::info("added partitions at the destination", {{"mirror", clusters_.config.name},
                                                      {"topic", topic_.destination_name},
                                                      {"partitions", std::to_string(topic_.partitions)}});
}

// Returns whether every partition has reached its initial offset and deleted its padding. Throws DivergedError if one
// is not a copy.
Async<bool> MirroredTopic::check_copy(TopicSettings settings) {
  const auto shared = std::make_shared<const TopicSettings>(std::move(settings));
  std::vector<Async<std::int64_t>> pending;
  pending.reserve(static_cast<std::size_t>(topic_.destination_partitions));
  for (std::int32_t i = 0; i < topic_.destination_partitions; ++i) pending.push_back(copied_up_to(i, shared));
  auto positions = co_await gather(std::move(pending));
  positions.resize(shared->initial_offsets.size());
  co_return std::ranges::equal(positions, shared->initial_offsets, std::greater_equal());
}

Async<std::int64_t> MirroredTopic::copied_up_to(std::int32_t partition, std::shared_ptr<const TopicSettings> settings) {
  const TopicPartition name{topic_.name, partition};
  if (const auto* owned = find_owned_(name); owned != nullptr && owned->copy == topic_.destination_id)
    if (owned->has_diverged()) throw DivergedError(to_string(name) + " is not a copy of the source");
  const auto link = clusters_.link(name, std::move(settings));
  auto pending = clusters_.source.retry([&link](kafka::Freshness) { return inspect_copy(link); });
  try {
    co_return co_await pending;
  } catch (const FatalError& error) {
    throw BlockedError(to_string(name) + ": " + error.what());  // the other partitions continue
  }
}

Async<> MirroredTopic::alter(const kafka::TopicConfig& source, kafka::TopicConfig& destination) {
  if (configs_.changes(desired(source), destination).empty()) co_return;
  co_await records_.refresh();
  if (has_record_changed()) throw OutdatedRecord();
  const auto holds = guard();
  if (record_->state == TopicRecord::State::rolling) co_await begin_rolling_config(clusters_, topic_, holds);
  auto pending = configs_.alter(desired(source), second_choices(source), destination, holds);
  co_await pending;
}

kafka::Configs MirroredTopic::desired(const kafka::TopicConfig& source) const {
  return desired_config(source, config_policy(*record_, retention_));
}

TopicSettings MirroredTopic::settings_for(const kafka::TopicConfig& source,
                                          const kafka::TopicConfig& destination) const {
  auto settings = topic_settings(topic_, record_, source, destination);
  settings.may_be_emptied = retention_ == Retention::none;
  settings.write_block = configs_.write_block(desired(source), destination, settings.seed_phase);
  // The source's retention may stand in for a refused -1, but means nothing where the source only compacts.
  if (settings.write_block.empty() && is_compacted(source) && !has_delete_policy(source) && has_retention(destination))
    settings.write_block = "the destination's retention would delete records that the source keeps; it must be -1";
  return settings;
}

void MirroredTopic::publish(TopicSettings settings) {
  if (settings_ && settings_->destination_id == settings.destination_id &&
      settings_->reversed_at == settings.reversed_at) {
    *settings_ = std::move(settings);
    return;
  }
  settings_ = std::make_shared<TopicSettings>(std::move(settings));
  if (record_->is_adopted && record_ == settled_record_ && !record_->follow_log_start)
    clusters_.warn(
        fmt::format("topic {}: the copy began without a topic record, so records deleted at the source stay "
                    "in it and markers count towards its retention.bytes. Set follow_log_start "
                    "(--follow-log-start) to choose",
                    topic_.name));
}

}  // namespace proxy
