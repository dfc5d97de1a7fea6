#include "proxy/app/console/explain/terminal_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/app/console/text/wrap.hpp"

namespace proxy::explain {
namespace {

constexpr std::string_view page_name = "findings.md";

// The paragraphs and list items, each as one line. An item keeps its "- ", and a nested item its indent too.
std::vector<std::string> blocks_of(std::string_view markdown) {
  std::vector<std::string> blocks;
  bool is_in_block = false;
  while (!markdown.empty()) {
    const auto line = markdown.substr(0, markdown.find('\n'));
    markdown.remove_prefix(std::min(line.size() + 1, markdown.size()));
    const auto words = line.substr(std::min(line.find_first_not_of(' '), line.size()));
    if (is_in_block && !words.empty() && !words.starts_with("- "))
      blocks.back().append(" ").append(words);
    else if (!words.empty())
      blocks.emplace_back(line);
    is_in_block = !words.empty();
  }
  return blocks;
}

// The link's place in `targets`, from 1. A new target is added.
std::size_t number_of(std::string_view link, std::vector<std::string>& targets) {
  const auto target = fmt::format("{}{}", link.starts_with('#') ? page_name : "", link);
  if (!std::ranges::contains(targets, target)) targets.push_back(target);
  return static_cast<std::size_t>(std::ranges::find(targets, target) - targets.begin()) + 1;
}

// Drops the marks of bold text, and numbers the links. Code keeps its backticks, and all that is between them.
std::string without_markup(std::string_view rest, std::vector<std::string>& targets) {
  std::string text;
  while (!rest.empty()) {
    std::size_t taken = 1;
    if (rest.starts_with('`')) {
      taken = std::min(rest.find('`', 1), rest.size() - 1) + 1;
      text += rest.substr(0, taken);
    } else if (rest.starts_with("](")) {
      const auto link = rest.substr(2, rest.find(')') - 2);
      taken = std::min(link.size() + 3, rest.size());
      text += fmt::format("[{}]", number_of(link, targets));
    } else if (rest.starts_with("**")) {
      taken = 2;
    } else if (!rest.starts_with('[')) {
      text += rest.front();
    }
    rest.remove_prefix(taken);
  }
  return text;
}

std::string wrapped(std::string_view lead, std::string_view text) {
  return wrap_text(lead, text);
}

// An item is a cause, and the item nested in it is its remedy. No empty line parts the two.
std::string block_text(std::string_view block) {
  const bool is_nested = block.starts_with(' ');
  if (!is_nested && !block.starts_with("- ")) return "\n" + wrapped("", block);
  const auto item = block.substr(block.find("- ") + 2);
  return is_nested ? wrapped("  Remedy: ", item) : "\n" + wrapped("  Cause:  ", item);
}

}  // namespace

std::string section_text(const CodeSection& section) {
  auto text = fmt::format("{} ({})\n", section.code, section.group);
  std::vector<std::string> targets;
  for (const auto& block : blocks_of(section.markdown)) text += block_text(without_markup(block, targets));
  text += fmt::format("\nThe manual has this text in docs/{}#{}\n", page_name, section.code);
  for (const auto& [index, target] : std::views::enumerate(targets))
    text += fmt::format("  [{}] docs/{}\n", index + 1, target);
  return text;
}

std::string index_text(std::span<const CodeSection> sections) {
  std::string text;
  for (auto next = sections.begin(); next != sections.end();) {
    const auto group = next->group;
    std::string codes;
    for (; next != sections.end() && next->group == group; ++next)
      codes.append(codes.empty() ? "" : " ").append(next->code);
    text += fmt::format("{}:\n{}\n", group, wrapped("  ", codes));
  }
  return text + "`mirrorpid explain CODE` prints a code's effect, causes and remedies.\n";
}

}  // namespace proxy::explain
