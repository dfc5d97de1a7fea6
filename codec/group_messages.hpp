#pragma once
#include "codec/schema.hpp"

// Responses of the group APIs, at least in the versions that mirrorpid requests.
namespace codec {

namespace offset_commit {  // 8

inline constexpr Field response_partition[] = {
    {"PartitionIndex", Type::int32},
    {"ErrorCode", Type::int16, {}, Role::error_code},
};
inline constexpr Field response_topic[] = {
    {"Name", Type::string, until(9)},
    {"TopicId", Type::uuid, since(10), Role::topic_id},
    {"Partitions", Type::structs, {}, Role::none, response_partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(3)},
    {"Topics", Type::structs, {}, Role::none, response_topic},
};
inline constexpr Message response{"OffsetCommitResponse", {2, 10}, 8, response_fields};

}  // namespace offset_commit

namespace offset_fetch {  // 9

inline constexpr Field response_partition[] = {
    {"PartitionIndex", Type::int32},
    {"CommittedOffset", Type::int64},
    {"CommittedLeaderEpoch", Type::int32, since(5), Role::leader_epoch},
    {"Metadata", Type::string},
    {"ErrorCode", Type::int16},
};
inline constexpr Field response_topic[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, response_partition},
};
inline constexpr Field response_group_partition[] = {
    {"PartitionIndex", Type::int32},
    {"CommittedOffset", Type::int64},
    {"CommittedLeaderEpoch", Type::int32, {}, Role::leader_epoch},
    {"Metadata", Type::string},
    {"ErrorCode", Type::int16},
};
inline constexpr Field response_group_topic[] = {
    {"Name", Type::string, until(9)},
    {"TopicId", Type::uuid, since(10), Role::topic_id},
    {"Partitions", Type::structs, {}, Role::none, response_group_partition},
};
inline constexpr Field response_group[] = {
    {"GroupId", Type::string},
    {"Topics", Type::structs, {}, Role::none, response_group_topic},
    {"ErrorCode", Type::int16},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(3)},
    {"Topics", Type::structs, until(7), Role::none, response_topic},
    {"ErrorCode", Type::int16, {2, 7}},
    {"Groups", Type::structs, since(8), Role::none, response_group},
};
inline constexpr Message response{"OffsetFetchResponse", {1, 10}, 6, response_fields};

}  // namespace offset_fetch

namespace describe_groups {  // 15
inline constexpr Field described_group_member_fields[] = {
    {"MemberId", Type::string},   {"GroupInstanceId", Type::string}, {"ClientId", Type::string},
    {"ClientHost", Type::string}, {"MemberMetadata", Type::bytes},   {"MemberAssignment", Type::bytes},
};
inline constexpr Field described_group_fields[] = {
    {"ErrorCode", Type::int16},
    {"GroupId", Type::string},
    {"GroupState", Type::string},
    {"ProtocolType", Type::string},
    {"ProtocolData", Type::string},
    {"Members", Type::structs, {}, Role::none, described_group_member_fields},
    {"AuthorizedOperations", Type::int32},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Groups", Type::structs, {}, Role::none, described_group_fields},
};
inline constexpr Message response{"DescribeGroupsResponse", {4, 5}, 5, response_fields};
}  // namespace describe_groups

namespace list_groups {  // 16
inline constexpr Field listed_group_fields[] = {
    {"GroupId", Type::string},
    {"ProtocolType", Type::string},
    {"GroupState", Type::string, since(4)},
    {"GroupType", Type::string, since(5)},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"Groups", Type::structs, {}, Role::none, listed_group_fields},
};
inline constexpr Message response{"ListGroupsResponse", {2, 5}, 3, response_fields};
}  // namespace list_groups

namespace consumer_group_describe {  // 69

inline constexpr Field response_topic_partitions[] = {
    {"TopicId", Type::uuid, {}, Role::topic_id},
    {"TopicName", Type::string},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_assignment[] = {
    {"TopicPartitions", Type::structs, {}, Role::none, response_topic_partitions},
};
inline constexpr Field response_member[] = {
    {"MemberId", Type::string},
    {"InstanceId", Type::string},
    {"RackId", Type::string},
    {"MemberEpoch", Type::int32},
    {"ClientId", Type::string},
    {"ClientHost", Type::string},
    {"SubscribedTopicNames", Type::scalars, {}, Role::none, string_element},
    {"SubscribedTopicRegex", Type::string},
    {"Assignment", Type::structure, {}, Role::none, response_assignment},
    {"TargetAssignment", Type::structure, {}, Role::none, response_assignment},
    {"MemberType", Type::int8, since(1)},
};
inline constexpr Field response_group[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"GroupId", Type::string},
    {"GroupState", Type::string},
    {"GroupEpoch", Type::int32},
    {"AssignmentEpoch", Type::int32},
    {"AssignorName", Type::string},
    {"Members", Type::structs, {}, Role::none, response_member},
    {"AuthorizedOperations", Type::int32},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Groups", Type::structs, {}, Role::none, response_group},
};
inline constexpr Message response{"ConsumerGroupDescribeResponse", {0, 1}, 0, response_fields};

}  // namespace consumer_group_describe

