#include "proxy/clusters/cluster_pin.hpp"

#include "proxy/base/log.hpp"
#include "proxy/clusters/client/error.hpp"

namespace proxy {

std::string server_list(const std::vector<config::HostPort>& servers) {
  std::string list;
  for (const auto& server : servers) list += (list.empty() ? "" : ",") + to_string(server);
  return list;
}

std::shared_ptr<ClusterPin> ClusterPin::of(const std::vector<config::HostPort>& bootstrap_servers) {
  return of(server_list(bootstrap_servers));
}

std::shared_ptr<ClusterPin> ClusterPin::of(const std::string& server_list) {
  static std::mutex mutex;
  static std::map<std::string, std::weak_ptr<ClusterPin>> pins;
  const std::lock_guard lock(mutex);
  if (auto pin = pins[server_list].lock()) return pin;
  std::erase_if(pins, [](const auto& entry) { return entry.second.expired(); });
  auto pin = std::make_shared<ClusterPin>();
  pins[server_list] = pin;
  return pin;
}

bool ClusterPin::is_set() const {
  const std::lock_guard lock(mutex_);
  return !cluster_id_.empty();
}

Result<> ClusterPin::agree_on(const std::map<std::string, std::string>& ids, std::set<std::string> silent) {
  const std::lock_guard lock(mutex_);
  if (!cluster_id_.empty() || ids.empty()) return {};
  const auto& [first_address, first_id] = *ids.begin();
  for (const auto& [address, id] : ids) {
    if (id == first_id) continue;
    auto message = log::printable(fmt::format(
        "the bootstrap servers lead to two clusters: {} to {}, and {} to {}. Correct or remove the wrong address",
        first_address, first_id, address, id));
    conflicts_[address] = {message, Clock::now() + conflict_lifetime};
    return Failure{std::move(message)};
  }
  cluster_id_ = first_id;
  conflicts_.clear();
  silent_ = std::move(silent);
  silent_until_ = Clock::now() + std::chrono::seconds(10);
  return {};
}

bool ClusterPin::was_silent(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return Clock::now() < silent_until_ && silent_.contains(address);
}

Result<> ClusterPin::accept(const std::string& address, const std::string& cluster_id, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(conflicts_, [&](const auto& entry) { return entry.second.expires_at <= now; });
  if (cluster_id_.empty() && !conflicts_.empty()) return Failure{conflicts_.begin()->second.message};  // see agree_on()
  const bool is_logged = conflicts_.erase(address) > 0;
  if (cluster_id_.empty()) cluster_id_ = cluster_id;
  if (cluster_id == cluster_id_) return {};
  auto message = log::printable(kafka::wrong_cluster(address, cluster_id, cluster_id_).what());
  if (!is_logged) log::error(message);
  conflicts_[address] = {message, now + conflict_lifetime};
  return Failure{std::move(message)};
}

std::map<std::string, std::string> ClusterPin::conflicts(Clock::time_point now) const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, std::string> current;
  for (const auto& [address, conflict] : conflicts_)
    if (now < conflict.expires_at) current[address] = conflict.message;
  return current;
}

std::string ClusterPin::problem() const {
  const auto current = conflicts();
  return current.empty() ? "" : current.begin()->second;
}

}  // namespace proxy
