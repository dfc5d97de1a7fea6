#pragma once
#include <string>
#include <string_view>

namespace proxy {

inline constexpr std::size_t terminal_width = 80;

// Printable lines of at most `width` bytes, each with its newline. `lead` begins the first and indents the others. A
// word or a command stays on one line, however long, so that it can be pasted.
std::string wrap_text(std::string_view lead, std::string_view text, std::size_t width = terminal_width);

}  // namespace proxy
