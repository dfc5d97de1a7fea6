#pragma once
#include "proxy/jobs/copy/reading/logs.hpp"

namespace proxy {

// Whether the log cleaner has removed every batch from `from` up to `end`, the last stable offset. No later batch can
// show that, and an empty Fetch response does not: a broker also sends one while its object storage fails. So the
// leader must also say that the offsets are local, find none of them by time, and return an earlier record meanwhile.
Async<bool> is_cleaned_tail(PartitionLog& log, kafka::Leader leader, std::int64_t from, std::int64_t end);

}  // namespace proxy
