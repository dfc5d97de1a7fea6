#pragma once
#include <algorithm>
#include <string>

namespace proxy {

// The text with a question mark for each byte that is not printable ASCII.
inline std::string as_ascii(std::string text) {
  std::ranges::replace_if(text, [](unsigned char byte) { return byte < ' ' || byte > '~'; }, '?');
  return text;
}

}  // namespace proxy
