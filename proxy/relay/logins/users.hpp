#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>

#include "proxy/kafka/identity/rules.hpp"
#include "proxy/relay/logins/broker_login.hpp"
#include "proxy/relay/logins/user_folder.hpp"

namespace proxy {

// A cluster's bootstrap servers, so that no secret goes to another one.
std::string cluster_key(const config::Cluster& cluster);

// What has identified a client. Both are empty with `everyone`.
struct ClientProof {
  std::string subject = {};  // of its certificate
  std::shared_ptr<const identity::Password> password = {};
};

// The users of all listeners with `identify`, at one moment.
struct Users {
  struct Listener {
    identity::Rules rules;
    std::set<std::string> users;  // whom the rules can identify
    std::multimap<std::string, std::shared_ptr<const identity::Password>> passwords = {};  // by user, also the disputed
    std::string name = {};                                                                 // of the source
  };
  struct Cluster {
    std::string label;
    std::map<std::string, std::shared_ptr<BrokerLogin>> logins;  // by user; null: the file has never been usable
  };

  std::map<std::uint64_t, Listener> listeners;      // by the source's fingerprint
  std::map<std::string, Cluster> clusters;          // by cluster_key()
  std::set<std::string> names;                      // of those with a file for any cluster
  std::map<std::string, std::string> unswitchable;  // by user: why, as far as the files show it
  FileFindings findings;

  // Null if the source or the cluster has left the configuration.
  const Listener* find(const config::Source& source) const;
  const Cluster* find(const config::Cluster& cluster) const;
  std::shared_ptr<BrokerLogin> login_of(const config::Cluster& cluster, const std::string& user) const;
  // Whether a connection that was identified as `user` must close.
  bool is_revoked(const config::Source& source, const config::Cluster& cluster, const std::string& user,
                  const ClientProof& proof) const;
  // Whether the user's file names somebody else than `used`, whose permissions an open connection would keep.
  bool has_other_identity(const config::Cluster& cluster, const std::string& user, const BrokerLogin& used) const;
  // Equal wherever `names` is, and readable: "12 users (3f2a91c0)".
  std::string summary() const;

  // Adds the clusters and listeners of a configuration, unless they are there. `folders` has each of its paths.
  void add(const config::Config& config, const std::map<std::string, const UserFolder*>& folders);
};

}  // namespace proxy
