#include "config/document.hpp"

#include <fmt/core.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <stdexcept>

#include "config/file_limits.hpp"
#include "config/quoting.hpp"

namespace config {

namespace {

constexpr std::size_t yaml_documents_max = 10'000;
constexpr std::size_t yaml_depth_max = 500;  // nodes are destroyed recursively
constexpr std::string_view no_break_space = "\xc2\xa0";

// How large a part of a document is with its aliases expanded.
struct ExpandedSize {
  std::size_t values = 0, text = 0;
};

// Leaves the parser, like its own exceptions.
struct TooLarge : std::runtime_error {
  TooLarge(const YAML::Mark& where, const std::string& message) : std::runtime_error(message), mark(where) {}
  YAML::Mark mark;
};

// Makes nodes of the parser's events. Errors leave as the parser's own exception, from inside it.
class Builder final : public YAML::EventHandler {
 public:
  Builder(std::string_view yaml, const std::string& file_name, bool allows_several)
      : yaml_(yaml), file_name_(file_name), allows_several_(allows_several) {}

  const std::vector<YamlNodePtr>& roots() const { return roots_; }

  Place place(const YAML::Mark& mark) const { return {file_name_, mark.line + 1, mark.column + 1}; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (!roots_.empty() && !allows_several_)
      throw YAML::ParserException(mark, "a second document; a configuration is one");
    if (roots_.size() == yaml_documents_max) throw YAML::ParserException(mark, "more than 10000 documents");
  }

  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    // The mark of an absent value is that of whatever comes next.
    const bool is_value = !open_.empty() && open_.back().key;
    auto node = make(YamlNode::Kind::nothing, mark, anchor);
    if (is_value) node->place = open_.back().key->place;
    count(mark, {1, 0}, anchor);
    add(node);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto& node = anchored_.at(anchor);
    if (std::ranges::any_of(open_, [&](const Open& open) { return open.node == node; })) {
      throw YAML::ParserException(mark, "an alias inside of what it stands for");
    }
    if (open_.size() + node->height > yaml_depth_max) throw YAML::ParserException(mark, "more than 500 levels");
    count(mark, sizes_.at(anchor), 0);
    add(node);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    expect_closing_quote(mark);
    expect_ordinary_indentation(mark);
    auto node = make(YamlNode::Kind::text, mark, anchor);
    node->text = value;
    node->has_local_tag = tag.size() > 1 && tag.starts_with('!');
    // The password !secret would be read as an empty one.
    if (value.empty() && node->has_local_tag) throw YAML::ParserException(mark, "a tag without a value");
    count(mark, {1 + static_cast<std::size_t>(std::ranges::count(value, ',')), value.size()}, anchor);
    add(node);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    open(YamlNode::Kind::list, mark, anchor, style);
  }

  void OnSequenceEnd() override { close(); }

  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    open(YamlNode::Kind::mapping, mark, anchor, style);
  }

  void OnMapEnd() override { close(); }

 private:
  // A list or mapping whose end has not come, and the key whose value is awaited.
  struct Open {
    std::shared_ptr<YamlNode> node;
    YamlNodePtr key;
    YAML::anchor_t anchor;
    ExpandedSize before;
  };

  // Only a configuration is read with its aliases expanded.
  void count(const YAML::Mark& mark, ExpandedSize size, YAML::anchor_t anchor) {
    if (anchor != 0) sizes_[anchor] = size;
    size_ = {size_.values + size.values, size_.text + size.text};
    if (allows_several_ || (size_.values <= expanded_values_max && size_.text <= expanded_text_max)) return;
    throw TooLarge(mark, fmt::format("with its aliases expanded, the file has more than {} values or {} MiB of text: "
                                     "shorten its lists, or divide it among several processes",
                                     expanded_values_max, expanded_text_max >> 20U));
  }

  std::shared_ptr<YamlNode> make(YamlNode::Kind kind, const YAML::Mark& mark, YAML::anchor_t anchor) {
    auto node = std::make_shared<YamlNode>();
    node->kind = kind;
    node->place = place(mark);
    if (anchor != 0) anchored_[anchor] = node;
    return node;
  }

