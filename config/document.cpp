#include "config/document.hpp"

#include <fmt/core.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <map>
#include <sstream>
#include <stdexcept>

#include "config/file_limits.hpp"
#include "config/pasted_text.hpp"
#include "config/utf8.hpp"

namespace config {

namespace {

constexpr std::size_t yaml_documents_max = 10'000;
constexpr std::size_t yaml_depth_max = 500;  // nodes are destroyed recursively
constexpr const char* invisible_problem =
    "a no-break space or another invisible character: retype it, or put a value that needs it in straight quotes";
constexpr std::string_view syntax_hint =
    "Indent with spaces, not tabs, and remove Markdown fences. Put a value with signs such as "
    "{ [ ? * @ \\ or a colon in straight single quotes, as in '${NAME}' or '[::]:9092'";

// How large a part of a document is with its aliases expanded.
struct ExpandedSize {
  std::size_t values = 0, text = 0;
};

// Leaves the parser like its own exceptions, but names its cause and needs no hint.
struct Rejection : std::runtime_error {
  Rejection(const YAML::Mark& where, const std::string& message) : std::runtime_error(message), mark(where) {}
  YAML::Mark mark;
};

// Makes nodes of the parser's events.
class Builder final : public YAML::EventHandler {
 public:
  Builder(std::string_view yaml, const std::string& file_name, bool allows_several)
      : yaml_(yaml), file_name_(file_name), allows_several_(allows_several) {}

  const std::vector<YamlNodePtr>& roots() const { return roots_; }

  Place place(const YAML::Mark& mark) const { return {file_name_, mark.line + 1, mark.column + 1}; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (!roots_.empty() && !allows_several_) throw Rejection(mark, "a second document; a configuration is one");
    if (roots_.size() == yaml_documents_max) throw Rejection(mark, "more than 10000 documents");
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
    if (std::ranges::any_of(open_, [&](const Open& open) { return open.node == node; }))
      throw Rejection(mark, "an alias inside of what it stands for");
    if (open_.size() + node->height > yaml_depth_max) throw Rejection(mark, "more than 500 levels");
    count(mark, sizes_.at(anchor), 0);
    add(node);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    expect_closing_quote(mark);
    if (tag == "?") expect_nothing_pasted(mark, value);  // the tag of text without quotes
    auto node = make(YamlNode::Kind::text, mark, anchor);
    node->text = value;
    node->has_local_tag = tag.size() > 1 && tag.starts_with('!');
    // The password !secret would be read as an empty one.
    if (value.empty() && node->has_local_tag)
      throw Rejection(mark, "a tag without a value: quote a value that begins with !");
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
    throw Rejection(mark, fmt::format("with its aliases expanded, the file has more than {} values or {} MiB of text: "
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
    const char quote = yaml_[start];
    for (auto at = start + 1; at < yaml_.size(); ++at) {
      if (yaml_.substr(at).starts_with(quote == '"' ? "\\" : "''"))
        ++at;
      else if (yaml_[at] == quote)
        return;
    }
    throw Rejection(mark, "a quote that is never closed");
  }

  // YAML takes these for text, which leaves a valid file with another shape or value.
  static void expect_nothing_pasted(const YAML::Mark& mark, std::string_view text) {
    if (find_invisible(text) != std::string_view::npos) throw Rejection(mark, invisible_problem);
    if (begins_with_typographic_quote(text))
      throw Rejection(mark,
                      "a typographic quote: write a straight one, or put a value that needs it in straight quotes");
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

Documents parse_yaml(std::string_view text, const std::string& file_name, bool allows_several) {
  // CR alone ends a line in YAML, but not in yaml-cpp 0.7.
  auto yaml = boost::replace_all_copy(std::string(without_byte_order_mark(text)), "\r\n", "\n");
  std::ranges::replace(yaml, '\r', '\n');
  // yaml-cpp puts another character in the place of one it cannot read, in passwords too, and takes some control
  // characters for the end of the file.
  if (const auto offset = std::min(find_invalid_utf8(yaml), yaml.find('\0')); offset != std::string::npos)
    return {{},
            {{place_of(yaml, offset, file_name),
              "text in UTF-16, ISO 8859-1 or another encoding: save the file as UTF-8"}}};
  const auto control = std::ranges::find_if(yaml, [](unsigned char c) { return c < ' ' && c != '\t' && c != '\n'; });
  if (const auto offset = static_cast<std::size_t>(control - yaml.begin()); offset < yaml.size())
    return {{}, {{place_of(yaml, offset, file_name), "a control character: remove it"}}};
  // Each token needs one of these signs. yaml-cpp can queue all tokens of a file, at over 100 bytes each.
  constexpr std::ptrdiff_t signs_max = 400'000;
  const auto is_sign = [](char c) { return std::string_view(",:-?[]{}&*!'\"|>").find(c) != std::string_view::npos; };
  if (std::ranges::count_if(yaml, is_sign) > signs_max)
    return {{},
            {{{file_name, 0, 0},
              fmt::format("has more than {} signs of YAML, such as colons: {}", signs_max,
                          allows_several ? "leave out other documents" : "shorten its lists")}}};
  std::istringstream stream(yaml);
  Builder builder(yaml, file_name, allows_several);
  try {
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(builder)) continue;
  } catch (const Rejection& error) {
    return {{}, {{builder.place(error.mark), error.what()}}};
  } catch (const YAML::Exception& error) {
    // After a colon yaml-cpp cites the file, and what it cites may be secret.
    const auto reason = error.msg.substr(0, error.msg.find(':'));
    std::vector<Problem> problems{{builder.place(error.mark), fmt::format("YAML syntax: {}. {}", reason, syntax_hint)}};
    if (const auto offset = find_invisible(yaml); offset != std::string::npos)
      problems.push_back({place_of(yaml, offset, file_name), invisible_problem});
    return {{}, std::move(problems)};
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
