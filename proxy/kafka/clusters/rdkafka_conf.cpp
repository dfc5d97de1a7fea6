#include "proxy/kafka/clusters/rdkafka_conf.hpp"

#include <netdb.h>

#include <array>
#include <cassert>
#include <cstdlib>
#include <mutex>

#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/kerberos.hpp"
#include "proxy/kafka/clusters/auth/rdkafka_login.hpp"
#include "proxy/kafka/clusters/auth/registry_settings.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"
#include "proxy/kafka/clusters/cluster_pin.hpp"
#include "proxy/kafka/net/resolver.hpp"

// See cmake/librdkafka/07-check-cluster-id.patch.
extern "C" int (*rd_kafka_accepts_cluster)(const char* bootstrap_servers, const char* broker, const char* cluster_id);

namespace proxy {
namespace {

// Lines of librdkafka become lines of ours, on the level below: what matters is said again by who asked.
void log_line(const rd_kafka_t*, int level, const char* facility, const char* text) {
  log::write(level <= 4 ? log::Level::debug : log::Level::trace, "librdkafka",
             {{"facility", facility}, {"text", text}});
}

// Instead of getaddrinfo(), which a name server that does not answer holds up for long, and the end of a client with
// it.
int resolve(const char* name, const char* service, const addrinfo* hints, addrinfo** found, void*) {
  if (name == nullptr) {
    freeaddrinfo(*found);
    return 0;
  }
  constexpr std::chrono::seconds timeout{2};  // an answer that comes later is there when librdkafka asks again
  const auto answer = Resolver::shared().resolve_within(timeout, name);
  if (!answer) return EAI_AGAIN;
  const auto& addresses = *answer;
  if (!addresses) return EAI_NONAME;
  addrinfo numeric = *hints;
  numeric.ai_flags = AI_NUMERICHOST;
  *found = nullptr;
  for (auto** end = found; const auto& address : *addresses) {
    if (getaddrinfo(address.to_string().c_str(), service, &numeric, end) != 0) continue;  // of a family not asked for
    while (*end != nullptr) end = &(*end)->ai_next;
  }
  return *found != nullptr ? 0 : EAI_NONAME;
}

int accepts_cluster(const char* bootstrap_servers, const char* broker, const char* cluster_id) {
  return ClusterPin::of(bootstrap_servers)->accept(broker, cluster_id) ? 1 : 0;
}

// A trusted CA need not be a root, as on the connections that use ClientTls.
int accept_trusted_intermediate(rd_kafka_t*, const char*, std::int32_t, int* error, int, const char*, std::size_t,
                                char*, std::size_t, void*) {
  if (*error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) *error = X509_V_OK;
  return *error == X509_V_OK ? 1 : 0;
}

// librdkafka repeats the value in some of its own messages, and the value may be a secret.
Result<> try_property(const config::Cluster& cluster, rd_kafka_conf_t* conf, const std::string& name,
                      const std::string& value) {
  if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), nullptr, 0) == RD_KAFKA_CONF_OK) return {};
  if (name == "schema.registry.url")
    return failure("{}: {} is not used: set schema_registry beside bootstrap_servers instead", cluster.client_key,
                   name);
  const bool is_unknown = rd_kafka_conf_set(conf, name.c_str(), "", nullptr, 0) == RD_KAFKA_CONF_UNKNOWN;
  return failure("{}: {} {} librdkafka {}: correct or remove it", cluster.client_key, name,
                 is_unknown ? "is not a property of" : "has a value that is rejected by", rd_kafka_version_str());
}

long number_in(const KafkaConf& conf, const char* name) {
  std::array<char, 32> text{};
  auto size = text.size();
  rd_kafka_conf_get(conf.get(), name, text.data(), &size);
  return std::strtol(text.data(), nullptr, 10);
}

}  // namespace

std::vector<std::pair<std::size_t, std::string>> refused_properties(const config::Cluster& cluster) {
  const KafkaConf conf(rd_kafka_conf_new());
  std::vector<std::pair<std::size_t, std::string>> refused;
  for (std::size_t i = 0; i < cluster.client.size(); ++i) {
    const auto& [name, value] = cluster.client[i];
    if (auth::is_translated_property(name) || auth::is_registry_property(name)) continue;
    if (const auto tried = try_property(cluster, conf.get(), name, value); !tried)
      refused.emplace_back(i, tried.error().reason);
  }
  return refused;
}

Result<KafkaConf> make_conf(const config::Cluster& cluster) {
  auth::initialize_cyrus_sasl();
  static std::once_flag once;
  std::call_once(once, [] { rd_kafka_accepts_cluster = accepts_cluster; });
  const auto security = auth::read_security(cluster);
  if (!security) return security.error();
  Result<> result;
  KafkaConf conf(rd_kafka_conf_new());
  const auto set = [&](const std::string& name, const std::string& value) {
    if (result) result = try_property(cluster, conf.get(), name, value);
  };
  rd_kafka_conf_set_log_cb(conf.get(), log_line);
  rd_kafka_conf_set_resolve_cb(conf.get(), resolve);
  set("bootstrap.servers", server_list(cluster.bootstrap_servers));
  conf.pin = ClusterPin::of(cluster);
  set("client.id", std::string(own_client_id));
  set("socket.connection.setup.timeout.ms", "5000");
  set("allow.auto.create.topics", "false");
  for (const auto& [name, value] : cluster.client)
    if (!auth::is_translated_property(name) && !auth::is_registry_property(name)) set(name, value);
  // A client that bootstraps again reconnects without a backoff. Ours need not: they keep their bootstrap servers.
  set("metadata.recovery.strategy", "none");
  // Java accepts a backoff above its maximum, which librdkafka rejects.
  if (const auto backoff = number_in(conf, "reconnect.backoff.ms");
      backoff > number_in(conf, "reconnect.backoff.max.ms"))
    set("reconnect.backoff.max.ms", std::to_string(backoff));
  for (const auto& [name, value] : security->librdkafka) set(name, value);
  if (const auto& tls = security->tls; tls && tls->checks_certificate)
    rd_kafka_conf_set_ssl_cert_verify_cb(conf.get(), accept_trusted_intermediate);
  if (const auto& login = security->login; login && (login->credentials || !login->token_file.empty()))
    conf.login = std::make_shared<const Login>(*login);
  if (!result) return result.error();
  return conf;
}

void DestroyClient::operator()(rd_kafka_t* client) const {
  auth::detach_login(client);
  rd_kafka_destroy(client);
}

void set(KafkaConf& conf, const char* name, const std::string& value) {
  [[maybe_unused]] const auto result = rd_kafka_conf_set(conf.get(), name, value.c_str(), nullptr, 0);
  assert(result == RD_KAFKA_CONF_OK);
}

Result<KafkaClient> make_client(rd_kafka_type_t type, KafkaConf conf) {
  char why[512] = "";
  KafkaClient client(conf.login ? auth::new_client_with_login(type, conf.get(), conf.login, why)
                                : rd_kafka_new(type, conf.get(), why, sizeof why),
                     {conf.pin});
  if (!client) return Failure{std::string("librdkafka rejects these properties together: ") + why};
  static_cast<void>(conf.release());                                                // the client's now
  rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(client.get()));  // fails where there are none
  return client;
}

Result<KafkaClient> make_client(rd_kafka_type_t type, const config::Cluster& cluster) {
  auto conf = make_conf(cluster);
  if (!conf) return conf.error();
  return make_client(type, std::move(*conf));
}

}  // namespace proxy
