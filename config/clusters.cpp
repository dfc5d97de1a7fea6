#include "config/clusters.hpp"

#include <fmt/core.h>

#include <expected>

#include "config/file_limits.hpp"

namespace config {
namespace {

// One address, or several with commas between them as in Kafka's bootstrap.servers.
Parsed<std::vector<BootstrapServer>> parse_server_list(std::string_view text) {
  const bool is_list = text.find(',') != std::string_view::npos;
  std::vector<BootstrapServer> servers;
  do {
    auto part = text.substr(0, text.find(','));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    if (is_list) {
      part.remove_prefix(std::min(part.find_first_not_of(" \t\n"), part.size()));
      part = part.substr(0, part.find_last_not_of(" \t\n") + 1);
    }
    auto server = parse_bootstrap_server(part);
    if (!server)
      return std::unexpected(is_list ? fmt::format("(server {}) {}", servers.size() + 1, server.error())
                                     : server.error());
    servers.push_back(std::move(*server));
  } while (!text.empty());
  return servers;
}

}  // namespace

void read_servers(Reader& reader, const Section& section, Cluster& cluster) {
  const Entry* servers = section.require("bootstrap_servers");
  if (!servers) return;
  const auto add = [&](const YamlNode& node) {
    const auto list = reader.read(node, parse_server_list);
    if (!list) return;
    if (cluster.bootstrap_servers.size() + list->value.size() > bootstrap_servers_max)
      return reader.complain(servers->value->place,
                             fmt::format("more than {} bootstrap servers: a few are enough", bootstrap_servers_max));
    for (const auto& server : list->value) cluster.add(server);
  };
  if (servers->value->kind == YamlNode::Kind::text) return add(*servers->value);
  if (!reader.expect(*servers->value, YamlNode::Kind::list)) return;
  if (servers->value->items.empty()) reader.complain(servers->value->place, "expected at least one host:port");
  for (const YamlNodePtr& item : servers->value->items) add(*item);
}

void read_client(Reader& reader, const Section& section, Cluster& cluster) {
  section.read("client_file", cluster.client_file, parse_not_empty);
  const Entry* entry = section.find("client");
  if (!entry) return;
  const Section properties(reader, *entry->value);
  for (const auto& [key, value] : properties.entries()) {
    if (key->text == "bootstrap.servers" || key->text == "metadata.broker.list") {
      const std::string whose = cluster.client_key.substr(0, cluster.client_key.rfind('.'));
      reader.complain(key->place, fmt::format("'{}' is set from '{}.bootstrap_servers'", key->text, whose));
      continue;
    }
    auto text = reader.text(*value);
    if (!text) continue;
    cluster.client.emplace_back(key->text, std::move(text->value));
    cluster.client_places.push_back(key->place);
  }
}

}  // namespace config
