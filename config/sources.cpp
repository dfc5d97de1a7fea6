#include "config/sources.hpp"

#include <fmt/core.h>

#include <expected>
#include <limits>
#include <map>

#include "config/file_limits.hpp"
#include "config/fingerprint.hpp"
#include "config/identify.hpp"
#include "config/shared_ports.hpp"
#include "config/tls.hpp"

namespace config {

namespace {

constexpr int port_max = 65535;
constexpr std::int64_t node_id_max = std::numeric_limits<std::int32_t>::max();
constexpr std::size_t name_size_max = 64;

Parsed<std::string> parse_source_name(std::string_view text) {
  return parse_name(text, name_size_max);
}
Parsed<std::int64_t> parse_node_id(std::string_view text) {
  return parse_number(text, 0, node_id_max);
}
Parsed<std::int64_t> parse_node_count(std::string_view text) {
  return parse_number(text, 1, port_max);
}

// "ports 19100 to 19199"; where a variable would show through: "ports from ${PORT} on".
std::string range_label(std::string_view what, const Text& first, std::int64_t first_number, std::int64_t last_number,
                        bool secret) {
  if (secret) return fmt::format("{} from {} on", what, in_quotes(first.written));
  return fmt::format("{} {} to {}", what, first_number, last_number);
}

void read_consecutive_nodes(Reader& reader, const Section& section, Source& source, Ports& ports) {
  Nodes& nodes = source.nodes;
  const auto advertise = section.read_required("advertise", nodes.advertise, parse_advertised_host);
  const auto first_port = section.read_required("first_port", nodes.first_port, parse_port);
  const auto first_node_id = section.read("first_node_id", nodes.first_node_id, parse_node_id);
  const auto count = section.read("count", nodes.count, parse_node_count);
  if (section.find("count") && !count) return;  // no range to judge
  const bool secret_count = count && count->from_environment;

  if (first_node_id) {
    const std::int64_t last = std::int64_t{nodes.first_node_id} + nodes.count - 1;
    if (last > node_id_max) {
      const bool secret = secret_count || first_node_id->from_environment;
      const std::string label = range_label("node ids", *first_node_id, nodes.first_node_id, last, secret);
      reader.complain(first_node_id->place, fmt::format("{} go past {}", label, node_id_max));
    }
  }
  if (first_port) {
    const int last = nodes.first_port + nodes.count - 1;
    const bool secret = secret_count || first_port->from_environment;
    if (last > port_max) {
      const std::string label = range_label("ports", *first_port, nodes.first_port, last, secret);
      reader.complain(first_port->place, fmt::format("{} go past {}", label, port_max));
      return;
    }
    const std::string label = range_label("node ports", *first_port, nodes.first_port, last, secret);
    ports.add(
        {source.listen.host, nodes.first_port, last, nodes.advertise, nodes.first_port, label, first_port->place});
  }
}

// `host:port`, or {advertise: host:port, listen_port: N}.
std::optional<Read<MappedNode>> read_mapped_node(Reader& reader, const Entry& entry) {
  MappedNode node;
  if (entry.value->kind != YamlNode::Kind::mapping) {
    auto address = reader.read(*entry.value, parse_advertised_address);
    if (!address) return std::nullopt;
    node.listen_port = address->value.port;
    node.advertise = std::move(address->value);
    return Read<MappedNode>{std::move(node), std::move(address->text)};
  }
  const Section section(reader, *entry.value, entry.key->place, {"advertise", "listen_port"});
  const auto advertise = section.read_required("advertise", node.advertise, parse_advertised_address);
  auto listen_port = section.read_required("listen_port", node.listen_port, parse_port);
  if (!advertise || !listen_port) return std::nullopt;
  return Read<MappedNode>{std::move(node), std::move(*listen_port)};
}

void read_node_map(Reader& reader, const Entry& entry, Source& source, Ports& ports) {
  const Section section(reader, *entry.value);
  if (entry.value->kind == YamlNode::Kind::mapping && entry.value->entries.empty()) {
    reader.complain(entry.value->place, "expected at least one node, as in {7: \"kafka-7.example:9092\"}");
  }
  for (const Entry& each : section.entries()) {
    const auto node_id = parse_node_id(each.key->text);
    if (!node_id) reader.complain(each.key->place, "a key of 'map' " + node_id.error());
    auto node = read_mapped_node(reader, each);
    if (!node_id || !node) continue;

    const int port = node->value.listen_port;
    ports.add({source.listen.host, port, port, node->value.advertise.host, node->value.advertise.port,
               fmt::format("node {}'s {}", *node_id, in_quotes(node->text.written)), node->text.place});
    const bool is_new = source.nodes.map.emplace(static_cast<std::int32_t>(*node_id), std::move(node->value)).second;
    if (!is_new) reader.complain(each.key->place, fmt::format("node {} is mapped twice", *node_id));
  }
}

// Returns whether the nodes are meant to be reached by name, also if that name is wrong.
bool read_nodes(Reader& reader, const Entry& entry, Source& source, Ports& ports) {
  source.nodes_place = entry.key->place;
  const Section section(reader, *entry.value, entry.key->place,
                        {"advertise", "first_port", "first_node_id", "count", "map"});
  if (advertises_by_name(reader, section)) {
    read_named_nodes(reader, section, source);
    return true;
  }
  const Entry* map = section.find("map");
  if (!map) {
    if (entry.value->kind == YamlNode::Kind::mapping) read_consecutive_nodes(reader, section, source, ports);
    return false;
  }
  for (const Entry& other : section.entries()) {
    if (&other == map) continue;
    reader.complain(other.key->place, fmt::format("'{}' cannot stand beside 'map'", other.key->text));
  }
  read_node_map(reader, *map, source, ports);
  return false;
}

// An address, or a network as 10.1.0.0/16.
Parsed<Network> parse_network(std::string_view text) {
  const auto slash = text.find('/');
  const auto address = parse_ip_address(std::string(text.substr(0, slash)));
  if (!address) return std::unexpected("is no IP address or network: write one like 10.1.2.3, 10.1.0.0/16 or fd00::/8");
  const bool is_ipv4 = text.find(':') == std::string_view::npos;
  const int bits = is_ipv4 ? 32 : 128;
  Network network{*address, 128};
  if (slash == std::string_view::npos) return network;
  const auto prefix = parse_number(text.substr(slash + 1), 0, bits);
  if (!prefix) return std::unexpected(fmt::format("has no prefix from 0 to {} behind its slash", bits));
  network.prefix = static_cast<int>(*prefix) + 128 - bits;
  static const Network ipv4 = {*parse_ip_address("0.0.0.0"), ipv4_prefix};
  if (network.prefix < ipv4_prefix && ipv4.contains(*address))
    return std::unexpected("is an IPv4 network written as one of IPv6: write it like 10.1.0.0/16");
  return network;
}

std::vector<Network> read_networks(Reader& reader, const Section& section, std::string_view key) {
  std::vector<Network> networks;
  const Entry* entry = section.find(key);
  if (!entry || !reader.expect(*entry->value, YamlNode::Kind::list)) return networks;
  if (entry->value->items.empty()) reader.complain(entry->value->place, "expected at least one address or network");
  for (const YamlNodePtr& item : entry->value->items)
    if (auto network = reader.read(*item, parse_network)) networks.push_back(network->value);
  return networks;
}

ProxyProtocol read_proxy_protocol(Reader& reader, const Entry& entry) {
  using Version = ProxyProtocol::Version;
  ProxyProtocol protocol;
  protocol.place = entry.key->place;
  const Section section(reader, *entry.value, entry.key->place, {"accept_from", "send"});
  protocol.accept_from = read_networks(reader, section, "accept_from");
  section.read("send", protocol.send, [](std::string_view text) {
    return parse_choice<Version>(text, {{"v1", Version::v1}, {"v2", Version::v2}});
  });
  return protocol;
}

// Who may do what through a source's listener.
void read_access(Reader& reader, const Section& section, Source& source) {
  source.allow_clients = read_networks(reader, section, "allow_clients");
  section.read("connections_max", source.connections_max,
               [](std::string_view text) { return parse_number(text, 1, connections_max); });
  if (const Entry* entry = section.find("proxy_protocol")) source.proxy_protocol = read_proxy_protocol(reader, *entry);
  if (const Entry* entry = section.find("destination_certificate")) {
    auto certificate = read_certificate(reader, *entry);
    const bool is_whole = !certificate.cert_file.empty() && !certificate.key_file.empty();
    if (is_whole) source.destination_certificate = std::move(certificate);
    source.destination_certificate_place = entry->key->place;
  }
  const Entry* denied = section.find("deny_apis");
  if (!denied || !reader.expect(*denied->value, YamlNode::Kind::list)) return;
  for (const YamlNodePtr& item : denied->value->items)
    if (auto api = reader.read(*item, parse_not_empty))
      source.deny_apis.push_back({std::move(api->value), in_quotes(api->text.written), item->place});
}

// What no two sources may share, by value.
class Unique {
 public:
  Unique(Reader& reader, std::string_view what) : reader_(reader), what_(what) {}

