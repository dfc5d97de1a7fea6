#pragma once
#include <array>
#include <bit>
#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <span>

#include "codec/record_content.hpp"

// Where a record has its schema ids. A serializer begins a key or value with a zero byte and an id of four bytes.
namespace proxy::schemas {

using Id = std::int32_t;

enum class Part : std::uint8_t { key, value };
inline constexpr std::array both_parts{Part::key, Part::value};

inline const char* name_of(Part part) {
  return part == Part::key ? "key" : "value";
}

template <typename T>
struct ByPart {
  T key, value;

  T& operator[](Part part) { return part == Part::key ? key : value; }
  const T& operator[](Part part) const { return part == Part::key ? key : value; }
  bool operator==(const ByPart&) const = default;
};

// The parts of a topic's records whose ids are translated.
struct Parts : ByPart<bool> {
  bool any() const { return key || value; }
  Parts operator|(Parts other) const { return {{key || other.key, value || other.value}}; }
  bool operator==(const Parts&) const = default;
};
inline constexpr Parts no_parts{{false, false}}, all_parts{{true, true}};

// The ids of one record. No registry gives out `no_id`.
using Ids = ByPart<Id>;
inline constexpr Id no_id = -1;
inline constexpr Ids no_ids{no_id, no_id};

// An id as one part of a topic's records has it.
struct Use {
  Part part;
  Id id;

  auto operator<=>(const Use&) const = default;
};

// The id's four bytes within the record's content. Empty if the part does not begin as a serializer's does.
inline std::span<const std::byte> id_bytes(const codec::RecordContent& content, Part part) {
  const auto bytes = part == Part::key ? content.key_bytes : content.value_bytes;
  return bytes.size() > sizeof(Id) && bytes.front() == std::byte{} ? bytes.subspan(1, sizeof(Id)) : bytes.first(0);
}

inline Id decode_id(std::span<const std::byte> bytes) {
  return boost::endian::load_big_s32(reinterpret_cast<const unsigned char*>(bytes.data()));
}

inline std::array<std::byte, sizeof(Id)> encode_id(Id id) {
  return std::bit_cast<std::array<std::byte, sizeof(Id)>>(boost::endian::native_to_big(id));
}

// Some serializers put the id into a header instead, where it is not translated.
inline bool has_id_header(const codec::RecordContent& content, Part part) {
  if (content.header_count == 0) return false;
  return part == Part::key ? content.has_header("__key_schema_id") || content.has_header_like("apicurio.key.")
                           : content.has_header("__value_schema_id") || content.has_header_like("apicurio.value.");
}

}  // namespace proxy::schemas
