#include "proxy/jobs/mirror/instance/engine.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/instance/mirror_progress.hpp"
#include "proxy/jobs/mirror/lifecycle/direction.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

template <typename Task>
Async<> sync_while_retriable(Scheduler& scheduler, Task& task, const CopiedPartitions& copied) {
  for (;;) {
    co_await task.sync_now(copied);
    if (!task.problem().is_retriable) co_return;
    co_await scheduler.sleep(500ms);
  }
}

// Returns whether every item of the task was synced.
template <typename Task>
Async<bool> sync_finally(MirrorClusters& clusters, Task& task, const CopiedPartitions& copied, const char* what,
                         std::chrono::seconds timeout) {
  auto& scheduler = clusters.scheduler;
  const bool has_finished = co_await finishes_within(scheduler, timeout, sync_while_retriable(scheduler, task, copied));
  auto problem = task.problem().text;
  if (problem.empty() && !has_finished) problem = fmt::format("no response within {} s", timeout.count());
  if (!problem.empty()) log::error(fmt::format("not all {} are synced: {}", what, problem));
  co_return problem.empty();
}

TopicStatus::State state_of(const MirroredTopic& topic, const std::optional<TopicRecord>& record) {
  using enum TopicStatus::State;
  if (record && record->state == TopicRecord::State::promoted) return promoted;
  if (topic.state() == MirroredTopic::State::refused || topic.state() == MirroredTopic::State::frozen) return refused;
  if (record && !record->is_synced()) return promoting;
  if (!topic.settings()) return starting;
  return record && record->phase() == TopicRecord::Phase::first_copy ? seeding : mirroring;
}

bool is_unknown_topic(const kafka::Metadata& cluster, const std::string& topic) {
  return cluster.topic(topic).error == kafka::Code::unknown_topic_or_partition;
}

bool has_promotion(const MirrorClusters& clusters) {
  return std::ranges::any_of(clusters.records.all(), [&](const auto& entry) {
    const auto& record = entry.second;
    return record && record->state == TopicRecord::State::promoting && record->mirror.group == clusters.group;
  });
}

}  // namespace

Engine::Engine(const config::Mirror& config, Job::Setting setting, const BackfillWatch::Stuck& stuck_backfills)
    : clusters_(config, setting.source, setting.destination, std::move(setting.lease)),
      topics_(clusters_, [this](const TopicPartition& partition) { return assignment_.find(partition); }),
      assignment_(clusters_, topics_),
      stuck_backfills_(stuck_backfills),
      barrier_(clusters_, topics_, clusters_.holds_offsets() ? config.offset_hold : 0ms),
      groups_(clusters_, barrier_),
      log_starts_(clusters_, barrier_, groups_),
      access_(clusters_),
      reporter_(clusters_, assignment_, groups_, barrier_.store()),
      record_task_(clusters_.records.watch()),
      topic_task_(topics_.run([this, subscribe = std::move(setting.subscribe)](std::set<std::string> ready) {
        assignment_.update();
        is_draining_ = has_promotion(clusters_);
        subscribe(std::move(ready));
      })),
      group_task_(groups_.run([this] { return synced_partitions(); })),
      log_start_task_(log_starts_.run([this] { return synced_partitions(); })),
      access_task_(access_.run()),
      gap_task_(watch_gaps()),
      list_task_(list_.run()) {
  barrier_.end_waits_with([this] { return list_.record_outgrown(); });
  topics_.also_await([this] { return list_.left_to_service(); });
  clusters_.recognize_purges([this](TopicPartition partition, std::int64_t offset) {
    return purges_.was_processed(std::move(partition), offset);
  });
  clusters_.is_service = !setting.is_once;
  if (is_reversible(config)) direction_task_ = watch_direction();
  clusters_.await_before_emptying([this] { return barrier_.pass_before_emptying(); });
  if (clusters_.holds_offsets())
    clusters_.await_before_connector_offsets([this] { return barrier_.pass_before_connector_offsets(); });
  if (config.acls)
    clusters_.sync_first_acls = [this](const SelectedTopic& topic) { return access_.sync_new_copy(topic); };
}

void Engine::assign(const std::vector<TopicPartition>& partitions) {
  join();
  assignment_.add(partitions);
  reporter_.note_rebalance();
  foreign_members_.note_rebalance();
}

Async<> Engine::revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) {
  co_await assignment_.close(partitions);
  on_closed();
  assignment_.remove(partitions);
}

bool Engine::is_retired() const {
  const auto promoted = topics_.count(MirroredTopic::State::promoted);
  return promoted > 0 && promoted + topics_.count(MirroredTopic::State::left_out) == topics_.topics().size();
}

