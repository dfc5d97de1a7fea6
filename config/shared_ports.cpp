#include "config/shared_ports.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/regex.hpp>
#include <deque>
#include <expected>
#include <map>
#include <tuple>

#include "config/file_limits.hpp"
#include "config/name_index.hpp"
#include "config/name_tokens.hpp"
#include "config/server_names.hpp"

namespace config {
namespace {

// The port is 0 if the text has none.
Parsed<HostPort> parse_node_names(std::string_view text) {
  static const boost::regex digit_beside(R"(\d\{node\}|\{node\}\d)");
  const auto pattern = boost::to_lower_copy(std::string(text));
  const auto example = boost::replace_first_copy(pattern, node_placeholder, "0");
  if (example.find_first_of("{}") != std::string::npos)
    return std::unexpected("has braces, which are allowed only around one {node}, as in eu-{node}.hub.example");
  if (boost::regex_search(pattern, digit_beside))
    return std::unexpected(
        "has a digit beside {node}, so the node's ID cannot be told from it: put a hyphen between them");
  const auto colon = pattern.find(':');
  auto parsed = parse_host_port(colon == std::string::npos ? example + ":1" : example);
  if (!parsed) return parsed;
  if (parse_ip_address(parsed->host)) return std::unexpected("is an IP address, for which clients send no server name");
  return HostPort{pattern.substr(0, colon), colon == std::string::npos ? std::uint16_t{0} : parsed->port};
}

struct ServedName {
  std::string pattern;
  Place place;
};

// A source with routing by name.
struct NamedSource {
  const Source& source;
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

// As `server_names_max` counts them.
std::size_t count_names(const NamedSource& named) {
  auto count = named.names.size();
  for (const auto& name : named.names)
    for (std::string_view rest = name.pattern; !rest.empty();)
      if (node_id_in(take_token(rest))) ++count;
  return count;
}

std::vector<Network> sorted_balancers(const Source& source) {
  auto networks = source.proxy_protocol.accept_from;
  std::ranges::sort(networks, {}, [](const Network& network) { return std::tie(network.address, network.prefix); });
  return networks;
}

// The sources that clients reach at one port.
class SharedPort {
 public:
  void check_balancers(Reader& reader, const Source& source) {
    auto balancers = sorted_balancers(source);
    if (!balancers_) balancers_.emplace(source.name, balancers);
    if (balancers != balancers_->second)
      reader.complain(source.proxy_protocol.place.value_or(source.listen_place),
                      fmt::format("'proxy_protocol.accept_from' must be that of source '{}', which has the same port, "
                                  "because the PROXY header comes before the client's server name",
                                  balancers_->first));
  }

  // `named` must outlive the port.
  void add(Reader& reader, const NamedSource& named) {
    check_names(reader, named);
    for (const auto& name : named.names) {
      index_.add({name.pattern, named.source.name});
      places_.emplace(name.pattern, &name.place);
    }
  }

 private:
  void check_names(Reader& reader, const NamedSource& named) const {
    for (const auto& name : named.names)
      if (const auto* other = index_.find_rival({name.pattern, named.source.name}))
        return reader.complain(
            name.place,
            fmt::format("'{}' and '{}' of source '{}' at {} overlap, so a client could get the wrong "
                        "source's region: give each source its own names",
                        name.pattern, other->pattern, other->owner, to_string(*places_.at(other->pattern))));
  }

  NameIndex index_;
  std::map<std::string_view, const Place*> places_;                        // by pattern
  std::optional<std::pair<std::string, std::vector<Network>>> balancers_;  // of the first source, with its name
};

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
  if (!pattern.host.contains('.'))
    reader.warn(text->place, "Java clients send no server name without a dot, so they cannot reach these nodes");
  if (pattern.port == 0) pattern.port = source.listen.port;
  source.nodes.by_name = std::move(pattern);
  source.nodes_place = text->place;
}

void check_named_sources(Reader& reader, const std::vector<Source>& sources) {
  std::deque<NamedSource> all;
  std::size_t names = 0;
  std::map<std::pair<std::string, std::uint16_t>, SharedPort> bound;
  // Sources on different ports can still be advertised at one balancer's port.
  std::map<std::uint16_t, SharedPort> advertised;
  for (const auto& source : sources) {
    const auto& pattern = source.nodes.by_name;
    if (!pattern || reader.has_enough_problems()) continue;
    const auto& named = all.emplace_back(NamedSource{source, check_own_names(reader, source, pattern->host)});
    names += count_names(named);
    if (names > server_names_max)
      return reader.complain(source.nodes_place,
                             fmt::format("with this source, the file has more than {} server names and numbers in "
                                         "them: use wildcards, or divide the sources among several processes",
                                         server_names_max));
    auto& port = bound[{canonical_host(source.listen.host), source.listen.port}];
    port.check_balancers(reader, source);
    port.add(reader, named);
    advertised[pattern->port].add(reader, named);
  }
}

}  // namespace config
