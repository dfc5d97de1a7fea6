#include "proxy/kafka/clusters/wire/fetcher.hpp"

namespace proxy::kafka {
namespace {

using namespace std::chrono_literals;

// With less, the incomplete batch at the end of each partition's records would waste much of the link.
constexpr std::size_t share_min = 1 << 20;

}  // namespace

Async<Fetched> Fetcher::submit(FetchItem item) {
  queue_.push_back({std::move(item), {}});
  auto result = queue_.back().promise.get(channel_.scheduler());
  if (sender_.is_done()) sender_ = send_queued();
  return result;
}

Async<> Fetcher::send_queued() {
  auto& scheduler = channel_.scheduler();
  const auto share = mode_ == FetchMode::backlog ? budget_.join() : nullptr;
  const auto admissible = [this](const Entry& entry) { return is_admissible(entry); };
  while (!queue_.empty()) {
    co_await scheduler.yield();
    while (std::ranges::none_of(queue_, admissible)) co_await scheduler.sleep(5ms);
    try {
      co_await exchange();
      queue_.splice(queue_.begin(), in_flight_);
    } catch (const std::exception&) {
      queue_.splice(queue_.begin(), in_flight_);
      for (const auto& entry : queue_) entry.promise.fail(std::current_exception());
      queue_.clear();
    }
  }
}

// A backlog waits for as long as the quota lasts, but somebody waits for the result of a lookup.
void Fetcher::require_patience(Scheduler::Time since) const {
  if (mode_ != FetchMode::backlog && paused_until_ > since + 20s) throw quota_.refusal();
}

Async<> Fetcher::exchange() {
  require_patience(channel_.scheduler().now());
  // Before Kafka 3.8 the wait is also the timeout of a read from tiered storage.
  FetchMessage message{mode_ == FetchMode::alone ? 2000 : 500, 8 << 20};
  message.is_read_committed = mode_ != FetchMode::uncommitted;
  Semaphore::Permit memory;
  if (mode_ == FetchMode::backlog) {
    co_await channel_.ready(fetch_call);  // an unreachable or throttling broker holds no memory
    message.size_max = quota_.fit(budget_.response_size_max(queue_.size()));
    memory = co_await budget_.admit(message.size_max);
  }
  const auto newest = co_await channel_.ready(fetch_call);
  take_entries();
  if (in_flight_.empty()) co_return;
  if (in_flight_.front().item.request.is_probe) message.wait_ms = 100;
  message.size_max = budget_.fit_to_share(message.size_max, link_speed_);
  const auto pools = share_out(message.size_max);
  // A merge reads a whole run back with one request, and has reserved the memory for it.
  if (mode_ == FetchMode::uncommitted)
    message.size_max = std::max(message.size_max, static_cast<std::size_t>(in_flight_.front().item.request.size_max));
  message.size_max = quota_.fit(message.size_max);
  for (const auto& entry : in_flight_) message.items.push_back(&entry.item);
  const auto& call = choose_call();
  const BrokerConnection::WriteBody write = std::bind_front(&FetchMessage::write, &message);
  const auto sent_at = channel_.scheduler().now();
  std::size_t expected = 0;
  for (const auto& entry : in_flight_)
    expected = std::min(message.size_max, expected + static_cast<std::size_t>(entry.item.request.size_max));
  const auto response =
      co_await channel_.send(call, write, {}, std::bind_front(&FetchBudget::admit_response, &budget_, mode_, expected));
  if (quota_.note_response(response->fields, response->bytes.size(), expected)) {
    const auto now = channel_.scheduler().now();
    paused_until_ = now + throttle_time_of(response->fields);
    dropped_since_ = dropped_since_.value_or(now);
    co_return require_patience(*dropped_since_);
  }
  dropped_since_.reset();
  const auto seconds = static_cast<std::size_t>((channel_.scheduler().now() - sent_at) / 1s);
  link_speed_ = seconds > 0 ? response->bytes.size() / seconds : INT32_MAX;
  if (mode_ == FetchMode::backlog) budget_.count_response(response->bytes.size());
  complete(*response, std::min(newest, call.versions.last), message.size_max);
}

bool Fetcher::is_admissible(const Entry& entry) const {
  return mode_ != FetchMode::backlog || !budget_.is_pool_full(entry.item.request.pool);
}

void Fetcher::take_entries() {
  std::erase_if(queue_, [](const Entry& entry) { return entry.promise.is_abandoned(); });
  std::set<std::pair<std::int32_t, std::string_view>> taken;
  for (auto next = queue_.begin(); next != queue_.end();) {
    const auto entry = next++;
    if (is_admissible(*entry) && taken.emplace(entry->item.partition.partition, entry->item.partition.topic).second)
      in_flight_.splice(in_flight_.end(), queue_, entry);
    if (mode_ == FetchMode::alone) break;
  }
}

// Limits each partition of a backlog to an equal share of the response, and reserves what each pool can receive.
std::vector<Semaphore::Permit> Fetcher::share_out(std::size_t response_size) {
  if (mode_ != FetchMode::backlog) return {};
  const auto share = static_cast<std::int32_t>(std::max(share_min, response_size / in_flight_.size()));
  std::map<std::int32_t, std::size_t> by_pool;
  for (auto& entry : in_flight_) {
    auto& request = entry.item.request;
    request.size_max = std::min(request.size_max, share);
    by_pool[request.pool] += static_cast<std::size_t>(request.size_max);
  }
  std::vector<Semaphore::Permit> permits;
  permits.reserve(by_pool.size());
  for (const auto& [pool, size] : by_pool) permits.push_back(budget_.pool(pool).take(std::min(size, response_size)));
  return permits;
}

const Call& Fetcher::choose_call() const {
  if (redirects_to_followers_) return fetch_from_leader_call;
  const auto lacks_id = [](const Entry& entry) { return entry.item.leader.topic_id == mapping::TopicId{}; };
  return std::ranges::any_of(in_flight_, lacks_id) ? fetch_by_name_call : fetch_call;
}

// Leaves the entries that must be fetched again in `in_flight_`.
void Fetcher::complete(BrokerConnection::Response& response, codec::Version version, std::size_t size_max) {
  if (code_of(response.fields) != Code::none) throw broker_error(code_of(response.fields));
  const auto partitions = fetched_partitions(response.fields);
  const bool was_full = response.bytes.size() > size_max / 2;
  Entries again;
  for (auto& entry : in_flight_) {
    auto& request = entry.item.request;
    const auto found = partitions.find(fetch_key(entry.item, version));
    if (found == partitions.end()) {
      entry.promise.fail(std::make_exception_ptr(Error(Code::no_response, "missing from the response")));
    } else if (const auto code = code_of(*found->second); code != Code::none) {
      entry.promise.fail(std::make_exception_ptr(broker_error(code)));
    } else if (names_read_replica(*found->second)) {
      redirects_to_followers_ = true;
      again.push_back(entry);
    } else if (auto fetched = read_fetched(*found->second, version);
               is_starved(fetched, request) && &entry != &in_flight_.front()) {
      if (!was_full)
        request.size_max = std::max<std::int32_t>(request.size_max, share_min);  // its next batch is larger
      again.push_back(entry);
    } else {
      budget_.keep_records(fetched, request, in_flight_.size() == 1 ? &response.bytes : nullptr);
      entry.promise.set(std::move(fetched));
    }
  }
  in_flight_ = std::move(again);
}

}  // namespace proxy::kafka
