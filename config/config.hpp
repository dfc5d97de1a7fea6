#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/host_port.hpp"
#include "config/network.hpp"

namespace config {

// Where something stands in a file. Lines and columns count from 1, columns in bytes; line 0 is the file as a whole.
struct Place {
  std::string file;
  int line = 0;
  int column = 0;

  bool operator==(const Place&) const = default;
};

// A text that others judge, and where it stands.
struct Word {
  std::string text;
  std::string written;  // as messages show it: a variable by its name
  Place place;
};

// A certificate and its key, in PEM files. Empty names: there is none.
struct Certificate {
  std::string cert_file;
  std::string key_file;
  std::string key_password;  // secret; empty: the key is not encrypted
};

enum class TlsVersion { v1_2, v1_3 };

// What a side of ours agrees to in a handshake.
struct TlsTerms {
  TlsVersion min_version = TlsVersion::v1_2;
  std::vector<std::string> ciphers = {};  // by OpenSSL's names; none: those that OpenSSL takes by itself
};

// TLS of the connections that are forwarded. An empty name: not given.
struct DestinationTls {
  std::string ca_file;      // empty: the system's certificate authorities
  Certificate certificate;  // for clusters that ask for one
  TlsTerms terms;
  std::string server_name;  // empty: the host that is connected to
  // Brokers may take clients without a login of their own for mirrorpid, since they see its certificate.
  bool lend_certificate = false;
  Place place;  // of the key `tls`
};

// A cluster that the program connects to.
struct Cluster {
  std::string client_key = "destination.client";  // as messages call `client`
  std::vector<HostPort> bootstrap_servers = {};   // at least one
  std::optional<DestinationTls> tls = {};         // none: plain connections, unless `client` says otherwise
  // librdkafka properties of the program's own connections, in the file's order. Secret: no value may be printed.
  std::vector<std::pair<std::string, std::string>> client = {};
  std::vector<Place> client_places = {};  // where client[i] stands
  std::string client_file = {};           // client properties that `client` overrides; empty: none
};

struct Destination : Cluster {
  std::uint64_t fingerprint = 0;             // see fingerprint.hpp
  std::uint64_t fingerprint_with_files = 0;  // for the program's own connections, which read those files once
  std::vector<std::int16_t> hidden_apis;     // API keys that clients are not told of
  Word logins;                               // a folder with a client file for each user of `identify`
};

struct StateTopic {
  std::string topic = "__mirror_state";
  std::int32_t partitions = 50;
  std::optional<std::int16_t> replication_factor = {};                 // none: three, or as many as there are brokers
  std::chrono::milliseconds write_timeout = std::chrono::seconds(10);  // 100 ms to 5 min
  // After so long without use a salt may be forgotten: as long as brokers remember a producer, or longer.
  std::chrono::milliseconds producer_id_expiration = std::chrono::hours(24);  // 4 h to 365 d
  bool is_assumed = false;  // these are the defaults of a command that has no file
  std::string file = {};    // the configuration's path, for suggested commands

  bool operator==(const StateTopic&) const = default;
};

// A node of the cluster that has a listener of its own because `nodes.map` names it. The two ports differ where a load
// balancer stands between.
struct MappedNode {
  HostPort advertise;
  std::uint16_t listen_port = 0;
};

// Which nodes of the cluster have a listener, and under which address clients are told to find it: either those from
// first_node_id on, at the ports from first_port on, or those of the map. A node of neither is out of range.
struct Nodes {
  std::string advertise;  // a host alone
  std::uint16_t first_port = 0;
  std::int32_t first_node_id = 0;
  std::int32_t count = 100;
  std::map<std::int32_t, MappedNode> map;  // by node id; not empty: the four above mean nothing
};

// TLS of what clients connect to. An empty name: not given.
struct ListenerTls {
  Certificate certificate;
  TlsTerms terms;
  std::string client_ca_file;  // empty: clients need no certificate
  // Which names clients must ask for (SNI); a leading "*." stands for one label. Empty: they may ask for any, or none.
  std::vector<std::string> server_names;
  Place place;  // of the key `tls`
};

// A header by which a balancer tells whose connection it is:
// https://www.haproxy.org/download/2.9/doc/proxy-protocol.txt
struct ProxyProtocol {
  enum class Version { none, v1, v2 };

