#pragma once
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include <functional>
#include "codec/error.hpp"
#include "codec/messages.hpp"

namespace codec {

// The Metadata response without the topics whose names are hidden. Empty: it has none.
Result<std::vector<std::byte>> remove_topics(std::span<std::byte> frame, Version version,
                                             const std::function<bool(std::string_view)>& is_hidden);

}  // namespace codec