CopiedPartitions Engine::synced_partitions() const {
  return clusters_.config.copies_only_records() ? CopiedPartitions() : assignment_.copied();
}

Async<> Engine::review_gaps(std::chrono::seconds patience) {
  Gaps suspected;
  for (const auto& entry : topics_.topics())
    if (topics_.find(entry.first).state == AwaitedTopics::Topic::State::refused) suspected[entry.first] = Gap::uncopied;
  assignment_.for_each([&](const TopicPartition& partition, const PartitionStatus& status) {
    if (status.has_diverged()) suspected[partition.topic] = Gap::uncopied;
  });
  const auto unheld = clusters_.unheld_topics;
  for (const auto& name : unheld) suspected[name] = Gap::overtaken;
  try {
    co_await barrier_.store().refresh();
    co_await barrier_.review(suspected, patience);
    for (const auto& name : unheld) clusters_.unheld_topics.erase(name);
  } catch (const std::runtime_error& error) {
    log::debug(std::string("cannot review what the standby lacks: ") + error.what());
  }
}

// The barrier also needs the other instances' reports while a review waits.
Async<> Engine::watch_gaps() {
  Async<> reviewing, reading;
  for (auto pause = 1s;; pause = 4s) {
    co_await clusters_.scheduler.sleep(pause);
    if (reviewing.is_done())
      reviewing = review_gaps(30s);
    else if (reading.is_done())
      reading = barrier_.store().refresh();
  }
}

// The last answer stands while the source does not respond.
Async<> Engine::watch_direction() {
  for (;; co_await clusters_.scheduler.sleep(2s)) {
    try {
      has_reversed_topics_ = co_await clusters_.has_reversed_topics();
      clusters_.is_replaced = has_reversed_topics_ && is_retired();
    } catch (const std::runtime_error& error) {
      log::debug(std::string("cannot read the topic records of the source: ") + error.what());
    }
  }
}

// Offsets that are held back are no failure, because their groups would only repeat input. A group without any would
// begin wherever its auto.offset.reset says.
Async<bool> Engine::sync_groups_finally(const CopiedPartitions& copied, std::chrono::seconds patience,
                                        std::chrono::seconds timeout) {
  groups_.wait_for_barrier(patience);
  const bool is_synced = co_await sync_finally(clusters_, groups_, copied, "group offsets", timeout);
  if (is_synced && groups_.is_held())
    clusters_.warn("the latest group offsets are not synced, because records from before their commits are not copied");
  // The offsets can wait for the mirror's other topics, which only the next mirror will copy.
  if (clusters_.config.role == config::Mirror::Role::refill && !topics_.unselected().empty()) co_return is_synced;
  std::set<std::string> missing;
  for (const auto& group : groups_.statuses())
    if (group.is_missing) missing.insert(group.name);
  if (!missing.empty())
    log::error(
        fmt::format("these groups have no offset at the destination: {}. `mirrorpid status` says what holds them back",
                    list_of(missing)));
  co_return is_synced&& missing.empty();
}

// A run that ends by itself may be too short for BackfillWatch, so it asks its group whether anybody has the topic.
Async<> Engine::end_abandoned_backfills() {
  std::map<std::string, std::string> abandoned;  // the source topics, by copy
  for (const auto& [copy, record] : clusters_.records.all())
    if (record && is_backfill(record->state) && record->mirror.group == clusters_.group &&
        record->source_cluster_id == clusters_.source.metadata().cluster_id)
      abandoned.emplace(copy, record->source_topic);
  if (abandoned.empty()) co_return;
  const auto members = co_await clusters_.source.members(clusters_.group);
  std::vector<Async<>> ends;
  for (const auto& [copy, topic] : abandoned) {
    const auto has_topic = [&name = topic](const kafka::GroupMember& one) {
      return !one.topics || one.topics->contains(name);
    };
    if (std::ranges::none_of(members, has_topic))
      ends.push_back(end_backfill(clusters_.destination, clusters_.records, copy, "no mirror selects the topic"));
  }
  for (auto& end : ends) {
    if (!co_await finishes_within(clusters_.scheduler, backfill_stall_max, std::move(end)))
      throw FatalError("the replicas of a backfilled copy do not get in sync: check its brokers");
  }
}

