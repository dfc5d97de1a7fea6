#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <boost/json/parse.hpp>
#include <optional>

#include "proxy/clusters/rdkafka_conf.hpp"
#include "tests/support/catch.hpp"

namespace {

// Sums how often the client's broker threads have woken up.
int note_wakeups(rd_kafka_t*, char* json, std::size_t size, void* opaque) {
  const auto statistics = boost::json::parse({json, size});
  std::int64_t wakeups = 0;
  for (const auto& broker : statistics.at("brokers").as_object()) wakeups += broker.value().at("wakeups").as_int64();
  *static_cast<std::optional<std::int64_t>*>(opaque) = wakeups;
  return 0;
}

// The state topic's producer is idempotent. Needs the fix in cmake/librdkafka_fixes.cmake.
TEST_CASE("an idempotent producer sleeps while it has as many records in flight as it may") {
  std::optional<std::int64_t> wakeups;
  proxy::KafkaConf conf(rd_kafka_conf_new());
  set(conf, "test.mock.num.brokers", "1");
  set(conf, "log_level", "4");
  set(conf, "enable.idempotence", "true");
  set(conf, "batch.num.messages", "5");
  set(conf, "statistics.interval.ms", "20");
  rd_kafka_conf_set_opaque(conf.get(), &wakeups);
  rd_kafka_conf_set_stats_cb(conf.get(), note_wakeups);
  auto producer = make_client(RD_KAFKA_PRODUCER, std::move(conf));
  REQUIRE(producer.has_value());
  const proxy::KafkaTopic topic(rd_kafka_topic_new(producer->get(), "topic", nullptr));
  const auto deliver = [&](int records) {
    for (int i = 0; i < records; ++i)
      REQUIRE(rd_kafka_produce(topic.get(), 0, 0, nullptr, 0, nullptr, 0, nullptr) == 0);
    REQUIRE(rd_kafka_flush(producer->get(), 60'000) == RD_KAFKA_RESP_ERR_NO_ERROR);
  };
  deliver(1);  // connects, and gets a producer ID

  rd_kafka_mock_broker_set_rtt(rd_kafka_handle_mock_cluster(producer->get()), 1, 200);
  deliver(15);
  wakeups.reset();
  while (!wakeups.has_value()) rd_kafka_poll(producer->get(), 100);
  CHECK(*wakeups < 1000);
}

}  // namespace
