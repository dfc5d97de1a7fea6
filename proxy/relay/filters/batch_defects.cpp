#include "proxy/relay/filters/batch_defects.hpp"

namespace proxy {

BatchAdvice advice_for(BatchDefect defect) {
  switch (defect) {
    case BatchDefect::none: break;
    case BatchDefect::not_alone:
      return {"several batches for one partition", "make the tool send one batch per partition and request"};
    case BatchDefect::empty: return {"it has no records", set_rebuild};
    case BatchDefect::compacted: return {"compaction has left offsets without records", set_rebuild};
    case BatchDefect::old_format:
      return {"a format from before Kafka 0.11",
              "raise message.format.version at the source, and copy the older records with an ordinary producer"};
    case BatchDefect::append_time: return {"the source's topic has LogAppendTime", set_rebuild};
    case BatchDefect::corrupt:
      return {"its CRC or its records are corrupt",
              "let the tool fetch it again, and check the source's log with kafka-dump-log.sh"};
    case BatchDefect::too_large:
      return {"it expands beyond limits.frame_size_max", "raise that limit, or copy this topic with `mirrorpid merge`"};
    case BatchDefect::exceeds_memory:
      return {"rebuilding it needs too much of limits.memory_max",
              "raise that limit, or make the tool send smaller requests"};
  }
  return {};
}

BatchAdvice advice_for(mapping::Outcome outcome) {
  const auto reason = describe(outcome);
  switch (outcome) {
    using enum mapping::Outcome;
    case control_batch: return {reason, "make the tool leave out commit and abort markers, and aborted records"};
    case negative_epoch:
    case negative_sequence:
    case no_producer: return {reason, "make the tool keep the source's producer ID, epoch and sequence together"};
    case is_no_producer_id: return {reason, "remove `state: off`, or restart that producer at the source"};
    case no_salt_left: return {reason, "restart that producer at the source, so that it gets another ID"};
    case transactional:
      return {reason,
              "set isolation.level=read_committed in the copying tool, and then `transactions: committed` on its "
              "listener"};
    case unmarked_transaction:
      return {reason,
              "restart that application, so that it gets its producer ID through the proxy. A copying tool must send "
              "no transactional ID"};
    case state_topic: return {reason, "exclude that topic from the tool's topics"};
    default: return {reason, "the client must use acks=all and retry"};
  }
}

}  // namespace proxy