  void open(YamlNode::Kind kind, const YAML::Mark& mark, YAML::anchor_t anchor, YAML::EmitterStyle::value style) {
    auto node = make(kind, mark, anchor);
    node->flow = style == YAML::EmitterStyle::Flow;
    open_.push_back({std::move(node), {}, anchor, size_});
    count(mark, {1, 0}, 0);
  }

  void close() {
    const auto closed = std::move(open_.back());
    open_.pop_back();
    if (closed.anchor != 0)
      sizes_[closed.anchor] = {size_.values - closed.before.values, size_.text - closed.before.text};
    add(closed.node);
  }

  void add(const YamlNodePtr& node) {
    if (open_.empty()) {
      roots_.push_back(node);
      return;
    }
    Open& parent = open_.back();
    parent.node->height = std::max(parent.node->height, node->height + 1);
    if (parent.node->kind == YamlNode::Kind::list) {
      parent.node->items.push_back(node);
    } else if (!parent.key) {
      parent.key = node;
    } else {
      parent.node->entries.push_back({std::move(parent.key), node});
      parent.key = nullptr;
    }
  }

  // yaml-cpp takes the end of the file for the end of a quoted text, and would hand out a password with a blank more.
  void expect_closing_quote(const YAML::Mark& mark) const {
    const auto start = static_cast<std::size_t>(std::max(mark.pos, 0));
    if (start >= yaml_.size() || (yaml_[start] != '"' && yaml_[start] != '\'')) return;
    if (!skip_quoted(yaml_, start)) throw YAML::ParserException(mark, "a quote that is never closed");
  }

  // YAML takes no-break spaces for the beginning of a key, and the file then has errors that seem to have no cause.
  void expect_ordinary_indentation(const YAML::Mark& mark) const {
    const auto start = std::min(static_cast<std::size_t>(std::max(mark.pos, 0)), yaml_.size());
    const bool is_value = !open_.empty() && (open_.back().key || open_.back().node->kind == YamlNode::Kind::list);
    if (is_value || !yaml_.substr(start).starts_with(no_break_space)) return;
    const auto before = yaml_.substr(0, start).find_last_not_of(' ');
    if (before == std::string_view::npos || yaml_[before] == '\n') throw YAML::ParserException(mark, "bad indentation");
  }

  std::string_view yaml_;
  const std::string& file_name_;
  bool allows_several_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, std::shared_ptr<YamlNode>> anchored_;
  std::map<YAML::anchor_t, ExpandedSize> sizes_;
  ExpandedSize size_;  // so far
  std::vector<YamlNodePtr> roots_;
};

Place place_of(std::string_view yaml, std::size_t offset, const std::string& file_name) {
  const std::string_view before = yaml.substr(0, offset);
  const auto line = std::ranges::count(before, '\n') + 1;
  const std::size_t line_start = before.rfind('\n') + 1;  // npos + 1 is 0
  return {file_name, static_cast<int>(line), static_cast<int>(offset - line_start) + 1};
}

// How many bytes the UTF-8 character at the start of the text has; 0: it is none, or one that no YAML may hold.
std::size_t character_size(std::string_view text) {
  const auto byte = [text](std::size_t i) { return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U; };
  const auto follows = [byte](std::size_t i) { return (byte(i) & 0xc0U) == 0x80U; };
  const unsigned first = byte(0);
  if (first < 0x80) return first >= ' ' || first == '\t' || first == '\n' || first == '\r' ? 1 : 0;
  if (first >= 0xc2 && first < 0xe0) return follows(1) ? 2 : 0;
  if (first >= 0xe0 && first < 0xf0) return follows(1) && follows(2) ? 3 : 0;
  if (first >= 0xf0 && first < 0xf5) return follows(1) && follows(2) && follows(3) ? 4 : 0;
  return 0;
}

// yaml-cpp puts another character in the place of one it cannot read, in passwords too, and takes some control
// characters for the end of the file.
std::optional<std::size_t> find_non_text(std::string_view yaml) {
  std::size_t i = 0;
  while (i < yaml.size()) {
    const std::size_t size = character_size(yaml.substr(i));
    if (size == 0) return i;
    i += size;
  }
  return std::nullopt;
}

