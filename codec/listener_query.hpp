#pragma once
#include <optional>
#include <string>

#include "codec/cursor.hpp"
#include "codec/schema.hpp"
#include "codec/writer.hpp"

// How a client finds out that an address is a listener of the proxy, and for which source cluster. The request is an
// ApiVersions request of a version that Kafka will not reach. It needs no permission, and a broker responds with
// UNSUPPORTED_VERSION (KIP-511). A listener responds with error code 0 and its source's cluster id.
namespace codec::listener_query {

inline constexpr Version version = 0x6d70;

inline constexpr Field response_fields[] = {{"ErrorCode", Type::int16}};
inline constexpr Message response{"ListenerQueryResponse", 18, {version, version}, never_flexible, response_fields};

// Brokers expect a flexible request header for this version, which ends with its tagged fields.
inline void write_request(Writer& body) {
  body.unsigned_varint(0);
}

inline std::vector<std::byte> response_frame(std::int32_t correlation_id, std::string_view source_cluster_id) {
  Writer out(false);
  return out.integer(correlation_id).integer(std::int16_t{0}).string(source_cluster_id).frame();
}

// `bytes` begins with the correlation id. Nothing: the response is not a listener's.
inline std::optional<std::string> source_in(std::span<std::byte> bytes) {
  Cursor in(bytes);
  in.integer<std::int32_t>();
  const auto error_code = in.integer<std::int16_t>();
  const auto id = in.take(in.integer<std::uint16_t>());
  if (error_code != 0 || !in.good() || in.remaining() > 0) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(id.data()), id.size());
}

}  // namespace codec::listener_query
