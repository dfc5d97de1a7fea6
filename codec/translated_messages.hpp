#pragma once

#include "codec/schema.hpp"

// The messages that only a listener with `switch` reads: they carry leader epochs, topic ids or a group's heartbeats.
namespace codec {

namespace fetch {  // 1

inline constexpr Field request_partition[] = {
    {"Partition", Type::int32},
    {"CurrentLeaderEpoch", Type::int32, since(9), Role::current_leader_epoch},
    {"FetchOffset", Type::int64},
    {"LastFetchedEpoch", Type::int32, since(12), Role::leader_epoch},
    {"LogStartOffset", Type::int64, since(5)},
    {"PartitionMaxBytes", Type::int32},
    {"ReplicaDirectoryId", Type::uuid, since(17), Role::none, {}, 0},
    {"HighWatermark", Type::int64, since(18), Role::none, {}, 1},
};
inline constexpr Field request_topic[] = {
    {"Topic", Type::string, until(12)},
    {"TopicId", Type::uuid, since(13), Role::topic_id},
    {"Partitions", Type::structs, {}, Role::none, request_partition},
};
inline constexpr Field request_forgotten_topic[] = {
    {"Topic", Type::string, until(12)},
    {"TopicId", Type::uuid, since(13), Role::topic_id},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field request_replica_state[] = {
    {"ReplicaId", Type::int32},
    {"ReplicaEpoch", Type::int64},
};
inline constexpr Field request_fields[] = {
    {"ReplicaId", Type::int32, until(14)},
    {"MaxWaitMs", Type::int32},
    {"MinBytes", Type::int32},
    {"MaxBytes", Type::int32},
    {"IsolationLevel", Type::int8},
    {"SessionId", Type::int32, since(7)},
    {"SessionEpoch", Type::int32, since(7)},
    {"Topics", Type::structs, {}, Role::none, request_topic},
    {"ForgottenTopicsData", Type::structs, since(7), Role::none, request_forgotten_topic},
    {"RackId", Type::string, since(11)},
    {"ClusterId", Type::string, since(12), Role::none, {}, 0},
    {"ReplicaState", Type::structure, since(15), Role::none, request_replica_state, 1},
};
inline constexpr Message request{"FetchRequest", {4, 18}, 12, request_fields};

}  // namespace fetch

namespace list_offsets {  // 2

inline constexpr Field request_partition[] = {
    {"PartitionIndex", Type::int32},
    {"CurrentLeaderEpoch", Type::int32, since(4), Role::current_leader_epoch},
    {"Timestamp", Type::int64},
};
inline constexpr Field request_topic[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, request_partition},
};
inline constexpr Field request_fields[] = {
    {"ReplicaId", Type::int32},
    {"IsolationLevel", Type::int8, since(2)},
    {"Topics", Type::structs, {}, Role::none, request_topic},
    {"TimeoutMs", Type::int32, since(10)},
};
inline constexpr Message request{"ListOffsetsRequest", {1, 11}, 6, request_fields};

}  // namespace list_offsets

namespace metadata {  // 3

inline constexpr Field request_topic[] = {
    {"TopicId", Type::uuid, since(10), Role::topic_id},
    {"Name", Type::string},
};
inline constexpr Field request_fields[] = {
    {"Topics", Type::structs, {}, Role::none, request_topic},
    {"AllowAutoTopicCreation", Type::int8, since(4)},
    {"IncludeClusterAuthorizedOperations", Type::int8, {8, 10}},
    {"IncludeTopicAuthorizedOperations", Type::int8, since(8)},
};
inline constexpr Message request{"MetadataRequest", {0, 13}, 9, request_fields};

}  // namespace metadata

namespace offset_commit {  // 8

inline constexpr Field request_partition[] = {
    {"PartitionIndex", Type::int32},
    {"CommittedOffset", Type::int64},
    {"CommittedLeaderEpoch", Type::int32, since(6), Role::leader_epoch},
    {"CommittedMetadata", Type::string},
};
inline constexpr Field request_topic[] = {
    {"Name", Type::string, until(9)},
    {"TopicId", Type::uuid, since(10), Role::topic_id},
    {"Partitions", Type::structs, {}, Role::none, request_partition},
};
inline constexpr Field request_fields[] = {
    {"GroupId", Type::string},
    {"GenerationIdOrMemberEpoch", Type::int32},
    {"MemberId", Type::string},
    {"GroupInstanceId", Type::string, since(7)},
    {"RetentionTimeMs", Type::int64, until(4)},
    {"Topics", Type::structs, {}, Role::none, request_topic},
};
inline constexpr Message request{"OffsetCommitRequest", {2, 10}, 8, request_fields};

}  // namespace offset_commit

namespace offset_fetch {  // 9

inline constexpr Field request_topic[] = {
    {"Name", Type::string},
    {"PartitionIndexes", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field request_group_topic[] = {
    {"Name", Type::string, until(9)},
    {"TopicId", Type::uuid, since(10), Role::topic_id},
    {"PartitionIndexes", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field request_group[] = {
    {"GroupId", Type::string},
    {"MemberId", Type::string, since(9)},
    {"MemberEpoch", Type::int32, since(9)},
    {"Topics", Type::structs, {}, Role::none, request_group_topic},
};
inline constexpr Field request_fields[] = {
    {"GroupId", Type::string, until(7)},
    {"Topics", Type::structs, until(7), Role::none, request_topic},
    {"Groups", Type::structs, since(8), Role::none, request_group},
    {"RequireStable", Type::int8, since(7)},
};
inline constexpr Message request{"OffsetFetchRequest", {1, 10}, 6, request_fields};

}  // namespace offset_fetch

namespace delete_topics {  // 20

inline constexpr Field response_topic[] = {
    {"Name", Type::string},
    {"TopicId", Type::uuid, since(6), Role::topic_id},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string, since(5)},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Responses", Type::structs, {}, Role::none, response_topic},
};
inline constexpr Message response{"DeleteTopicsResponse", {1, 6}, 4, response_fields};

}  // namespace delete_topics

namespace offset_for_leader_epoch {  // 23

inline constexpr Field request_partition[] = {
    {"Partition", Type::int32, {}, Role::partition},
    {"CurrentLeaderEpoch", Type::int32, {}, Role::current_leader_epoch},
    {"LeaderEpoch", Type::int32, {}, Role::leader_epoch},
};
inline constexpr Field request_topic[] = {
    {"Topic", Type::string, {}, Role::topic_name},
    {"Partitions", Type::structs, {}, Role::none, request_partition},
};
inline constexpr Field request_fields[] = {
    {"ReplicaId", Type::int32, since(3)},
    {"Topics", Type::structs, {}, Role::none, request_topic},
};
inline constexpr Message request{"OffsetForLeaderEpochRequest", {2, 4}, 4, request_fields};

}  // namespace offset_for_leader_epoch

namespace txn_offset_commit {  // 28

inline constexpr Field response_partition[] = {
    {"PartitionIndex", Type::int32},
    {"ErrorCode", Type::int16, {}, Role::error_code},
};
inline constexpr Field response_topic[] = {
    {"Name", Type::string, until(5)},
    {"TopicId", Type::uuid, since(6), Role::topic_id},
    {"Partitions", Type::structs, {}, Role::none, response_partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, {}, Role::none, response_topic},
};
inline constexpr Message response{"TxnOffsetCommitResponse", {0, 6}, 3, response_fields};

}  // namespace txn_offset_commit

namespace consumer_group_heartbeat {  // 68

inline constexpr Field request_topic_partitions[] = {
    {"TopicId", Type::uuid, {}, Role::topic_id},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field request_fields[] = {
    {"GroupId", Type::string},
    {"MemberId", Type::string},
    {"MemberEpoch", Type::int32},
    {"InstanceId", Type::string},
    {"RackId", Type::string},
    {"RebalanceTimeoutMs", Type::int32},
    {"SubscribedTopicNames", Type::scalars, {}, Role::none, string_element},
    {"SubscribedTopicRegex", Type::string, since(1)},
    {"ServerAssignor", Type::string},
    {"TopicPartitions", Type::structs, {}, Role::none, request_topic_partitions},
};
inline constexpr Message request{"ConsumerGroupHeartbeatRequest", {0, 1}, 0, request_fields};

inline constexpr Field response_topic_partitions[] = {
    {"TopicId", Type::uuid, {}, Role::topic_id},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_assignment[] = {
    {"TopicPartitions", Type::structs, {}, Role::none, response_topic_partitions},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16, {}, Role::error_code},
    {"ErrorMessage", Type::string},
    {"MemberId", Type::string},
    {"MemberEpoch", Type::int32},
    {"HeartbeatIntervalMs", Type::int32, {}, Role::heartbeat_interval},
    {"Assignment", Type::nullable_structure, {}, Role::none, response_assignment},
};
inline constexpr Message response{"ConsumerGroupHeartbeatResponse", {0, 1}, 0, response_fields};

}  // namespace consumer_group_heartbeat

namespace describe_topic_partitions {  // 75

inline constexpr Field response_partition[] = {
    {"ErrorCode", Type::int16},
    {"PartitionIndex", Type::int32},
    {"LeaderId", Type::int32},
    {"LeaderEpoch", Type::int32, {}, Role::leader_epoch},
    {"ReplicaNodes", Type::scalars, {}, Role::none, int32_element},
    {"IsrNodes", Type::scalars, {}, Role::none, int32_element},
    {"EligibleLeaderReplicas", Type::scalars, {}, Role::none, int32_element},
    {"LastKnownElr", Type::scalars, {}, Role::none, int32_element},
    {"OfflineReplicas", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_topic[] = {
    {"ErrorCode", Type::int16},
    {"Name", Type::string},
    {"TopicId", Type::uuid, {}, Role::topic_id},
    {"IsInternal", Type::int8},
    {"Partitions", Type::structs, {}, Role::none, response_partition},
    {"TopicAuthorizedOperations", Type::int32},
};
inline constexpr Field response_cursor[] = {
    {"TopicName", Type::string},
    {"PartitionIndex", Type::int32},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, {}, Role::none, response_topic},
    {"NextCursor", Type::nullable_structure, {}, Role::none, response_cursor},
};
inline constexpr Message response{"DescribeTopicPartitionsResponse", {0, 0}, 0, response_fields};

}  // namespace describe_topic_partitions

namespace streams_group_heartbeat {  // 88

inline constexpr Field response_status[] = {
    {"StatusCode", Type::int8},
    {"StatusDetail", Type::string},
};
inline constexpr Field response_task_ids[] = {
    {"SubtopologyId", Type::string},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_endpoint[] = {
    {"Host", Type::string},
    {"Port", Type::uint16},
};
inline constexpr Field response_topic_partition[] = {
    {"Topic", Type::string},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_endpoint_to_partitions[] = {
    {"UserEndpoint", Type::structure, {}, Role::none, response_endpoint},
    {"ActivePartitions", Type::structs, {}, Role::none, response_topic_partition},
    {"StandbyPartitions", Type::structs, {}, Role::none, response_topic_partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16, {}, Role::error_code},
    {"ErrorMessage", Type::string},
    {"MemberId", Type::string},
    {"MemberEpoch", Type::int32},
    {"HeartbeatIntervalMs", Type::int32, {}, Role::heartbeat_interval},
    {"AcceptableRecoveryLagLegacy", Type::int32, until(0)},
    {"TaskOffsetIntervalMs", Type::int32},
    {"AcceptableRecoveryLag", Type::int64, since(1)},
    {"Status", Type::structs, {}, Role::none, response_status},
    {"ActiveTasks", Type::structs, {}, Role::none, response_task_ids},
    {"StandbyTasks", Type::structs, {}, Role::none, response_task_ids},
    {"WarmupTasks", Type::structs, {}, Role::none, response_task_ids},
    {"TopologyDescriptionRequired", Type::int8, since(1)},
    {"EndpointInformationEpoch", Type::int32},
    {"PartitionsByUserEndpoint", Type::structs, {}, Role::none, response_endpoint_to_partitions},
};
inline constexpr Message response{"StreamsGroupHeartbeatResponse", {0, 1}, 0, response_fields};

}  // namespace streams_group_heartbeat

}  // namespace codec
