#pragma once
#include "proxy/kafka/clusters/rdkafka_conf.hpp"

namespace proxy {

// As make_conf(), for a client that is made only to see whether librdkafka takes its properties. It never connects.
Result<KafkaConf> make_offline_conf(const config::Cluster& cluster);

}  // namespace proxy
