#pragma once
#include "codec/cursor.hpp"
#include "codec/error_codes.hpp"
#include "codec/frame.hpp"
#include "codec/schema.hpp"

// Finds the errors in a whole Produce response. Every response passes here, so it does without the general walker.
namespace codec {

struct ProduceError {
  std::span<const std::byte> topic;  // its name, or from version 13 on its ID
  bool has_topic_id;
  std::int32_t partition;
  Code code;
};

class ProduceErrors {
 public:
  // `frame` begins with its size.
  ProduceErrors(std::span<std::byte> frame, Version version) : in_(frame), version_(version) {}

  // Calls `see(error)` for each partition that has one, up to the first field that cannot be read.
  template <typename See>
  void for_each(const See& see) {
    constexpr Version first_by_id = 13;
    constexpr std::size_t id_size = 16;
    // The base offset, and the fields that versions 2 and 5 have added.
    const std::size_t offsets_size = sizeof(std::int64_t) * (version_ >= 5 ? 3 : version_ >= 2 ? 2 : 1);
    in_.take(sizeof(ResponseHead));
    skip_tags();
    for (auto topics = count(); topics > 0 && in_.good(); --topics) {
      const auto topic = version_ >= first_by_id ? in_.take(id_size) : string();
      for (auto partitions = count(); partitions > 0 && in_.good(); --partitions) {
        const auto partition = in_.integer<std::int32_t>();
        if (const Code code{in_.integer<std::int16_t>()}; code != Code::none) [[unlikely]]
          see(ProduceError{topic, version_ >= first_by_id, partition, code});
        in_.take(offsets_size);
        if (version_ >= 8) skip_messages();
        skip_tags();
      }
      skip_tags();
    }
  }

 private:
  bool is_flexible() const { return version_ >= 9; }
  // Negative: null.
  std::int64_t count() { return is_flexible() ? std::int64_t{in_.unsigned_varint()} - 1 : in_.integer<std::int32_t>(); }
  std::span<std::byte> string() {
    const auto size = is_flexible() ? std::int64_t{in_.unsigned_varint()} - 1 : in_.integer<std::int16_t>();
    return size > 0 ? in_.take(static_cast<std::size_t>(size)) : std::span<std::byte>();
  }
  void skip_messages() {
    for (auto records = count(); records > 0 && in_.good(); --records) {
      in_.take(sizeof(std::int32_t));
      string();
      skip_tags();
    }
    string();
  }
  void skip_tags() {
    for (auto tags = is_flexible() ? in_.unsigned_varint() : 0; tags > 0 && in_.good(); --tags) {
      in_.unsigned_varint();
      in_.take(in_.unsigned_varint());
    }
  }

  Cursor in_;
  Version version_;
};

}  // namespace codec
