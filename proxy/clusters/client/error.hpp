#pragma once
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include "proxy/base/failure_cause.hpp"

namespace proxy::kafka {

// The error codes that the mirror tells apart. Brokers may send any other.
enum class Code : std::int16_t {
  wrong_listener = -6,         // raised by the client: the address is not the proxy's listener for the source
  wrong_cluster = -5,          // raised by the client: the broker belongs to another cluster
  authentication_failed = -4,  // raised by the client: the broker refused the credentials, or TLS verification failed
  unsupported_api = -3,        // raised by the client: the broker lacks the API or the version
  no_response = -2,            // raised by the client: the request may or may not have taken effect
  unknown_server_error = -1,
  none = 0,
  offset_out_of_range = 1,
  corrupt_message = 2,
  unknown_topic_or_partition = 3,
  leader_not_available = 5,
  not_leader_or_follower = 6,
  message_too_large = 10,
  offset_metadata_too_large = 12,
  invalid_topic = 17,
  record_list_too_large = 18,
  not_enough_replicas = 19,
  inconsistent_group_protocol = 23,
  unknown_member_id = 25,
  invalid_session_timeout = 26,
  topic_authorization_failed = 29,
  group_authorization_failed = 30,
  cluster_authorization_failed = 31,
  invalid_timestamp = 32,
  unsupported_version = 35,
  topic_already_exists = 36,
  invalid_partitions = 37,
  invalid_replication_factor = 38,
  invalid_replica_assignment = 39,
  invalid_config = 40,
  invalid_request = 42,
  unsupported_for_message_format = 43,
  policy_violation = 44,
  out_of_order_sequence_number = 45,
  duplicate_sequence_number = 46,
  invalid_producer_epoch = 47,
  invalid_txn_state = 48,
  invalid_producer_id_mapping = 49,
  invalid_transaction_timeout = 50,
  transaction_coordinator_fenced = 52,
  transactional_id_authorization_failed = 53,
  security_disabled = 54,
  unknown_producer_id = 59,
  non_empty_group = 68,
  group_id_not_found = 69,
  topic_deletion_disabled = 73,
  invalid_record = 87,
  unstable_offset_commit = 88,
  unknown_topic_id = 100,
  transactional_id_not_found = 105,
};

// A failed request. Once it leaves the Client, its message names the API, the cluster and any missing ACL.
class Error : public std::runtime_error {
 public:
  Error(Code code, const std::string& message, FailureCause cause = FailureCause::other)
      : std::runtime_error(message), code_(code), cause_(cause) {}

  Code code() const { return code_; }
  // Why the connection failed, if it did.
  FailureCause cause() const { return cause_; }
  bool is_authorization_failure() const;
  // Whether the same request may succeed without anybody changing a setting or a permission.
  bool is_retriable() const;
  // Whether the broker does not do such a thing, at all or for this topic.
  bool is_unsupported() const;

 private:
  Code code_;
  FailureCause cause_;
};

// The error that a broker's code and optional message stand for.
Error broker_error(Code code, std::string_view message = {});

Error wrong_cluster(const std::string& address, const std::string& actual_id, const std::string& expected_id);

// For a write whose guard no longer holds.
Error not_sent();

}  // namespace proxy::kafka
