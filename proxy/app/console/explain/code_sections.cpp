#include "proxy/app/console/explain/code_sections.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/spelling.hpp"

namespace proxy::explain {
namespace {

// Codes have small letters and underscores.
std::string spelt_like_a_code(std::string_view typed) {
  std::string word;
  for (const char one : typed)
    word += one == '-' || one == ' ' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(one)));
  return word;
}

}  // namespace

std::vector<CodeSection> code_sections(std::string_view page) {
  constexpr std::string_view group_mark = "## ", code_mark = "### `";
  std::vector<CodeSection> sections;
  std::string_view group;
  while (!page.empty()) {
    const auto part = page.substr(0, page.find("\n#"));
    const auto heading = part.substr(0, part.find('\n'));
    if (heading.starts_with(group_mark)) group = heading.substr(group_mark.size());
    if (heading.starts_with(code_mark)) {
      const auto rest = heading.substr(code_mark.size());
      sections.push_back({rest.substr(0, rest.find('`')), group, part.substr(heading.size())});
    }
    page.remove_prefix(std::min(part.size() + 1, page.size()));
  }
  return sections;
}

std::vector<std::string_view> nearest_codes(std::string_view typed, std::span<const CodeSection> sections) {
  constexpr std::size_t codes_max = 5, fragment_min = 3;
  const auto word = spelt_like_a_code(typed);
  std::vector<std::string_view> nearest;
  auto others = sections | std::views::transform(&CodeSection::code) | std::ranges::to<std::vector<std::string_view>>();
  while (const auto code = config::closest_spelling(word, others)) {
    nearest.push_back(*code);
    std::erase(others, *code);
  }
  for (const auto code : others)
    if (word.size() >= fragment_min && code.contains(word)) nearest.push_back(code);
  nearest.resize(std::min(nearest.size(), codes_max));
  return nearest;
}

}  // namespace proxy::explain
