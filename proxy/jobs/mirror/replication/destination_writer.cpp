#include "proxy/jobs/mirror/replication/destination_writer.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t batches_in_flight_max = 5;  // as many as a broker remembers per producer
// Pipelined batches get no response. So one batch in this time goes the other way, which shows whether the topic
// replaces timestamps. It also bounds the age of what a pipelined write knows about the leader.
constexpr auto acknowledgement_interval = 1s;
// A backfill's write should end well within that, however many partitions share the broker.
constexpr auto backfill_write_time = 200ms;
constexpr std::int32_t backfill_holes_max = 256;
constexpr std::size_t backfill_bytes_max = 1 << 20;

bool is_markers(const Write& write) {
  return write.kind == Write::Kind::markers;
}

RetriableError unexpected_end(std::int64_t end, std::int64_t expected) {
  return RetriableError(fmt::format("the destination's log ends at offset {}, not at {}", end, expected));
}

MarkersRefused unfillable_hole(std::int64_t offset, std::string_view cause) {
  return MarkersRefused(fmt::format(
      "offset {} has no committed record at the source, and the destination does not take the transaction marker that "
      "fills such a hole ({}). The records before it are copied. Exclude the topic, or use `mirrorpid merge`, which "
      "does not keep offsets",
      offset, cause));
}

}  // namespace

void sign_batch(std::span<std::byte> batch, OwnId& id) {
  const auto original = codec::load<codec::RecordBatchHeader>(batch);
  auto header = original;
  header.base_offset = 0;
  header.producer_id = id.producer_id();
  header.producer_epoch = id.epoch();
  header.base_sequence = id.take_sequence(header.record_count);
  codec::replace_header(original, header);
  codec::store(batch, header);
}

DestinationWriter::DestinationWriter(const PartitionLink& link, LogView destination, OwnId& id, std::int64_t end,
                                     std::uint64_t era, Signal& changed, WriteTotals& totals,
                                     std::function<void(const Write&)> on_written)
    : link_(link),
      scheduler_(link.context.scheduler),
      destination_(destination),
      id_(id),
      sent_end_(end),
      era_(era),
      changed_(changed),
      on_written_(std::move(on_written)),
      totals_(totals) {}

// Stays false once it was false, so that no batch follows a withdrawn one.
bool DestinationWriter::may_send() {
  if (era_ != link_.context.lease()) era_.reset();
  return era_.has_value();
}

// The first batch and the first marker since the recovery decide the race with another owner, so they go alone. That
// also gets a response for a batch that was refused without one.
bool DestinationWriter::may_pipeline() {
  return id_.is_compared() && id_.has_written_markers() &&
         scheduler_.now() < acknowledged_at_ + acknowledgement_interval && link_.settings->write_block.empty() &&
         may_send();
}

bool DestinationWriter::may_hold(const Write& write) const {
  if (is_markers(write)) return is_holding() && !is_markers(held_.back());
  std::size_t batches = 0, size = write.batch.size();
  for (auto held = held_.rbegin(); held != held_.rend() && !is_markers(*held); ++held, ++batches)
    size += held->batch.size();
  return write.kind == Write::Kind::records && batches < batches_per_hole_max && size <= bytes_per_hole_max;
}

bool DestinationWriter::holds_full_request(Path path) const {
  if (!is_markers(held_.back())) return false;
  std::int64_t holes = 0, markers = 0;
  std::size_t size = 0;
  for (const auto& held : held_) {
    size += held.batch.size();
    if (!is_markers(held)) continue;
    ++holes;
    markers += held.to - held.from;
  }
  return path != Path::backfill || holes >= backfill_holes_ || markers >= markers_max || size >= backfill_bytes_max;
}

WriteTotals DestinationWriter::totals() const {
  auto totals = totals_;
  if (!is_idle()) totals.busy += scheduler_.now() - busy_since_;
  return totals;
}

Async<> DestinationWriter::send(Write write, Path path) {
  if (path != Path::replicated && may_hold(write)) {
    held_.push_back(std::move(write));
    if (holds_full_request(path)) co_await send_held();
    co_return;
  }
  if (is_holding()) co_await send_held();
  co_await send_replicated(std::move(write));
}

// A pipelined write begins with a batch and ends with markers.
Async<> DestinationWriter::send_held() {
  auto writes = std::exchange(held_, {});
  const auto after_markers = std::find_if(writes.rbegin(), writes.rend(), is_markers).base();
  for (auto next = writes.begin(); next != writes.end();) {
    const bool can_begin = next < after_markers && !is_markers(*next);
    if (can_begin) co_await wait_until_appended();
    if (can_begin && may_pipeline()) {
      for (auto one = next; one != after_markers; ++one) one->is_pipelined = is_markers(*one);
      const auto last = std::prev(after_markers);
      start(std::move(*last), {std::make_move_iterator(next), std::make_move_iterator(last)});
      next = after_markers;
    } else {
      co_await send_replicated(std::move(*next++));
    }
  }
}

