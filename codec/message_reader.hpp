#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "codec/cursor.hpp"
#include "codec/error.hpp"
#include "codec/schema.hpp"

namespace codec {

// A value of a message. Bytes and strings are views into it.
struct MessageValue {
  std::string_view name;
  std::int64_t number = 0;
  std::span<std::byte> bytes;
  std::vector<MessageValue> elements;  // of an array; of a struct its fields
  std::span<const Field> table;        // of a struct

  std::string_view text() const { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }
  // A field of a struct by its name in the table; one that the version does not have is zero and empty. Throws
  // std::logic_error for a name that the table does not have, since a misspelt error code would read as success.
  const MessageValue& operator[](std::string_view field) const;
  bool declares(std::string_view field) const;
};

// Reads all of a whole message by its table, for those who speak with a broker themselves. (Walker is for what passes:
// it keeps nothing.) Tagged fields that the table does not have are passed over.
Result<MessageValue> read_message(const Message& message, Version version, Cursor& in);

}  // namespace codec
