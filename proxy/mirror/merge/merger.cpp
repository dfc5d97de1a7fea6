#include "proxy/mirror/merge/merger.hpp"

#include <fmt/format.h>

#include "proxy/mirror/lifecycle/copy_target.hpp"

namespace proxy {

using namespace std::chrono_literals;

Merger::Merger(MergeClusters& clusters, Subscribe subscribe)
    : clusters_(clusters), topics_(clusters), topic_task_(topics_.run([this, subscribe = std::move(subscribe)] {
        update_slots();
        std::set<std::string> ready;
        for (const auto& [name, topic] : topics_.topics())
          if (topic.settings) ready.insert(name);
        subscribe(std::move(ready));
      })) {}

void Merger::assign(const std::vector<TopicPartition>& partitions) {
  join();
  for (const auto& partition : partitions) slots_.try_emplace(partition);
  update_slots();
}

void Merger::update_slots() {
  for (auto& [partition, slot] : slots_) {
    const auto settings = topics_.settings(partition.topic);
    if (slot.is_closed || (slot.merger && slot.merger->settings() == settings)) continue;
    retire(slot);
    if (settings) slot.merger = std::make_unique<PartitionMerger>(clusters_, partition, settings);
  }
}

void Merger::retire(Slot& slot) {
  if (slot.merger) retired_ += slot.merger->status();
  slot.merger.reset();
}

Async<> Merger::revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) {
  co_await close(partitions);
  on_closed();
  for (const auto& partition : partitions)
    if (auto node = slots_.extract(partition)) retire(node.mapped());
}

Async<> Merger::close(std::vector<TopicPartition> partitions) {
  std::list<Async<>> closing;
  for (const auto& partition : partitions) {
    const auto found = slots_.find(partition);
    if (found != slots_.end() && !std::exchange(found->second.is_closed, true) && found->second.merger)
      closing.push_back(found->second.merger->close());
  }
  for (auto& one : closing) co_await one;
}

Async<> Merger::close() {
  topic_task_ = {};
  const auto keys = slots_ | std::views::keys;
  return close({keys.begin(), keys.end()});
}

// Null after an error.
Async<std::shared_ptr<const kafka::GroupOffsets>> Merger::read_commits() {
  const kafka::Group group{clusters_.group};
  try {
    co_return co_await clusters_.source.group_offsets(group);
  } catch (const kafka::Error& error) {
    if (!error.is_retriable()) throw;
    last_error_ = error.what();
    co_return nullptr;
  }
}

Async<bool> Merger::finish(MirrorOutcome) {
  auto uncommitted = status("").partitions;
  std::erase_if(uncommitted, [](const auto& entry) { return entry.second.offsets == 0; });
  try {
    for (const auto deadline = clusters_.scheduler.now() + 10s;
         !uncommitted.empty() && clusters_.scheduler.now() < deadline;) {
      co_await clusters_.scheduler.sleep(100ms);
      const auto commits = co_await read_commits();
      std::erase_if(uncommitted, [&](const auto& entry) {
        return commits && commits->contains(entry.first) && commits->at(entry.first).offset >= entry.second.position;
      });
    }
  } catch (const kafka::Error& error) {
    last_error_ = error.what();
  }
  if (uncommitted.empty()) co_return true;
  log::error(fmt::format("the positions of {} partitions are not committed, so the next run may store records twice",
                         uncommitted.size()),
             {{"mirror", clusters_.config.name}, {"group", clusters_.group}, {"reason", last_error_}});
  co_return false;
}

// ---- `--once`

Async<MirrorOutcome> Merger::copy_once() {
  auto& scheduler = clusters_.scheduler;
  for (const auto deadline = scheduler.now() + stall_max; !topics_.selection() || topics_.pending_count() > 0;) {
    if (scheduler.now() > deadline) throw FatalError("the topics are not ready: " + topics_.problem());
    co_await scheduler.sleep(20ms);
  }
  const auto selection = *topics_.selection();
  const auto refused = topics_.refused_count();
  Targets targets;
  const bool has_open_transaction = co_await find_targets(targets);
  const auto failed = co_await await_targets(std::move(targets));
  if (!selection.unmatched.empty()) throw FatalError(selection.unmatched_message());
  if (failed + refused > 0) co_return MirrorOutcome::failed;
  co_return has_open_transaction ? MirrorOutcome::copied_committed : MirrorOutcome::copied;
}

