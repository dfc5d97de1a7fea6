#pragma once
#include <boost/locale/utf.hpp>
#include <string_view>

namespace config {

// The offset of the first character that is not valid UTF-8, or npos.
inline std::size_t find_invalid_utf8(std::string_view text) {
  namespace utf = boost::locale::utf;
  for (auto next = text.begin(); next != text.end();) {
    const auto offset = static_cast<std::size_t>(next - text.begin());
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, text.end()))) return offset;
  }
  return std::string_view::npos;
}

inline std::string_view without_byte_order_mark(std::string_view text) {
  return text.substr(text.starts_with("\xef\xbb\xbf") ? 3 : 0);
}

}  // namespace config