Async<MirrorOutcome> Engine::copy_once() {
  MirrorProgress progress(clusters_, topics_, assignment_, barrier_, *this);
  CatchUp catch_up(progress, *this, clusters_.source);
  const auto result = co_await catch_up.run();
  group_task_ = {};
  log_start_task_ = {};
  access_task_ = {};
  co_await end_abandoned_backfills();
  co_await clusters_.source.retry([this](kafka::Freshness) { return topics_.find_hidden_topics(); });
  auto access = access_.sync_now();
  const bool has_groups = co_await sync_groups_finally(result.copied, 10s, 120s);
  if ((groups_.is_held() || barrier_.blocks_connector_offsets()) && !topics_.unselected().empty() &&
      clusters_.config.role == config::Mirror::Role::mirror)
    clusters_.warn(
        fmt::format("offsets also wait for {}, which a service has mirrored together with this run's topics. Start "
                    "that service, add "
                    "them to the run, or exclude them if no group writes to them",
                    list_of(topics_.unselected())));
  const bool has_log_starts = co_await sync_finally(clusters_, log_starts_, result.copied, "log start offsets", 120s);
  co_await access;
  gap_task_ = {};
  co_await finishes_within(clusters_.scheduler, 10s, review_gaps(3s));
  const auto gaps = barrier_.gaps();
  const auto overtaken = std::ranges::find(gaps, Gap::overtaken, &Gaps::value_type::second);
  if (overtaken != gaps.end()) log::error("group offsets have overtaken the records of topic " + overtaken->first);
  if (!access_.problem().text.empty())
    throw FatalError("not all ACLs and quotas are synced: " + access_.problem().text);
  if (topics_.selection() && !topics_.selection()->unmatched.empty())
    throw FatalError(topics_.selection()->unmatched_message());
  if (const auto promoted = topics_.count(MirroredTopic::State::promoted); promoted > 0)
    throw FatalError(fmt::format(
        "topics that were promoted or released at the destination ({}) are not copied: exclude them, or run `reverse` "
        "for a failback",
        promoted));
  if (!clusters_.admission.selection_problems().empty()) co_return MirrorOutcome::failed;
  if (!has_groups || !has_log_starts || overtaken != gaps.end()) co_return MirrorOutcome::failed;
  const auto outcome = result.outcome();
  co_return outcome == MirrorOutcome::copied&& groups_.is_held() ? MirrorOutcome::copied_committed : outcome;
}

Async<> Engine::close() {
  gap_task_ = {};
  group_task_ = {};
  log_start_task_ = {};
  access_task_ = {};
  for (const auto& entry : topics_.topics())
    if (const auto settings = entry.second.settings(); settings && settings->seed_phase != SeedPhase::none)
      clusters_.warn("topic " + entry.first +
                     " is still seeding: it has padding and temporary settings until a mirror finishes it");
  for (const auto& [name, record] : clusters_.records.all())
    if (record && is_backfill(record->state) && record->source_cluster_id == clusters_.source.metadata().cluster_id &&
        topics_.topics().contains(record->source_topic))
      clusters_.warn("the backfill of " + name + " is unfinished: it lacks replicas until a mirror finishes it");
  // The last sync of group offsets needs the positions of partitions that were assigned a moment ago.
  const auto is_starting = [this](const TopicPartition& partition) {
    const auto* status = assignment_.find(partition);
    return status != nullptr && status->position < 0 && status->state == PartitionStatus::State::starting;
  };
  const auto partitions = assignment_.partitions();
  for (const auto deadline = clusters_.scheduler.now() + 3s; !clusters_.config.groups.empty() &&
                                                             clusters_.scheduler.now() < deadline &&
                                                             std::ranges::any_of(partitions, is_starting);)
    co_await clusters_.scheduler.sleep(50ms);
  // Once the replicators are closed, the offsets of a source that is being written to cannot pass the barrier.
  if (clusters_.is_service && clusters_.holds_offsets() && is_member() && !is_retired())
    co_await finishes_within(clusters_.scheduler, 3s, groups_.sync_now(synced_partitions()));
  co_await assignment_.close(partitions);
  list_task_ = {};
  auto listing = finishes_within(clusters_.scheduler, 3s, list_.update());
  co_await reporter_.close();
  co_await listing;
  const auto padded = std::ranges::count_if(partitions, [this](const TopicPartition& partition) {
    const auto* status = assignment_.find(partition);
    return status != nullptr && status->position >= 0 && status->position < status->source_start;
  });
  if (padded > 0)
    clusters_.warn(fmt::format(
        "{} partitions have not reached the source's log start, and may hold padding until a mirror continues",
        padded));
}

