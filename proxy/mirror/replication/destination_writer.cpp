#include "proxy/mirror/replication/destination_writer.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t batches_in_flight_max = 5;  // as many as a broker remembers per producer

void sign(std::span<std::byte> batch, OwnId& id) {
  const auto original = codec::load<codec::RecordBatchHeader>(batch);
  auto header = original;
  header.base_offset = 0;
  header.producer_id = id.producer_id();
  header.producer_epoch = id.epoch();
  header.base_sequence = id.take_sequence(header.record_count);
  codec::replace_header(original, header);
  codec::store(batch, header);
}

}  // namespace

DestinationWriter::DestinationWriter(const PartitionLink& link, LogView destination, OwnId& id, std::int64_t end,
                                     std::uint64_t era, Signal& changed, std::function<void(const Write&)> on_written)
    : link_(link),
      destination_(destination),
      id_(id),
      end_(end),
      era_(era),
      changed_(changed),
      on_written_(std::move(on_written)) {}

// Stays false once it was false, so that no batch follows a withdrawn one.
bool DestinationWriter::may_send() {
  if (era_ != link_.context.lease()) era_.reset();
  return era_.has_value();
}

Async<> DestinationWriter::send(Write write) {
  const bool is_markers = write.kind == Write::Kind::markers;
  const std::size_t room = is_markers || is_writing_markers() || !id_.is_compared() ? 0 : batches_in_flight_max - 1;
  co_await wait_for_room(room);
  if (is_idle() && written_at_ + 1s < link_.context.scheduler.now()) {
    id_.may_be_forgotten();
    co_await check_log_end();
  }
  if (!link_.settings->write_block.empty()) throw BlockedError(link_.settings->write_block);
  if (!may_send()) throw RetriableError("no commit to the mirror's group succeeded for half of the session timeout");
  end_ = write.to;
  in_flight_.push_back({std::move(write)});
  auto& sent = in_flight_.back();
  sent.response = is_markers ? write_markers(sent.write) : produce(sent.write);
}

// A failed write stays at the front, so that no later one is reported as written.
void DestinationWriter::poll() {
  while (!is_idle() && in_flight_.front().response.is_done()) {
    in_flight_.front().response.result();
    written_at_ = link_.context.scheduler.now();
    on_written_(in_flight_.front().write);
    in_flight_.pop_front();
  }
}

Async<> DestinationWriter::wait_for_room(std::size_t in_flight_max) {
  for (poll(); in_flight_.size() > in_flight_max; poll()) co_await link_.context.scheduler.wait(changed_);
}

Async<> DestinationWriter::flush() {
  return wait_for_room(0);
}

Async<> DestinationWriter::check_log_end() {
  const auto end = co_await log_end_offset(destination_);
  if (end != end_) throw RetriableError(fmt::format("the destination's log ends at offset {}, not at {}", end, end_));
}

Async<> DestinationWriter::close() {
  era_.reset();
  for (const auto& sent : in_flight_)
    while (!sent.response.is_done()) co_await link_.context.scheduler.wait(changed_);
  bool is_consecutive = true;
  for (auto& sent : std::exchange(in_flight_, {})) {
    try {
      sent.response.result();
      if (is_consecutive) on_written_(sent.write);
    } catch (const DivergedError&) {
      throw;
    } catch (const std::exception&) {
      is_consecutive = false;
    }
  }
}

Async<> DestinationWriter::produce(const Write& write) {
  const Finally notify([this] { changed_.notify(); });
  sign(write.batch, id_);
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
    co_await link_.context.scheduler.sleep(2s);  // lets earlier attempts arrive before their epochs are reused
    throw RetriableError(fmt::format("markers at offset {} failed repeatedly", write.from));
  }
  auto pending = link_.destination->write_markers(destination_.leader, *markers, [this] { return may_send(); });
  co_await pending;
  // The response is exact for a single marker, and the next batch's offset shows whether anything else was appended.
  // That saves a third of a transaction's round trips. The first marker after a recovery may race with another owner.
  if (count > 1 || !write.precedes_records || epoch != id_.epoch()) co_await check_log_end();
  id_.markers_written(write.to);
}

}  // namespace proxy
