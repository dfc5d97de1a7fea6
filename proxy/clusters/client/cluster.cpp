#include "proxy/clusters/client/cluster.hpp"

#include "codec/messages.hpp"
#include "proxy/base/shell.hpp"

namespace proxy::kafka {
namespace {

using namespace std::chrono_literals;

// Leader epochs came with version 7, topic ids with version 10.
constexpr Call metadata_call{"Metadata", {7, 12}, &codec::metadata::response};

void write_metadata(codec::Writer& body, codec::Version version, const std::optional<std::set<std::string>>& topics) {
  constexpr std::int8_t no = 0;
  if (topics) {
    body.array(topics->size());
    for (const auto& topic : *topics) {
      if (version >= 10) body.raw(mapping::TopicId{}.bytes);
      body.string(topic).no_tags();
    }
  } else {
    body.null_array();
  }
  body.integer(no);                                     // AllowAutoTopicCreation
  if (version >= 8 && version <= 10) body.integer(no);  // IncludeClusterAuthorizedOperations
  if (version >= 8) body.integer(no);                   // IncludeTopicAuthorizedOperations
  body.no_tags();
}

TopicMetadata read_topic(const codec::MessageValue& fields, const TopicMetadata& cached) {
  TopicMetadata topic{code_of(fields), topic_id_of(fields), {}};
  // Without topic ids, a lower epoch may belong to a recreated topic.
  if (topic.id == cached.id && topic.id != mapping::TopicId{}) topic.leaders = cached.leaders;
  const auto& partitions = fields["Partitions"].elements;
  topic.leaders.resize(std::max(topic.leaders.size(), partitions.size()));
  topic.replicas.resize(topic.leaders.size());
  for (const auto& partition : partitions) {
    const auto index = static_cast<std::size_t>(partition["PartitionIndex"].number);
    const Leader leader{int32_of(partition["LeaderId"]), int32_of(partition["LeaderEpoch"]), topic.id};
    if (index >= topic.leaders.size()) continue;
    for (const auto& node : partition["ReplicaNodes"].elements)
      topic.replicas[index].push_back(int32_of(node.elements[0]));
    if (leader.epoch >= topic.leaders[index].epoch) topic.leaders[index] = leader;
  }
  return topic;
}

std::string client_file_for(const config::Cluster& config, const std::string& role) {
  if (config.client.empty() && !config.tls) return "";
  return config.client_file.empty() ? role + ".properties" : config.client_file;
}

}  // namespace

Cluster::Cluster(EventLoop& loop, const config::Cluster& config, std::string role, FetchLimits limits)
    : loop_(loop),
      role_(std::move(role)),
      bootstrap_servers_(config.bootstrap_servers),
      client_file_(client_file_for(config, role_)),
      budget_(loop, limits.memory_max, limits.rate_max),
      refresh_(loop, [this] { return send_refresh(); }, 50ms) {
  auto access = Access::make(config);
  if (!access) throw Error(Code::invalid_config, access.error().reason);
  access_ = std::move(*access);
}

Error Cluster::explain(const Error& error, std::string_view api, const Acl& acl) const {
  if (!error.is_authorization_failure())
    return {error.code(), fmt::format("{} at the {}: {}", api, role_, error.what())};
  const auto resource = error.code() == Code::cluster_authorization_failed ? "--cluster"
                        : error.code() == Code::group_authorization_failed ? "--group " + shell_word(acl.resource)
                                                                           : "--topic " + shell_word(acl.resource);
  return {error.code(), fmt::format("{} at the {} is not authorized: {}", api, role_,
                                    grant_command(fmt::format("--operation {} {}", acl.operation, resource)))};
}

// The command does not name this client's own properties, whose principal can rarely grant itself anything.
std::string Cluster::grant_command(const std::string& arguments) const {
  std::string servers;
  for (const auto& address : bootstrap_servers_) servers += (servers.empty() ? "" : ",") + to_string(address);
  return fmt::format("kafka-acls.sh --bootstrap-server {}{} --add --allow-principal {} {}", shell_word(servers),
                     client_file_.empty() ? "" : " --command-config admin.properties", shell_word(principal()),
                     arguments);
}

Cluster::Known& Cluster::known(const config::HostPort& address) {
  auto& entry = brokers_[to_string(address)];
  if (!entry.broker) entry.broker = std::make_shared<Broker>(loop_, address, *access_, budget_);
  return entry;
}

std::shared_ptr<Broker> Cluster::broker(const config::HostPort& address) {
  return known(address).broker;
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
    if (std::ranges::find(servers, address) == servers.end()) servers.push_back(address);
  return servers;
}

Async<Nothing> Cluster::send_refresh() {
  const auto topics = std::exchange(stale_topics_, std::set<std::string>());
  const BrokerConnection::WriteBody write = [&topics](codec::Writer& body, codec::Version version) {
    write_metadata(body, version, topics);
  };
  Error last(Code::no_response, "no bootstrap server");
  const auto servers = metadata_servers();
  for (const auto& address : servers) {
    const auto server = broker(address);
    auto& channel = server->channel(Lane::metadata);
    known(address).metadata_turn = loop_.now();
    try {
      co_await channel.ready(metadata_call);
      const auto response = co_await channel.send(metadata_call, write);
      update(response->fields, !topics);
      co_return Nothing();
    } catch (const Error& error) {
      known(address).metadata_turn = loop_.now() + 30s;
      // A server that is down must not hide that another one refused the credentials.
      if (last.code() != Code::authentication_failed) last = error;
    }
  }
  // A listener closes the connection of a client that uses another protocol. Earlier metadata rules that out.
  const std::string_view reason = last.what();
  const bool may_be_protocol =
      metadata_.brokers.empty() && last.code() == Code::no_response &&
      (reason.ends_with(BrokerConnection::closed) || reason.find(": TLS: ") != std::string_view::npos ||
       reason.find("no Kafka broker") != std::string_view::npos);
  throw Error(last.code(), fmt::format("cannot fetch {} metadata: {}{}", role_, reason,
                                       may_be_protocol ? " (check security.protocol and the port)" : ""));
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

void Cluster::update(const codec::MessageValue& response, bool has_all_topics) {
  if (response["Brokers"].elements.empty()) throw Error(Code::no_response, "the broker has no metadata yet");
  const auto cluster_id = string_of(response["ClusterId"]);
  if (!metadata_.cluster_id.empty() && cluster_id != metadata_.cluster_id)
    throw Error(Code::no_response, fmt::format("the cluster id changed from {} to {}; restart mirrorpid if that is "
                                               "intended",
                                               metadata_.cluster_id, cluster_id));
  metadata_.cluster_id = cluster_id;
  metadata_.brokers.clear();
  std::set<std::string> addresses;
  for (const auto& fields : response["Brokers"].elements) {
    const config::HostPort address{string_of(fields["Host"]), static_cast<std::uint16_t>(fields["Port"].number)};
    metadata_.brokers[int32_of(fields["NodeId"])] = address;
    addresses.insert(to_string(address));
  }
  std::erase_if(brokers_, [&](const auto& entry) {
    return !addresses.contains(entry.first) && entry.second.broker.use_count() == 1;
  });
  metadata_.controller = int32_of(response["ControllerId"]);
  choose_controller();

  std::map<std::string, TopicMetadata> topics;
  for (const auto& fields : response["Topics"].elements) {
    const auto name = string_of(fields["Name"]);
    topics[name] = read_topic(fields, metadata_.topics[name]);
  }
  if (!has_all_topics) topics.merge(metadata_.topics);
  metadata_.topics = std::move(topics);
}

}  // namespace proxy::kafka
