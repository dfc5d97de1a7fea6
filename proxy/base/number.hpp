#pragma once
#include <charconv>
#include <string_view>

namespace proxy {

// The number with which the text begins.
template <typename Number>
Number number_or(std::string_view text, Number otherwise) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

}  // namespace proxy
