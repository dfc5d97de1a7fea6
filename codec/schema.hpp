#pragma once
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <span>
#include <string_view>

#include "codec/api_names.hpp"

namespace codec {

using Version = std::int16_t;

struct Versions {
  Version first = 0;
  Version last = std::numeric_limits<Version>::max();
  constexpr bool contain(Version version) const { return first <= version && version <= last; }
};

constexpr Versions since(Version first) {
  return {.first = first};
}
constexpr Versions until(Version last) {
  return {.last = last};
}

enum class Type : std::uint8_t {
  int8,  // bool too
  int16,
  uint16,
  int32,
  int64,
  uuid,
  string,
  classic_string,  // int16 length in flexible versions too: ClientId of the request header
  bytes,
  records,
  structure,           // one struct, ending in tagged fields in flexible versions
  nullable_structure,  // the same behind a byte, which is negative if there is no struct
  structs,             // an array of structs
  scalars,             // an array of one-row elements, which never have tagged fields
};

// What a field means to the proxy. A field without a role is only ever skipped.
enum class Role : std::uint8_t {
  none,
  transactional_id,
  acks,
  topic_name,
  topic_id,
  partition,
  records,
  producer_id,
  error_code,
  mechanism,  // of SASL
  endpoint_type,
  endpoints,  // an array of nodes with their addresses
  listeners,  // an array of addresses inside a node
  node_id,
  host,
  port,
  api_versions,  // the array of what a broker speaks
  api_key,
  min_version,
  max_version,
  producer_epoch,
  leader_epoch,          // of records, offsets or a leader
  current_leader_epoch,  // in a request: the one that the client expects of the leader
  end_offset,            // of a leader epoch
  high_watermark,        // of a Fetch response, or the offset of a ListOffsets response, which is at most that
  cluster_id,
  heartbeat_interval,
  features_epoch,
  feature_name,
  feature_level,
  topics,  // the array of a Metadata response
  nested,  // a tagged field whose own fields have roles
};

// The roles at which a walker stops.
class Roles {
 public:
  constexpr Roles() = default;
  constexpr Roles(std::initializer_list<Role> roles) {
    for (const auto role : roles) bits_ |= bit_of(role);
  }
  static constexpr Roles all() { return Roles(~bit_of(Role::none), nullptr); }

  constexpr bool contain(Role role) const { return (bits_ & bit_of(role)) != 0; }
  constexpr bool empty() const { return bits_ == 0; }
  constexpr Roles operator|(Roles other) const { return {bits_ | other.bits_, nullptr}; }

 private:
  constexpr Roles(std::uint32_t bits, std::nullptr_t) : bits_(bits) {}
  static constexpr std::uint32_t bit_of(Role role) { return std::uint32_t{1} << static_cast<unsigned>(role); }

  std::uint32_t bits_ = 0;
};
static_assert(static_cast<unsigned>(Role::nested) < 32);

inline constexpr int untagged = -1;

// One row of a message's table. Rows follow the order of Kafka's own definitions
// (clients/src/main/resources/common/message/*.json), tagged rows behind the others.
struct Field {
  std::string_view name;
  Type type;
  Versions versions = {};
  Role role = Role::none;
  std::span<const Field> element = {};  // the rows of a struct, or of one element of an array
  int tag = untagged;
};

inline constexpr Field string_element[] = {{"Value", Type::string}};
inline constexpr Field int32_element[] = {{"Value", Type::int32}};

// The key of the API that a message such as "FetchRequest" or "FetchResponse" belongs to.
constexpr std::int16_t api_key_of_message(std::string_view name) {
  return api_key(name.substr(0, name.rfind(name.ends_with("Request") ? "Request" : "Response"))).value();
}

inline constexpr std::int16_t no_api_key = -1;

struct Message {
  std::string_view name;
  Versions versions;
  Version flexible_since;
  std::span<const Field> fields;
  std::int16_t api_key = api_key_of_message(name);
  constexpr bool is_flexible(Version version) const { return version >= flexible_since; }
};

inline constexpr Version never_flexible = std::numeric_limits<Version>::max();

}  // namespace codec
