#pragma once
#include <array>
#include <cstdint>
#include <string_view>

#include "codec/record_batch.hpp"
#include "mapping/outcome.hpp"

namespace proxy {

// What a stored batch can have, but a broker does not accept from a producer. The proxy cannot repair these by changing
// the header. It forwards the batch and logs the cause, because the broker's error names none. The last three keep
// a batch from being rebuilt.
enum class BatchDefect : std::uint8_t {
  none,
  not_alone,
  empty,
  compacted,
  old_format,
  append_time,
  corrupt,
  too_large,
  exceeds_memory
};
// Those for which every broker refuses the batch.
inline constexpr std::array refused_defects{BatchDefect::not_alone,     BatchDefect::empty,   BatchDefect::compacted,
                                            BatchDefect::old_format,    BatchDefect::corrupt, BatchDefect::too_large,
                                            BatchDefect::exceeds_memory};

// `index`: among the batches that the request has for the partition.
inline BatchDefect defect_of(const codec::RecordBatchHeader& batch, std::uint32_t index) {
  if (index > 0) return BatchDefect::not_alone;
  if (batch.record_count <= 0) return BatchDefect::empty;
  // Lowering the last offset delta would not do: a broker would then store records beyond the batch's last offset.
  if (batch.record_count - 1 != batch.last_offset_delta) return BatchDefect::compacted;
  // Clearing this bit would change the timestamps that a topic with CreateTime validates and expires by.
  return batch.has_append_time() ? BatchDefect::append_time : BatchDefect::none;
}

inline constexpr std::string_view set_rebuild = "remove `batches: keep` from this source's listener";

struct BatchAdvice {
  std::string_view reason;  // also a label of metrics, so it must not change
  std::string_view remedy;
};
BatchAdvice advice_for(BatchDefect defect);
// For a batch that the proxy itself refuses or defers.
BatchAdvice advice_for(mapping::Outcome outcome);

}  // namespace proxy
