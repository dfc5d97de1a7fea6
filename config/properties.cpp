#include "config/properties.hpp"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <charconv>
#include <expected>
#include <iterator>
#include <sstream>

#include "config/utf8.hpp"

namespace config {
namespace {

namespace utf = boost::locale::utf;

constexpr std::string_view blanks = " \t\f";

std::string_view skip_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

std::string to_utf8(std::u16string_view units) {
  std::string text;
  for (auto next = units.begin(); next != units.end();) {
    const auto begin = next;
    auto code = utf::utf_traits<char16_t>::decode(next, units.end());
    if (!utf::is_valid_codepoint(code)) {
      code = '?';  // as Java encodes an unpaired surrogate
      next = begin + 1;
    }
    utf::utf_traits<char>::encode(code, std::back_inserter(text));
  }
  return text;
}

// Consecutive escapes are decoded together because two may form a surrogate pair.
std::string take_unicode_escapes(std::string_view& text) {
  constexpr std::size_t escape_size = 6;
  std::u16string units;
  while (text.size() >= escape_size && text.starts_with("\\u")) {
    std::uint16_t unit = 0;
    const char* end = text.data() + escape_size;
    if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) break;
    units += static_cast<char16_t>(unit);
    text.remove_prefix(escape_size);
  }
  return to_utf8(units);
}

std::string unescape(std::string_view text, bool& is_malformed) {
  constexpr std::string_view letters = "tnrf", controls = "\t\n\r\f";
  std::string value;
  while (!text.empty()) {
    if (text[0] != '\\' || text.size() == 1) {
      value += text[0];
      text.remove_prefix(1);
    } else if (const auto decoded = take_unicode_escapes(text); !decoded.empty()) {
      value += decoded;
    } else {
      if (text[1] == 'u') is_malformed = true;
      const auto control = letters.find(text[1]);
      value += control == std::string_view::npos ? text[1] : controls[control];
      text.remove_prefix(2);
    }
  }
  return value;
}

Property split(std::string_view line) {
  constexpr std::string_view separators = "=: \t\f";
  std::size_t end = 0;
  while (end < line.size() && separators.find(line[end]) == std::string_view::npos) end += line[end] == '\\' ? 2U : 1U;
  auto value = skip_blanks(line.substr(std::min(end, line.size())));
  Property property;
  property.is_simple = value.starts_with('=');
  if (value.starts_with('=') || value.starts_with(':')) value = skip_blanks(value.substr(1));
  property.key = unescape(line.substr(0, end), property.has_malformed_escape);
  property.value = unescape(value, property.has_malformed_escape);
  property.written = value;
  return property;
}

bool is_continued(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  bool empty() const { return rest_.empty(); }
  int number() const { return number_; }

  std::string_view take() {
    const auto line = rest_.substr(0, rest_.find_first_of("\r\n"));
    rest_.remove_prefix(line.size());
    if (!rest_.empty()) rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
    ++number_;
    return skip_blanks(line);
  }

  std::string join_continuations(std::string_view line) {
    std::string joined;
    for (; is_continued(line); line = take()) joined += line.substr(0, line.size() - 1);
    return joined.append(line);
  }

 private:
  std::string_view rest_;
  int number_ = 0;
};

}  // namespace

Parsed<std::vector<Property>> parse_properties(std::string_view text, const IsVerbatim& is_verbatim) {
  if (text.size() > properties_size_max) return std::unexpected("is larger than 1 MiB");
  if (text.contains('\0')) return std::unexpected("is UTF-16 or binary: save it as UTF-8");
  std::vector<Property> properties;
  for (Lines lines(without_byte_order_mark(text)); !lines.empty();) {
    const auto line = lines.take();
    if (line.empty() || line[0] == '#' || line[0] == '!' || line == "\\") continue;
    if (properties.size() == properties_count_max) return std::unexpected("has more than 10000 properties");
    const int number = lines.number();
    auto property = split(line);
    if (property.is_simple && is_verbatim && is_verbatim(property.key)) {
      property.value = property.written;
      property.has_malformed_escape = false;
    } else {
      property = split(lines.join_continuations(line));
      if (is_continued(line)) property.is_simple = false;
    }
    if (find_invalid_utf8(property.key + '=' + property.written) != std::string::npos)
      return std::unexpected("has ISO 8859-1 or another encoding in line " + std::to_string(number) +
                             R"(: save it as UTF-8, or use Java's \uXXXX)");
    property.line = number;
    properties.push_back(std::move(property));
  }
  return properties;
}

std::string trim_value(std::string_view text) {
  while (!text.empty() && static_cast<unsigned char>(text.front()) <= ' ') text.remove_prefix(1);
  while (!text.empty() && static_cast<unsigned char>(text.back()) <= ' ') text.remove_suffix(1);
  return std::string(text);
}

std::vector<std::string> split_values(const std::string& text) {
  std::vector<std::string> items;
  std::istringstream stream(text);
  for (std::string item; std::getline(stream, item, ',');) items.push_back(trim_value(item));
  std::erase(items, "");
  return items;
}

}  // namespace config
