#include "proxy/jobs/mirror/sync/mirrored_topic.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/sync/first_copy.hpp"
#include "proxy/jobs/mirror/sync/late_start.hpp"
#include "proxy/jobs/mirror/sync/ownership.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;

constexpr auto cleaning_patience = 1min;

std::string reason_for(MirroredTopic::State state, const config::Mirror& mirror) {
  if (state == MirroredTopic::State::left_out) return std::string("left out: ") + returning_reason(mirror);
  if (state == MirroredTopic::State::frozen)
    return "its source is recorded as a copy of this copy, so nothing is deleted or reconfigured. Run `mirrorpid "
           "release` in the cluster that applications write to";
  return state == MirroredTopic::State::promoted ? "no longer mirrored: it was promoted at the destination" : "";
}

// Retrying does not help, as with a name that collides with another in '.' and '_'.
bool is_refusal(const kafka::Error& error) {
  return !error.is_retriable() && !error.is_authorization_failure() && error.code() != Code::offset_out_of_range;
}

bool has_phase_settings(SeedPhase phase, const kafka::Configs& changes) {
  return phase == SeedPhase::none || changes.size() == (phase == SeedPhase::writing ? changes.count("segment.ms") : 0);
}

}  // namespace

bool MirroredTopic::is_due(const SelectedTopic& topic, Scheduler::Duration interval) const {
  // Padding and seeding can take hours, so a phase is checked less often the longer it lasts.
  if (state_ == State::pending)
    interval = phase_ == TopicRecord::State::mirroring
                   ? 0s
                   : std::min<Scheduler::Duration>(
                         (clusters_.scheduler.now() - phase_began_at_) / (is_backfill(phase_) ? 40 : 10), 10s);
  return clusters_.scheduler.now() >= checked_at_ + interval || is_urgent() || topic.id != topic_.id ||
         topic.destination_id != topic_.destination_id || topic.partitions != topic_.partitions ||
         topic.destination_partitions != topic_.destination_partitions;
}

bool MirroredTopic::is_urgent() const {
  return keeper_.has_changed() || (settings_ && settings_->is_doubted);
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
    enter(state, reason_for(state, clusters_.config));
  } catch (const OutdatedRecord&) {
    state_ = State::pending;
  } catch (const DivergedError& error) {
    enter(State::frozen, fmt::format("its partitions and configuration at the destination stay as they are: {}. {}",
                                     error.what(), text_of(remedies::resolve_divergence, clusters_.config.origin)));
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
  log::write(is_fault ? log::Level::error : log::Level::info, "topic " + topic_.name + ": " + reason, {});
}

