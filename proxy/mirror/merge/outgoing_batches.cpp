#include "proxy/mirror/merge/outgoing_batches.hpp"

#include "codec/frame.hpp"

namespace proxy {

void label_batch(const Write& write, const TopicPartition& source, bool is_shifted) {
  const auto before = codec::load<codec::RecordBatchHeader>(write.batch);
  auto header = before;
  const mapping::ProducerId id{header.producer_id};
  if (id == mapping::no_producer_id) header.producer_id = anonymous_producer_id;
  // The proxy would take it for one of the destination's own. The next bit keeps it apart from the source's low IDs.
  if (mapping::mark::is_on(id)) header.producer_id = mapping::mark::cleared(id).value | mapping::mark::bit >> 1;

  const bool is_sequenced = id != mapping::no_producer_id && header.producer_epoch >= 0 && header.base_sequence >= 0;
  if (!is_sequenced || is_shifted) {
    const auto name = to_string(source);
    const std::int64_t sequence = is_sequenced ? header.base_sequence.value() : write.from;
    header.base_sequence =
        static_cast<std::int32_t>((sequence + codec::crc32c(std::as_bytes(std::span(name)))) & INT32_MAX);
    header.producer_epoch = std::max<std::int16_t>(header.producer_epoch, 0);
  }
  codec::replace_header(before, header);
  codec::store(write.batch, header);
}

Async<std::optional<Write>> OutgoingBatches::next(MergePlan& plan) {
  for (auto write = plan.next(); write; write = plan.next()) {
    const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
    bool is_left_out = false;
    if (header.producer_id < mapping::no_producer_id.value) is_left_out = co_await is_returning(header.producer_id);
    if (!is_left_out) {
      label_batch(*write, route_.from, is_shifted_);
      co_return write;
    }
    if (write->to <= counted_to_) continue;
    if (returning_ == 0)
      log::info("leaving out records that came from the destination",
                {{"mirror", route_.clusters.config.name}, {"partition", to_string(route_.from)}});
    returning_ += static_cast<std::uint64_t>(header.record_count);
    counted_to_ = write->to;
  }
  co_return std::nullopt;
}

Async<bool> OutgoingBatches::is_returning(std::int64_t producer_id) {
  constexpr std::size_t known_max = 1000;
  if (const auto known = is_returning_.find(producer_id); known != is_returning_.end()) co_return known->second;
  const mapping::ProducerId id{producer_id};
  const bool result =
      co_await route_.clusters.origin.is_destination(route_.settings.source_id, route_.from.partition, id);
  if (is_returning_.size() == known_max) is_returning_.erase(is_returning_.begin());
  co_return is_returning_[producer_id] = result;
}

}  // namespace proxy