  void add(const Text& text) {
    const auto [first, is_new] = places_.emplace(text.value, text.place);
    if (is_new) return;
    reader_.complain(text.place, fmt::format("{} {} is already that of the source at {}", what_,
                                             in_quotes(text.written), to_string(first->second)));
  }

 private:
  Reader& reader_;
  std::string_view what_;
  std::map<std::string, Place> places_;
};

Source read_source(Reader& reader, const YamlNode& node, Unique& names, Unique& cluster_ids, Ports& ports,
                   ClusterIds need) {
  Source source;
  source.place = node.place;
  source.fingerprint = fingerprint(reader, node, NamedFiles::left_out);
  const Section section(
      reader, node, node.place,
      {"name", "cluster_id", "region", "listen", "nodes", "tls", "allow_clients", "deny_apis", "connections_max",
       "proxy_protocol", "destination_certificate", "identify", "transactions", "batches"});

  if (const auto text = section.read_required("name", source.name, parse_source_name)) names.add(*text);
  source.cluster_id_place = node.place;
  if (need == ClusterIds::required) section.require("cluster_id");
  if (const auto text = section.read("cluster_id", source.cluster_id, parse_not_empty)) {
    source.cluster_id_place = text->place;
    cluster_ids.add(*text);
  }
  std::uint32_t region = 0;
  if (const auto text = section.read("region", region, parse_region)) {
    source.region = region;
    source.region_place = text->place;
  }
  const auto listen = section.read_required("listen", source.listen, parse_host_port);
  const Entry* nodes = section.require("nodes");
  const bool is_shared = nodes != nullptr && read_nodes(reader, *nodes, source, ports);
  if (listen) {
    source.listen_place = listen->place;
    const int port = source.listen.port;
    ports.add(
        {source.listen.host, port, port, {}, 0, "listen " + in_quotes(listen->written), listen->place, is_shared});
  }
  if (const Entry* tls = section.find("tls")) source.tls = read_listener_tls(reader, *tls);
  read_access(reader, section, source);
  section.read("transactions", source.transactions, [](std::string_view text) {
    return parse_choice<Transactions>(text, {{"committed", Transactions::committed}, {"refuse", Transactions::refuse}});
  });
  if (const Entry* entry = section.find("transactions")) source.transactions_place = entry->key->place;
  section.read("batches", source.batches, [](std::string_view text) {
    return parse_choice<ListenerBatches>(text,
                                         {{"keep", ListenerBatches::keep}, {"rebuild", ListenerBatches::rebuild}});
  });
  if (const Entry* identify = section.find("identify")) source.identify = read_identify(reader, *identify, source);
  return source;
}

}  // namespace

std::vector<Source> read_sources(Reader& reader, const Entry& entry, Ports& ports, ClusterIds need) {
  std::vector<Source> sources;
  if (!reader.expect(*entry.value, YamlNode::Kind::list)) return sources;
  if (entry.value->items.empty()) reader.complain(entry.value->place, "expected at least one source");
  Unique names(reader, "name");
  Unique cluster_ids(reader, "cluster_id");
  for (const YamlNodePtr& item : reader.items(*entry.value, sources_max, "sources")) {
    sources.push_back(read_source(reader, *item, names, cluster_ids, ports, need));
  }
  check_named_sources(reader, sources);
  return sources;
}

}  // namespace config
