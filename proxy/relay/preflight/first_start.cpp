#include "proxy/relay/preflight/first_start.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <span>

#include "proxy/base/log.hpp"
#include "proxy/checks/report.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/state/refusal.hpp"
#include "proxy/state/topic/settings.hpp"
#include "proxy/state/topic/survey.hpp"

namespace proxy::preflight {
namespace {

using namespace std::chrono_literals;

constexpr const char* every_start_is_first = "with `state: off` every start counts as the first";

bool lacks_cluster_id(const config::Config& config) {
  return !config.sources.empty() && config.destination.cluster_id.empty();
}

std::vector<std::string> own_topic_names(const config::Config& config) {
  if (config.switching) return {kafka::switch_journal_name};
  if (!config.state) return {};
  if (config.state->topic == state_topic::usual_name) return {state_topic::usual_name, state_topic::fallback_name};
  return {config.state->topic};
}

Async<ClusterHistory> ask_wire_client(EventLoop& loop, const config::Config& config, const config::Cluster& cluster) {
  kafka::WireClient client(loop, cluster, &cluster == &config.destination ? "destination" : "peer");
  co_await client.refresh_metadata();
  const auto& metadata = client.metadata();
  ClusterHistory history{metadata.cluster_id, lists_own_topic(config, metadata)};
  if (!config.state || !metadata.topic(config.state->topic).is_internal) co_return history;
  // Brokers that reserve the name can have a topic of their own under it.
  const auto location = co_await state_topic::locate(client, config.state->topic);
  history.has_served = location.obstacle == state_topic::Obstacle::none
                           ? metadata.topic(location.name).partitions() > 0
                           : location.obstacle != state_topic::Obstacle::upgrading;
  co_return history;
}

Result<KafkaClient> make_watching_client(const config::Cluster& cluster, std::optional<Failure>& refusal) {
  auto conf = make_conf(cluster);
  if (!conf) return conf.error();
  rd_kafka_conf_set_opaque(conf->get(), &refusal);
  rd_kafka_conf_set_error_cb(conf->get(), [](rd_kafka_t*, int code, const char* text, void* noted) {
    if (auto refused = login_refusal_of(static_cast<rd_kafka_resp_err_t>(code), text))
      *static_cast<std::optional<Failure>*>(noted) = std::move(refused);
  });
  return make_client(RD_KAFKA_CONSUMER, std::move(*conf));  // a producer's Metadata requests may create topics
}

// Asks for the topics that have a handle at `client`.
std::optional<ClusterHistory> fetch_history(rd_kafka_t* client, std::chrono::milliseconds timeout) {
  const rd_kafka_metadata_t* metadata = nullptr;
  if (rd_kafka_metadata(client, 0, nullptr, &metadata, static_cast<int>(timeout.count())) != RD_KAFKA_RESP_ERR_NO_ERROR)
    return std::nullopt;
  const KafkaOwned<const rd_kafka_metadata_t, rd_kafka_metadata_destroy> owner(metadata);
  if (metadata->broker_cnt == 0) return std::nullopt;
  ClusterHistory history;
  history.has_served = std::ranges::any_of(std::span(metadata->topics, static_cast<std::size_t>(metadata->topic_cnt)),
                                           [](const auto& topic) { return topic.partition_cnt > 0; });
  if (char* id = rd_kafka_clusterid(client, 0)) {
    history.cluster_id = id;
    rd_kafka_mem_free(client, id);
  }
  return history;
}

Async<Result<ClusterHistory>> ask_librdkafka(EventLoop& loop, const config::Config& config,
                                             const config::Cluster& cluster, std::string earlier_error) {
  std::optional<Failure> refusal;
  const auto client = make_watching_client(cluster, refusal);
  if (!client) co_return client.error();
  std::vector<KafkaTopic> topics;
  for (const auto& name : own_topic_names(config))
    topics.emplace_back(rd_kafka_topic_new(client->get(), name.c_str(), nullptr));
  // A call of librdkafka cannot be interrupted, so the wait is made of short ones.
  constexpr int attempts = 5;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    if (auto history = fetch_history(client->get(), 1500ms)) co_return std::move(*history);
    rd_kafka_poll(client->get(), 0);
    co_await loop.sleep(30ms);
  }
  if (refusal) co_return *refusal;  // only now, because another bootstrap server might have let us in
  throw kafka::Error(kafka::Code::no_response, earlier_error);
}

// The ID comes from a broker, and the line goes into a file that expands variables.
std::string cluster_id_line(const std::string& id) {
  const auto is_plain = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '-' || letter == '_';
  };
  // Shorter words, such as null and -, can have a meaning in YAML.
  if (id.size() > 4 && std::ranges::all_of(id, is_plain)) return "cluster_id: " + id;
  std::string quoted;
  for (std::size_t index = 0; index < id.size(); ++index) {
    if (id[index] == '\'' || id.compare(index, 2, "${") == 0) quoted += id[index];
    quoted += id[index];
  }
  return log::printable(fmt::format("cluster_id: '{}'", quoted));
}

