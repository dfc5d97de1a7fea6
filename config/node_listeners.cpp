#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <cctype>

#include "config/config.hpp"
#include "config/server_names.hpp"

namespace config {
namespace {

// A wildcard in `server_names` does not count, because it can also cover the brokers' own names.
bool is_served_name(const Source& source, const HostPort& address) {
  const auto& pattern = source.nodes.by_name;
  if (!pattern || !source.tls || (address.port != pattern->port && address.port != source.listen.port)) return false;
  const auto host = canonical_host(address.host);
  const auto is_same_letter = [](unsigned char written, char lower) { return std::tolower(written) == lower; };
  return names_overlap(pattern->host, host) || std::ranges::any_of(source.tls->server_names, [&](const auto& name) {
           return std::ranges::equal(name, host, is_same_letter);
         });
}

}  // namespace

std::optional<HostPort> advertised_address(const Source& source, std::int32_t node_id) {
  const auto& nodes = source.nodes;
  if (node_id < 0) return std::nullopt;
  if (nodes.by_name)
    return HostPort{boost::replace_first_copy(nodes.by_name->host, node_placeholder, std::to_string(node_id)),
                    nodes.by_name->port};
  if (const auto mapped = nodes.map.find(node_id); mapped != nodes.map.end()) return mapped->second.advertise;
  const auto index = node_id - nodes.first_node_id;
  if (!nodes.map.empty() || index < 0 || index >= nodes.count) return std::nullopt;
  return HostPort{nodes.advertise, static_cast<std::uint16_t>(nodes.first_port + index)};
}

std::vector<NodeListener> node_listeners(const Source& source) {
  const Nodes& nodes = source.nodes;
  std::vector<NodeListener> listeners;
  if (nodes.by_name) return listeners;
  listeners.reserve(nodes.map.empty() ? static_cast<std::size_t>(nodes.count) : nodes.map.size());
  for (const auto& [node_id, node] : nodes.map) {
    listeners.push_back({node_id, {source.listen.host, node.listen_port}, node.advertise});
  }
  if (!listeners.empty()) return listeners;

  for (std::int32_t i = 0; i < nodes.count; ++i) {
    const auto port = static_cast<std::uint16_t>(nodes.first_port + i);
    listeners.push_back({nodes.first_node_id + i, {source.listen.host, port}, {nodes.advertise, port}});
  }
  return listeners;
}

bool is_listener(const Source& source, const HostPort& address) {
  const auto is_here = [&](const HostPort& bound) {
    if (bound.port != address.port) return false;
    if (!is_wildcard(bound.host)) return hosts_overlap(bound.host, address.host);
    return address.host.starts_with("127.") || hosts_overlap(address.host, "localhost");
  };
  if (is_here(source.listen) || is_served_name(source, address)) return true;
  // The advertised addresses count too, also where something else stands between.
  const auto& nodes = source.nodes;
  if (nodes.by_name) return false;
  if (nodes.map.empty())
    return address.port >= nodes.first_port && address.port - nodes.first_port < nodes.count &&
           (address.host == nodes.advertise || is_here({source.listen.host, address.port}));
  return std::ranges::any_of(nodes.map, [&](const auto& node) {
    const auto& [advertise, listen_port] = node.second;
    return (listen_port == address.port && is_here({source.listen.host, listen_port})) ||
           (advertise.port == address.port && advertise.host == address.host);
  });
}

}  // namespace config
