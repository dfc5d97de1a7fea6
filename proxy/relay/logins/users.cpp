#include "proxy/relay/logins/users.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include "codec/crc32c.hpp"

namespace proxy {
namespace {

// ACLs and quotas are copied under the name that they have, which may be somebody else's at the other cluster.
std::string name_conflict(const config::Config& config, const Users& users, const std::string& user) {
  if (!config.switching || !config.switching->peer) return "";
  const auto& mirror = config.switching->mirror;
  const auto one = users.login_of(config.destination, user), other = users.login_of(*config.switching->peer, user);
  // Whom a token or a ticket names, only the preflight finds out.
  const auto has_name = [](const auto& login) { return login && login->principal().starts_with("User:"); };
  if (!(mirror.acls || mirror.quotas) || !has_name(one) || !has_name(other) || one->principal() == other->principal())
    return "";
  return fmt::format(
      "{}: it logs in as {}, and {} as {}. `switch.acls` and `switch.quotas` do not rename principals: "
      "turn them off, and create the ACLs and quotas at both clusters",
      one->settings().client_file, one->principal(), other->settings().client_file, other->principal());
}

void check_files_of(const std::string& user, const config::Config& config, Users& users) {
  for (const auto* cluster : config::clusters_of(config)) {
    if (users.find(*cluster)->logins.contains(user)) continue;
    users.findings.problems.insert(
        fmt::format("{}: user {} has no file {}.properties in this folder: add it, or remove the user "
                    "everywhere",
                    to_string(cluster->logins.place), user, user));
  }
  if (const auto conflict = name_conflict(config, users, user); !conflict.empty())
    users.findings.problems.insert(users.unswitchable[user] = conflict);
}

Users::Listener listener_of(const config::Identify& identify, const std::map<std::string, const UserFolder*>& folders,
                            FileFindings& findings) {
  std::vector<identity::Claim> claims;
  for (const auto& folder : identify.passwords)
    for (const auto& [user, secrets] : folders.at(folder.text)->secrets())
      if (secrets->password) claims.push_back({user, secrets->password});
  auto sorted = identity::sort_claims(claims);
  for (const auto& [name, users] : sorted.disputed)
    findings.problems.insert(
        fmt::format("{}: the files of users {} have the same login name, which admits {}: give each its own, or move "
                    "the copy out of the folder. One user's files have the same name in all folders",
                    to_string(identify.place), fmt::join(users, " and "),
                    sorted.accounts.contains(name) ? "only " + sorted.accounts.at(name).user : "none of them"));
  if (claims.empty() && !identify.passwords.empty())
    findings.problems.insert(to_string(identify.place) +
                             ": nobody can log in, because no folder under `passwords` has a file NAME.properties with "
                             "a name and a password");
  identity::Rules rules{
      std::move(sorted.accounts), {identify.subjects.begin(), identify.subjects.end()}, identify.everyone};
  auto identified = rules.users();
  Users::Listener listener{std::move(rules), std::move(identified)};
  for (const auto& claim : claims) listener.passwords.emplace(claim.user, claim.password);
  return listener;
}

}  // namespace

std::string cluster_key(const config::Cluster& cluster) {
  std::string key;
  for (const auto& server : cluster.bootstrap_servers) key += to_string(server) + ",";
  return key;
}

const Users::Listener* Users::find(const config::Source& source) const {
  const auto found = listeners.find(source.fingerprint);
  return found == listeners.end() ? nullptr : &found->second;
}

const Users::Cluster* Users::find(const config::Cluster& cluster) const {
  const auto found = clusters.find(cluster_key(cluster));
  return found == clusters.end() ? nullptr : &found->second;
}

std::shared_ptr<BrokerLogin> Users::login_of(const config::Cluster& cluster, const std::string& user) const {
  const auto* found = find(cluster);
  return found != nullptr && found->logins.contains(user) ? found->logins.at(user) : nullptr;
}

// A source or a cluster that has left the configuration revokes nobody: its connections are being drained anyway.
bool Users::is_revoked(const config::Source& source, const config::Cluster& cluster, const std::string& user,
                       const ClientProof& proof) const {
  if (const auto* found = find(cluster); found != nullptr && !found->logins.contains(user)) return true;
  const auto* listener = find(source);
  for (const auto& entry : listeners)  // a reload has changed the source
    if (listener == nullptr && entry.second.name == source.name) listener = &entry.second;
  if (listener == nullptr) return false;
  if (!proof.password) return user != listener->rules.user_of(proof.subject);
  const auto [first, last] = listener->passwords.equal_range(user);
  return std::none_of(first, last, [&](const auto& one) { return *one.second == *proof.password; });
}

bool Users::has_other_identity(const config::Cluster& cluster, const std::string& user, const BrokerLogin& used) const {
  const auto current = login_of(cluster, user);
  return current && current->identity() != used.identity();
}

std::string Users::summary() const {
  const auto all = fmt::format("{}", fmt::join(names, "/"));
  return fmt::format("{} user{} ({:08x})", names.size(), names.size() == 1 ? "" : "s",
                     codec::crc32c(std::as_bytes(std::span(all))));
}

void Users::add(const config::Config& config, const std::map<std::string, const UserFolder*>& folders) {
  for (const auto& entry : folders) findings.add(entry.second->findings());
  for (const auto* cluster : config::clusters_of(config)) {
    const auto key = cluster_key(*cluster);
    if (clusters.contains(key)) continue;
    auto& added = clusters[key] = {label_of(*cluster), {}};
    for (const auto& [user, secrets] : folders.at(cluster->logins.text)->secrets()) {
      added.logins[user] = secrets->logins.contains(key) ? secrets->logins.at(key) : nullptr;
      names.insert(user);
    }
  }
  auto named = names, locked_out = names;
  for (const auto& source : config.sources) {
    if (!source.identify) continue;
    if (find(source) == nullptr) listeners[source.fingerprint] = listener_of(*source.identify, folders, findings);
    auto& listener = listeners.at(source.fingerprint);
    listener.name = source.name;
    named.insert_range(listener.users);
    for (const auto& entry : listener.passwords) locked_out.erase(entry.first);
    if (source.identify->passwords.empty()) locked_out.clear();  // the configuration chooses among the users
  }
  for (const auto& user : locked_out)
    if (const auto login = login_of(config.destination, user))
      findings.warnings.insert(
          fmt::format("{}: user {} cannot log in, because no folder under `passwords` has a password in its file. To "
                      "revoke it, delete all its files",
                      login->settings().client_file, user));
  for (const auto& user : named) check_files_of(user, config, *this);
}

}  // namespace proxy