Async<> DestinationWriter::send_replicated(Write write) {
  const bool goes_alone = is_markers(write) || is_writing_markers() || !id_.is_compared();
  const std::size_t room = goes_alone ? 0 : batches_in_flight_max - 1;
  co_await wait_for_room(room);
  if (is_idle() && written_at_ + 1s < scheduler_.now()) {
    id_.may_be_forgotten();
    co_await check_log_end();
  }
  if (!link_.settings->write_block.empty()) throw BlockedError(link_.settings->write_block);
  if (!may_send()) throw RetriableError("no commit to the mirror's group succeeded for half of the session timeout");
  start(std::move(write));
}

void DestinationWriter::start(Write write, std::vector<Write> before) {
  if (is_idle()) busy_since_ = scheduler_.now();
  sent_end_ = write.to;
  in_flight_.push_back({std::move(write), std::move(before)});
  auto& sent = in_flight_.back();
  if (sent.write.is_pipelined)
    sent.response = write_pipelined(sent);
  else
    sent.response = sent.write.kind == Write::Kind::markers ? write_markers(sent.write) : produce(sent.write);
}

// A failed write stays at the front, so that no later one is reported as written.
void DestinationWriter::poll() {
  while (!is_idle() && in_flight_.front().response.is_done()) {
    in_flight_.front().response.result();
    written_at_ = scheduler_.now();
    totals_.busy += written_at_ - std::exchange(busy_since_, written_at_);
    report(in_flight_.front());
    in_flight_.pop_front();
  }
}

void DestinationWriter::report(const InFlight& sent) {
  const auto report_one = [this](const Write& write) {
    totals_.offsets += write.to - write.from;
    totals_.bytes += std::ssize(write.batch);
    ++(write.kind == Write::Kind::markers ? totals_.holes : totals_.batches);
    if (write.is_pipelined) ++totals_.pipelined_holes;
    on_written_(write);
  };
  std::ranges::for_each(sent.before, report_one);
  report_one(sent.write);
}

Async<> DestinationWriter::wait_for_room(std::size_t in_flight_max) {
  for (poll(); in_flight_.size() > in_flight_max; poll()) co_await scheduler_.wait(changed_);
}

Async<> DestinationWriter::wait_until_appended() {
  for (poll(); !is_idle() && (!in_flight_.back().is_appended || in_flight_.size() >= kafka::pipelined_writes_max);
       poll())
    co_await scheduler_.wait(changed_);
}

Async<> DestinationWriter::flush() {
  co_await send_held();
  co_await wait_for_room(0);
}

Async<> DestinationWriter::check_log_end() {
  const auto end = co_await log_end_offset(destination_);
  if (end != sent_end_) throw unexpected_end(end, sent_end_);
}

Async<> DestinationWriter::close() {
  era_.reset();
  held_.clear();
  for (const auto& sent : in_flight_)
    while (!sent.response.is_done()) co_await scheduler_.wait(changed_);
  bool is_consecutive = true;
  for (auto& sent : std::exchange(in_flight_, {})) {
    try {
      sent.response.result();
      if (is_consecutive) report(sent);
    } catch (const DivergedError&) {
      throw;
    } catch (const std::exception&) {
      is_consecutive = false;
    }
  }
}

Async<> DestinationWriter::produce(const Write& write) {
  const Finally notify([this] { changed_.notify(); });
  sign_batch(write.batch, id_);
  const kafka::SendGuard guard = [this] { return may_send(); };
  auto pending = write.kind == Write::Kind::padding
                     ? link_.destination->produce_padding(destination_.leader, write.batch, guard)
                     : link_.destination->produce(destination_.leader, write.batch, guard);
  kafka::Produced produced;
  try {
    produced = co_await pending;
  } catch (const kafka::Error& error) {
    era_.reset();
    if (error.code() == kafka::Code::message_too_large || error.code() == kafka::Code::record_list_too_large)
      throw BlockedError(
          fmt::format("the batch at offset {} has {} bytes, more than the destination takes: raise "
                      "max.message.bytes or segment.bytes of the topic there",
                      write.from, write.batch.size()));
    throw kafka::Error(error.code(), fmt::format("the batch at offset {}: {}", write.from, error.what()));
  }
  if (produced.base_offset == write.from && produced.log_append_time == -1) {
    id_.was_compared();
    acknowledged_at_ = scheduler_.now();
    if (produced.is_throttled()) ++totals_.throttled_batches;
    co_return;
  }
  era_.reset();
  // A broker recognises a duplicate by its sequence alone, so recovery must compare the records.
  if (produced.log_append_time != -1)
    throw RetriableError(fmt::format("the batch at offset {} was taken for a duplicate or restamped", write.from));
  std::string cause = "the destination lost the records before it";
  if (produced.base_offset > write.from) {
    const auto producer = co_await describe_producer_at(destination_, write.from);
    cause = fmt::format("another producer ({}) wrote to the destination", producer);
  }
  throw DivergedError(fmt::format("offset {} was written at {}: {}", write.from, produced.base_offset, cause));
}

