#pragma once
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "codec/error.hpp"
#include "codec/messages.hpp"

namespace codec {

// The Metadata response without the topics whose names begin with `prefix`. Empty: it has none.
Result<std::vector<std::byte>> remove_topics(std::span<std::byte> frame, Version version, std::string_view prefix);

}  // namespace codec
