#include "config/shared_ports.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/regex.hpp>

#include "config/server_names.hpp"

namespace config {
namespace {

// The port is 0 if the text has none.
Parsed<HostPort> parse_node_names(std::string_view text) {
  static const boost::regex digit_beside(R"(\d\{node\}|\{node\}\d)");
  const auto pattern = boost::to_lower_copy(std::string(text));
  const auto example = boost::replace_first_copy(pattern, node_placeholder, "0");
  if (example.find_first_of("{}") != std::string::npos)
    return {{}, "has braces, which are allowed only around one {node}, as in eu-{node}.hub.example"};
  if (boost::regex_search(pattern, digit_beside))
    return {{}, "has a digit beside {node}, so the node's ID cannot be told from it: put a hyphen between them"};
  const auto colon = pattern.find(':');
  auto parsed = parse_host_port(colon == std::string::npos ? example + ":1" : example);
  if (!parsed.value) return parsed;
  if (parse_ip_address(parsed.value->host)) return {{}, "is an IP address, for which clients send no server name"};
  return {HostPort{pattern.substr(0, colon), colon == std::string::npos ? std::uint16_t{0} : parsed.value->port}, {}};
}

struct ServedName {
  std::string pattern;
  Place place;
};

// A source with routing by name.
struct NamedSource {
  const Source& source;
  HostPort listen;  // with its canonical host
  std::uint16_t advertised_port;
  std::vector<ServedName> names;
};

std::vector<ServedName> check_own_names(Reader& reader, const Source& source, const std::string& node_pattern) {
  std::vector<ServedName> names{{node_pattern, source.nodes_place}};
  if (!source.tls) {
    reader.complain(source.nodes_place, "{node} needs 'tls', because clients send the name in the TLS handshake");
    return names;
  }
  const auto& tls = *source.tls;
  if (tls.server_names.empty())
    reader.complain(tls.place,
                    "{node} needs 'server_names': the names with which clients bootstrap, as eu.hub.example");
  for (std::size_t index = 0; index < tls.server_names.size(); ++index) {
    names.push_back({boost::to_lower_copy(tls.server_names[index]), tls.server_name_places.at(index)});
    if (parse_ip_address(names.back().pattern))
      reader.complain(names.back().place, "clients send no server name for an IP address: use a host name");
  }
  for (const auto& name : names)
    if (name.pattern.ends_with('.')) reader.complain(name.place, "a server name has no final dot: remove it");
  return names;
}

void check_pair(Reader& reader, const NamedSource& earlier, const NamedSource& later) {
  const bool share_port = earlier.listen == later.listen;
  if (share_port &&
      !std::ranges::is_permutation(earlier.source.proxy_protocol.accept_from, later.source.proxy_protocol.accept_from))
    reader.complain(later.source.proxy_protocol.place.value_or(later.source.listen_place),
                    fmt::format("'proxy_protocol.accept_from' must be that of source '{}', which has the same port, "
                                "because the PROXY header comes before the client's server name",
                                earlier.source.name));
  // Sources on different ports can still be advertised at one balancer's port.
  if (!share_port && earlier.advertised_port != later.advertised_port) return;
  for (const auto& name : later.names)
    for (const auto& other : earlier.names)
      if (names_overlap(name.pattern, other.pattern))
        return reader.complain(name.place,
                               fmt::format("'{}' and '{}' of source '{}' at {} overlap, so a client could get the "
                                           "wrong source's region: give each source its own names",
                                           name.pattern, other.pattern, earlier.source.name, to_string(other.place)));
}

}  // namespace

bool advertises_by_name(Reader& reader, const Section& nodes) {
  const Entry* entry = nodes.find("advertise");
  const auto text = entry != nullptr ? reader.text(*entry->value) : std::nullopt;
  return text && text->value.find_first_of("{}") != std::string::npos;
}

void read_named_nodes(Reader& reader, const Section& nodes, Source& source) {
  for (const Entry& other : nodes.entries())
    if (other.key->text != "advertise")
      reader.complain(other.key->place,
                      fmt::format("'{}' cannot stand beside {{node}}, with which all nodes have the port of 'listen'",
                                  other.key->text));
  HostPort pattern;
  const auto text = nodes.read("advertise", pattern, parse_node_names);
  if (!text) return;
  if (pattern.host.find('.') == std::string::npos)
    reader.warn(text->place, "Java clients send no server name without a dot, so they cannot reach these nodes");
  if (pattern.port == 0) pattern.port = source.listen.port;
  source.nodes.by_name = std::move(pattern);
  source.nodes_place = text->place;
}

void check_named_sources(Reader& reader, const std::vector<Source>& sources) {
  std::vector<NamedSource> named;
  for (const auto& source : sources) {
    const auto& pattern = source.nodes.by_name;
    if (!pattern) continue;
    NamedSource later{source,
                      {canonical_host(source.listen.host), source.listen.port},
                      pattern->port,
                      check_own_names(reader, source, pattern->host)};
    for (const auto& earlier : named) check_pair(reader, earlier, later);
    named.push_back(std::move(later));
  }
}

}  // namespace config
