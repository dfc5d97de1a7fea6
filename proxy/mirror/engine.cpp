#include "proxy/mirror/engine.hpp"

#include <fmt/format.h>

#include "proxy/mirror/catch_up.hpp"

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
  if (!problem.empty())
    log::error(fmt::format("not all {} are synced: {}", what, problem), {{"mirror", clusters.config.name}});
  co_return problem.empty();
}

}  // namespace

Engine::Engine(MirrorClusters& clusters, std::function<void(std::set<std::string>)> subscribe)
    : clusters_(clusters),
      topics_(clusters, [this](const TopicPartition& partition) { return assignment_.find(partition); }),
      assignment_(clusters, topics_),
      groups_(clusters),
      log_starts_(clusters),
      topic_task_(topics_.run([this, subscribe = std::move(subscribe)](std::set<std::string> ready) {
        assignment_.update();
        subscribe(std::move(ready));
      })),
      group_task_(groups_.run([this] { return assignment_.copied(); })),
      log_start_task_(log_starts_.run([this] { return assignment_.copied(); })) {}

void Engine::assign(const std::vector<TopicPartition>& partitions) {
  membership_ = MembershipState::member;
  assignment_.add(partitions);
}

Async<> Engine::revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) {
  co_await assignment_.close(partitions);
  on_closed();
  assignment_.remove(partitions);
}

Async<MirrorOutcome> Engine::copy_once() {
  CatchUp catch_up(clusters_, topics_, assignment_, [this] { return is_member(); });
  const auto result = co_await catch_up.run();
  group_task_ = {};
  log_start_task_ = {};
  auto pending = sync_finally(clusters_, log_starts_, result.copied, "log start offsets", 120s);
  const bool has_groups = co_await sync_finally(clusters_, groups_, result.copied, "group offsets", 120s);
  const bool has_log_starts = co_await pending;
  if (topics_.selection() && !topics_.selection()->unmatched.empty())
    throw FatalError(topics_.selection()->unmatched_message());
  if (!has_groups || !has_log_starts || result.failed > 0) co_return MirrorOutcome::failed;
  co_return result.open_transactions > 0 ? MirrorOutcome::copied_committed : MirrorOutcome::copied;
}

Async<> Engine::close() {
  group_task_ = {};
  log_start_task_ = {};
  for (const auto& entry : topics_.topics())
    if (const auto settings = entry.second.settings(); settings && settings->seed_phase != SeedPhase::none)
      clusters_.warn("topic " + entry.first +
                     " is still seeding: it has padding and temporary settings until a mirror finishes it");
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
  co_await assignment_.close(partitions);
  const auto padded = std::ranges::count_if(partitions, [this](const TopicPartition& partition) {
    const auto* status = assignment_.find(partition);
    return status != nullptr && status->position >= 0 && status->position < status->source_start;
  });
  if (padded > 0)
    clusters_.warn(fmt::format(
        "{} partitions have not reached the source's log start, and may hold padding until a mirror continues",
        padded));
}

Async<bool> Engine::sync_final_offsets() {
  const auto copied = assignment_.copied();
  const auto unknown = assignment_.partitions().size() - copied.size();
  if (unknown > 0)
    log::error(fmt::format("group offsets are not synced for {} partitions whose position is unknown", unknown),
               {{"mirror", clusters_.config.name}});
  const bool is_synced = co_await sync_finally(clusters_, groups_, copied, "group offsets", 15s);
  co_return is_synced&& unknown == 0;
}

MirrorStatus Engine::status(const std::string& membership_error) const {
  MirrorStatus status;
  status.name = clusters_.config.name;
  status.group = clusters_.group;
  status.refused_topics = topics_.refused_count();
  status.has_begun = membership_ != MembershipState::joining;
  status.idle = idle_reason(membership_error);
  assignment_.describe(status);
  for (const auto& problem : {topics_.problem(), groups_.problem(), log_starts_.problem()})
    if (status.problem.empty()) status.problem = problem.text;
  if (status.problem.empty() && status.refused_topics > 0)
    status.problem = fmt::format("{} topics cannot be mirrored: the log has the reasons. Correct or exclude them",
                                 status.refused_topics);
  std::size_t seeding = 0;
  for (const auto& [name, topic] : topics_.topics()) {
    const auto settings = topic.settings();
    if (!settings && topic.state() == MirroredTopic::State::pending) ++status.starting_topics;
    if (settings && settings->seed_phase != SeedPhase::none) ++seeding;
  }
  // An outage of the source ends the assignment, and with it the partitions' states, just when a failover is decided.
  if (seeding > 0 && !status.problem.empty()) status.problem += fmt::format("; {} topics are still seeding", seeding);
  return status;
}

std::string Engine::idle_reason(const std::string& membership_error) const {
  using State = MirroredTopic::State;
  if (!topics_.selection()) return MirrorStatus().idle;
  if (topics_.count(State::refused) + topics_.count(State::left_out) == topics_.topics().size())
    return "has nothing to copy: the source has no topic that matches, or the log says why it is left out";
  if (is_member()) return "";
  if (!membership_error.empty()) return "cannot join its group at the source: " + membership_error;
  if (membership_ == MembershipState::lost) return "lost its membership of the group at the source, and is rejoining";
  return "waiting for its assignment: the partitions of a killed instance are free after `session_timeout`";
}

}  // namespace proxy
