#include "proxy/jobs/merge/schemas/id_detector.hpp"

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"

namespace proxy::schemas {

namespace {

// After a zero byte, in four bytes or, as Apicurio's serializers can write it, in eight.
std::optional<Id> id_before(std::span<const std::byte> value) {
  constexpr Id id_max = 1 << 24;  // registries count upwards from a low number
  if (value.size() <= sizeof(Id) || value.front() != std::byte{}) return std::nullopt;
  auto id = decode_id(value.subspan(1));
  if (id == 0 && value.size() > 2 * sizeof(Id)) id = decode_id(value.subspan(1 + sizeof(Id)));
  return id > 0 && id < id_max ? std::optional(id) : std::nullopt;
}

}  // namespace

void IdDetector::inspect(std::span<std::byte> batches) {
  constexpr std::size_t producers_max = 256;
  if (has_found()) return;
  without_ids_.erase({-1, -1});  // that stands for all producers without idempotence
  for (auto batch = codec::take_batch(batches); !batch.empty() && !is_certain_; batch = codec::take_batch(batches)) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    const std::pair producer(header.producer_id.value(), header.producer_epoch.value());
    if (header.is_control() || without_ids_.contains(producer) || !lacks_ids(batch)) continue;
    has_other_values_ = true;
    if (without_ids_.size() == producers_max) without_ids_.clear();
    without_ids_.insert(producer);
  }
}

// Reads up to the first record that has no id, or that repeats one.
bool IdDetector::lacks_ids(std::span<const std::byte> batch) {
  constexpr std::size_t record_size_max = 64 << 20;
  codec::RecordReader reader(batch);
  while (const auto head = reader.next()) {
    if (head->content_size > record_size_max) continue;
    const codec::WholeContent whole(reader, head->content_size);
    const auto content = codec::RecordContent::parse(whole.bytes());
    if (!content) continue;
    is_certain_ = has_id_header(*content, Part::value) || has_id_header(*content, Part::key);
    if (is_certain_) break;
    if (content->value_bytes.empty()) continue;
    // Java's longs begin like ids. But a short value of a serializer can have their size too, so they show nothing
    // until there are many.
    if (content->value_bytes.size() == sizeof(std::int64_t)) {
      if (longs_left_ == 0) return true;
      --longs_left_;
      continue;
    }
    const auto id = id_before(content->value_bytes);
    if (!id) return true;
    is_certain_ = std::exchange(last_id_, id) == id;
    if (is_certain_) break;
  }
  return false;
}

}  // namespace proxy::schemas
