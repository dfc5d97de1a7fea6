#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "codec/error.hpp"
#include "proxy/relay/filters/collisions.hpp"
#include "proxy/relay/filters/in_flight.hpp"
#include "proxy/relay/filters/traffic_observer.hpp"

namespace proxy {

// In a whole Produce response, before any other edit: CORRUPT_MESSAGE (2) becomes INVALID_RECORD (87) for each
// partition that the proxy wants refused, so that clients get the same error from any broker. `observer` is told of
// those that the broker has acknowledged instead. The lists of `pending` must be in order.
codec::ErrorCode unify_refusals(std::span<std::byte> frame, const PendingResponse& pending, TrafficObserver& observer);

// In a whole Produce response: the error of each deferred partition that the broker has refused (INVALID_RECORD, 87)
// becomes NOT_ENOUGH_REPLICAS (19), which every client takes for "try again", and the work on its salt begins. Other
// errors stay. `pending.deferred` must be in order. `collisions` is null with `state: off`.
codec::ErrorCode retry_deferred(std::span<std::byte> frame, const PendingResponse& pending, Collisions* collisions);

// In a whole Produce response: each partition of `pending.emptied`, which must be in order, gets success instead of
// INVALID_RECORD. It keeps the base offset -1 that brokers send with that error.
codec::ErrorCode acknowledge_emptied(std::span<std::byte> frame, const PendingResponse& pending);

// In a whole Produce response, before it is edited further: tells `observer` the broker's errors, except for each
// INVALID_RECORD that the proxy has provoked. Returns the partitions whose records the client may send again, in
// ascending order. The lists of `pending` must be in order.
std::vector<OrderRule::Error> read_produce_errors(std::span<std::byte> frame, const PendingResponse& pending,
                                                  TrafficObserver& observer);

// The one error code of a whole response.
codec::Result<std::int16_t> read_error_code(std::span<std::byte> frame, const PendingResponse& pending);

// The ids of the topics in a whole Metadata response, or their names where the version has no ids.
codec::ErrorCode learn_topics(std::span<std::byte> frame, const PendingResponse& pending, Collisions& collisions);

}  // namespace proxy
