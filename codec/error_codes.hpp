#pragma once
#include <cstdint>

namespace codec {

// The error codes that mirrorpid and its tests tell apart. Brokers may send any other.
enum class Code : std::int16_t {
  // Raised by mirrorpid's own client, and never on the wire.
  wrong_listener = -6,         // the address is not the proxy's listener for the source
  wrong_cluster = -5,          // the broker belongs to another cluster
  authentication_failed = -4,  // the broker refused the credentials, or TLS verification failed
  unsupported_api = -3,        // the broker lacks the API or the version
  no_response = -2,            // the request may or may not have taken effect

  // Kafka's.
  unknown_server_error = -1,
  none = 0,
  offset_out_of_range = 1,
  corrupt_message = 2,
  unknown_topic_or_partition = 3,
  leader_not_available = 5,
  not_leader_or_follower = 6,
  request_timed_out = 7,
  message_too_large = 10,
  offset_metadata_too_large = 12,
  coordinator_load_in_progress = 14,
  coordinator_not_available = 15,
  not_coordinator = 16,
  invalid_topic = 17,
  record_list_too_large = 18,
  not_enough_replicas = 19,
  invalid_required_acks = 21,
  illegal_generation = 22,
  inconsistent_group_protocol = 23,
  unknown_member_id = 25,
  invalid_session_timeout = 26,
  rebalance_in_progress = 27,
  topic_authorization_failed = 29,
  group_authorization_failed = 30,
  cluster_authorization_failed = 31,
  invalid_timestamp = 32,
  unsupported_sasl_mechanism = 33,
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
  concurrent_transactions = 51,
  transaction_coordinator_fenced = 52,
  transactional_id_authorization_failed = 53,
  security_disabled = 54,
  sasl_authentication_failed = 58,
  unknown_producer_id = 59,
  non_empty_group = 68,
  group_id_not_found = 69,
  topic_deletion_disabled = 73,
  fenced_leader_epoch = 74,
  unknown_leader_epoch = 75,
  unsupported_compression_type = 76,
  member_id_required = 79,
  fenced_instance_id = 82,
  invalid_record = 87,
  unstable_offset_commit = 88,
  producer_fenced = 90,
  unknown_topic_id = 100,
  transactional_id_not_found = 105,
  fenced_member_epoch = 110,
  stale_member_epoch = 113,
  transaction_abortable = 120,
  rebootstrap_required = 129,  // KIP-1242: the broker is another one than was meant
};

// The code as a message has it. `Code{number}` is the way back.
constexpr std::int16_t to_wire(Code code) {
  return static_cast<std::int16_t>(code);
}

}  // namespace codec