Async<> DestinationWriter::write_markers(const Write& write) {
  const Finally notify([this] { changed_.notify(); });
  const auto count = static_cast<std::int32_t>(write.to - write.from);
  const auto epoch = id_.epoch();
  const auto markers = id_.take_markers(write.from, count, link_.context.random());
  if (!markers) {
    co_await scheduler_.sleep(2s);  // lets earlier attempts arrive before their epochs are reused
    throw RetriableError(fmt::format("markers at offset {} failed repeatedly", write.from));
  }
  try {
    co_await link_.destination->write_markers(destination_.leader, *markers, [this] { return may_send(); });
  } catch (const kafka::Error& error) {
    if (!error.is_unsupported()) throw;
    throw unfillable_hole(write.from, error.what());
  }
  bool is_remembered = true;
  if (epoch != id_.epoch()) {
    const auto producers = co_await link_.destination->producers(destination_.leader);
    is_remembered = lists_producer(producers, markers->producer_id);
  }
  // The response is exact for a single marker, and the next batch's offset shows whether anything else was appended.
  // That saves a third of a transaction's round trips. The first marker after a recovery may race with another owner.
  if (count > 1 || !write.precedes_records || epoch != id_.epoch()) co_await check_log_end();
  if (!is_remembered) throw unfillable_hole(write.from, forgotten_markers);
  id_.markers_written(write.to);
}

// The markers' response arrives when they are replicated, and with them the batches.
Async<> DestinationWriter::write_pipelined(InFlight& sent) {
  const Finally notify([this] { changed_.notify(); });
  kafka::PipelinedWrite request(1);
  const auto take_markers = [this](const Write& hole) {
    return id_.take_later_markers(static_cast<std::int32_t>(hole.to - hole.from));
  };
  for (const auto& write : sent.before) {
    if (is_markers(write)) {
      request.back().markers = take_markers(write);
      request.emplace_back();
    } else {
      sign_batch(write.batch, id_);
      request.back().batches.emplace_back(write.batch);
    }
  }
  request.back().markers = take_markers(sent.write);
  const bool has_several_holes = request.size() > 1;
  const kafka::SendGuard guard = [this, deadline = acknowledged_at_ + 2 * acknowledgement_interval] {
    return may_send() && scheduler_.now() < deadline;
  };
  auto response = link_.destination->write_pipelined(destination_.leader, std::move(request), guard);
  std::exception_ptr error;
  try {
    co_await (has_several_holes ? confirm_holes(sent.write.to, response) : confirm_append(sent.write.to, response));
    id_.markers_written(sent.write.to);
    sent.is_appended = true;
    changed_.notify();
  } catch (const std::exception&) {
    error = std::current_exception();
  }
  co_await response;  // also after an error, so that the recovery does not race with the request
  if (error) std::rethrow_exception(error);
}

// A refused marker in the middle of the write shows only in the log end offset.
Async<> DestinationWriter::confirm_holes(std::int64_t end, Async<>& response) {
  const auto sent_at = scheduler_.now();
  may_have_skipped_markers_ = true;
  co_await response;
  const auto duration = scheduler_.now() - sent_at;
  const auto actual = co_await log_end_offset(destination_);
  if (actual != end) throw unexpected_end(actual, end);
  may_have_skipped_markers_ = false;
  if (duration < backfill_write_time) backfill_holes_ = std::min(backfill_holes_ * 2, backfill_holes_max);
  if (duration > 2 * backfill_write_time) backfill_holes_ = std::max(backfill_holes_ / 2, 2);
}

// The request for the log end offset has another connection, and can overtake the write. Each miss costs a round trip,
// so the wait before the first request adapts to the broker.
Async<> DestinationWriter::confirm_append(std::int64_t end, const Async<>& response) {
  for (int misses = 0;; ++misses) {
    co_await scheduler_.sleep(misses == 0 ? append_time_ : std::min(misses - 1, 50) * 1ms);
    const bool had_response = response.is_done();
    const auto sent_at = scheduler_.now();
    const auto actual = co_await log_end_offset(destination_);
    const auto round_trip = scheduler_.now() - sent_at;
    if (misses == 0)
      append_time_ = std::clamp(append_time_ + round_trip * (actual == end ? -1 : 3) / 64, {}, round_trip);
    if (actual == end) co_return;
    if (actual > end || had_response) throw unexpected_end(actual, end);
  }
}

}  // namespace proxy
