#pragma once
#include <algorithm>
#include <charconv>

#include "config/server_names.hpp"

// The parts of a server name or of its pattern.
namespace config {

inline constexpr std::string_view decimal_digits = "0123456789";

inline std::optional<std::int32_t> node_id_in(std::string_view digits) {
  std::int32_t id = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), id);
  if (error != std::errc() || std::to_string(id) != digits) return std::nullopt;
  return id;
}

// Takes {node}, a whole number, or else one character.
inline std::string_view take_token(std::string_view& text) {
  const auto size = text.starts_with(node_placeholder)
                        ? node_placeholder.size()
                        : std::clamp<std::size_t>(text.find_first_not_of(decimal_digits), 1, text.size());
  const auto token = text.substr(0, size);
  text.remove_prefix(size);
  return token;
}

// What follows the first label, with its dot.
inline std::string_view parent_of(std::string_view name) {
  return name.substr(std::min(name.find('.'), name.size()));
}

}  // namespace config
