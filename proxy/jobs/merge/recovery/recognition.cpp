#include "proxy/jobs/merge/recovery/recognition.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/model/groups.hpp"

namespace proxy {

using namespace std::chrono_literals;

// A broker still appends the requests that it has received on a connection that is closed. So the search ends only when
// no further batch has arrived for a second. It waits longer for a run that was slow, or is seen to trickle in: a
// quota makes the broker pause between its requests.
Async<Recognition::Result> Recognition::run(const CommitDetails& details, Found found) {
  constexpr Scheduler::Duration slow_pause = 15s;
  const bool is_shifted = details.is_shifted;
  Scheduler::Duration pause = details.is_slow ? slow_pause : 1s;
  for (bool has_waited = false;; has_waited = true) {
    const auto end = co_await await_replication();
    scan_.extend_to(std::min(end, destination_end_));
    bool has_found = false;
    if (rest_.from < rest_.to && !scan_.is_at_end()) {
      std::optional<TopicPartition> peer;
      if (!is_shifted && evidence_ == Evidence::ids) peer = co_await find_unshifted_peer(route_);
      if (peer)
        co_return Result{end,
                         fmt::format("another merge writes {} there, whose batches can be equal. Name all topics of "
                                     "a source in one merge",
                                     to_string(*peer))};
      if (evidence_ == Evidence::ids && first_.empty())
        first_ = co_await first_batches(route_, logs_, is_shifted, rest_);
      has_found = co_await match(found);
    }
    if (rest_.from >= rest_.to) co_return Result{end};
    if (has_waited && !has_found) co_return co_await look_ahead(end, is_shifted);
    if (has_waited) pause = std::min(4 * pause, slow_pause);
    co_await route_.clusters.scheduler.sleep(pause);
  }
}

// A batch above the high watermark could be lost with its leader. Returns the log end offset.
Async<std::int64_t> Recognition::await_replication() {
  const auto& view = logs_.destination;
  const auto end = co_await log_end_offset(view);
  for (const auto deadline = view.scheduler.now() + 5s;;) {
    const auto replicated = co_await view.log.list_offset(view.leader, kafka::OffsetSpec::high_watermark);
    if (replicated >= end) break;
    if (view.scheduler.now() > deadline) throw RetriableError("the destination does not replicate its last records");
    co_await view.scheduler.sleep_until(view.scheduler.next_tick(50ms));
  }
  if (end > scan_.offset()) co_await require_min_in_sync();
  co_return end;
}

// Before Kafka 4, the high watermark advances with fewer replicas than acks=all demands.
Async<> Recognition::require_min_in_sync() {
  auto& destination = route_.clusters.destination;
  const auto topic = co_await destination.topic(route_.to.topic, kafka::Freshness::refreshed);
  const auto index = static_cast<std::size_t>(route_.to.partition);
  if (index >= topic.in_sync_counts.size() || topic.in_sync_counts[index] == std::ssize(topic.replicas[index]))
    co_return;
  kafka::TopicConfig config;
  try {
    config = co_await destination.describe_config_at(logs_.destination.leader.node, route_.to.topic);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  if (topic.in_sync_counts[index] < number_of(config, "min.insync.replicas", 1))
    throw RetriableError("the destination has fewer replicas in sync than min.insync.replicas");
}

Async<LogSlice> Recognition::read_source(std::int64_t offset) {
  auto slice = co_await read_slice(logs_.source, {offset, kafka::FetchMode::lookup, DestinationScan::usual_fetch_size});
  if (slice.to == slice.from) throw RetriableError("the source's log became shorter while it was read");
  co_return slice;
}

// Goes on up to the first record that is not there. Returns whether it has found any.
Async<bool> Recognition::match(const Found& found) {
  const auto memory = co_await route_.clusters.reserve_for_search(std::size_t{2} * DestinationScan::usual_fetch_size);
  const Finally release([this] { scan_.pause(); });
  bool has_found = false;
  while (rest_.from < rest_.to) {
    const auto slice = co_await read_source(rest_.from);
    auto plan = batches_.plan_whole(slice);
    Matcher matcher(route_, logs_.destination.leader);
    auto next = slice.to;
    for (;;) {
      const auto write = co_await batches_.next(plan);
      if (!write) break;
      if (write->from >= rest_.to) co_return has_found;
      const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
      std::optional<std::int64_t> stored_id;
      if (evidence_ == Evidence::ids) stored_id = co_await matcher.stored_id(header.producer_id);
      const SourcePlace place{matcher, {write->from, rest_.to}, first_.offsets};
      const auto count = co_await scan_.find(write->batch, stored_id, &place);
      if (count == 0) co_return has_found;
      has_found = true;
      const bool is_whole = count == header.record_count;
      rest_.from = is_whole ? write->to : plan.offset_of(*write, count);
      found(count, *write, {rest_.from, scan_.found_to(), scan_.found_epoch()});
      if (is_whole) continue;
      next = rest_.from;  // the rest of the batch has its own sequence, so it is read again
      break;
    }
    rest_.from = next;
  }
  co_return has_found;
}

// The batches behind the missing one are sent again too. They may have overtaken it, or may still arrive.
Async<Recognition::Result> Recognition::look_ahead(std::int64_t end, bool is_shifted) {
  Result result{end, scan_.doubt()};
  if (!result.doubt.empty() || evidence_ != Evidence::ids) co_return result;
  result.unseen = co_await first_batches(route_, logs_, is_shifted, rest_);
  if (std::ranges::any_of(result.unseen.offsets, [this](const auto& entry) { return scan_.has_passed(entry.first); }))
    co_return Result{end, "a batch is missing at the destination, and later ones are stored"};
  co_return result;
}

}  // namespace proxy
