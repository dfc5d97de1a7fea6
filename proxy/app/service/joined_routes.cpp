#include "proxy/app/service/joined_routes.hpp"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "config/name_index.hpp"
#include "proxy/kafka/net/resolver.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {
namespace {

// Sockets are shared by their IP address, however the file spells it.
std::string bound_host(const std::string& host) {
  constexpr std::chrono::seconds patience{5};
  const auto found = Resolver::shared().resolve_within(patience, host);
  return config::canonical_host(found && *found ? (*found)->front().to_string() : host);
}

}  // namespace

std::set<JoinedRoutes::Route> JoinedRoutes::routes_of(const config::Config& config) {
  std::set<Route> routes;
  std::map<std::string, std::string> hosts;
  for (const auto& source : config.sources) {
    auto& host = hosts[source.listen.host];
    if (host.empty()) host = bound_host(source.listen.host);
    const auto whose = fmt::format("{} of region {}", cluster_id_of(source), region_of(source).value);
    const auto listen = to_string(config::HostPort{host, source.listen.port});
    routes.insert({listen, "", source.nodes.by_name ? "the sources that clients name" : whose});
    if (source.nodes.by_name && source.tls) {
      routes.insert({listen, source.nodes.by_name->host, whose});
      for (const auto& name : source.tls->server_names) routes.insert({listen, config::canonical_host(name), whose});
    }
    for (const auto& node : node_listeners(source))
      routes.insert(
          {to_string(config::HostPort{host, node.bind.port}), "", fmt::format("{}, node {}", whose, node.node_id)});
  }
  return routes;
}

std::string JoinedRoutes::refuse_reload(const config::Config& before, const config::Config& now) {
  const char* const end = "while another mirrorpid has the same ports: end one of the two first";
  if (before.destination.bootstrap_servers != now.destination.bootstrap_servers)
    return fmt::format("`destination.bootstrap_servers` cannot change {}", end);
  if (before.switching.has_value() != now.switching.has_value()) return fmt::format("`switch` cannot be added {}", end);

  served_.merge(routes_of(before));
  std::map<std::string_view, config::NameIndex> by_address;
  for (const auto& route : served_) by_address[route.address].add({route.name, route.meaning});
  for (const auto& route : routes_of(now)) {
    const auto names = by_address.find(route.address);
    const auto* other = names == by_address.end() ? nullptr : names->second.find_rival({route.name, route.meaning});
    if (other == nullptr) continue;
    const auto what = route.name.empty() ? route.address : fmt::format("{} at {}", other->pattern, route.address);
    return fmt::format("what {} stands for cannot change from {} to {}{} {}", what, other->owner, route.meaning,
                       other->pattern == route.name ? "" : fmt::format(", whose name {} overlaps it,", route.name),
                       end);
  }
  return "";
}

}  // namespace proxy
