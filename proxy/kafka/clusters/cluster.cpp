#include "proxy/kafka/clusters/cluster.hpp"

#include <fmt/ranges.h>
#include <algorithm>
#include <set>

#include "proxy/base/log.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/kafka/net/connect.hpp"
#include "proxy/kafka/net/run.hpp"
#include "proxy/kafka/net/tls.hpp"

namespace proxy {

std::vector<config::HostPort> ClusterMap::bootstrap_servers() const {
  const std::lock_guard lock(mutex_);
  return bootstrap_;
}

void ClusterMap::bootstrap_failed(const config::HostPort& server) {
  const std::lock_guard lock(mutex_);
  const auto at = std::ranges::find(bootstrap_, server);
  if (at != bootstrap_.end()) std::rotate(at, at + 1, bootstrap_.end());
}

std::optional<config::HostPort> ClusterMap::find(std::int32_t node_id) const {
  const std::lock_guard lock(mutex_);
  const auto at = nodes_.find(node_id);
  if (at == nodes_.end()) return std::nullopt;
  return at->second;
}

ClusterMap::Nodes ClusterMap::update(const Nodes& nodes) {
  const std::lock_guard lock(mutex_);
  Nodes changed;
  if (nodes.empty()) return changed;
  for (const auto& [id, address] : nodes) {
    const auto at = nodes_.find(id);
    if (at == nodes_.end() || at->second != address) changed.emplace(id, address);
  }
  nodes_ = nodes;
  return changed;
}

ClusterMap::Nodes ClusterMap::nodes() const {
  const std::lock_guard lock(mutex_);
  return nodes_;
}

void ClusterMap::note_problem(std::string reason) {
  const std::lock_guard lock(mutex_);
  problem_ = {std::move(reason), answered_};
}

void ClusterMap::note_answer() {
  const std::lock_guard lock(mutex_);
  problem_.reset();
  answered_ = std::chrono::system_clock::now();
}

std::string ClusterMap::displacement() const {
  const auto conflicts = pin_->conflicts();
  const auto is_taken = [&](const auto& node) { return conflicts.contains(to_string(node.second)); };
  const std::lock_guard lock(mutex_);
  return !conflicts.empty() && (problem_ || std::ranges::all_of(nodes_, is_taken)) ? conflicts.begin()->second : "";
}

std::optional<ClusterMap::Problem> ClusterMap::problem() const {
  auto reason = displacement();
  const std::lock_guard lock(mutex_);
  if (!reason.empty()) return Problem{std::move(reason), answered_};
  return problem_;
}

void ClusterMap::request_refresh() {
  const std::lock_guard lock(mutex_);
  refresh_requested_ = true;
  wake_.notify_all();
}

bool ClusterMap::wait_for_refresh(std::chrono::milliseconds interval) {
  std::unique_lock lock(mutex_);
  wake_.wait_for(lock, ClusterWatcher::interval_min, [&] { return stopped_; });
  wake_.wait_for(lock, interval, [&] { return stopped_ || refresh_requested_; });
  refresh_requested_ = false;
  return !stopped_;
}

bool ClusterMap::is_stopped() const {
  const std::lock_guard lock(mutex_);
  return stopped_;
}

void ClusterMap::stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  wake_.notify_all();
}

namespace {

Result<ClusterMap::Nodes> ask(rd_kafka_t* client, std::chrono::milliseconds timeout) {
  const rd_kafka_metadata_t* metadata = nullptr;
  // Not all topics, and no topic is known locally: the brokers alone.
  const auto error = rd_kafka_metadata(client, 0, nullptr, &metadata, static_cast<int>(timeout.count()));
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return Failure{rd_kafka_err2str(error)};
  ClusterMap::Nodes nodes;
  for (int i = 0; i < metadata->broker_cnt; ++i) {
    const auto& broker = metadata->brokers[i];
    nodes[broker.id] = {broker.host, static_cast<std::uint16_t>(broker.port)};
  }
  rd_kafka_metadata_destroy(metadata);
  return nodes;
}

Async<> await_metadata(kafka::Client& client, const ClusterMap& map) {
  const auto pending = client.refresh_metadata();
  while (!pending.is_done() && !map.is_stopped() && !map.pin().is_set())
    co_await client.scheduler().sleep(std::chrono::milliseconds(10));
}

// librdkafka would pin whichever bootstrap server it tries first, whereas the other client compares them.
void pin_by_all_servers(const config::Destination& destination, const ClusterMap& map) {
  if (map.pin().is_set() || destination.bootstrap_servers.size() < 2) return;
  try {
    EventLoop loop;
    kafka::WireClient client(loop, destination, "destination");
    loop.run(await_metadata(client, map));
  } catch (const std::runtime_error& error) {
    log::debug("the bootstrap servers were not compared", {{"reason", error.what()}});
  }
}

}  // namespace

std::vector<std::int32_t> ClusterMap::without_port(const config::Source& source) const {
  const std::lock_guard lock(mutex_);
  std::vector<std::int32_t> ids;
  for (const auto& node : nodes_)
    if (!advertised_address(source, node.first)) ids.push_back(node.first);
  return ids;
}

