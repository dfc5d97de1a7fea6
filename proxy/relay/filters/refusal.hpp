#pragma once
#include "codec/record_batch.hpp"
#include "proxy/relay/filters/in_flight.hpp"

namespace proxy {

// Keeps a batch of the request that is passing out of the log, and notes its partition for unify_refusals().
inline void refuse_batch(codec::RecordBatchHeader& batch, PartitionKey partition, bool expects_response,
                         InFlight& in_flight) {
  codec::make_refusable(batch);
  if (expects_response && !in_flight.empty()) in_flight.add_refusable(partition);
}

}  // namespace proxy
