#include "proxy/relay/filters/response_reader.hpp"

#include <algorithm>
#include <string>

#include "codec/walk.hpp"
#include "proxy/relay/filters/produce_errors.hpp"

namespace proxy {
namespace {

using Bytes = std::span<std::byte>;
using boost::endian::big_int16_t;
using codec::Code;
using codec::Role;
using codec::Walker;

constexpr codec::Version topic_ids_since = 10;  // of Metadata

std::string text_of(Bytes bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

// Calls `see` for each field with a role in a whole response.
template <typename See>
codec::ErrorCode walk(Bytes frame, const PendingResponse& pending, See see) {
  const auto see_field = [&](const Walker::Step& step, Bytes) {
    if (step.kind == Walker::Step::Kind::field) see(step);
    return codec::ErrorCode{};
  };
  constexpr codec::Roles roles{Role::topic_name, Role::topic_id, Role::partition, Role::error_code};
  return codec::walk_response(frame, *codec::find_api(pending.api_key), pending.version, roles, see_field);
}

// Calls `see` with each partition of a whole Produce response, and the bytes of its error code.
template <typename See>
codec::ErrorCode walk_partitions(Bytes frame, const PendingResponse& pending, See see) {
  BatchPlace place;
  return walk(frame, pending, [&](const Walker::Step& step) {
    if (step.role == Role::topic_name) place.enter_by_name(step.value);
    if (step.role == Role::topic_id) place.enter_by_id(step.value);
    if (step.role == Role::partition) place.key.partition = codec::load<boost::endian::big_int32_t>(step.value);
    if (step.role == Role::error_code) see(place, step.value);
  });
}

}  // namespace

codec::ErrorCode unify_refusals(Bytes frame, const PendingResponse& pending, TrafficObserver& observer) {
  return walk_partitions(frame, pending, [&](const BatchPlace& place, Bytes error_code) {
    const bool is_refusable = std::ranges::binary_search(pending.refusable, place.key);
    const auto code = codec::load_code(error_code);
    if (code == Code::none && is_refusable) observer.on_refusal_ignored(place);
    if (code == Code::corrupt_message && (is_refusable || std::ranges::binary_search(pending.emptied, place.key)))
      codec::store_code(error_code, Code::invalid_record);
  });
}

codec::ErrorCode retry_deferred(Bytes frame, const PendingResponse& pending, Collisions* collisions) {
  return walk_partitions(frame, pending, [&](const BatchPlace& place, Bytes error_code) {
    const auto key = place.key;
    const auto deferred = std::ranges::lower_bound(pending.deferred, key, {}, &DeferredPartition::key);
    if (deferred == pending.deferred.end() || deferred->key != key) return;
    const auto code = codec::load_code(error_code);
    if (pending.is_own && code != Code::invalid_record) collisions->unwritable.insert(key);
    if (code != Code::invalid_record) return;
    codec::store_code(error_code, Code::not_enough_replicas);
    if (deferred->work) collisions->request_work(*deferred->work);
  });
}

codec::ErrorCode acknowledge_emptied(Bytes frame, const PendingResponse& pending) {
  return walk_partitions(frame, pending, [&](const BatchPlace& place, Bytes error_code) {
    if (codec::load_code(error_code) == Code::invalid_record && std::ranges::binary_search(pending.emptied, place.key))
      codec::store_code(error_code, Code::none);
  });
}

std::vector<OrderRule::Error> read_produce_errors(Bytes frame, const PendingResponse& pending,
                                                  TrafficObserver& observer) {
  std::vector<OrderRule::Error> retriable;
  codec::ProduceErrors(frame, pending.version).for_each([&](const codec::ProduceError& error) {
    const PartitionKey key{PartitionKey::hash(error.topic), error.partition};
    const bool is_deferred = std::ranges::binary_search(pending.deferred, key, {}, &DeferredPartition::key);
    const bool is_provoked = std::ranges::binary_search(pending.refusable, key) ||
                             std::ranges::binary_search(pending.emptied, key) ||
                             std::ranges::binary_search(pending.carried, key, {}, &CarriedPartition::key);
    if (error.code != Code::invalid_record || !is_provoked) observer.on_produce_error(error);
    using Kind = OrderRule::Error::Kind;
    // Clients retry after CORRUPT_MESSAGE, although that seldom helps.
    const bool is_retried = !produce_errors::is_lasting(error.code) || error.code == Code::corrupt_message ||
                            (error.code == Code::invalid_record && is_deferred);
    if (is_retried)
      retriable.push_back({key, error.code == Code::not_leader_or_follower ? Kind::not_leader : Kind::retriable});
    if (error.code == Code::message_too_large) retriable.push_back({key, Kind::too_large});
  });
  std::ranges::sort(retriable, {}, &OrderRule::Error::partition);
  return retriable;
}

codec::Result<std::int16_t> read_error_code(Bytes frame, const PendingResponse& pending) {
  auto code = codec::to_wire(Code::none);
  const auto error = walk(frame, pending, [&](const Walker::Step& step) {
    if (step.role == Role::error_code) code = codec::load<big_int16_t>(step.value);
  });
  if (error) return error;
  return code;
}

codec::ErrorCode learn_topics(Bytes frame, const PendingResponse& pending, Collisions& collisions) {
  auto error_code = Code::none;
  std::string name;
  return walk(frame, pending, [&](const Walker::Step& step) {
    if (step.role == Role::error_code) error_code = codec::load_code(step.value);
    if (step.role == Role::topic_name) {
      name = text_of(step.value);
      if (error_code == Code::unknown_topic_or_partition) collisions.forget_topic(name);
      if (pending.version < topic_ids_since) collisions.saw_name_alone(name);
    }
    if (step.role != Role::topic_id || name.empty()) return;
    mapping::TopicId id;
    std::ranges::copy(step.value, id.bytes.begin());
    collisions.learn(name, id);
  });
}

}  // namespace proxy
