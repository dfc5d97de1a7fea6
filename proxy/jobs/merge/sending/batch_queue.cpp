#include "proxy/jobs/merge/sending/batch_queue.hpp"

namespace proxy {

void BatchQueue::add(const LogSlice& slice, std::int32_t source_epoch, const RunPace& pace) {
  sending_ = clusters_.senders;
  if (plan_)
    plan_->append(slice, batches_.next_form(pace));
  else
    plan_.emplace(slice, batches_.next_form(pace));
  end_ = End{slice.to, source_epoch};
}

// Rebuilding a run takes long enough to leave the sockets and the brokers idle. So it pauses for the sockets, and the
// partitions do it one after another, so that one's run is stored while the next is rebuilt.
Async<> BatchQueue::fill(RunLimit limit) {
  constexpr auto work_max = std::chrono::milliseconds(1);
  auto& scheduler = clusters_.scheduler;
  Semaphore::Permit turn;
  try {
    for (auto pause_at = scheduler.now() + work_max; plan_ && has_room(limit);) {
      if (clusters_.config.changes_records() && scheduler.now() > pause_at) {
        if (!turn) turn = co_await clusters_.rebuilding.acquire(1);
        co_await scheduler.sleep({});
        pause_at = scheduler.now() + work_max;
      }
      auto write = co_await batches_.next(*plan_);
      if (write)
        size_ += waiting_.emplace_back(std::move(*write)).batch.size();
      else if (plan_->untranslatable())
        break;
      else
        plan_.reset();
    }
  } catch (const std::runtime_error&) {
    error_ = std::current_exception();
    plan_.reset();
  }
  if (error_ && waiting_.empty()) std::rethrow_exception(error_);
}

Async<> BatchQueue::fill_ahead(RunLimit limit) {
  {
    const auto turn = co_await clusters_.rebuilding.acquire(1);
    co_await clusters_.scheduler.sleep({});
  }
  co_await fill(limit);
}

std::span<const Write> BatchQueue::next_run(RunLimit limit) const {
  std::size_t length = 0;
  for (std::size_t size = 0; length < std::min(waiting_.size(), limit.length); ++length) {
    size += waiting_[length].batch.size();
    if (size > limit.size && length > 0) break;
  }
  return std::span(waiting_).first(length);
}

void BatchQueue::remove(std::size_t count) {
  for (const auto& write : std::span(waiting_).first(count)) size_ -= write.batch.size();
  waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(count));
}

}  // namespace proxy
