#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "proxy/identity/rules.hpp"
#include "proxy/logins/broker_login.hpp"
#include "proxy/logins/user_folder.hpp"

namespace proxy {

// The users of all listeners with `identify`, at one moment.
struct Users {
  struct Listener {
    identity::Rules rules;
    std::set<std::string> users;  // whom the rules can identify
  };
  struct Cluster {
    std::string label;
    std::map<std::string, std::shared_ptr<BrokerLogin>> logins;  // by user; null: the file has never been usable
  };

  std::map<std::uint64_t, Listener> listeners;      // by the source's fingerprint
  std::map<std::string, Cluster> clusters;          // by their bootstrap servers, so no secret goes to another one
  std::set<std::string> names;                      // of those with a file for any cluster
  std::map<std::string, std::string> unswitchable;  // by user: why, as far as the files show it
  std::set<std::string> problems;                   // each with its place

  // Null if the source or the cluster has left the configuration.
  const Listener* find(const config::Source& source) const;
  const Cluster* find(const config::Cluster& cluster) const;
  std::shared_ptr<BrokerLogin> login_of(const config::Cluster& cluster, const std::string& user) const;
  // Whether a connection that was identified as `user` must close. `subject` is that of its certificate, or empty.
  bool is_revoked(const config::Source& source, const config::Cluster& cluster, const std::string& user,
                  const std::string& subject) const;
  // Equal wherever `names` is, and readable: "12 users (3f2a91c0)".
  std::string summary() const;
};

// Reads the users' folders. It outlives reloads, so that one user's change closes no other's connection.
class UserDirectory {
 public:
  // One thread calls these.
  void configure(const config::Config& config);
  // Adds a configuration whose server starts beside the running one, until configure() or withdraw().
  void propose(const config::Config& config);
  void withdraw();
  // Call it about once a second. A change counts when two calls have seen it.
  void refresh() { read(false); }

  // On any thread.
  std::shared_ptr<const Users> current() const;

 private:
  void read(bool is_configuration_new);
  void add_listener(const config::Source& source, Users& users) const;

  std::vector<config::Config> configs_;  // the running one, and perhaps a proposed one
  std::map<std::string, UserFolder<const identity::Password>> passwords_;  // by path
  std::map<std::string, UserFolder<BrokerLogin>> logins_;                  // as Users::clusters
  mutable std::mutex mutex_;
  std::shared_ptr<const Users> current_ = std::make_shared<Users>();
};

// The users of a file as they are now.
std::shared_ptr<const Users> read_users(const config::Config& config);

}  // namespace proxy
