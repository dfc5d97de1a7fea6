#include "proxy/kafka/client/cluster.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include "proxy/base/shell.hpp"

namespace proxy::kafka {
namespace {

using namespace std::chrono_literals;

void keep_newer_leaders(TopicMetadata& topic, const TopicMetadata& cached) {
  // Without topic ids, a lower epoch may belong to a recreated topic.
  if (topic.id != cached.id || topic.id == mapping::TopicId{}) return;
  const auto size = std::max(topic.leaders.size(), cached.leaders.size());
  topic.leaders.resize(size);
  topic.replicas.resize(size);
  topic.in_sync_counts.resize(size);
  for (std::size_t i = 0; i < cached.leaders.size(); ++i) {
    if (topic.leaders[i].epoch >= cached.leaders[i].epoch) continue;
    topic.leaders[i] = cached.leaders[i];
    topic.in_sync_counts[i] = cached.in_sync_counts[i];
  }
}

std::string client_file_for(const config::Cluster& config, const std::string& role) {
  if (config.client.empty() && !config.tls) return "";
  return config.client_file.empty() ? role + ".properties" : config.client_file;
}

std::string servers_word(const std::vector<config::HostPort>& addresses) {
  std::string servers;
  for (const auto& address : addresses) servers += (servers.empty() ? "" : ",") + to_string(address);
  return shell_word(servers);
}

}  // namespace

Cluster::Cluster(std::unique_ptr<Transport> transport, const config::Cluster& config, std::string role)
    : transport_(std::move(transport)),
      role_(std::move(role)),
      bootstrap_servers_(config.bootstrap_servers),
      client_file_(client_file_for(config, role_)),
      uses_iam_(std::ranges::any_of(
          config.client,
          [](const auto& one) { return one.first.starts_with("sasl.mechanism") && one.second == "AWS_MSK_IAM"; })),
      refresh_(transport_->scheduler(), [this] { return send_refresh(); }, 50ms) {}

Error Cluster::explain(const Error& error, const Purpose& purpose) const {
  if (!error.is_authorization_failure())
    return {error.code(), fmt::format("{} at the {}: {}", purpose.api, role_, error.what())};
  const auto name = shell_word(purpose.resource);
  const auto resource = error.code() == Code::cluster_authorization_failed            ? "--cluster"
                        : error.code() == Code::group_authorization_failed            ? "--group " + name
                        : error.code() == Code::transactional_id_authorization_failed ? "--transactional-id " + name
                                                                                      : "--topic " + name;
  return {error.code(), fmt::format("{} at the {} is not authorized: {}", purpose.api, role_,
                                    grant_advice({{purpose.operation}, {resource}}))};
}

std::string Cluster::tool_command(std::string_view tool) const {
  return fmt::format("{} --bootstrap-server {}{}", tool, servers_word(bootstrap_servers_),
                     client_file_.empty() ? "" : " --command-config admin.properties");
}

std::string Cluster::grant_advice(const Grant& grant) const {
  if (uses_iam_) return iam_advice(grant);
  return fmt::format("{} --add --allow-principal {} --operation {} {}", tool_command("kafka-acls.sh"),
                     shell_word(principal()), fmt::join(grant.operations, " --operation "),
                     fmt::join(grant.resources, " "));
}

Cluster::Known& Cluster::known(const config::HostPort& address) {
  auto& entry = brokers_[{address.port, address.host}];
  if (!entry.broker) entry.broker = transport_->broker(address, metadata_.cluster_id);
  return entry;
}

std::shared_ptr<Broker> Cluster::broker(std::int32_t node) {
  const auto found = metadata_.brokers.find(node);
  if (found == metadata_.brokers.end()) throw Error(Code::no_response, fmt::format("broker {} is offline", node));
  return broker(found->second);
}

Async<Nothing> Cluster::refresh_brokers() {
  return refresh_();
}

Async<Nothing> Cluster::refresh_all() {
  stale_topics_.reset();
  return refresh_();
}

Async<Nothing> Cluster::refresh(const std::string& topic) {
  if (stale_topics_) stale_topics_->insert(topic);
  return refresh_();
}

std::vector<config::HostPort> Cluster::metadata_servers() {
  std::vector<config::HostPort> servers;
  servers.reserve(metadata_.brokers.size() + bootstrap_servers_.size());
  for (const auto& [node, address] : metadata_.brokers) servers.push_back(address);
  std::ranges::sort(servers, {}, [this](const config::HostPort& address) { return known(address).metadata_turn; });
  for (const auto& address : bootstrap_servers_)
    if (!std::ranges::contains(servers, address)) servers.push_back(address);
  return servers;
}

Async<Nothing> Cluster::send_refresh() {
  const auto topics = std::exchange(stale_topics_, std::set<std::string>());
  auto& scheduler = transport_->scheduler();
  Error last(Code::no_response, "no bootstrap server");
  const auto servers = metadata_servers();
  for (const auto& address : servers) {
    const auto server = broker(address);
    known(address).metadata_turn = scheduler.now();
    try {
      auto response = co_await server->metadata(topics);
      if (!metadata_.cluster_id.empty() && response.cluster_id != metadata_.cluster_id && !response.brokers.empty())
        throw wrong_cluster(to_string(address), response.cluster_id, metadata_.cluster_id);
      update(std::move(response), !topics);
      co_return Nothing();
    } catch (const Error& error) {
      known(address).metadata_turn = scheduler.now() + 30s;
      // A server that is down must not hide that another one refused the credentials, or is the wrong one.
      if (last.code() != Code::authentication_failed && last.code() != Code::wrong_listener &&
          last.code() != Code::wrong_cluster)
        last = error;
    }
  }
  if (last.code() == Code::wrong_listener) throw Error(last);
  // A listener closes the connection of a client that uses another protocol. Earlier metadata rules that out.
  const auto cause = last.cause();
  const bool may_be_protocol =
      metadata_.brokers.empty() &&
      (cause == FailureCause::closed || cause == FailureCause::tls || cause == FailureCause::not_kafka);
  throw Error(last.code(),
              fmt::format("cannot fetch {} metadata: {}{}", role_, last.what(),
                          may_be_protocol ? " (check security.protocol and the port)" : ""),
              cause);
}

void Cluster::avoid_as_controller(std::int32_t node) {
  avoided_controllers_.insert(node);
  choose_controller();
}

void Cluster::choose_controller() {
  for (const auto& [node, address] : metadata_.brokers)
    if (!metadata_.brokers.contains(metadata_.controller) || avoided_controllers_.contains(metadata_.controller))
      metadata_.controller = node;
}

void Cluster::update(Metadata response, bool has_all_topics) {
  if (response.brokers.empty()) throw Error(Code::no_response, "the broker has no metadata yet");
  std::set<std::pair<std::uint16_t, std::string>> addresses;
  for (const auto& [node, address] : response.brokers) addresses.emplace(address.port, address.host);
  std::erase_if(brokers_, [&](const auto& entry) {
    return !addresses.contains(entry.first) && entry.second.broker.use_count() == 1;
  });
  for (auto& [name, topic] : response.topics) keep_newer_leaders(topic, metadata_.topics[name]);
  if (!has_all_topics) response.topics.merge(metadata_.topics);
  metadata_ = std::move(response);
  choose_controller();
}

}  // namespace proxy::kafka
