#include "proxy/relay/filters/produce_preview.hpp"

#include <algorithm>
#include <utility>

#include "codec/frame.hpp"
#include "codec/plain_produce.hpp"
#include "proxy/relay/filters/copied_batch.hpp"

namespace proxy {

[[gnu::flatten]] ProducePreview preview_produce(std::span<std::byte> window, const StreamSetup& setup) {
  using Header = codec::RecordBatchHeader;
  const auto head = codec::load<codec::RequestHead>(window);
  const auto size = static_cast<std::size_t>(head.size) + codec::frame_prefix_size - sizeof head;
  const auto request = window.subspan(sizeof head, std::min(size, window.size() - sizeof head));

  ProducePreview preview;
  const Collisions* collisions = nullptr;  // set with acks=0
  std::size_t seen_to = 0;
  std::uint32_t partitions = 0, bare_batches = 0;
  bool names_state_topic = false;
  const auto on_field = [&](const codec::Walker::Step& step) {
    if (step.role == codec::Role::acks) {
      preview.expects_response = codec::load<boost::endian::big_int16_t>(step.value) != 0;
      if (!preview.expects_response) collisions = setup.collisions;
    } else if (collisions != nullptr && collisions->is_state_topic(step.value, step.role == codec::Role::topic_id)) {
      names_state_topic = true;
    }
    return true;
  };
  const auto on_records = [&](std::span<std::byte> arrived, std::size_t records_size) {
    ++partitions;
    seen_to = static_cast<std::size_t>(arrived.data() - request.data()) + records_size;
    if (arrived.size() < sizeof(Header)) return true;
    const auto& batch = codec::overlay<Header>(arrived);
    if (batch.magic != 2) return true;
    if (is_bare(batch) && std::cmp_equal(batch.size(), records_size)) ++bare_batches;
    if (!is_copy(batch)) return true;
    preview.has_copy = true;
    preview.has_unfit_copy = preview.has_unfit_copy || is_unfit_copy(batch);
    if (collisions != nullptr && collisions->may_defer(setup.mapper.decide(facts_of(batch)), {batch.producer_id}))
      preview.may_need_salt = true;
    return true;
  };
  codec::PlainProduce reader(request, head.api_version);
  preview.is_plain = reader.read(on_field, [&](std::int32_t, std::span<std::byte> records) {
    return on_records(records, records.size());
  }) && request.size() == size;
  if (const auto& cut = reader.cut_records(); cut.arrived.size() >= sizeof(Header)) on_records(cut.arrived, cut.size);
  preview.has_records = partitions > 0;
  if (preview.is_plain && !preview.expects_response && !names_state_topic && bare_batches == partitions)
    preview.bare_batches = bare_batches;
  preview.is_complete = preview.is_plain || (preview.has_records && seen_to + sizeof(Header) > size);
  return preview;
}

}  // namespace proxy
