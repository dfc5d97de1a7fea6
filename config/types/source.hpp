#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/network.hpp"
#include "config/types/cluster.hpp"

namespace config {

// A node of the cluster that has a listener of its own because `nodes.map` names it. The two ports differ where a load
// balancer stands between.
struct MappedNode {
  HostPort advertise;
  std::uint16_t listen_port = 0;
};

// Which nodes of the cluster have a listener, and under which address clients are told to find it: either those from
// first_node_id on, at the ports from first_port on, or those of the map. A node of neither is out of range. With
// `by_name`, every node is reached at the source's own port instead.
struct Nodes {
  std::string advertise;  // a host alone
  std::uint16_t first_port = 0;
  std::int32_t first_node_id = 0;
  std::int32_t count = 100;
  std::map<std::int32_t, MappedNode> map;  // by node id; not empty: the four above mean nothing
  std::optional<HostPort> by_name;  // its host has {node}: see server_names.hpp. Set: the five above mean nothing
};

// TLS of what clients connect to. An empty name: not given.
struct ListenerTls {
  Certificate certificate;
  TlsTerms terms;
  std::string client_ca_file;  // empty: clients need no certificate
  // Which names clients must ask for (SNI); a leading "*." stands for one label. Empty: they may ask for any, or none.
  std::vector<std::string> server_names;
  std::vector<Place> server_name_places;
  Place place;  // of the key `tls`
};

// A header by which a balancer tells whose connection it is:
// https://www.haproxy.org/download/2.9/doc/proxy-protocol.txt
struct ProxyProtocol {
  enum class Version { none, v1, v2 };

  std::vector<Network> accept_from = {};  // who puts it before each connection; none: nobody does
  Version send = Version::none;           // to the brokers
  std::optional<Place> place = {};        // of the key
};

// How a listener tells its clients' users. Exactly one of the three is given.
struct Identify {
  std::vector<Word> passwords;                  // folders of client files
  std::map<std::string, std::string> subjects;  // the users, by their certificates' subjects
  std::string everyone;
  std::uint64_t fingerprint = 0;  // of these three. The source's has only which of them is given
  Place place;                    // of the key
};

// What a listener does with a source's transactional batches. It cannot see whether they were committed.
enum class Transactions : std::uint8_t { committed, refuse };

// What a listener does with a copied batch that a broker would refuse, or store with other timestamps.
enum class ListenerBatches : std::uint8_t { keep, rebuild };

// One source cluster. What only others can judge (is the cluster id a UUID, can the host be bound) comes with its
// place, so that their complaint looks like the ones made here.
struct Source {
  std::string name;                     // unique; 1 to 64 of letters, digits, '.', '_' and '-'
  std::string cluster_id;               // as written, unique, not judged here; may be empty with `switch`
  std::optional<std::uint32_t> region;  // wins over the one that follows from cluster_id
  HostPort listen;
  Nodes nodes;
  std::optional<ListenerTls> tls;  // none: plain connections

  std::vector<Network> allow_clients;  // none: from everywhere
  std::vector<Word> deny_apis;         // names or keys of Kafka APIs
  std::uint32_t connections_max = 0;   // 0: as many as there may be in all
  ProxyProtocol proxy_protocol;
  std::optional<Certificate> destination_certificate;  // instead of the destination's
  Place destination_certificate_place;
  std::optional<Identify> identify;  // none: logins pass through
  Transactions transactions = Transactions::refuse;
  ListenerBatches batches = ListenerBatches::rebuild;

  std::uint64_t fingerprint = 0;  // see fingerprint.hpp
  Place place;                    // of the source's first key
  Place cluster_id_place;         // of the value, as the two below
  Place region_place;
  Place listen_place;
  std::optional<Place> transactions_place;  // nothing: the key is not set
  Place nodes_place;                        // of the key `nodes`, or of an `advertise` with {node}
};

// What one node of the cluster gets: a socket, and the address that stands in responses in place of the node's own.
struct NodeListener {
  std::int32_t node_id = 0;
  HostPort bind;
  HostPort advertise;
};

// All of a source's nodes that have a port of their own, by ascending id, bound on the host of its `listen`.
std::vector<NodeListener> node_listeners(const Source& source);

// The address that clients are told for a node. Nothing: they cannot reach it.
std::optional<HostPort> advertised_address(const Source& source, std::int32_t node_id);

// Whether an address that is meant to be a broker's is one of the source's own listeners, as far as names tell, or one
// by which clients are told to find them.
bool is_listener(const Source& source, const HostPort& address);

}  // namespace config
