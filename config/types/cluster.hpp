#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/host_port.hpp"
#include "config/types/place.hpp"

namespace config {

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
  std::vector<std::string> schemes = {};  // of the addresses that have one; they must equal security.protocol
  std::string cluster_id = {};            // that every broker must report; empty: the first one that is met
  std::string schema_registry = {};       // its URL, without a final slash; empty: none

  void add(const BootstrapServer& server) {
    bootstrap_servers.push_back(server.address);
    if (!server.scheme.empty()) schemes.push_back(server.scheme);
  }
};

struct Destination : Cluster {
  std::uint64_t fingerprint = 0;             // see fingerprint.hpp
  std::uint64_t fingerprint_with_files = 0;  // for the program's own connections, which read those files once
  std::vector<std::int16_t> hidden_apis;     // API keys that clients are not told of
  Word logins;                               // a folder with a client file for each user of `identify`
};

}  // namespace config
