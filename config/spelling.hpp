#pragma once
#include <optional>
#include <span>
#include <string_view>

namespace config {

// The known word that `typed` is probably a misspelling of, if there is one.
std::optional<std::string_view> closest_spelling(std::string_view typed, std::span<const std::string_view> known,
                                                 std::size_t edits_max = std::string_view::npos);

}  // namespace config
