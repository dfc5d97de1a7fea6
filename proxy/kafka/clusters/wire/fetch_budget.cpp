#include "proxy/kafka/clusters/wire/fetch_budget.hpp"

#include <algorithm>

#include "proxy/base/log.hpp"

namespace proxy::kafka {

std::size_t FetchBudget::response_size_max(std::size_t partitions) const {
  // Under a rate limit, smaller responses keep the bursts short.
  const std::size_t ceiling = rate_max_ > 0 ? std::clamp<std::size_t>(rate_max_ / 4, 1 << 20, 48 << 20) : 48 << 20;
  const auto brokers = static_cast<std::size_t>(std::max(1L, brokers_.use_count() - 1));
  // A lone partition gets one response per round trip, whose records are not copied. The one that is being written must
  // leave its pool room for the next.
  const auto share = brokers == 1 && partitions == 1 ? memory_.capacity() / 16 * 7
                                                     : memory_.capacity() / std::max<std::size_t>(4, 2 * brokers);
  return std::clamp<std::size_t>(std::min(share, memory_.available()), 1 << 20, ceiling);
}

Async<Semaphore::Permit> FetchBudget::admit(std::size_t bytes) {
  // One wait only, or a broker with a backlog could keep the others waiting for ever.
  const auto turn = next_fetch_;
  if (scheduler_.now() < turn) co_await scheduler_.sleep_until(turn);
  co_return co_await memory_.acquire(bytes);
}

// A lookup waits only for a surprise, because its caller has reserved what it expects. It may also hold records that
// only the result can release, as it always does when it reads a run back.
Async<Semaphore::Permit> FetchBudget::admit_response(FetchMode mode, std::size_t expected, std::size_t bytes) {
  using namespace std::chrono_literals;
  if (shared_.account == nullptr) co_return nullptr;
  const bool is_lookup = mode != FetchMode::backlog && mode != FetchMode::tail;
  if (is_lookup && bytes <= expected + (1 << 20)) co_return shared_.account->take(bytes * shared_.copies);
  const auto patience = mode == FetchMode::uncommitted ? 0s : 10s;
  const auto deadline = is_lookup ? scheduler_.now() + patience : Scheduler::Time::max();
  co_return co_await shared_.account->acquire(bytes * shared_.copies, deadline);
}

std::size_t FetchBudget::fit_to_share(std::size_t size, std::size_t bytes_per_second) const {
  constexpr std::size_t size_min = 256 << 10, seconds_max = 4;
  if (shared_.account == nullptr) return size;
  const auto fitting = std::min(shared_.account->share() / shared_.copies / 16 * 7, bytes_per_second * seconds_max);
  return std::min(size, std::max(fitting, size_min));
}

void FetchBudget::count_response(std::size_t bytes) {
  bulk_share_ = std::min<std::int64_t>(bulk_share_ + static_cast<std::int64_t>(bytes), 2 << 20);
  charge(bytes);
}

void FetchBudget::note_throttled(Scheduler::Duration pause) {
  constexpr std::chrono::seconds window{11};  // over which a broker averages a quota by default
  throttled_until_ = std::max(throttled_until_, scheduler_.now() + pause + window);
}

void FetchBudget::charge(std::size_t bytes) {
  if (rate_max_ == 0) return;
  // The round trip counts towards the pause.
  constexpr std::chrono::milliseconds credit_max{250};
  next_fetch_ =
      std::max(next_fetch_, scheduler_.now() - credit_max) + std::chrono::microseconds(1'000'000 * bytes / rate_max_);
}

Async<> FetchBudget::admit_bulk(FetchRequest& request) {
  if (rate_max_ == 0) co_return;
  const auto permit = co_await bulk_turns_.acquire(1);
  const auto began_at = scheduler_.now();
  // As in admit(), later responses do not prolong the wait.
  for (auto turn = next_fetch_; bulk_share_ == 0 && scheduler_.now() < turn; turn = std::min(turn, next_fetch_))
    co_await scheduler_.wait(bulk_settled_, turn);
  request.size_max = static_cast<std::int32_t>(std::min(static_cast<std::uint64_t>(request.size_max), rate_max_));
  bulk_share_ = std::max<std::int64_t>(bulk_share_ - request.size_max, 0);
  charge(static_cast<std::size_t>(request.size_max));
  bulk_waited_ += scheduler_.now() - began_at;
  if (bulk_waited_ < std::chrono::seconds(10)) co_return;
  bulk_waited_ = {};
  log::info("reading the source no faster than `rate_max` or --rate allows",
            {{"bytes_read", std::to_string(bulk_bytes_)}});
}

void FetchBudget::settle_bulk(const FetchRequest& request, std::size_t bytes) {
  if (rate_max_ == 0) return;
  const auto surplus = static_cast<std::int64_t>(bytes) - request.size_max;
  next_fetch_ += std::chrono::microseconds(1'000'000 * surplus / static_cast<std::int64_t>(rate_max_));
  bulk_bytes_ += bytes;
  bulk_settled_.notify();
}

Semaphore& FetchBudget::pool(std::int32_t id) {
  return pools_.try_emplace(id, scheduler_, memory_.capacity() / 2).first->second;
}

bool FetchBudget::is_pool_full(std::int32_t id) {
  const auto& own = pool(id);
  if (own.available() == 0) return true;
  return shared_.account != nullptr && pools_.size() > 1 &&
         (own.capacity() - own.available()) * shared_.copies > shared_.account->share() / 2;
}

void FetchBudget::keep_records(Fetched& fetched, const FetchRequest& request, std::vector<std::byte>* response) {
  struct Buffer {
    Semaphore::Permit memory, records, pool, shared;
    std::vector<std::byte> bytes;  // freed before another thread gets their permit
  };
  if (fetched.records.empty()) return;
  const auto buffer = std::make_shared<Buffer>();
  if (response != nullptr) {
    buffer->bytes = std::move(*response);
  } else {
    buffer->bytes.assign(fetched.records.begin(), fetched.records.end());
    fetched.records = buffer->bytes;
  }
  if (request.mode == FetchMode::backlog || request.mode == FetchMode::tail) {
    buffer->memory = memory_.take(buffer->bytes.size());
    buffer->records = records_.take(buffer->bytes.size());
    buffer->pool = pool(request.pool).take(buffer->bytes.size());
  }
  if (shared_.account != nullptr) buffer->shared = shared_.account->take(buffer->bytes.size() * shared_.copies);
  fetched.owner = buffer;
}

FetchPressure FetchBudget::pressure() const {
  if (scheduler_.now() < throttled_until_) return FetchPressure::quota;
  // A limit that binds leaves no credit, apart from the round trip in progress.
  if (scheduler_.now() < next_fetch_ + std::chrono::milliseconds(50)) return FetchPressure::rate;
  if (shared_.account != nullptr && shared_.account->is_waiting())
    return shared_.account->holds_records() ? FetchPressure::memory : FetchPressure::budget;
  if (records_.available() > 0) return FetchPressure::none;
  const auto is_full = [](const auto& entry) { return entry.second.available() == 0; };
  return memory_.is_contended() || std::ranges::any_of(pools_, is_full) ? FetchPressure::memory : FetchPressure::none;
}

}  // namespace proxy::kafka
