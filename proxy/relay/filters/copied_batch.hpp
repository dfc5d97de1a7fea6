#pragma once
#include <cstdint>

#include "codec/batch_rebuild.hpp"
#include "codec/record_batch.hpp"
#include "mapping/pid_mapper.hpp"
#include "proxy/relay/filters/source_position.hpp"

// What a batch's header, as the client has sent it, tells about where the batch comes from.
namespace proxy {

inline mapping::BatchFacts facts_of(const codec::RecordBatchHeader& batch) {
  return {{batch.producer_id}, batch.producer_epoch, batch.base_sequence, batch.is_transactional(), batch.is_control()};
}

// Whether it has holes, no records, or the source's append time, none of which a producer sends.
inline bool is_unfit_copy(const codec::RecordBatchHeader& batch) {
  return (batch.record_count == 0 || codec::needs_rebuild(batch)) && !batch.is_control() &&
         !mapping::mark::is_on({batch.producer_id});
}

// Whether it has a producer ID that the proxy has not handed out, or has been in a log. Producers send the base offset
// 0, and the leader epoch -1 or 0.
inline bool is_copy(const codec::RecordBatchHeader& batch) {
  const mapping::ProducerId pid{batch.producer_id};
  if (pid != mapping::no_producer_id) return !mapping::mark::is_on(pid);
  return batch.base_offset != 0 || batch.partition_leader_epoch > 0 || is_unfit_copy(batch);
}

// Whether it can be the first batch of a log, for which is_copy() is false. Some producers send the same header.
inline bool may_be_copy(const codec::RecordBatchHeader& batch) {
  return batch.producer_id == mapping::no_producer_id.value && batch.partition_leader_epoch == 0;
}

// Whether a producer without idempotence has made it. With acks=0, no rule changes or refuses such a batch.
inline bool is_bare(const codec::RecordBatchHeader& batch) {
  return batch.producer_id == mapping::no_producer_id.value && !is_copy(batch) && batch.record_count > 0 &&
         (batch.attributes & ~codec::compression_mask) == 0;
}

// Recognises a batch when it is sent again. The CRC covers the producer and the sequence, but a copied batch need not
// have those, and those of several source partitions can be equal.
inline std::uint64_t tag_of(std::int64_t base_offset, std::uint32_t crc) {
  return static_cast<std::uint64_t>(base_offset) ^ (std::uint64_t{crc} << 32U);
}

// `base_offset` is the one that the client has sent.
inline SourcePosition position_of(const codec::RecordBatchHeader& batch, std::int64_t base_offset) {
  const auto id = static_cast<std::uint64_t>(batch.producer_id.value()) + 1;  // 0 for no producer ID
  return {.offset = static_cast<std::uint32_t>(base_offset),
          .producer = static_cast<std::uint32_t>(id ^ (id >> 32U) * 0x9e3779b1U),
          .sequence = static_cast<std::uint32_t>(batch.base_sequence),
          .epoch = batch.producer_epoch,
          // A transaction of a producer ID that the proxy has not handed out can only be a source's.
          .is_from_log = base_offset != 0 || batch.partition_leader_epoch > 0 || batch.is_transactional()};
}

// Gives a rebuilt batch the tag and the position of its original. The base offset can carry them, because it is cleared
// before it leaves.
inline void keep_tag(const codec::RecordBatchHeader& original, codec::RecordBatchHeader& rebuilt) {
  rebuilt.base_offset = static_cast<std::int64_t>(tag_of(original.base_offset, original.crc ^ rebuilt.crc));
}

}  // namespace proxy