  std::vector<Network> accept_from = {};  // who puts it before each connection; none: nobody does
  Version send = Version::none;           // to the brokers
};

// How a listener tells its clients' users. Exactly one of the three is given.
struct Identify {
  std::vector<Word> passwords;                  // folders of client files
  std::map<std::string, std::string> subjects;  // the users, by their certificates' subjects
  std::string everyone;
  std::uint64_t fingerprint = 0;  // of these three. The source's has only which of them is given
  Place place;                    // of the key
};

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

  std::uint64_t fingerprint = 0;  // see fingerprint.hpp
  Place place;                    // of the source's first key
  Place cluster_id_place;         // of the value, as the two below
  Place region_place;
  Place listen_place;
  Place nodes_place;  // of the key `nodes`
};

// Whether the first copy of a compacted topic fills its holes with padding that the cleaner removes.
enum class Seeding { automatic, always, never };
// Whether the first copy of a partition with holes is written to one replica.
enum class Backfill { automatic, always, never };

// Where a mirror begins a new copy, and a merge a partition that has no position yet.
struct Start {
  enum class Kind { earliest, latest, time };

  Kind kind = Kind::earliest;
  std::int64_t timestamp = 0;  // of `time`, in milliseconds since 1970
};

// What a merge does with the batches that were merged into its source. `automatic` leaves out those of its destination.
enum class Chained { automatic, copy, skip };

// Whether a merge sends small batches as they are, with their producers' IDs, or joins their records.
enum class Batches { keep, join };

// Where a mirror or merge is defined. That decides which commands and keys its user has.
enum class Origin { command_line, mirrors, switching };

// What mirrors and merges share: topics that are copied from a cluster into the destination.
struct Copy {
  std::string name;  // unique; as a source's
  Cluster source{.client_key = "source.client"};
  // Whole names of topics, as regular expressions (ECMAScript).
  std::vector<std::string> topics;  // at least one
  std::vector<std::string> exclude;
  std::string state_topic;              // the proxy's, at the destination, which no copy may be; empty: none is known
  std::string group;                    // that instances share; empty: made of the destination's cluster id
  std::uint64_t rate_max = 0;           // bytes a second, read from the source; 0: no limit
  std::uint64_t memory_max = 64 << 20;  // bytes of records at a time; 8 MiB to 64 GiB
  std::chrono::milliseconds session_timeout = std::chrono::seconds(10);  // 6 s to 5 min
  std::optional<std::int16_t> replication_factor = {};                   // of new copies; unset: like the source
  Start start = {};
  bool pipelining = true;                // whether batches may be sent with acks=0, ahead of one that is acknowledged
  Origin origin = Origin::command_line;  // there, `name` means nothing

  std::uint64_t fingerprint = 0;  // see fingerprint.hpp
  Place place;                    // of the first key

  virtual ~Copy() = default;

  // "mirror" or "merge", as in messages, log fields and metrics.
  virtual const char* kind() const = 0;
  bool is_from_file() const { return origin != Origin::command_line; }
  bool is_of_switch() const { return origin == Origin::switching; }
};

// A copy with the same records at the same offsets.
struct Mirror final : Copy {
  std::vector<std::string> groups;            // whose offsets go along, as regular expressions; none: no group's
  std::string topic_prefix;                   // of the names at the destination
  std::optional<bool> follow_log_start = {};  // unset: on, except for adopted copies
  std::optional<std::chrono::milliseconds> log_start_delay = {};  // up to 30 days; unset: as last given, or 0
  Seeding seeding = Seeding::automatic;
  Backfill backfill = Backfill::automatic;
  bool holds_offsets = true;  // whether a group's offset waits for all that was written before its commit
  bool acls = false;          // whether the ACLs of the selected topics and groups are synced
  bool quotas = false;        // whether client quotas are synced

  const char* kind() const override { return "mirror"; }
};

