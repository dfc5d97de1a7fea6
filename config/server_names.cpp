#include "config/server_names.hpp"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/replace.hpp>

#include "config/name_tokens.hpp"

namespace config {

bool names_overlap(std::string_view one, std::string_view other) {
  if (one.starts_with('*') || other.starts_with('*')) {
    one = parent_of(one);
    other = parent_of(other);
  }
  while (!one.empty() && !other.empty()) {
    const auto left = take_token(one), right = take_token(other);
    if (left != right && !(left == node_placeholder && node_id_in(right)) &&
        !(right == node_placeholder && node_id_in(left)))
      return false;
  }
  return one.empty() && other.empty();
}

std::string example_name(const std::string& server_name) {
  return boost::replace_first_copy(server_name, "*", "any");
}

void NameRoutes::add(std::size_t index, const Source& source) {
  if (!source.nodes.by_name || !source.tls) return;
  sources_.emplace(source.nodes.by_name->host, index);
  for (const auto& name : source.tls->server_names) sources_.emplace(boost::to_lower_copy(name), index);
}

std::optional<NameRoutes::Route> NameRoutes::find(std::string_view name) const {
  constexpr std::size_t name_size_max = 253;
  if (name.ends_with('.')) name.remove_suffix(1);
  // A client must not reach a source by sending its pattern.
  if (name.empty() || name.size() > name_size_max || name.starts_with('.') ||
      name.find_first_of("{*") != std::string_view::npos)
    return std::nullopt;
  const auto host = boost::to_lower_copy(std::string(name));
  for (std::string_view rest = host; !rest.empty();) {
    const auto before = host.size() - rest.size();
    const auto node_id = node_id_in(take_token(rest));
    if (!node_id) continue;
    const auto found = sources_.find(host.substr(0, before).append(node_placeholder).append(rest));
    if (found != sources_.end()) return Route{found->second, node_id};
  }
  for (const auto& pattern : {host, std::string("*").append(parent_of(host))})
    if (const auto found = sources_.find(pattern); found != sources_.end()) return Route{found->second, std::nullopt};
  return std::nullopt;
}

}  // namespace config
