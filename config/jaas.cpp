#include "config/jaas.hpp"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/locale/utf.hpp>
#include <expected>
#include <iterator>

namespace config {
namespace {

constexpr std::string_view option_form =
    R"(write name="value" in straight quotes, with \\\\ for a backslash and \\" for a quote)";

// Quotes, escapes and comments are those of java.io.StreamTokenizer, which Kafka uses. Unquoted words may contain more
// characters than there.
class Tokenizer {
 public:
  explicit Tokenizer(std::string_view text) : rest_(text) {}

  bool at_end() {
    while (!rest_.empty()) {
      if (rest_.starts_with("/*"))
        skip_comment("*/");
      else if (rest_.starts_with("//"))
        skip_comment("\n");
      else if (is_space(rest_[0]))
        take();
      else
        return false;
    }
    return true;
  }

  bool accept(char symbol) {
    if (at_end() || rest_[0] != symbol) return false;
    take();
    return true;
  }

  std::optional<std::string> word() {
    for (const char quote : {'"', '\''})
      if (accept(quote)) return quoted(quote);
    constexpr std::string_view delimiters = "=;\"'/";
    std::string text;
    while (!rest_.empty() && !is_space(rest_[0]) && delimiters.find(rest_[0]) == std::string_view::npos) text += take();
    if (text.empty()) return std::nullopt;
    return text;
  }

 private:
  static bool is_space(char c) { return static_cast<unsigned char>(c) <= ' '; }
  bool at_octal_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '7'; }

  char take() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    return c;
  }

  void skip_comment(std::string_view terminator) {
    const auto end = rest_.find(terminator, 2);
    rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + terminator.size());
  }

  std::optional<std::string> quoted(char quote) {
    std::string text;
    while (!rest_.empty()) {
      const char c = take();
      if (c == quote) return text;
      if (c == '\\' && !rest_.empty())
        append_escape(text);
      else
        text += c;
    }
    return std::nullopt;
  }

  void append_escape(std::string& text) {
    if (at_octal_digit()) {
      unsigned code = 0;
      for (int digits = rest_[0] <= '3' ? 3 : 2; digits > 0 && at_octal_digit(); --digits)
        code = code * 8 + static_cast<unsigned>(take() - '0');
      boost::locale::utf::utf_traits<char>::encode(code, std::back_inserter(text));
      return;
    }
    constexpr std::string_view letters = "abfnrtv", controls = "\a\b\f\n\r\t\v";
    const char c = take();
    const auto control = letters.find(c);
    text += control == std::string_view::npos ? c : controls[control];
  }

  std::string_view rest_;
};

bool is_control_flag(const std::string& word) {
  constexpr std::string_view flags[] = {"required", "requisite", "sufficient", "optional"};
  return std::ranges::any_of(flags, [&](std::string_view flag) { return boost::iequals(word, flag); });
}

}  // namespace

Parsed<JaasEntry> parse_jaas(std::string_view text) {
  constexpr std::size_t size_max = 256U << 10U;
  if (text.size() > size_max) return std::unexpected("is larger than 256 KiB");
  Tokenizer tokens(text);
  const auto login_module = tokens.word();
  const auto flag = tokens.word();
  if (!login_module || !flag || !is_control_flag(*flag))
    return std::unexpected("must begin with a login module and a flag, as in `PlainLoginModule required`");
  JaasEntry entry{*login_module, {}};
  for (int number = 1; !tokens.accept(';'); ++number) {
    if (tokens.at_end())
      return std::unexpected(
          "must end with a semicolon; end a line with a backslash to continue it, with no space behind that");
    const auto name = tokens.word();
    const auto value = name && tokens.accept('=') ? tokens.word() : std::nullopt;
    if (!value)
      return std::unexpected("has a malformed option " + std::to_string(number) + ": " + std::string(option_form));
    entry.options[*name] = *value;
  }
  if (!tokens.at_end())
    return std::unexpected(
        "continues after its semicolon: a client has exactly one login module, and a comment needs its own line");
  return entry;
}

}  // namespace config