Async<MirroredTopic::State> MirroredTopic::synchronize() {
  auto stored = co_await keeper_.load();
  if (stored && !stored->is_synced()) co_return co_await follow_command(*stored);
  if (settings_ && (!stored || stored->state != TopicRecord::State::backfilling)) settings_->backfilled.clear();
  if (stored && is_backfill(stored->state)) co_await end_hopeless_backfill(*stored);
  if (topic_.partitions == 0) throw RetriableError("the source does not list its partitions");
  if (topic_.destination_partitions > topic_.partitions)
    throw FatalError(fmt::format("it has {} partitions at the destination and {} at the source. {}",
                                 topic_.destination_partitions, topic_.partitions,
                                 text_of(remedies::resolve_divergence, clusters_.config.origin)));
  auto probing = clusters_.destination.topic_permissions(topic_.destination_name);
  auto asking = clusters_.destination.platform_features();
  const auto source = co_await describe_source();
  const auto permissions = co_await probing;
  const auto features = co_await asking;
  if (!stored) refuse_moved_topic(clusters_, topic_, source);
  const bool is_missing = topic_.destination_partitions == 0;
  if (is_missing) {
    const kafka::TopicConfig none;
    const auto state = co_await check_lineage(source, none);
    if (state) co_return *state;
    if (const auto problem = start_problem(clusters_.config.start, clusters_.scheduler.timestamp());
        problem && clusters_.late_topics.contains(topic_.name))
      throw FatalError(*problem);
    co_await create(source, retention_for(clusters_.config.follow_log_start.value_or(true), features, permissions, {}));
  }
  auto destination = co_await clusters_.destination.describe_config(topic_.destination_name);
  stored = co_await keeper_.load();
  if (stored && !stored->is_synced()) throw OutdatedRecord();
  if (is_fenced(destination))
    throw FatalError(
        "it is fenced at the destination, as `mirrorpid promote` leaves a source: run `mirrorpid reverse` to make it a "
        "copy");
  if (!stored && !is_missing) {
    const auto state = co_await check_lineage(source, destination);
    if (state) co_return *state;
  }
  if (!stored)
    co_await require_right_to_copy(clusters_, topic_, keeper_.seen(), source_record_,
                                   topic_settings(topic_, std::nullopt, source, destination));
  const bool is_new = !keeper_.current() || keeper_.current()->destination_topic_id != topic_.destination_id;
  // Other records keep a topic from being adopted, and can expire while the mirror runs.
  const bool is_unchecked = is_new || !keeper_.is_settled(keeper_.current());
  const bool existed_before = !is_missing && !has_been_copy(keeper_.seen(), topic_, destination);
  if (!stored && is_unchecked && existed_before)
    has_other_records_ =
        co_await check_written_topic(clusters_, topic_, topic_settings(topic_, std::nullopt, source, destination));
  else
    has_other_records_ = false;
  if (stored)
    keeper_.settle(*stored);
  else if (is_new)
    co_await keeper_.begin(source, source_record_, destination, existed_before);
  if (clusters_.config.follow_log_start) keeper_.current()->follow_log_start = clusters_.config.follow_log_start;
  retention_ = retention_for(keeper_.current()->follows_log_start(), features, permissions, destination);
  // Earlier releases have made originals the copies of their copies, and nothing says which of the two is the original.
  if (stored &&
      returns_to({clusters_.destination.metadata().cluster_id, stored}, clusters_.config, topic_, source_record_)) {
    auto settings = settings_for(source, destination);
    settings.follows_log_start = settings.may_be_emptied = false;
    publish(std::move(settings));
    co_return State::frozen;
  }

  co_await require_admission();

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
  if (!stored && !is_new) co_await keeper_.store(*keeper_.current());
  const bool is_complete = keeper_.current()->state == TopicRecord::State::mirroring &&
                           !keeper_.current()->is_end_unconfirmed && topic_.destination_partitions == topic_.partitions;
  co_return is_complete ? State::in_sync : State::pending;
}

// An acceptance may be meant for a public source, so a new copy of another one still gets its ACLs first.
Async<> MirroredTopic::require_admission() {
  auto& admission = clusters_.admission;
  if (!settings_) co_await keeper_.withdraw_open_copy();
  co_await admission.refresh(settings_ ? kafka::Freshness::cached : kafka::Freshness::refreshed);
  admission.announce_external_authorizers();
  if (!settings_ && clusters_.sync_first_acls && admission.accesses().are_listed()) {
    const bool has_synced = co_await clusters_.sync_first_acls(topic_);
    if (has_synced) co_await admission.refresh(kafka::Freshness::refreshed);
  }
  auto problem = admission.judge(topic_.name, topic_.destination_name);
  if (!problem) co_return;
  const bool is_empty = co_await clusters_.is_copy_empty(topic_);
  if (!is_empty) problem->message += ". What has been copied is still readable there";
  throw FatalError(problem->explanation());
}

// This comes before any request to the source, which may be why the backfill does not advance.
Async<> MirroredTopic::end_hopeless_backfill(const TopicRecord& record) {
  const bool is_recreated = topic_.partitions > 0 &&
                            (topic_.destination_partitions > topic_.partitions || is_source_recreated(record, topic_));
  if (!is_recreated && (record.state != TopicRecord::State::backfilling || !backfill_.is_stalled())) co_return;
  if (settings_) settings_->backfilled.clear();
  co_await end_backfill(clusters_.destination, records_, topic_.destination_name,
                        is_recreated ? "the source topic was recreated" : "a partition does not advance");
  phase_ = TopicRecord::State::mirroring;
  throw OutdatedRecord();
}

