#pragma once
#include <algorithm>
#include <array>
#include <string_view>

// Web pages, chats and word processors leave characters that a key or value would silently include.
namespace config {

// A no-break space, a narrow one, a zero-width space, or the byte order mark of an appended file.
inline bool begins_invisibly(std::string_view text) {
  constexpr std::array<std::string_view, 4> invisible{"\u00a0", "\u202f", "\u200b", "\ufeff"};
  return std::ranges::any_of(invisible, [text](std::string_view one) { return text.starts_with(one); });
}

inline bool begins_with_typographic_quote(std::string_view text) {
  constexpr std::array<std::string_view, 8> quotes{"\u201a", "\u00bb", "\u201c", "\u201d",
                                                   "\u201e", "\u2018", "\u2019", "\u00ab"};
  return std::ranges::any_of(quotes, [text](std::string_view one) { return text.starts_with(one); });
}

// The offset of the first character that begins_invisibly(), or npos.
inline std::size_t find_invisible(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); ++at)
    if (begins_invisibly(text.substr(at))) return at;
  return std::string_view::npos;
}

}  // namespace config