// What editors and pasting leave behind is hard to see, and the parser often fails at another place.
std::optional<Problem> find_stray_text(std::string_view yaml, const std::string& file_name) {
  bool is_indentation = true;
  for (std::size_t i = 0; i < yaml.size(); ++i) {
    const auto rest = yaml.substr(i);
    const char* advice = nullptr;
    if (is_indentation && rest.starts_with('\t')) advice = "a tab: indent with spaces";
    if (is_indentation && rest.starts_with("```")) advice = "a Markdown code fence: remove the line";
    if (rest.starts_with(no_break_space) && (is_indentation || yaml[i - 1] == ':' || yaml[i - 1] == '-'))
      advice = "a no-break space: replace it with an ordinary space";
    if (rest.starts_with('\r') && !rest.starts_with("\r\n")) advice = "a CR line ending: save the file with LF or CRLF";
    if (advice != nullptr) return Problem{place_of(yaml, i, file_name), fmt::format("YAML syntax: {}", advice)};
    is_indentation = yaml[i] == '\n' || (is_indentation && yaml[i] == ' ');
  }
  return std::nullopt;
}

std::vector<Problem> syntax_problems(std::string_view yaml, const std::string& file_name, const Place& place,
                                     std::size_t offset, std::string_view reason) {
  constexpr std::size_t searched_size_max = 100'000;  // the search is quadratic in a text of brackets
  const auto missing_quotes = find_missing_quotes(yaml.substr(0, searched_size_max));
  std::vector<Problem> problems;
  if (auto stray = find_stray_text(yaml, file_name)) problems.push_back(std::move(*stray));
  const bool explained = (!problems.empty() && problems.front().place == place) ||
                         (!missing_quotes.empty() && missing_quotes.front().offset <= offset);
  // After a colon yaml-cpp cites the file, and what it cites may be secret.
  reason = reason.substr(0, reason.find(':'));
  const auto advice = problems.empty() ? quoting_advice(reason) : "";
  if (!explained)
    problems.push_back({place, fmt::format("YAML syntax: {}{}{}", reason, advice.empty() ? "" : "; ", advice)});
  for (const MissingQuotes& missing : missing_quotes) {
    if (problems.size() == problems_max) break;
    problems.push_back({place_of(yaml, missing.offset, file_name), fmt::format("YAML syntax: {}", missing.advice)});
  }
  return problems;
}

Documents parse_yaml(std::string_view yaml, const std::string& file_name, bool allows_several) {
  if (yaml.starts_with("\xef\xbb\xbf")) yaml.remove_prefix(3);  // the byte order mark of some editors
  if (const auto offset = find_non_text(yaml)) {
    return {{}, {{place_of(yaml, *offset, file_name), "YAML syntax: a byte that is no UTF-8 text"}}};
  }
  // Each token needs one of these signs. yaml-cpp can queue all tokens of a file, at over 100 bytes each.
  constexpr std::ptrdiff_t signs_max = 400'000;
  const auto is_sign = [](char c) { return std::string_view(",:-?[]{}&*!'\"|>").find(c) != std::string_view::npos; };
  if (std::ranges::count_if(yaml, is_sign) > signs_max)
    return {{},
            {{{file_name, 0, 0},
              fmt::format("has more than {} signs of YAML, such as colons: {}", signs_max,
                          allows_several ? "leave out other documents" : "shorten its lists")}}};
  std::istringstream stream{std::string(yaml)};
  Builder builder(yaml, file_name, allows_several);
  try {
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(builder)) continue;
  } catch (const TooLarge& error) {
    return {{}, {{builder.place(error.mark), error.what()}}};
  } catch (const YAML::Exception& error) {
    const auto offset = static_cast<std::size_t>(std::max(error.mark.pos, 0));
    return {{}, syntax_problems(yaml, file_name, builder.place(error.mark), offset, error.msg)};
  }
  return {builder.roots(), {}};
}

}  // namespace

Document parse_document(std::string_view yaml, const std::string& file_name) {
  auto [roots, problems] = parse_yaml(yaml, file_name, false);
  return {roots.empty() ? nullptr : roots.front(), std::move(problems)};
}

Documents parse_documents(std::string_view yaml, const std::string& file_name) {
  return parse_yaml(yaml, file_name, true);
}

}  // namespace config