// A copy with mapped producer IDs, into topics that have other writers.
struct Merge final : Copy {
  std::string into = {};                        // see topic_template.hpp; empty: each topic keeps its name
  std::optional<std::int32_t> partitions = {};  // partition n goes to n modulo this; unset: to n
  Chained chained = Chained::automatic;
  Batches batches = Batches::keep;
  std::string origin_header = {};            // the name of a header that records get; empty: none
  std::optional<std::uint32_t> region = {};  // as a source's
  std::optional<Cluster> listener = {};      // of a proxy, in a file; unset there: the merge maps the IDs itself

  const char* kind() const override { return "merge"; }
};

// Lets `mirrorpid switch` move the proxy's clients between the destination and a peer.
struct Switch {
  std::optional<Destination> peer;  // none: only what earlier switches need is kept up
  Mirror mirror;                    // from the active cluster to the other, without its source
  // The standby's copy of a topic that was deleted at the active cluster is deleted this much later. None: it stays.
  std::optional<std::chrono::milliseconds> delete_copies_after;
};

struct Admin {
  HostPort listen;
  Place listen_place;
};

enum class LogLevel { trace, debug, info, warn, error };
enum class LogFormat { text, json };

struct Log {
  LogLevel level = LogLevel::info;
  LogFormat format = LogFormat::text;
};

struct Limits {
  std::uint32_t frame_size_max = 100U << 20U;                                   // bytes; 1 KiB to 2 GiB - 1
  std::uint32_t in_flight_max = 256;                                            // requests a connection; 1 to 100000
  std::chrono::milliseconds drain_timeout = std::chrono::seconds(30);           // 0 s to 1 h
  std::chrono::milliseconds connect_timeout = std::chrono::milliseconds(5000);  // 100 ms to 5 s
  std::chrono::milliseconds idle_timeout = std::chrono::minutes(15);            // 1 s to 24 h
  std::chrono::milliseconds tcp_user_timeout = std::chrono::minutes(5);         // 1 s to 24 h
  std::uint32_t connections_max = 0;              // 0: as many as there are descriptors for
  std::uint32_t connections_per_address_max = 0;  // 0: no limit
  std::uint64_t memory_max = 512U << 20U;         // bytes that connections may hold; 128 MiB to 1 TiB
  std::uint32_t threads = 0;                      // 0: one a core; up to 256
};

struct Config {
  int version = 1;
  Destination destination;
  std::optional<StateTopic> state = StateTopic();  // none: no state topic
  std::vector<Source> sources;                     // none only where there are mirrors or merges
  std::vector<Mirror> mirrors;
  std::vector<Merge> merges;
  std::optional<Switch> switching;  // the key `switch`
  std::optional<Admin> admin;       // none: no endpoint
  Log log;
  Limits limits;
  std::uint64_t fingerprint = 0;                // of all, see fingerprint.hpp
  std::uint64_t fingerprint_without_users = 0;  // see Identify
};

// The destination, and then its peer if there is one.
std::vector<const Destination*> clusters_of(const Config& config);

// Whether a source has `identify`, and whether one lacks it.
bool identifies_clients(const Config& config);
bool passes_logins_through(const Config& config);

// The mirrors, and then the merges. Their names are unique.
std::vector<const Copy*> copies_of(const Config& config);

// Where a merge of the file connects to write.
const Cluster& destination_of(const Config& config, const Merge& merge);

// Where a command reads what a merge has written. A listener of the same file need not run, so that is its cluster.
const Cluster& readable_destination_of(const Config& config, const Merge& merge);

// The mirror of `switch` from this cluster to the other.
Mirror switch_mirror(const Config& config, const Cluster& source);

// What one node of the cluster gets: a socket, and the address that stands in responses in place of the node's own.
struct NodeListener {
  std::int32_t node_id = 0;
  HostPort bind;
  HostPort advertise;
};

// All of a source's nodes, by ascending id, bound on the host of its `listen`.
std::vector<NodeListener> node_listeners(const Source& source);

// Whether an address that is meant to be a broker's is one of the source's own listeners, as far as names tell, or one
// by which clients are told to find them.
bool is_listener(const Source& source, const HostPort& address);

}  // namespace config
