#include "proxy/mirror/instance/catch_up.hpp"

#include <fmt/format.h>

#include "proxy/mirror/lifecycle/copy_target.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/model/remedies.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using TopicState = MirroredTopic::State;

constexpr auto poll_interval = 100ms;

}  // namespace

CatchUp::CatchUp(MirrorClusters& clusters, const TopicSync& topics, const Assignment& assignment,
                 std::function<bool()> is_member)
    : clusters_(clusters),
      topics_(topics),
      assignment_(assignment),
      is_member_(std::move(is_member)),
      advanced_at_(clusters.scheduler.now()) {}

Async<CatchUp::Result> CatchUp::run() {
  auto& scheduler = clusters_.scheduler;
  // Padding and seeding wait for all partitions, so with one that has failed they never end.
  const auto is_pending = [this](const auto& entry) {
    return entry.second.is_in_backfill() ||
           (entry.second.state() == TopicState::pending && !failed_topics_.contains(entry.first));
  };
  for (;;) {
    follow_topics();
    const bool is_copied = std::ranges::all_of(waits_, [](const auto& entry) { return entry.second.is_done(); });
    if (is_copied && topics_.selection() && std::ranges::none_of(topics_.topics(), is_pending)) break;
    if (scheduler.now() - advanced_at_ > stall_max) {
      const auto cause = is_copied ? topics_.problem().text : last_error_;
      log::error(fmt::format("nothing was copied for {} minutes. {}", stall_max.count(), cause),
                 {{"mirror", clusters_.config.name}});
      ++result_.failed;
      break;
    }
    co_await scheduler.sleep_until(scheduler.next_tick(poll_interval));
  }
  for (auto& entry : waits_)
    if (entry.second.is_done()) entry.second.result();
  waits_.clear();
  co_return std::move(result_);
}

void CatchUp::follow_topics() {
  for (auto& [partition, copy] : result_.copied)
    if (const auto* owned = assignment_.find(partition);
        owned != nullptr && (owned->position >= 0 || owned->has_diverged()))
      copy.position = owned->position;
  // A copy that has since lost records, diverged or been recreated is waited for again.
  std::erase_if(result_.copied, [this](const auto& entry) {
    const bool is_outdated = entry.second.position < targets_.at(entry.first) ||
                             entry.second.settings != topics_.settings(entry.first.topic);
    if (is_outdated) waits_.erase(entry.first);
    return is_outdated;
  });
  for (const auto& [name, topic] : topics_.topics()) {
    if (!topic.settings()) continue;
    for (TopicPartition partition{name, 0}; partition.partition < topic.topic().destination_partitions;
         ++partition.partition)
      if (!waits_.contains(partition)) waits_[partition] = wait_for(partition);
  }
}

Async<> CatchUp::wait_for(TopicPartition partition) {
  auto& scheduler = clusters_.scheduler;
  std::optional<std::int64_t> target;
  for (std::int64_t reached = -1;;) {
    const bool is_elsewhere = target && is_member_() && assignment_.find(partition) == nullptr;
    const auto pause = is_elsewhere ? 1000ms : poll_interval;
    co_await scheduler.sleep_until(scheduler.next_tick(pause));
    const auto settings = topics_.settings(partition.topic);
    if (!settings) break;
    try {
      if (!target) target = co_await find_target(partition);
      const auto position = co_await position_of(partition, *target);
      if (std::exchange(reached, position) < position) advanced_at_ = scheduler.now();
      if (position < *target && position >= settings->write_limit(partition.partition) &&
          failed_topics_.contains(partition.topic))
        break;
      if (position < *target) continue;
      targets_[partition] = *target;
      result_.copied[partition] = {position, settings};
      co_return;
    } catch (const FatalError&) {
      break;  // the replicator or the topic task has logged it
    } catch (const DivergedError& error) {
      log::error("stopped " + to_string(partition) + ": " + error.what() + ". " +
                     text_of(Remedy::resolve_divergence, clusters_.config.origin),
                 {{"mirror", clusters_.config.name}});
      break;
    } catch (const std::runtime_error& error) {
      last_error_ = to_string(partition) + ": " + error.what();
    }
  }
  ++result_.failed;
  failed_topics_.insert(partition.topic);
}

Async<std::int64_t> CatchUp::find_target(const TopicPartition& partition) {
  const auto target = co_await find_copy_target(clusters_.source, partition, clusters_.config.name);
  if (target.has_open_transaction) ++result_.open_transactions;
  co_return target.offset;
}

// -1: not known yet. Throws FatalError or DivergedError if the partition will not reach the target.
Async<std::int64_t> CatchUp::position_of(const TopicPartition& partition, std::int64_t target) {
  const auto settings = topics_.settings(partition.topic);
  if (!settings || !is_member_()) co_return -1;
  const bool is_stuck =
      !settings->write_block.empty() && topics_.topics().at(partition.topic).state() == TopicState::frozen;
  std::int64_t position = -1;
  if (const auto* owned = assignment_.find(partition)) {
    if (owned->copy != settings->destination_id) co_return -1;
    if (owned->state == PartitionStatus::State::stopped || owned->is_stuck) throw FatalError(owned->reason);
    if (!owned->reason.empty()) last_error_ = to_string(partition) + ": " + owned->reason;
    position = owned->position;
  } else {
    const auto link = clusters_.link(partition, settings);
    position = co_await inspect_copy(link);
  }
  if (is_stuck && position >= 0 && position < target) throw FatalError(settings->write_block);
  co_return position;
}

}  // namespace proxy
