#include "proxy/logins/users.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <filesystem>

#include "codec/crc32c.hpp"
#include "proxy/clusters/auth/client_properties.hpp"
#include "proxy/clusters/auth/settings.hpp"

namespace proxy {
namespace {

std::string key_of(const config::Cluster& cluster) {
  std::string key;
  for (const auto& server : cluster.bootstrap_servers) key += to_string(server) + ",";
  return key;
}

// Only the name and the password count, so a file for a client's new password needs nothing else. A file for another
// mechanism, or for no SASL at all, matches nobody.
Result<std::shared_ptr<const identity::Password>> make_password(const UserFile& file, bool is_login_too) {
  config::Cluster cluster{.client_key = file.path, .client_file = file.path};
  if (file.content.find("security.protocol") == nullptr) cluster.client = {{"security.protocol", "SASL_PLAINTEXT"}};
  cluster.client_places.resize(cluster.client.size());
  const auto report = auth::apply_client_file(file.content, cluster);
  if (!report.problems.empty()) return failure("{}", fmt::join(report.problems, "; "));
  const auth::Settings settings(cluster);
  const auto mechanism = settings.get("sasl.mechanism", "PLAIN");
  const bool has_password = boost::istarts_with(settings.get("security.protocol"), "SASL") &&
                            (mechanism == "PLAIN" || scram::hash_of(mechanism));
  auto password =
      identity::Password::make(settings.get("sasl.username"), has_password ? settings.get("sasl.password") : "");
  if (password || is_login_too) return password;
  return failure("{}: has no name and password for PLAIN or SCRAM: write sasl.username and sasl.password, or delete it",
                 file.path);
}

std::vector<std::string> password_folders(const config::Config& config) {
  std::vector<std::string> folders;
  for (const auto& source : config.sources)
    for (const auto& folder : source.identify ? source.identify->passwords : std::vector<config::Word>())
      folders.push_back(folder.text);
  return folders;
}

bool is_same_folder(const std::string& one, const std::string& other) {
  std::error_code ignored;
  return one == other || std::filesystem::equivalent(one, other, ignored);
}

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
    users.problems.insert(
        fmt::format("{}: user {} has no file {}.properties in this folder: add it, or remove the user "
                    "everywhere",
                    to_string(cluster->logins.place), user, user));
  }
  if (const auto conflict = name_conflict(config, users, user); !conflict.empty())
    users.problems.insert(users.unswitchable[user] = conflict);
}

}  // namespace

const Users::Listener* Users::find(const config::Source& source) const {
  const auto found = listeners.find(source.fingerprint);
  return found == listeners.end() ? nullptr : &found->second;
}

const Users::Cluster* Users::find(const config::Cluster& cluster) const {
  const auto found = clusters.find(key_of(cluster));
  return found == clusters.end() ? nullptr : &found->second;
}

std::shared_ptr<BrokerLogin> Users::login_of(const config::Cluster& cluster, const std::string& user) const {
  const auto* found = find(cluster);
  return found != nullptr && found->logins.contains(user) ? found->logins.at(user) : nullptr;
}

// A source or a cluster that has left the configuration revokes nobody: its connections are being drained anyway.
bool Users::is_revoked(const config::Source& source, const config::Cluster& cluster, const std::string& user,
                       const std::string& subject) const {
  if (const auto* found = find(cluster); found != nullptr && !found->logins.contains(user)) return true;
  const auto* listener = find(source);
  if (listener == nullptr) return false;
  return listener->rules.accounts.empty() ? listener->rules.user_of(subject) != user : !listener->users.contains(user);
}

std::string Users::summary() const {
  const auto all = fmt::format("{}", fmt::join(names, "/"));
  return fmt::format("{} user{} ({:08x})", names.size(), names.size() == 1 ? "" : "s",
                     codec::crc32c(std::as_bytes(std::span(all))));
}

void UserDirectory::configure(const config::Config& config) {
  configs_ = {config};
  read(true);
}

void UserDirectory::propose(const config::Config& config) {
  configs_.push_back(config);
  read(true);
}

void UserDirectory::withdraw() {
  configs_.resize(1);
  read(true);
}

