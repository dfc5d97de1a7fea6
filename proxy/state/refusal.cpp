#include "proxy/state/refusal.hpp"

#include "proxy/kafka/clusters/login.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"

namespace proxy {
namespace {

// As the brokers' tools call it.
std::string_view acl_for(StateOperation operation) {
  switch (operation) {
    case StateOperation::describe: return "Describe";
    case StateOperation::create: return "Create";
    case StateOperation::describe_configs: return "DescribeConfigs";
    case StateOperation::read: return "Read";
    case StateOperation::write: return "Write";
  }
  return "";
}

}  // namespace

std::optional<Failure> refusal_of(StateOperation operation, rd_kafka_resp_err_t error, const std::string& topic) {
  const auto words = rd_kafka_err2str(error);
  switch (error) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED: {
      auto refused = failure(
          "the destination does not allow {} on the state topic '{}' ({}): the principal of `destination.client` "
          "needs the ACLs Describe, DescribeConfigs, Read and Write on it",
          acl_for(operation), topic, words);
      if (operation == StateOperation::create || operation == StateOperation::describe)
        refused.reason += ", and Create unless the topic is there already";
      return refused;
    }
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      if (operation == StateOperation::write)  // of an idempotent producer
        return failure(
            "the destination does not allow Write on the state topic '{}' ({}): the principal of "
            "`destination.client` needs the ACLs Describe, DescribeConfigs, Read and Write on it, and at brokers "
            "before 2.8 IdempotentWrite on the cluster",
            topic, words);
      return failure(
          "the destination does not allow {} on the cluster ({}): give the principal of `destination.client` the "
          "ACL Create on the topic '{}', or create the topic with cleanup.policy=compact",
          acl_for(operation), words, topic);
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
      return failure(
          "the destination does not take '{}' for a topic of ours ({}): the name is a broker's own or not a valid "
          "one; choose another with `state.topic`",
          topic, words);
    default: return {};
  }
}

std::optional<Failure> login_refusal_of(rd_kafka_resp_err_t error, const std::string& text) {
  if (error == RD_KAFKA_RESP_ERR__SSL)
    return failure(
        "no TLS connection to the destination ({}): check `destination.tls`, and security.protocol and ssl.* in "
        "`destination.client`",
        text);
  if (error != RD_KAFKA_RESP_ERR__AUTHENTICATION || is_login_rate_limit(text)) return {};
  return failure("the destination refuses the login ({}): check sasl.* in `destination.client`", text);
}

}  // namespace proxy
