#include "proxy/jobs/copy/reading/catch_up.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

constexpr auto poll_interval = 100ms;

}  // namespace

CatchUp::CatchUp(Subject& subject, const Instance& instance, kafka::Client& source)
    : subject_(subject),
      instance_(instance),
      source_(source),
      scheduler_(source.scheduler()),
      advanced_at_(scheduler_.now()) {}

Async<CatchUp::Result> CatchUp::run() {
  for (;;) {
    follow_topics();
    const bool is_copied = std::ranges::all_of(waits_, [](const auto& entry) { return entry.second.is_done(); });
    if (is_copied && !subject_.has_pending_topics(failed_topics_)) break;
    if (subject_.is_preparing()) advanced_at_ = scheduler_.now();
    if (scheduler_.now() - advanced_at_ > stall_max) {
      const auto cause = is_copied ? subject_.topics_problem() : last_error_;
      log::error(fmt::format("nothing was copied for {} minutes. {}", stall_max.count(), cause));
      ++result_.failed;
      break;
    }
    // Wakes 1 ms after the wait_for() tasks poll, so that it sees the last one finish without another poll interval.
    co_await scheduler_.sleep_until(scheduler_.next_tick(poll_interval) + 1ms);
  }
  for (auto& entry : waits_)
    if (entry.second.is_done()) entry.second.result();
  waits_.clear();
  co_return std::move(result_);
}

void CatchUp::follow_topics() {
  topics_ = subject_.ready_topics();
  for (auto& [partition, copy] : result_.copied)
    if (const auto owned = subject_.owned(partition); owned && (owned->position >= 0 || owned->has_diverged()))
      copy.position = owned->position;
  // A copy that has since lost records, diverged or been recreated is waited for again.
  std::erase_if(result_.copied, [this](const auto& entry) {
    const bool is_outdated =
        entry.second.position < targets_.at(entry.first) || entry.second.settings != settings_of(entry.first);
    if (is_outdated) waits_.erase(entry.first);
    return is_outdated;
  });
  for (const auto& [name, topic] : topics_)
    for (TopicPartition partition{name, 0}; partition.partition < topic.partitions; ++partition.partition)
      if (!waits_.contains(partition)) waits_[partition] = wait_for(partition);
}

std::shared_ptr<const TopicSettings> CatchUp::settings_of(const TopicPartition& partition) const {
  const auto found = topics_.find(partition.topic);
  return found == topics_.end() ? nullptr : found->second.settings;
}

Async<> CatchUp::wait_for(TopicPartition partition) {
  std::optional<std::int64_t> target;
  std::string failure;
  for (std::int64_t reached = -1;;) {
    const bool is_elsewhere = target && instance_.is_member() && !subject_.owned(partition);
    const auto pause = is_elsewhere ? 1000ms : poll_interval;
    co_await scheduler_.sleep_until(scheduler_.next_tick(pause));
    const auto settings = settings_of(partition);
    if (!settings) break;
    try {
      if (!target) target = co_await find_target(partition);
      const auto position = co_await subject_.position_of(partition, *target);
      if (!position) break;
      if (std::exchange(reached, *position) < *position) advanced_at_ = scheduler_.now();
      if (*position >= *target) {
        targets_[partition] = *target;
        result_.copied[partition] = {*position, settings};
        co_return;
      }
      // Seeding waits for all partitions, so with one that has failed it never goes on.
      if (*position >= settings->write_limit(partition.partition) && failed_topics_.contains(partition.topic)) break;
      if (const auto owned = subject_.owned(partition); owned && !owned->reason.empty())
        last_error_ = to_string(partition) + ": " + owned->reason;
    } catch (const FatalError& error) {
      failure = error.what();
      break;
    } catch (const kafka::Error& error) {
      last_error_ = to_string(partition) + ": " + error.what();
      if (target || error.is_retriable() || error.code() == kafka::Code::offset_out_of_range) continue;
      failure = error.what();
      break;
    } catch (const std::runtime_error& error) {
      last_error_ = to_string(partition) + ": " + error.what();
    }
  }
  if (!failure.empty()) log::error(to_string(partition) + " is not copied: " + failure);
  ++result_.failed;
  failed_topics_.insert(partition.topic);
}

// Waits a few seconds for open transactions, and logs the offsets that one holds back.
Async<std::int64_t> CatchUp::find_target(TopicPartition partition) {
  const auto end = co_await source_.offset(partition, kafka::OffsetSpec::high_watermark);
  for (const auto deadline = scheduler_.now() + 5s;;) {
    const auto stable = co_await source_.offset(partition, kafka::OffsetSpec::last_stable);
    if (stable >= end) co_return stable;
    if (scheduler_.now() >= deadline) {
      log::warn(
          fmt::format("{}: offsets {} to {} are left out, because an open transaction at the source begins at "
                      "offset {}",
                      to_string(partition), stable, end - 1, stable));
      ++result_.open_transactions;
      co_return stable;
    }
    co_await scheduler_.sleep_until(scheduler_.next_tick(500ms));
  }
}

}  // namespace proxy