namespace streams_group_describe {  // 89

inline constexpr Field response_key_value[] = {
    {"Key", Type::string},
    {"Value", Type::string},
};
inline constexpr Field response_topic_info[] = {
    {"Name", Type::string},
    {"Partitions", Type::int32},
    {"ReplicationFactor", Type::int16},
    {"TopicConfigs", Type::structs, {}, Role::none, response_key_value},
};
inline constexpr Field response_subtopology[] = {
    {"SubtopologyId", Type::string},
    {"SourceTopics", Type::scalars, {}, Role::none, string_element},
    {"RepartitionSinkTopics", Type::scalars, {}, Role::none, string_element},
    {"StateChangelogTopics", Type::structs, {}, Role::none, response_topic_info},
    {"RepartitionSourceTopics", Type::structs, {}, Role::none, response_topic_info},
};
inline constexpr Field response_topology[] = {
    {"Epoch", Type::int32},
    {"Subtopologies", Type::structs, {}, Role::none, response_subtopology},
};
inline constexpr Field response_endpoint[] = {
    {"Host", Type::string},
    {"Port", Type::uint16},
};
inline constexpr Field response_task_offset[] = {
    {"SubtopologyId", Type::string},
    {"Partition", Type::int32},
    {"Offset", Type::int64},
};
inline constexpr Field response_task_ids[] = {
    {"SubtopologyId", Type::string},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field response_assignment[] = {
    {"ActiveTasks", Type::structs, {}, Role::none, response_task_ids},
    {"StandbyTasks", Type::structs, {}, Role::none, response_task_ids},
    {"WarmupTasks", Type::structs, {}, Role::none, response_task_ids},
};
inline constexpr Field response_member[] = {
    {"MemberId", Type::string},
    {"MemberEpoch", Type::int32},
    {"InstanceId", Type::string},
    {"RackId", Type::string},
    {"ClientId", Type::string},
    {"ClientHost", Type::string},
    {"TopologyEpoch", Type::int32},
    {"ProcessId", Type::string},
    {"UserEndpoint", Type::nullable_structure, {}, Role::none, response_endpoint},
    {"ClientTags", Type::structs, {}, Role::none, response_key_value},
    {"TaskOffsets", Type::structs, {}, Role::none, response_task_offset},
    {"TaskEndOffsets", Type::structs, {}, Role::none, response_task_offset},
    {"Assignment", Type::structure, {}, Role::none, response_assignment},
    {"TargetAssignment", Type::structure, {}, Role::none, response_assignment},
    {"IsClassic", Type::int8},
};
inline constexpr Field response_topology_description_node[] = {
    {"Name", Type::string},
    {"NodeType", Type::int8},
    {"SourceTopics", Type::scalars, {}, Role::none, string_element},
    {"SinkTopic", Type::string},
    {"Stores", Type::scalars, {}, Role::none, string_element},
    {"Successors", Type::scalars, {}, Role::none, string_element},
};
inline constexpr Field response_topology_description_subtopology[] = {
    {"SubtopologyId", Type::string},
    {"Nodes", Type::structs, {}, Role::none, response_topology_description_node},
};
inline constexpr Field response_topology_description_global_store[] = {
    {"Source", Type::structure, {}, Role::none, response_topology_description_node},
    {"Processor", Type::structure, {}, Role::none, response_topology_description_node},
};
inline constexpr Field response_topology_description[] = {
    {"Subtopologies", Type::structs, {}, Role::none, response_topology_description_subtopology},
    {"GlobalStores", Type::structs, {}, Role::none, response_topology_description_global_store},
};
inline constexpr Field response_group[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"GroupId", Type::string},
    {"GroupState", Type::string},
    {"GroupEpoch", Type::int32},
    {"AssignmentEpoch", Type::int32},
    {"Topology", Type::nullable_structure, {}, Role::none, response_topology},
    {"Members", Type::structs, {}, Role::none, response_member},
    {"AuthorizedOperations", Type::int32},
    {"TopologyDescription", Type::nullable_structure, since(1), Role::none, response_topology_description},
    {"TopologyDescriptionStatus", Type::int8, since(1)},
    {"AssignorName", Type::string, since(1)},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Groups", Type::structs, {}, Role::none, response_group},
};
inline constexpr Message response{"StreamsGroupDescribeResponse", {0, 1}, 0, response_fields};

}  // namespace streams_group_describe

namespace describe_share_group_offsets {  // 90
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32}, {"StartOffset", Type::int64},   {"LeaderEpoch", Type::int32},
    {"ErrorCode", Type::int16},      {"ErrorMessage", Type::string},
};
inline constexpr Field topic_fields[] = {
    {"TopicName", Type::string},
    {"TopicId", Type::uuid},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field group_fields[] = {
    {"GroupId", Type::string},
    {"Topics", Type::structs, {}, Role::none, topic_fields},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Groups", Type::structs, {}, Role::none, group_fields},
};
inline constexpr Message response{"DescribeShareGroupOffsetsResponse", {0, 0}, 0, response_fields};
}  // namespace describe_share_group_offsets

namespace alter_share_group_offsets {  // 91
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
};
inline constexpr Field topic_fields[] = {
    {"TopicName", Type::string},
    {"TopicId", Type::uuid},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Responses", Type::structs, {}, Role::none, topic_fields},
};
inline constexpr Message response{"AlterShareGroupOffsetsResponse", {0, 0}, 0, response_fields};
}  // namespace alter_share_group_offsets

}  // namespace codec
