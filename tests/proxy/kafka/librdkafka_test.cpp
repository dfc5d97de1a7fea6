#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <array>
#include <boost/json/parse.hpp>
#include <optional>

#include "codec/error_codes.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "tests/support/catch.hpp"

namespace librdkafka_test {
namespace {

// Sums how often the client's broker threads have woken up.
int note_wakeups(rd_kafka_t*, char* json, std::size_t size, void* opaque) {
  const auto statistics = boost::json::parse({json, size});
  std::int64_t wakeups = 0;
  for (const auto& broker : statistics.at("brokers").as_object()) wakeups += broker.value().at("wakeups").as_int64();
  *static_cast<std::optional<std::int64_t>*>(opaque) = wakeups;
  return 0;
}

// The state topic's producer is idempotent. Needs a patch in cmake/librdkafka/.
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

// It would reconnect 20 times a second to a load balancer that closes each connection.
TEST_CASE("no client bootstraps again, not even with the default of a Java client's file") {
  config::Cluster cluster{.bootstrap_servers = {{"127.0.0.1", 1}}};
  if (GENERATE(false, true)) cluster.client.emplace_back("metadata.recovery.strategy", "rebootstrap");
  const auto conf = proxy::make_conf(cluster);
  REQUIRE(conf.has_value());
  std::array<char, 32> strategy{};
  auto size = strategy.size();
  REQUIRE(rd_kafka_conf_get(conf->get(), "metadata.recovery.strategy", strategy.data(), &size) == RD_KAFKA_CONF_OK);
  CHECK(std::string(strategy.data()) == "none");
}

// The switch has no default, so the compiler asks for a line here when the table gets a code.
std::optional<rd_kafka_resp_err_t> in_librdkafka(codec::Code code) {
  using enum codec::Code;
  switch (code) {
    case unknown_server_error: return RD_KAFKA_RESP_ERR_UNKNOWN;
    case none: return RD_KAFKA_RESP_ERR_NO_ERROR;
    case offset_out_of_range: return RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE;
    case corrupt_message: return RD_KAFKA_RESP_ERR_INVALID_MSG;
    case unknown_topic_or_partition: return RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    case leader_not_available: return RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE;
    case not_leader_or_follower: return RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION;
    case request_timed_out: return RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT;
    case message_too_large: return RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE;
    case offset_metadata_too_large: return RD_KAFKA_RESP_ERR_OFFSET_METADATA_TOO_LARGE;
    case coordinator_load_in_progress: return RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS;
    case coordinator_not_available: return RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE;
    case not_coordinator: return RD_KAFKA_RESP_ERR_NOT_COORDINATOR;
    case invalid_topic: return RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION;
    case record_list_too_large: return RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
    case invalid_required_acks: return RD_KAFKA_RESP_ERR_INVALID_REQUIRED_ACKS;
    case unsupported_compression_type: return RD_KAFKA_RESP_ERR_UNSUPPORTED_COMPRESSION_TYPE;
    case not_enough_replicas: return RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS;
    case illegal_generation: return RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION;
    case inconsistent_group_protocol: return RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL;
    case unknown_member_id: return RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID;
    case invalid_session_timeout: return RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT;
    case rebalance_in_progress: return RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS;
    case topic_authorization_failed: return RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
    case group_authorization_failed: return RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED;
    case cluster_authorization_failed: return RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
    case invalid_timestamp: return RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP;
    case unsupported_version: return RD_KAFKA_RESP_ERR_UNSUPPORTED_VERSION;
    case topic_already_exists: return RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS;
    case invalid_partitions: return RD_KAFKA_RESP_ERR_INVALID_PARTITIONS;
    case invalid_replication_factor: return RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR;
    case invalid_replica_assignment: return RD_KAFKA_RESP_ERR_INVALID_REPLICA_ASSIGNMENT;
    case invalid_config: return RD_KAFKA_RESP_ERR_INVALID_CONFIG;
    case invalid_request: return RD_KAFKA_RESP_ERR_INVALID_REQUEST;
    case unsupported_for_message_format: return RD_KAFKA_RESP_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT;
    case policy_violation: return RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
    case out_of_order_sequence_number: return RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER;
    case duplicate_sequence_number: return RD_KAFKA_RESP_ERR_DUPLICATE_SEQUENCE_NUMBER;
    case invalid_producer_epoch: return RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH;
    case invalid_txn_state: return RD_KAFKA_RESP_ERR_INVALID_TXN_STATE;
    case invalid_producer_id_mapping: return RD_KAFKA_RESP_ERR_INVALID_PRODUCER_ID_MAPPING;
    case invalid_transaction_timeout: return RD_KAFKA_RESP_ERR_INVALID_TRANSACTION_TIMEOUT;
    case concurrent_transactions: return RD_KAFKA_RESP_ERR_CONCURRENT_TRANSACTIONS;
    case transaction_coordinator_fenced: return RD_KAFKA_RESP_ERR_TRANSACTION_COORDINATOR_FENCED;
    case transactional_id_authorization_failed: return RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    case security_disabled: return RD_KAFKA_RESP_ERR_SECURITY_DISABLED;
    case unsupported_sasl_mechanism: return RD_KAFKA_RESP_ERR_UNSUPPORTED_SASL_MECHANISM;
    case sasl_authentication_failed: return RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED;
    case unknown_producer_id: return RD_KAFKA_RESP_ERR_UNKNOWN_PRODUCER_ID;
    case non_empty_group: return RD_KAFKA_RESP_ERR_NON_EMPTY_GROUP;
    case group_id_not_found: return RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND;
    case topic_deletion_disabled: return RD_KAFKA_RESP_ERR_TOPIC_DELETION_DISABLED;
    case fenced_leader_epoch: return RD_KAFKA_RESP_ERR_FENCED_LEADER_EPOCH;
    case unknown_leader_epoch: return RD_KAFKA_RESP_ERR_UNKNOWN_LEADER_EPOCH;
    case member_id_required: return RD_KAFKA_RESP_ERR_MEMBER_ID_REQUIRED;
    case fenced_instance_id: return RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID;
    case invalid_record: return RD_KAFKA_RESP_ERR_INVALID_RECORD;
    case unstable_offset_commit: return RD_KAFKA_RESP_ERR_UNSTABLE_OFFSET_COMMIT;
    case producer_fenced: return RD_KAFKA_RESP_ERR_PRODUCER_FENCED;
    case unknown_topic_id: return RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_ID;
    case fenced_member_epoch: return RD_KAFKA_RESP_ERR_FENCED_MEMBER_EPOCH;
    case stale_member_epoch: return RD_KAFKA_RESP_ERR_STALE_MEMBER_EPOCH;
    case rebootstrap_required: return RD_KAFKA_RESP_ERR_REBOOTSTRAP_REQUIRED;
    // Not in librdkafka.
    case wrong_listener:
    case wrong_cluster:
    case authentication_failed:
    case unsupported_api:
    case no_response:
    case transactional_id_not_found:
    case transaction_abortable: break;
  }
  return std::nullopt;
}

TEST_CASE("an error code has the number that librdkafka gives it") {
  for (std::int16_t number = -1; number < RD_KAFKA_RESP_ERR_END_ALL; ++number)
    if (const auto theirs = in_librdkafka(codec::Code{number})) CHECK(static_cast<int>(*theirs) == number);
}

}  // namespace

}  // namespace librdkafka_test
