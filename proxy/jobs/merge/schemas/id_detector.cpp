#include "proxy/jobs/merge/schemas/id_detector.hpp"

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"

namespace proxy::schemas {

void IdDetector::inspect(std::span<std::byte> batches) {
  constexpr std::size_t producers_max = 256;
  if (has_found()) return;
  without_ids_.erase({-1, -1});  // that stands for all producers without idempotence
  for (auto batch = codec::take_batch(batches); !batch.empty() && !has_repeated_id_;
       batch = codec::take_batch(batches)) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    const std::pair producer(header.producer_id.value(), header.producer_epoch.value());
    if (header.is_control() || without_ids_.contains(producer) || !lacks_ids(batch)) continue;
    has_other_values_ = true;
    if (without_ids_.size() == producers_max) without_ids_.clear();
    without_ids_.insert(producer);
  }
}

// Reads up to the first value that has no id, or that repeats one.
bool IdDetector::lacks_ids(std::span<const std::byte> batch) {
  constexpr Id id_max = 1 << 24;  // registries count upwards from a low number
  constexpr std::size_t record_size_max = 64 << 20;
  codec::RecordReader reader(batch);
  while (const auto head = reader.next()) {
    if (head->content_size > record_size_max) continue;
    const codec::WholeContent whole(reader, head->content_size);
    const auto content = codec::RecordContent::parse(whole.bytes());
    if (!content || content->value_bytes.empty()) continue;
    const auto bytes = id_bytes(*content, Part::value);
    const auto id = bytes.empty() ? no_id : decode_id(bytes);
    if (id <= 0 || id >= id_max) return true;
    has_repeated_id_ = std::exchange(last_id_, id) == id;
    if (has_repeated_id_) break;
  }
  return false;
}

}  // namespace proxy::schemas