Async<std::optional<MirroredTopic::State>> MirroredTopic::check_lineage(const kafka::TopicConfig& source,
                                                                        const kafka::TopicConfig& destination) {
  const MirrorTarget target{clusters_.destination.metadata().cluster_id, keeper_.seen(), destination,
                            has_taken_over(records_.all(), clusters_.source.metadata().cluster_id)};
  const auto verdict = co_await loop_check_.run(target, source_record_, source);
  if (verdict == LoopCheck::Verdict::passes) co_return std::nullopt;
  settings_.reset();
  if (verdict == LoopCheck::Verdict::returns && is_live_after_move(source_record_))
    throw FatalError(fmt::format("{}. {}", unreversed_reason, text_of(remedies::make_copy, clusters_.config.origin)));
  co_return verdict == LoopCheck::Verdict::unknown ? State::pending : State::left_out;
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
    keeper_.current().reset();
    if (record.is_promoted()) co_return State::promoted;
    constexpr auto reason = "`mirrorpid reverse` has not finished with it. If that no longer runs, repeat it";
    if (!clusters_.is_service) throw FatalError(reason);
    state_ = State::pending;
    throw RetriableError(reason);
  }
  if (record.source_cluster_id != clusters_.source.metadata().cluster_id)
    throw FatalError("it is being promoted as the copy of another cluster");
  keeper_.settle(record);
  if (settings_ && settings_->seed_phase == SeedPhase::none && settings_->write_block.empty() &&
      settings_->destination_id == topic_.destination_id && settings_->reversed_at == record.reversed_at)
    co_return State::in_sync;
  const auto source = co_await describe_source();
  const auto destination = co_await clusters_.destination.describe_config(topic_.destination_name);
  co_await clusters_.admission.refresh(kafka::Freshness::cached);
  retention_ = Retention::source;  // the least that the copy must keep; the command sets the rest
  publish(settings_for(source, destination));
  co_return settings_->write_block.empty() ? State::in_sync : State::pending;
}

Async<> MirroredTopic::create(const kafka::TopicConfig& source, Retention retention) {
  auto& client = clusters_.destination;
  const ConfigPolicy policy{retention};
  const auto listed = co_await clusters_.source.topic(topic_.name, kafka::Freshness::cached);
  const auto original = with_all_replicas(listed, source_record_);
  const auto adjustments = co_await create_copy(clusters_.config, client, topic_.destination_name, original, source,
                                                policy, kafka::AdminMode::apply);
  configs_.keep(adjustments);
  const auto created = co_await client.retry(
      [&](kafka::Freshness freshness) { return client.topic(topic_.destination_name, freshness); });
  topic_.destination_id = created.id;
  topic_.destination_partitions = created.partitions();
  log::info("created a topic at the destination",
            {{"topic", topic_.destination_name}, {"partitions", std::to_string(topic_.partitions)}});
  if (const auto replicas = replication_factor_of(created); replicas < replication_factor_of(original))
    clusters_.warn(fmt::format("topic {}: the copy has {} replicas, and the source {}", topic_.name, replicas,
                               replication_factor_of(original)));
}

