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
  CatchUp catch_up(clusters_, topics_, assignment_, [this] { return membership_ == MembershipState::member; });
  const auto result = co_await catch_up.run();
  group_task_ = {};
  log_start_task_ = {};
  auto pending = sync_finally(clusters_, log_starts_, result.copied, "log start offsets", 120s);
  const bool has_groups = co_await sync_finally(clusters_, groups_, result.copied, "group offsets", 120s);
  const bool has_log_starts = co_await pending;
  if (!topics_.selection()->unmatched.empty()) throw FatalError(topics_.selection()->unmatched_message());
  if (!has_groups || !has_log_starts || result.failed > 0) co_return MirrorOutcome::failed;
  co_return result.open_transactions > 0 ? MirrorOutcome::copied_committed : MirrorOutcome::copied;
}

Async<> Engine::close() {
  group_task_ = {};
  log_start_task_ = {};
  return assignment_.close(assignment_.partitions());
}

Async<bool> Engine::sync_final_offsets() {
  if (clusters_.config.groups.empty()) co_return true;
  if (membership_ == MembershipState::lost) {
    log::error("the latest group offsets are not synced: the mirror has lost its group at the source",
               {{"mirror", clusters_.config.name}});
    co_return false;
  }
  const auto copied = assignment_.copied();
  if (const auto unknown = assignment_.partitions().size() - copied.size(); unknown > 0)
    clusters_.warn(fmt::format("group offsets are not synced for {} partitions whose position is unknown", unknown));
  co_return co_await sync_finally(clusters_, groups_, copied, "group offsets", 15s);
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
  return status;
}

std::string Engine::idle_reason(const std::string& membership_error) const {
  using State = MirroredTopic::State;
  if (!topics_.selection()) return MirrorStatus().idle;
  if (topics_.count(State::refused) + topics_.count(State::left_out) == topics_.topics().size())
    return "has nothing to copy: the source has no topic that matches, or the log says why it is left out";
  if (membership_ == MembershipState::member) return "";
  if (!membership_error.empty()) return "cannot join its group at the source: " + membership_error;
  if (membership_ == MembershipState::lost) return "lost its membership of the group at the source, and is rejoining";
  return "waiting for its assignment: the partitions of a killed instance are free after `session_timeout`";
}

}  // namespace proxy
