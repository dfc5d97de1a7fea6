#include "config/conversion/connector.hpp"

#include <algorithm>

#include "config/merges.hpp"
#include "config/properties.hpp"

namespace config::conversion {

void Connector::set(const std::string& key, Setting& setting) {
  auto*& current = settings[key];
  if (current != nullptr && current != &setting) current->ignore(overridden_reason);
  current = &setting;
}

Setting* Connector::find(std::string_view key) const {
  const auto found = settings.find(key);
  if (found == settings.end()) return nullptr;
  found->second->is_known = true;
  return found->second;
}

Setting* Connector::first_of(std::initializer_list<std::string> keys) const {
  Setting* first = nullptr;
  for (const auto& key : keys) {
    auto* setting = find(key);
    if (first == nullptr)
      first = setting;
    else if (setting != nullptr)
      setting->ignore(overridden_reason);
  }
  return first;
}

std::string cluster_name_problem(std::string_view alias) {
  if (parse_source_id(alias) && alias != "." && alias != "..") return "";
  return "A cluster's alias must have 1 to 64 letters, digits, dots, hyphens or underscores, because it names a job or "
         "a folder.";
}

bool is_connection_key(std::string_view key) {
  return key == "bootstrap.servers" || key.starts_with("security.") || key.starts_with("ssl.") ||
         key.starts_with("sasl.");
}

bool names_class(std::string_view value, std::string_view full_name) {
  return value == full_name || value == full_name.substr(full_name.rfind('.') + 1);
}

std::vector<std::string> split_at_commas(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    const auto item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    if (auto trimmed = trim_value(item); !trimmed.empty()) items.push_back(std::move(trimmed));
  }
  return items;
}

}  // namespace config::conversion