Async<> MirroredTopic::update(const kafka::TopicConfig& source, kafka::TopicConfig& destination) {
  auto& record = *keeper_.current();
  if (is_backfill(record.state)) co_await advance_backfill(destination);
  if (std::exchange(phase_, record.state) != record.state) phase_began_at_ = clusters_.scheduler.now();
  if (is_source_recreated(record, topic_)) throw DivergedError("the source topic was deleted and recreated");
  if (seed_phase(record.state) != SeedPhase::none && !is_compacted(source))
    throw DivergedError("the source stopped being compacted during seeding, so the padding cannot be removed");
  if (!settings_) keeper_.note_options();
  keeper_.note_source(source, source_record_);
  co_await keeper_.note_history();
  record.is_end_unconfirmed = false;  // that is stored only after check_copy()

  // New partitions would get the replication factor of one that is being backfilled.
  const bool lacks_partitions = topic_.destination_partitions < topic_.partitions && !is_backfill(record.state);
  const auto changes = configs_.changes(desired(source), destination);
  const bool is_overdue = clusters_.scheduler.now() > phase_began_at_ + cleaning_patience;
  // A phase's settings come first: looking for its end fails while a replica is offline.
  auto next = record.state;
  if (!is_backfill(next) && has_phase_settings(seed_phase(next), changes))
    next = co_await next_state(clusters_, topic_, record, is_overdue);
  if (keeper_.is_settled(record) && next == record.state && !lacks_partitions && changes.empty())
    co_return co_await keeper_.note_retention(destination);

  const bool has_begun = co_await check_copy(clusters_, topic_, settings_for(source, destination), find_owned_);
  const auto updated = has_begun ? in_state(record, next) : record;
  if (!keeper_.is_settled(updated)) co_await keeper_.store(updated);
  log_first_copy(topic_, record.state, updated.state);
  if (updated.state != record.state) phase_began_at_ = clusters_.scheduler.now();
  keeper_.settle(updated);
  co_await alter(source, destination);
  if (lacks_partitions) co_await add_partitions();
  co_await keeper_.note_retention(destination);
}

// This needs no comparison with the source: a copy that has diverged needs its replicas most.
Async<> MirroredTopic::advance_backfill(const kafka::TopicConfig& destination) {
  const auto record = *keeper_.current();
  const auto next = co_await backfill_.advance(record, destination, keeper_.guard());
  if (next == record.state) co_return;
  const auto updated = in_state(record, next);
  co_await keeper_.store(updated);
  log_first_copy(topic_, record.state, next);
  keeper_.settle(updated);
}

Async<> MirroredTopic::add_partitions() {
  const bool has_added =
      co_await clusters_.destination.create_partitions(topic_.destination_name, topic_.partitions, keeper_.guard());
  topic_.destination_partitions = topic_.partitions;
  if (has_added)
    log::info("added partitions at the destination",
              {{"topic", topic_.destination_name}, {"partitions", std::to_string(topic_.partitions)}});
}

Async<> MirroredTopic::alter(const kafka::TopicConfig& source, kafka::TopicConfig& destination) {
  if (configs_.changes(desired(source), destination).empty()) co_return;
  co_await records_.refresh();
  if (keeper_.has_changed()) throw OutdatedRecord();
  const auto holds = keeper_.guard();
  if (keeper_.current()->state == TopicRecord::State::rolling) co_await begin_rolling_config(clusters_, topic_, holds);
  co_await configs_.alter(desired(source), second_choices(source), destination, holds);
}

kafka::Configs MirroredTopic::desired(const kafka::TopicConfig& source) const {
  return desired_config(source, config_policy(*keeper_.current(), retention_));
}

TopicSettings MirroredTopic::settings_for(const kafka::TopicConfig& source,
                                          const kafka::TopicConfig& destination) const {
  auto settings = topic_settings(topic_, keeper_.current(), source, destination);
  settings.backfilled = backfill_.open_partitions(*keeper_.current());
  settings.has_other_records = has_other_records_ && !keeper_.is_settled(keeper_.current());
  settings.refuses_merged_batches = !source_record_ && may_belong_to_others(clusters_.config, topic_, source_record_);
  settings.has_share_group = clusters_.admission.has_share_group(topic_.name, topic_.destination_name);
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
  if (keeper_.current()->is_adopted && keeper_.is_settled(keeper_.current()) && !keeper_.current()->follow_log_start)
    clusters_.warn(fmt::format(
        "topic {}: the copy began without a topic record or from another source, so records deleted at the source stay "
        "in it and markers count towards its retention.bytes. Set follow_log_start "
        "(--follow-log-start) to choose",
        topic_.name));
}

}  // namespace proxy
