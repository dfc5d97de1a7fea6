#include "config/conversion/forms.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "config/properties.hpp"
#include "config/utf8.hpp"

namespace config::conversion {
namespace {

// Java would read most YAML as properties too, so only JSON's brackets and a resource's `kind` tell them apart.
bool is_yaml_or_json(std::string_view text) {
  for (bool is_first = true; !text.empty();) {
    const auto end = std::min(text.find_first_of("\r\n"), text.size() - 1);
    auto line = trim_value(text.substr(0, end + 1));
    text.remove_prefix(end + 1);
    if (line.empty() || line.starts_with('#')) continue;
    if (is_first && (line.starts_with('{') || line.starts_with('[') || line.starts_with("---"))) return true;
    if (line.find(R"("connector.class")") != std::string::npos) return true;  // JSON behind a stray line
    std::erase_if(line, [](char c) { return c == ' ' || c == '"' || c == '\''; });
    if (line.starts_with("kind:") || line.starts_with("-kind:") || line == "config:") return true;
    is_first = false;
  }
  return false;
}

// JSON escapes a character above U+FFFF as two surrogates, which YAML rejects. YAML has one longer escape for it.
std::string join_surrogates(std::string_view json) {
  constexpr std::size_t escape_size = 6;
  const auto unit_at = [&](std::size_t at) {
    unsigned unit = 0;
    if (at + escape_size <= json.size() && json.substr(at).starts_with("\\u"))
      std::from_chars(json.data() + at + 2, json.data() + at + escape_size, unit, 16);
    return unit;
  };
  std::string yaml;
  for (std::size_t i = 0; i < json.size();) {
    const auto high = unit_at(i) - 0xd800, low = unit_at(i + escape_size) - 0xdc00;
    const bool is_pair = high < 0x400 && low < 0x400;
    const std::size_t size = is_pair ? 2 * escape_size : json[i] == '\\' ? 2 : 1;
    if (is_pair)
      yaml += fmt::format("\\U{:08x}", 0x10000 + (high << 10U) + low);
    else
      yaml += json.substr(i, size);
    i += size;
  }
  return yaml;
}

const YamlNode& member(const YamlNode& mapping, std::string_view key) {
  static const YamlNode nothing;
  const auto found = std::find_if(mapping.entries.rbegin(), mapping.entries.rend(),
                                  [&](const Entry& entry) { return entry.key->text == key; });
  return found == mapping.entries.rend() ? nothing : *found->value;
}

// The results of names_connector(), because aliases can repeat a node without end.
using SearchedNodes = std::map<const YamlNode*, bool>;

// Whether some value below the node is the class of one of MirrorMaker's connectors.
bool names_connector(const YamlNode& node, SearchedNodes& searched) {
  if (const auto found = searched.find(&node); found != searched.end()) return found->second;
  return searched[&node] =
             (node.text.ends_with("Connector") && connector_kind(node.text)) ||
             std::ranges::any_of(node.items, [&](const auto& item) { return names_connector(*item, searched); }) ||
             std::ranges::any_of(node.entries, [&](const Entry& one) { return names_connector(*one.value, searched); });
}

void read_object(const YamlNode& object, SearchedNodes& searched, Reading& reading) {
  const auto kind_in = [](const YamlNode& mapping, std::string_view key) {
    return connector_kind(trim_value(member(mapping, key).text));
  };
  const auto &config = member(object, "config"), &spec = member(object, "spec");
  const auto& resource = member(object, "kind").text;
  if (resource == "KafkaMirrorMaker2") return read_strimzi(enter_fields(spec, "spec", reading.ledger), reading);
  if (const auto kind = kind_in(spec, "class"); kind && resource == "KafkaConnector")
    return read_strimzi_connector(enter_fields(spec, "spec", reading.ledger),
                                  member(member(object, "metadata"), "name").text, *kind, reading);
  if (const auto kind = kind_in(member(object, "connectorConfiguration"), "connector.class"))
    return read_msk_connect(enter_fields(object, "", reading.ledger), *kind, reading);
  if (const auto kind = kind_in(config.entries.empty() ? object : config, "connector.class"))
    return read_connect(enter_fields(object, "", reading.ledger), *kind, reading);
  if (object.kind == YamlNode::Kind::nothing) return;
  if (!reading.first_unknown) reading.first_unknown = object.place;
  auto& document = reading.ledger.add({object.place, {}, {}});
  if (names_connector(object, searched))
    document.lose(
        "This document has a connector of MirrorMaker in a wrapper that is not understood, so no job replaces it. "
        "Import the connector's own JSON.");
  else
    document.ignore("This document is neither a KafkaMirrorMaker2 resource nor a connector of MirrorMaker.");
}

void read_documents(std::string_view text, const std::string& file_name, Reading& reading) {
  const auto first = text.find_first_not_of(" \t\r\n");
  const bool is_json = first == text.find_first_of("{[");
  auto [roots, problems] = parse_documents(is_json ? join_surrogates(text) : std::string(text), file_name);
  if (!problems.empty()) {
    if (text.contains("{{")) problems.push_back({{file_name, 0, 0}, "if this is a template, import the rendered file"});
    if (!is_json && text.contains("connector.class"))
      problems.push_back(
          {{file_name, 0, 0},
           "if this is a script or Terraform, that wrapper is not understood: import the connector's own JSON"});
    throw UnreadableInput{std::move(problems)};
  }
  SearchedNodes searched;
  for (const auto& root : roots) {
    // `kubectl get` prints a List.
    const auto& list = member(*root, "kind").text.ends_with("List") ? member(*root, "items") : *root;
    if (list.kind != YamlNode::Kind::list) read_object(*root, searched, reading);
    // Each item is searched, and aliases could repeat a large one.
    std::set<const YamlNode*> seen;
    for (const auto& item : list.items)
      if (seen.insert(item.get()).second) read_object(*item, searched, reading);
  }
}

void read_properties(const InputFile& input, Reading& reading) {
  const auto properties = parse_properties(input.text);
  if (!properties) throw UnreadableInput{{{{input.name, 0, 0}, properties.error()}}};
  Field file;
  for (const auto& property : *properties) {
    const Place place{input.name, property.line, 1};
    if (property.has_malformed_escape)
      throw UnreadableInput{
          {{place, R"(a malformed \uXXXX escape, which Java rejects too: write \\ for a backslash)"}}};
    file.children.push_back({property.key, &reading.ledger.add({place, property.key, trim_value(property.value)}), {}});
  }
  if (const auto kind = connector_kind(file["connector.class"].text()); kind && !file["clusters"])
    return read_connect(file, *kind, reading);
  // Java reads almost any text as properties, such as a Helm chart's values.
  if (!file.children.empty() && file["clusters"].text().empty() && !reading.first_unknown)
    reading.first_unknown = Place{input.name, 0, 0};
  read_dedicated(file, reading);
}

}  // namespace

void Reading::add(Connector connector) {
  constexpr std::size_t connectors_max = 600, keys_max = 200'000;
  keys += connector.settings.size();
  if (connectors.size() == connectors_max || keys > keys_max)
    throw UnreadableInput{{{connector.declaration->place,
                            "the input has more than 600 connectors, or 200000 keys in them: import fewer flows"}}};
  connectors.push_back(std::move(connector));
}

void read_input(const InputFile& input, Reading& reading) {
  if (input.text.size() > input_size_max)
    throw UnreadableInput{{{{input.name, 0, 0}, "is larger than 10 MB: give only MirrorMaker's configuration"}}};
  const auto text = without_byte_order_mark(input.text);
  if (is_yaml_or_json(text))
    read_documents(text, input.name, reading);
  else
    read_properties(input, reading);
}

}  // namespace config::conversion
