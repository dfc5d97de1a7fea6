#include "proxy/relay/logins/user_directory.hpp"

#include "proxy/base/log.hpp"

namespace proxy {
namespace {

// By user and cluster.
std::map<std::pair<std::string, std::string>, std::string> identities_of(const Users& users) {
  std::map<std::pair<std::string, std::string>, std::string> all;
  for (const auto& [key, cluster] : users.clusters)
    for (const auto& [user, login] : cluster.logins)
      if (login) all[{user, cluster.label}] = login->identity();
  return all;
}

void log_changes(const Users& before, const Users& now) {
  for (const auto& problem : now.findings.problems)
    if (!before.findings.problems.contains(problem)) log::error("the users' files have a fault", {{"reason", problem}});
  for (const auto& warning : now.findings.warnings)
    if (!before.findings.warnings.contains(warning)) log::warn("a user's file needs a look", {{"reason", warning}});
  const auto former = identities_of(before);
  constexpr std::size_t additions_max = 100;  // `check` lists all
  std::size_t additions = 0;
  for (const auto& [key, identity] : identities_of(now)) {
    const auto was = former.find(key);
    if (was == former.end() && ++additions <= additions_max)
      log::info("user added", {{"user", key.first}, {"cluster", key.second}, {"identity", identity}});
    if (was != former.end() && was->second != identity)
      log::warn("a user logs in as somebody else now",
                {{"user", key.first}, {"cluster", key.second}, {"identity", identity}, {"before", was->second}});
  }
  for (const auto& user : before.names)
    if (!now.names.contains(user)) log::info("user removed", {{"user", user}});
  if (!now.clusters.empty())
    log::info("users read", {{"users", now.summary()}, {"problems", std::to_string(now.findings.problems.size())}});
}

}  // namespace

void UserDirectory::configure(const config::Config& config) {
  change_to({std::make_shared<config::Config>(config)});
}

void UserDirectory::propose(const config::Config& config) {
  change_to({configs_.front(), std::make_shared<config::Config>(config)});
}

void UserDirectory::withdraw() {
  change_to({configs_.front()});
}

// A folder that is half loaded would revoke its other users, so the former configurations count until the end. This
// thread follows their files meanwhile.
void UserDirectory::change_to(UserReader::Configs configs) {
  const std::lock_guard lock(reading_);
  if (!thread_.joinable() && config::identifies_clients(*configs.back()))
    thread_ = std::jthread([this](const std::stop_token& stop) { follow(stop); });
  auto both = configs_;
  both.append_range(configs);
  while (reader_.read(both).has_due_files) publish();
  configs_ = std::move(configs);
  publish();
}

void UserDirectory::follow(const std::stop_token& stop) {
  using namespace std::chrono_literals;
  std::condition_variable_any stopped;
  std::unique_lock lock(reading_);
  for (auto pause = 800ms; !stopped.wait_for(lock, stop, pause, [&] { return stop.stop_requested(); });) {
    pause = 800ms;
    try {
      const auto progress = reader_.read(configs_);
      if (progress.has_changed) publish();
      if (progress.is_settling) pause = UserFolder::settle_time;
      if (progress.has_due_files) pause = 1ms;
    } catch (const std::exception& error) {
      log::error("the users' files cannot be read, so no change of them counts", {{"reason", error.what()}});
    }
  }
}

void UserDirectory::publish() {
  const auto before = current(), users = reader_.users(configs_);
  {
    const std::lock_guard lock(mutex_);
    current_ = users;
  }
  log_changes(*before, *users);
}

std::shared_ptr<const Users> UserDirectory::current() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

}  // namespace proxy