Finding missing_cluster_id(const config::Config& config, const std::string& id) {
  std::string why = every_start_is_first;
  if (config.state) why = "the destination has no state topic, so this start counts as the first";
  if (config.switching) why = "no cluster has a journal, so this start counts as the first";
  return {&found::cluster_id_missing,
          Severity::problem,
          {},
          fmt::format("listeners need `destination.cluster_id`, because {}. A restart that is led to another cluster "
                      "would look the same",
                      why),
          fmt::format("If {} leads to the right cluster, add this line to `destination`: {}",
                      to_string(config.destination.bootstrap_servers.front()), cluster_id_line(id))};
}

}  // namespace

bool lists_own_topic(const config::Config& config, const kafka::Metadata& cluster) {
  return std::ranges::any_of(own_topic_names(config), [&](const auto& name) { return cluster.topics.contains(name); });
}

Async<Result<ClusterHistory>> ask_history(EventLoop& loop, const config::Config& config,
                                          const config::Cluster& cluster) {
  std::string reason;
  try {
    co_return co_await ask_wire_client(loop, config, cluster);
  } catch (const kafka::Error& error) {
    const bool is_down = error.code() == kafka::Code::no_response && error.cause() != FailureCause::tls;
    if (is_down || error.code() == kafka::Code::wrong_cluster) throw;
    reason = error.what();
  }
  co_return co_await ask_librdkafka(loop, config, cluster, reason);
}

Async<std::optional<Finding>> check_first_start(EventLoop& loop, const config::Config& config) {
  if (!lacks_cluster_id(config)) co_return std::nullopt;
  // Either journal of a switch suffices, because it names the active cluster's ID. The other cluster may be gone for
  // good, so nothing waits for it.
  std::map<std::size_t, Async<Result<ClusterHistory>>> pending;  // by index in `clusters`
  const auto clusters = config::clusters_of(config);
  for (std::size_t index = 0; index < clusters.size(); ++index)
    pending[index] = ask_history(loop, config, *clusters[index]);
  std::vector<Result<ClusterHistory>> histories(clusters.size());
  std::exception_ptr undecided;
  while (!pending.empty()) {
    const auto done = std::ranges::find_if(pending, [](const auto& entry) { return entry.second.is_done(); });
    if (done == pending.end()) {
      co_await loop.sleep(5ms);
      continue;
    }
    try {
      const auto& history = histories[done->first] = done->second.result();
      if (history && history->has_served) co_return std::nullopt;
    } catch (const kafka::Error&) {
      undecided = std::current_exception();
    }
    pending.erase(done);
  }
  if (undecided) std::rethrow_exception(undecided);
  for (const auto& history : histories) {
    if (history) continue;
    const auto* section = &history == &histories.front() ? "" : "switch.peer: ";
    co_return Finding{&found::unreachable, Severity::failure, {}, section + history.error().reason};
  }
  // No value of the key would match a cluster without an ID.
  const auto& id = histories.front()->cluster_id;
  if (id.empty()) co_return std::nullopt;
  co_return missing_cluster_id(config, id);
}

std::optional<Finding> foresee_first_start(const config::Config& config) {
  if (!lacks_cluster_id(config) || !own_topic_names(config).empty()) return std::nullopt;
  return Finding{
      &found::cluster_id_missing,
      Severity::warning,
      {},
      fmt::format("`serve` will not start without `destination.cluster_id`, because {}", every_start_is_first),
      "`check --connect` prints the line to add"};
}

Finding undecided_start(const std::string& reason) {
  return {
      &found::cluster_id_missing,
      Severity::problem,
      {},
      "without `destination.cluster_id`, listeners wait until it is known whether this start is the first: " + reason,
      "Set that key, or let the cluster respond"};
}

}  // namespace proxy::preflight
