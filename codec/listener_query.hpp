#pragma once
#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "codec/cursor.hpp"
#include "codec/error_codes.hpp"
#include "codec/schema.hpp"
#include "codec/writer.hpp"

// How a client finds out that an address is a listener of the proxy, and for which source cluster. The request is an
// ApiVersions request of a version that Kafka will not reach. It needs no permission, and a broker responds with
// UNSUPPORTED_VERSION (KIP-511). A listener responds with error code 0 and its source's cluster id.
namespace codec::listener_query {

inline constexpr Version version = 0x6d70;

inline constexpr Field response_fields[] = {{"ErrorCode", Type::int16}};
inline constexpr Message response{
    "ListenerQueryResponse", {version, version}, never_flexible, response_fields, api("ApiVersions")};

// Brokers expect a flexible request header for this version, which ends with its tagged fields.
inline void write_request(Writer& body) {
  body.unsigned_varint(0);
}

inline std::vector<std::byte> response_frame(std::int32_t correlation_id, std::string_view source_cluster_id) {
  Writer out(false);
  return out.integer(correlation_id).integer(to_wire(Code::none)).string(source_cluster_id).frame();
}

// A listener does not serve mirrorpid's own clients, which look for brokers. This is the error code for their first
// request, which is ApiVersions of version 0.
inline constexpr std::int16_t not_a_broker = version;

inline std::vector<std::byte> refusal_frame(std::int32_t correlation_id) {
  Writer out(false);
  return out.integer(correlation_id).integer(not_a_broker).array(0).frame();
}

// `bytes` begins with the correlation id. Nothing: the response is not a listener's.
inline std::optional<std::string> source_in(std::span<std::byte> bytes) {
  Cursor in(bytes);
  in.integer<std::int32_t>();
  const Code error_code{in.integer<std::int16_t>()};
  const auto id = in.take(in.integer<std::uint16_t>());
  if (error_code != Code::none || !in.good() || in.remaining() > 0) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(id.data()), id.size());
}

}  // namespace codec::listener_query

// How a client learns which IDs a listener gives to its source's producers. It is sent like the query above, and
// changes nothing.
namespace codec::id_query {

inline constexpr Version version = listener_query::version + 1;
inline constexpr std::size_t producers_max = 1000, request_size_max = 32 << 10;

struct Producer {
  std::array<std::byte, 16> topic_id;
  std::int32_t partition;
  std::int64_t id;  // as a batch has it

  auto operator<=>(const Producer&) const = default;
};

// `Ids` has an INT64 for each producer: -1 if its batches would be refused, as before its salt is stored.
inline constexpr Field response_fields[] = {{"ErrorCode", Type::int16}, {"Ids", Type::bytes}};
inline constexpr Message response{
    "IdQueryResponse", {version, version}, never_flexible, response_fields, api("ApiVersions")};

inline void write_request(Writer& body, std::span<const Producer> producers) {
  listener_query::write_request(body);
  body.array(producers.size());
  for (const auto& producer : producers) body.raw(producer.topic_id).integer(producer.partition).integer(producer.id);
}

// `bytes` begins with the client id. A request that is cut short names fewer producers.
inline std::vector<Producer> producers_in(std::span<std::byte> bytes) {
  Cursor in(bytes);
  in.take(static_cast<std::size_t>(std::max<std::int16_t>(in.integer<std::int16_t>(), 0)));
  in.unsigned_varint();
  std::vector<Producer> producers;
  for (auto count = in.integer<std::int32_t>(); count > 0; --count) {
    Producer producer{};
    std::ranges::copy(in.take(producer.topic_id.size()), producer.topic_id.begin());
    producer.partition = in.integer<std::int32_t>();
    producer.id = in.integer<std::int64_t>();
    if (!in.good()) break;
    producers.push_back(producer);
  }
  return producers;
}

inline std::vector<std::byte> response_frame(std::int32_t correlation_id, std::span<const std::int64_t> ids) {
  Writer out(false);
  out.integer(correlation_id).integer(to_wire(Code::none)).integer(static_cast<std::int32_t>(ids.size_bytes()));
  for (const auto id : ids) out.integer(id);
  return out.frame();
}

}  // namespace codec::id_query
