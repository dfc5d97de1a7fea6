#pragma once
#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "codec/error.hpp"
#include "codec/messages.hpp"

namespace codec {

// Gets the bytes of a field with Role::topic_name or Role::topic_id.
using IsHidden = std::function<bool(Role role, std::span<const std::byte> value)>;

// The response without the hidden elements of its array with Role::topics. Empty: it has none.
Result<std::vector<std::byte>> remove_topics(std::span<std::byte> frame, const Api& api, Version version,
                                             const IsHidden& is_hidden);

}  // namespace codec
