#include "config/quoting.hpp"

#include <algorithm>

namespace config {

namespace {

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

// The size of `[address]:` at the start of the text, 0 where there is none.
std::size_t bracketed_address(std::string_view text) {
  const std::size_t end = text.find(']');
  if (end == std::string_view::npos || !text.substr(end).starts_with("]:")) return 0;
  const std::string_view address = text.substr(1, end - 1);
  const bool good = address.find_first_not_of("0123456789abcdefABCDEF:.") == std::string_view::npos;
  const bool port_follows = text.size() > end + 2 && !is_space(text[end + 2]);
  return good && port_follows && address.find(':') != std::string_view::npos ? end + 2 : 0;
}

// The size of the plain word at the start of the text, with all brackets that open in it.
std::size_t word_size(std::string_view text) {
  std::size_t size = 0;
  for (int depth = 0; size < text.size() && !is_space(text[size]); ++size) {
    const char c = text[size];
    if (depth == 0 && (c == ',' || c == ']' || c == '}')) break;
    depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
  }
  return size;
}

// Whether a bracket belongs to a word, as in eu.{topic} or [a-z]+.
bool is_in_word(std::string_view yaml, std::size_t at) {
  const auto is_plain = [](char c) {
    return !is_space(c) && std::string_view("[]{},:\"'#").find(c) == std::string_view::npos;
  };
  if (at > 0 && is_plain(yaml[at - 1])) return true;
  const auto end = yaml.find_first_of("[]{} \n\"'", at + 1);
  return end < yaml.size() - 1 && (yaml[end] == ']' || yaml[end] == '}') &&
         (is_plain(yaml[end + 1]) || yaml[end + 1] == '[' || yaml[end + 1] == '{');
}

}  // namespace

std::string_view quoting_advice(std::string_view reason) {
  constexpr std::string_view backslash = R"(put a value with \ in single quotes, as in 'orders\.eu')";
  constexpr std::string_view star = "quote a value that begins with * or &. The pattern for any text is '.*'";
  constexpr std::pair<std::string_view, std::string_view> advice[] = {
      {"alias not found", star},
      {"scanning alias", star},
      {"anchor", star},
      {"escape character", backslash},
      {"hex number", backslash},
      {"unknown token", "quote a value that begins with a sign such as @, % or `"},
      {"block scalar", "quote a value that begins with | or >"},
      {"tag", "quote a value that begins with !"},
      {"illegal map value", "check the indentation, and quote a value that contains ': '"}};
  for (const auto& [words, text] : advice)
    if (reason.find(words) != std::string_view::npos) return text;
  return {};
}

std::optional<std::size_t> skip_quoted(std::string_view yaml, std::size_t start) {
  const char quote = yaml[start];
  for (std::size_t i = start + 1; i < yaml.size(); ++i) {
    if (quote == '"' && yaml[i] == '\\') {
      ++i;
    } else if (yaml[i] == quote) {
      if (quote == '"' || !yaml.substr(i + 1).starts_with(quote)) return i + 1;
      ++i;  // '' inside '...' is a quote
    }
  }
  return std::nullopt;
}

std::vector<MissingQuotes> find_missing_quotes(std::string_view yaml) {
  std::vector<MissingQuotes> found;
  int depth = 0;            // of [ and {
  bool value_start = true;  // whether a value may begin here: quotes and brackets inside a plain text mean nothing
  std::size_t i = 0;
  while (i < yaml.size()) {
    const std::string_view rest = yaml.substr(i);
    const char c = rest[0];
    const bool opens = (c == '[' || c == '{') && (value_start || depth > 0);
    if (c == '#' && (i == 0 || is_space(yaml[i - 1]))) {
      i = std::min(yaml.find('\n', i), yaml.size());
    } else if (is_space(c)) {
      value_start = value_start || c == '\n';
      ++i;
    } else if (value_start && (c == '"' || c == '\'')) {
      value_start = false;
      i = skip_quoted(yaml, i).value_or(yaml.size());
    } else if (depth > 0 && rest.starts_with("${")) {
      found.push_back({i, "'${' inside [...] or {...} must be quoted, as in \"${NAME}\""});
      value_start = false;
      i += std::min(rest.find('}'), rest.size() - 1) + 1;
    } else if (const std::size_t size = opens ? bracketed_address(rest) : 0; size > 0) {
      found.push_back({i, "an address in brackets must be quoted, as in \"[::]:19092\""});
      value_start = false;
      i += size;
    } else if ((opens && is_in_word(yaml, i)) || (c == '?' && depth > 0 && !value_start)) {
      found.push_back({i, "a value with {, [ or ? in it must be quoted, as in 'eu.{topic}' or 'orders-[0-9]'"});
      value_start = false;
      i += word_size(rest);
    } else {
      if (opens) ++depth;
      if ((c == ']' || c == '}') && depth > 0) --depth;
      const bool before_space = rest.size() == 1 || is_space(rest[1]);
      const bool dash = value_start && (c == '-' || c == '?') && before_space;
      value_start = opens || dash || (c == ':' && before_space) || (c == ',' && depth > 0);
      ++i;
    }
  }
  return found;
}

}  // namespace config