void UserDirectory::read(bool is_configuration_new) {
  bool has_changed = is_configuration_new;
  std::set<std::string> paths, keys;
  const auto take = [&]<typename T>(std::map<std::string, UserFolder<T>>& folders, const std::string& key,
                                    const std::string& path, std::uint64_t context, const auto& make) {
    using Patience = typename UserFolder<T>::Patience;
    const auto patience = folders.contains(key) ? Patience::until_seen_twice : Patience::none;
    has_changed = folders[key].take(list_user_files(path), context, patience, make) || has_changed;
  };
  // Where two differ, the running configuration counts, because the proposed one may still fail.
  for (const auto& config : configs_) {
    if (!config::identifies_clients(config)) continue;
    const auto clusters = config::clusters_of(config);
    for (const auto* cluster : clusters)
      if (keys.insert(key_of(*cluster)).second)
        take(logins_, key_of(*cluster), cluster->logins.text, cluster->fingerprint_with_files,
             [cluster](const UserFile& file) {
               return BrokerLogin::make(*cluster, file.user, file.path, file.content);
             });
    for (const auto& folder : password_folders(config)) {
      const bool is_login_too =
          std::ranges::any_of(clusters, [&](const auto* one) { return is_same_folder(one->logins.text, folder); });
      if (paths.insert(folder).second)
        take(passwords_, folder, folder, is_login_too ? 1 : 0,
             [=](const UserFile& file) { return make_password(file, is_login_too); });
    }
  }
  if (!has_changed) return;
  std::erase_if(passwords_, [&](const auto& entry) { return !paths.contains(entry.first); });
  std::erase_if(logins_, [&](const auto& entry) { return !keys.contains(entry.first); });

  auto users = std::make_shared<Users>();
  const auto add_problems = [&](const auto& folder) {
    for (auto& problem : folder.problems()) users->problems.insert(std::move(problem));
  };
  for (const auto& entry : passwords_) add_problems(entry.second);
  for (const auto& config : configs_) {
    if (!config::identifies_clients(config)) continue;
    for (const auto* cluster : config::clusters_of(config)) {
      const auto& folder = logins_.at(key_of(*cluster));
      add_problems(folder);
      const auto& added = users->clusters[key_of(*cluster)] = {label_of(*cluster), folder.values()};
      for (const auto& entry : added.logins) users->names.insert(entry.first);
    }
    auto named = users->names;
    for (const auto& source : config.sources) {
      if (!source.identify) continue;
      if (users->find(source) == nullptr) add_listener(source, *users);
      const auto& identified = users->find(source)->users;
      named.insert(identified.begin(), identified.end());
    }
    for (const auto& user : named) check_files_of(user, config, *users);
  }
  const std::lock_guard lock(mutex_);
  current_ = std::move(users);
}

void UserDirectory::add_listener(const config::Source& source, Users& users) const {
  const auto& identify = *source.identify;  // NOLINT(bugprone-unchecked-optional-access): the caller has checked
  std::vector<identity::Claim> claims;
  for (const auto& folder : identify.passwords)
    for (const auto& [user, password] : passwords_.at(folder.text).values())
      if (password) claims.push_back({user, password});
  const auto* before = current_->find(source);
  auto sorted = identity::sort_claims(claims, before != nullptr ? before->rules.accounts : identity::Accounts());
  for (const auto& entry : sorted.disputed)
    users.problems.insert(fmt::format("{}: the files of users {} have the same login name: give each its own",
                                      to_string(identify.place), fmt::join(entry.second, " and ")));
  if (claims.empty() && !identify.passwords.empty())
    users.problems.insert(to_string(identify.place) +
                          ": nobody can log in, because no folder under `passwords` has a file NAME.properties with a "
                          "name and a password");
  identity::Rules rules{
      std::move(sorted.accounts), {identify.subjects.begin(), identify.subjects.end()}, identify.everyone};
  auto identified = rules.users();
  users.listeners[source.fingerprint] = {std::move(rules), std::move(identified)};
}

std::shared_ptr<const Users> UserDirectory::current() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

std::shared_ptr<const Users> read_users(const config::Config& config) {
  UserDirectory directory;
  directory.configure(config);
  return directory.current();
}

}  // namespace proxy