std::string ClusterMap::port_problem(const config::Source& source) const {
  const auto ids = without_port(source);
  if (ids.empty() || ids.size() != nodes().size()) return "";
  return fmt::format(
      "no broker has a port for source {}: its `nodes` must include node {}; see `first_node_id` and `count`",
      source.name, fmt::join(ids, ", "));
}

ClusterWatcher::ClusterWatcher(const config::Destination& destination, ClusterMap& map,
                               std::vector<const config::Source*> sources)
    : destination_(destination), map_(map), sources_(std::move(sources)), thread_([this] { run(); }) {}

ClusterWatcher::~ClusterWatcher() {
  map_.stop();
  thread_.join();
}

Result<ClusterMap::Nodes> ClusterWatcher::ask_once(const config::Destination& destination,
                                                   std::chrono::milliseconds timeout) {
  const auto client = make_client(RD_KAFKA_PRODUCER, destination);
  if (!client) return client.error();
  return ask(client->get(), timeout);
}

// A call of librdkafka cannot be interrupted, so a long wait is made of short ones.
Result<ClusterMap::Nodes> ClusterWatcher::ask_patiently(KafkaClient& client) const {
  constexpr std::chrono::seconds timeout{1};
  constexpr int attempts = 10;
  if (!client) {
    pin_by_all_servers(destination_, map_);
    auto made = make_client(RD_KAFKA_PRODUCER, destination_);
    if (!made) return made.error();
    client = std::move(*made);
  }
  Result<ClusterMap::Nodes> nodes = Failure{};
  for (int i = 0; !nodes && i < attempts && !map_.is_stopped(); ++i) nodes = ask(client.get(), timeout);
  return nodes;
}

void ClusterWatcher::run() {
  constexpr std::chrono::seconds connect_timeout{1};  // to a server, to tell why
  const auto* name = destination_.client_key.starts_with("switch.") ? "peer" : "destination";
  KafkaClient client;
  std::set<std::pair<std::string, std::int32_t>> reported;
  std::string last_error;
  std::set<std::int32_t> heard_of;  // by `client`
  do {
    const auto nodes = ask_patiently(client);
    if (map_.is_stopped()) return;
    if (!nodes) {
      // A new client begins at the bootstrap servers again; this one knows only nodes that may all be gone.
      client.reset();
      const auto conflict = map_.pin().problem();
      const auto& error = conflict.empty() ? nodes.error().reason : conflict;
      if (error != last_error) {
        const auto servers = conflict.empty() ? explain_unreachable(destination_, connect_timeout) : conflict;
        log::error(fmt::format("cannot fetch the {}'s nodes; retrying", name),
                   {{"reason", nodes.error().reason}, {"servers", servers}});
        map_.note_problem(servers);
      }
      last_error = error;
      continue;
    }
    map_.note_answer();
    // librdkafka keeps a thread and two descriptors for every node that it has ever heard of.
    constexpr std::size_t gone_max = 100;
    for (const auto& [id, address] : *nodes) heard_of.insert(id);
    if (heard_of.size() > nodes->size() + gone_max) {
      client.reset();
      heard_of.clear();
    }
    if (!last_error.empty()) log::milestone(fmt::format("fetched the {}'s nodes again", name));
    last_error.clear();
    for (const auto& [id, address] : map_.update(*nodes)) {
      log::info("node", {{"id", std::to_string(id)}, {"address", to_string(address)}});
      for (const auto* source : sources_)
        if (is_listener(*source, address))
          log::error(
              "a node of the destination is advertised as a listener of mirrorpid's own and cannot be reached: "
              "correct the brokers' advertised.listeners",
              {{"source", source->name}, {"node", std::to_string(id)}, {"address", to_string(address)}});
      for (const auto* source : sources_)
        if (!advertised_address(*source, id) && reported.emplace(source->name, id).second)
          log::error(
              "a node of the destination has no listener, so clients cannot reach it: widen `nodes`, or set its "
              "`first_node_id`",
              {{"source", source->name}, {"node", std::to_string(id)}});
    }
  } while (map_.wait_for_refresh(interval));
}

std::string explain_unreachable(const config::Destination& destination, std::chrono::milliseconds timeout) {
  Result<TlsContext> tls = TlsContext();
  if (destination.tls) tls = make_destination_tls(*destination.tls, destination.tls->certificate);
  if (!tls) return tls.error().reason;
  const TlsPeer peer{.certificate_name = destination.tls ? destination.tls->server_name : ""};
  asio::io_context io;
  std::vector<std::future<Result<std::unique_ptr<Stream>>>> attempts;
  for (const auto& server : destination.bootstrap_servers)
    attempts.push_back(asio::co_spawn(io, connect(server, tls->get(), peer, timeout), asio::use_future));
  io.run();
  std::string text;
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    const auto result = attempts[i].get();
    text += (text.empty() ? "" : "; ") + to_string(destination.bootstrap_servers[i]) + ": " +
            (result ? "can be connected to, but does not respond as a Kafka listener with these settings "
                      "(destination.client and destination.tls)"
                    : result.error().reason);
  }
  return text;
}

}  // namespace proxy
