#include "proxy/relay/server/offline_conf.hpp"

namespace proxy {

Result<KafkaConf> make_offline_conf(const config::Cluster& cluster) {
  auto conf = make_conf(cluster);
  if (!conf) return conf;
  // librdkafka would start a thread for each server and connect at once, which a proxy would log as a loop.
  set(*conf, "bootstrap.servers", "");
  const auto is_set = [&](const char* name) {
    std::size_t size = 0;
    return rd_kafka_conf_get(conf->get(), name, nullptr, &size) == RD_KAFKA_CONF_OK && size > 1;
  };
  // Loading the system's CAs takes tens of milliseconds for each client. A folder is searched only in a handshake.
  if (!is_set("ssl.ca.location") && !is_set("ssl.ca.pem")) set(*conf, "ssl.ca.location", "/");
  return conf;
}

}  // namespace proxy