Async<bool> Engine::finish(MirrorOutcome outcome) {
  if (outcome != MirrorOutcome::running || clusters_.config.groups.empty() || clusters_.config.copies_only_records() ||
      is_retired())
    co_return true;
  // A restart may come during a rebalance, which is no failure of a mirror whose groups nobody has named.
  if (!is_member() && clusters_.config.has_default_groups) {
    log::warn(no_final_group_sync);
    co_return true;
  }
  if (!is_member()) {
    log::error(no_final_group_sync);
    co_return false;
  }
  const auto copied = synced_partitions();
  const auto unknown = std::ranges::count_if(assignment_.partitions(), [&](const TopicPartition& partition) {
    return !copied.contains(partition) && clusters_.records.may_change(clusters_.at_destination(partition).topic);
  });
  if (unknown > 0)
    log::error(fmt::format("group offsets are not synced for {} partitions whose position is unknown", unknown));
  const bool is_synced = co_await sync_groups_finally(copied, 1s, 15s);
  co_return is_synced&& unknown == 0;
}

MirrorStatus Engine::status(const std::string& membership_error) const {
  MirrorStatus status;
  status.name = clusters_.config.name;
  status.group = clusters_.group;
  status.refused_topics = topics_.refused_count();
  status.has_begun = has_joined() || is_retired();
  status.idle = idle_reason(membership_error);
  assignment_.describe(status);
  reporter_.date_transactions(status);
  describe_topics(status);
  status.total.deleted += log_starts_.deleted_within_retention();
  status.held_offsets = log_starts_.held();
  status.is_retired = is_retired();
  status.has_reversed_topics = has_reversed_topics_;
  if (status.is_retired) return status;  // the source may be gone for good, which is no longer a problem
  status.groups = groups_.statuses();
  status.offset_holds = barrier_.holds();
  for (const auto& [name, gap] : barrier_.gaps())
    if (gap == Gap::overtaken) status.overtaken_topics.insert(name);
  for (const auto& [name, topic] : list_.lacking())
    if (topic.gap != Gap::overtaken) status.lacking_topics.insert(name);
  status.deselected_topics = list_.deselected();
  status.inherited_groups = reporter_.inherited_groups();
  status.accepted = clusters_.config.accepted;
  status.selection_problems = clusters_.admission.selection_problems();
  status.is_list_outdated = list_.is_outdated();
  status.has_foreign_member = foreign_members_.exist();
  status.stuck_backfills = stuck_backfills_;
  for (const auto& problem : {topics_.problem(), groups_.problem(), log_starts_.problem(), access_.problem()})
    if (status.problem.empty()) status.problem = problem.text;
  if (status.problem.empty() && status.refused_topics > 0)
    status.problem = fmt::format("{} topics cannot be mirrored: the log has the reasons. Correct or exclude them",
                                 status.refused_topics);
  const auto seeding = std::ranges::count(status.topics, TopicStatus::State::seeding, &TopicStatus::state);
  // An outage of the source ends the assignment, and with it the partitions' states, just when a failover is decided.
  if (seeding > 0 && !status.problem.empty())
    status.problem += fmt::format("; {} topics are still seeding or backfilling", seeding);
  return status;
}

void Engine::describe_topics(MirrorStatus& status) const {
  using State = TopicStatus::State;
  status.topics.reserve(topics_.topics().size());
  for (const auto& [name, topic] : topics_.topics()) {
    if (topic.state() == MirroredTopic::State::left_out) continue;
    const auto record =
        record_about(clusters_.records.all(), topic.topic().destination_name, topic.topic().destination_id);
    const auto state = state_of(topic, record);
    status.topics.push_back({name, state, record || state != State::mirroring});
    for (auto one = status.partitions.lower_bound({name, 0});
         record && record->is_copied() && one != status.partitions.end() && one->first.topic == name; ++one)
      if (one->second.lag() &&
          lacks_first_copy(*record, one->first.partition, one->second.position, one->second.source_end))
        status.topics.back().is_incomplete = true;
    status.topics.back().may_lack_tombstones = is_a_copy(record) && record->may_lack_tombstones;
    status.topics.back().partitions = topic.topic().partitions;
    status.topics.back().is_released = record && record->is_released;
    if (state == State::starting) ++status.starting_topics;
    // Without the source, no rebalance revokes the partitions of a promoted topic. Those of a deleted topic take
    // seconds to go, in which their lag would be unknown.
    if ((record && record->is_promoted()) ||
        (clusters_.is_service && is_unknown_topic(clusters_.source.metadata(), name)))
      status.partitions.erase(status.partitions.lower_bound({name, 0}),
                              status.partitions.upper_bound({name, INT32_MAX}));
  }
}

std::string Engine::idle_reason(const std::string& membership_error) const {
  using State = MirroredTopic::State;
  if (!topics_.selection()) return MirrorStatus().idle;
  if (is_retired()) return "";
  if (topics_.count(State::refused) + topics_.count(State::left_out) == topics_.topics().size()) return nothing_to_copy;
  return membership_problem(membership_error);
}

}  // namespace proxy
