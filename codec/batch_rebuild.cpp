#include "codec/batch_rebuild.hpp"

#include <algorithm>

#include "codec/frame.hpp"

namespace codec {

BatchWriter begin_rebuild(const RecordBatchHeader& source) {
  return BatchWriter(source.compression(), {}, Effort::fast);
}

std::vector<std::byte> finish_rebuild(BatchWriter& writer, const RecordBatchHeader& source, std::int32_t sequence,
                                      bool is_transactional) {
  return writer.finish({.producer_id = source.producer_id,
                        .producer_epoch = source.producer_epoch,
                        .base_sequence = sequence,
                        .is_transactional = is_transactional});
}

BatchRebuild::BatchRebuild(std::span<const std::byte> batch, std::size_t size_max)
    : header_(load<RecordBatchHeader>(batch)), size_max_(size_max), reader_(batch), writer_(begin_rebuild(header_)) {
  writer_.reserve(batch.size());
}

BatchRebuild::State BatchRebuild::advance(std::size_t size) {
  if (reader_.failed() || header_.record_count > std::int64_t{header_.last_offset_delta} + 1) return State::corrupt;
  // The log cleaner leaves only the header of an empty batch. Further bytes could be records that nobody has counted.
  if (header_.record_count == 0) return header_.size() == sizeof header_ ? State::empty : State::corrupt;
  const auto pause_at = copied() + size;
  while (copy_content(reader_, writer_, pause_at)) {
    const auto record = reader_.next();
    if (!record) return reader_.failed() ? State::corrupt : State::done;
    if (copied() + record->content_size > size_max_) return State::too_large;
    writer_.begin_record(record->timestamp, record->content_size);
  }
  return State::paused;
}

std::vector<std::byte> BatchRebuild::finish() {
  return finish_rebuild(writer_, header_, header_.base_sequence, header_.is_transactional());
}

std::size_t BatchRebuild::memory() const {
  constexpr std::size_t encoder_size_max = 2 << 20;  // zstd's
  // A zstd frame can announce a window of 128 MiB, whose pages take no memory until they are written.
  constexpr std::size_t read_ahead_max = 8 << 20;
  return encoder_size_max + std::min(reader_.memory(), 2 * copied() + read_ahead_max) + 2 * writer_.compressed_size();
}

}  // namespace codec