// Returns whether an open transaction holds records back.
Async<bool> Merger::find_targets(Targets& targets) {
  for (const auto& [name, topic] : topics_.topics())
    for (TopicPartition partition{name, 0}; topic.settings && partition.partition < topic.partitions;
         ++partition.partition)
      targets[partition] = {topic.settings, -1};
  bool has_open_transaction = false;
  for (const auto deadline = clusters_.scheduler.now() + stall_max;;) {
    std::map<TopicPartition, Async<CopyTarget>> pending;
    for (const auto& [partition, target] : targets)
      if (target.offset < 0) pending[partition] = find_copy_target(clusters_.source, partition, clusters_.config.name);
    if (pending.empty()) co_return has_open_transaction;
    for (auto& entry : pending) {
      try {
        const auto found = co_await entry.second;
        targets.at(entry.first).offset = found.offset;
        has_open_transaction = has_open_transaction || found.has_open_transaction;
      } catch (const kafka::Error& error) {
        if (!error.is_retriable() || clusters_.scheduler.now() > deadline) throw;
      }
    }
  }
}

// Returns how many partitions will not reach their targets. Those of other instances count by their commits.
Async<std::size_t> Merger::await_targets(Targets targets) {
  auto& scheduler = clusters_.scheduler;
  std::size_t failed = 0;
  std::shared_ptr<const kafka::GroupOffsets> commits;
  for (auto advanced_at = scheduler.now(), next_read = advanced_at; !targets.empty();) {
    co_await scheduler.sleep(20ms);
    if (scheduler.now() >= next_read) {
      commits = co_await read_commits();
      next_read = scheduler.now() + 1s;
    }
    std::erase_if(targets, [&](auto& entry) {
      const auto& partition = entry.first;
      auto& target = targets.at(partition);
      if (topics_.settings(partition.topic) != target.settings) {
        log::error(to_string(partition) + ": a topic was deleted or recreated meanwhile. Repeat the command",
                   {{"mirror", clusters_.config.name}});
        ++failed;
        return true;
      }
      const auto slot = slots_.find(partition);
      const auto owned =
          slot != slots_.end() && slot->second.merger ? std::optional(slot->second.merger->status()) : std::nullopt;
      const auto position = owned     ? owned->position
                            : commits ? resume_offset(*commits, partition, *target.settings).value_or(-1)
                                      : -1;
      if (std::exchange(target.reached, position) < position) advanced_at = scheduler.now();
      if (owned && !owned->reason.empty()) last_error_ = to_string(partition) + ": " + owned->reason;
      // A commit beyond the source's end must not pass for a finished copy, and only the owner can tell.
      const bool is_checked = owned ? owned->state == PartitionStatus::State::copying : is_member();
      if (is_checked && position >= target.offset) return true;
      const bool has_failed = owned && (owned->state == PartitionStatus::State::stopped || owned->is_stuck);
      failed += has_failed ? 1 : 0;
      return has_failed;
    });
    if (scheduler.now() - advanced_at > stall_max)
      throw FatalError(fmt::format("nothing was copied for {} minutes. {}", stall_max.count(), last_error_));
  }
  co_return failed;
}

MirrorStatus Merger::status(const std::string& membership_error) const {
  MirrorStatus status;
  status.group = clusters_.group;
  status.refused_topics = topics_.refused_count();
  status.starting_topics = topics_.pending_count();
  status.has_begun = has_joined();
  if (topics_.selection())
    status.idle =
        status.refused_topics == topics_.topics().size() ? nothing_to_copy : membership_problem(membership_error);
  status.problem = topics_.problem();
  if (status.problem.empty() && status.refused_topics > 0)
    status.problem = fmt::format("{} topics cannot be merged: the log has the reasons", status.refused_topics);
  status.total = retired_;
  for (const auto& [partition, slot] : slots_) {
    auto& one = status.partitions.try_emplace(status.partitions.end(), partition)->second;
    if (slot.merger) one = slot.merger->status();
    status.total += one;
  }
  return status;
}

}  // namespace proxy
