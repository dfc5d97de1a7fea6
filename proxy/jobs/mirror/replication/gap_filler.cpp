#include "proxy/jobs/mirror/replication/gap_filler.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"

namespace proxy {
namespace {

constexpr std::int64_t markers_per_round = 100'000;
constexpr std::int64_t padding_batches_per_round = 200;
constexpr std::int64_t unqueued_padding_max = 10'000;

// Compressing each batch would take longer than writing it.
const std::vector<std::byte>& full_batch(std::int32_t count) {
  thread_local std::pair<std::int32_t, std::vector<std::byte>> cached;
  if (cached.first != count) cached = {count, make_padding(count)};
  return cached.second;
}

Async<> fill_with_padding(DestinationWriter& writer, std::int64_t to, std::int64_t count_max) {
  const auto prototype =
      to - writer.end() >= count_max ? full_batch(static_cast<std::int32_t>(count_max)) : std::vector<std::byte>();
  while (writer.end() < to) {
    const auto count = static_cast<std::int32_t>(std::min(to - writer.end(), count_max));
    const auto batch = std::make_shared<std::vector<std::byte>>(count == count_max ? prototype : make_padding(count));
    Write write{Write::Kind::padding, writer.end(), writer.end() + count, -1, *batch, batch};
    co_await writer.send(std::move(write));
  }
}

Async<bool> delete_if_offered(const PartitionLink& link, LogView destination, std::int64_t before) {
  try {
    co_await link.destination->delete_records(destination.leader, before);
    co_return true;
  } catch (const kafka::Error& error) {
    if (!error.is_unsupported()) throw;
    co_return false;
  }
}

}  // namespace

Async<> fill_with_markers(DestinationWriter& writer, std::int64_t to) {
  while (writer.end() < to) {
    Write write{Write::Kind::markers, writer.end(), std::min(to, writer.end() + DestinationWriter::markers_max)};
    co_await writer.send(std::move(write));
  }
}

Async<bool> advance_to_log_start(const PartitionLink& link, LogView destination, DestinationWriter& writer,
                                 std::int64_t source_start, bool may_empty) {
  const auto& settings = *link.settings;
  const auto from = writer.end();
  const auto initial = settings.initial_offset(link.name.partition);
  const auto start = co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::log_start);
  // A compacted topic refuses padding. Its copy has the delete policy only until it reaches the initial offset.
  const bool is_emptied = start >= from || (may_empty && source_start - from > unqueued_padding_max);
  const bool can_pad = !settings.is_destination_compacted &&
                       (from < initial ? !settings.existed_before : is_emptied && !settings.is_source_compacted);
  auto subscribers = Subscribers::none;
  const std::int64_t count_max = padding_count_max(settings.batch_size_max);
  Semaphore::Permit permit;
  if (can_pad && source_start - from > unqueued_padding_max) {
    const auto in_flight = static_cast<std::size_t>(std::min(source_start - from, 5 * count_max));
    permit = co_await link.context.padding.acquire(in_flight);
  }
  if (can_pad) subscribers = co_await link.destination->subscribers();  // after the wait, which can be long
  const bool is_visible = subscribers == Subscribers::some ||
                          (subscribers == Subscribers::unknown && source_start - from <= quick_markers_max);
  // This also proves the permission before there is padding to delete.
  bool is_cleared = false;
  if (can_pad && !is_visible) is_cleared = co_await delete_if_offered(link, destination, from);
  if (!is_cleared) {
    permit.reset();
    try {
      co_await fill_with_markers(writer, std::min(source_start, from + markers_per_round));
      co_await writer.flush();
    } catch (const MarkersRefused&) {
      if (!is_visible) throw;
      throw BlockedError(
          "a consumer group at the destination could receive padding, and the destination takes no markers in its "
          "place. Stop the group until the copy has reached the source's log start offset");
    }
    co_return is_visible;
  }

  if (start < from && from > initial)
    link.context.log(log::Level::warn, "deleted the rest of the copy, which the source has deleted too",
                     {{"partition", to_string(link.name)}, {"offsets", std::to_string(from - start)}});
  auto to = std::min(source_start, from + count_max * padding_batches_per_round);
  if (settings.is_source_compacted) to = std::min(to, initial);
  co_await fill_with_padding(writer, to, count_max);
  co_await writer.flush();
  permit.reset();
  co_await link.destination->delete_records(destination.leader, to);
  co_return false;
}

}  // namespace proxy
