#pragma once
#include "proxy/jobs/mirror/cutover/run.hpp"

namespace proxy::cutover {

// Appends a marker with the highest epochs under the mirrors' producer id, after which the broker refuses their late
// writes. Returns the offset at which the copied records end.
Async<std::int64_t> seal(kafka::Client& destination, TopicPartition partition, const TopicRecord& record,
                         kafka::SendGuard guard, Report& report);

// Appends more such markers, as many as one request takes, but none from `bound` on, and none while the followers lag.
// Returns the high watermark.
Async<std::int64_t> extend_seal(kafka::Client& destination, TopicPartition partition, mapping::Region source,
                                std::int64_t bound, kafka::SendGuard guard);

// A mirror that is stopped while it pads leaves null records at the log start, up to `end`. Those behind another
// producer's record stay, with a warning.
Async<> delete_padding(kafka::Client& destination, TopicPartition partition, std::int64_t end, kafka::SendGuard guard,
                       Report& report);

}  // namespace proxy::cutover
