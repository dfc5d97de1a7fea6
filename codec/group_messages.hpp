#pragma once
#include "codec/schema.hpp"

// Responses of the group APIs, in the versions that the mirror requests.
namespace codec {

namespace offset_commit {  // 8
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32},
    {"ErrorCode", Type::int16},
};
inline constexpr Field topic_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, {}, Role::none, topic_fields},
};
inline constexpr Message response{"OffsetCommitResponse", 8, {7, 9}, 8, response_fields};
}  // namespace offset_commit

namespace offset_fetch {  // 9
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32}, {"CommittedOffset", Type::int64}, {"CommittedLeaderEpoch", Type::int32},
    {"Metadata", Type::string},      {"ErrorCode", Type::int16},
};
inline constexpr Field topic_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field partitions_fields[] = {
    {"PartitionIndex", Type::int32}, {"CommittedOffset", Type::int64}, {"CommittedLeaderEpoch", Type::int32},
    {"Metadata", Type::string},      {"ErrorCode", Type::int16},
};
inline constexpr Field topics_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partitions_fields},
};
inline constexpr Field group_fields[] = {
    {"GroupId", Type::string},
    {"Topics", Type::structs, {}, Role::none, topics_fields},
    {"ErrorCode", Type::int16},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, until(7), Role::none, topic_fields},
    {"ErrorCode", Type::int16, until(7)},
    {"Groups", Type::structs, since(8), Role::none, group_fields},
};
inline constexpr Message response{"OffsetFetchResponse", 9, {5, 8}, 6, response_fields};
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
inline constexpr Message response{"DescribeGroupsResponse", 15, {4, 5}, 5, response_fields};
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
inline constexpr Message response{"ListGroupsResponse", 16, {2, 5}, 3, response_fields};
}  // namespace list_groups

namespace consumer_group_describe {  // 69
inline constexpr Field string_element[] = {{"Value", Type::string}};
inline constexpr Field int32_element[] = {{"Value", Type::int32}};
inline constexpr Field topic_partitions_fields[] = {
    {"TopicId", Type::uuid},
    {"TopicName", Type::string},
    {"Partitions", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field assignment_fields[] = {
    {"TopicPartitions", Type::structs, {}, Role::none, topic_partitions_fields},
};
inline constexpr Field member_fields[] = {
    {"MemberId", Type::string},
    {"InstanceId", Type::string},
    {"RackId", Type::string},
    {"MemberEpoch", Type::int32},
    {"ClientId", Type::string},
    {"ClientHost", Type::string},
    {"SubscribedTopicNames", Type::scalars, {}, Role::none, string_element},
    {"SubscribedTopicRegex", Type::string},
    {"Assignment", Type::structure, {}, Role::none, assignment_fields},
    {"TargetAssignment", Type::structure, {}, Role::none, assignment_fields},
};
inline constexpr Field described_group_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"GroupId", Type::string},
    {"GroupState", Type::string},
    {"GroupEpoch", Type::int32},
    {"AssignmentEpoch", Type::int32},
    {"AssignorName", Type::string},
    {"Members", Type::structs, {}, Role::none, member_fields},
    {"AuthorizedOperations", Type::int32},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Groups", Type::structs, {}, Role::none, described_group_fields},
};
inline constexpr Message response{"ConsumerGroupDescribeResponse", 69, {0, 0}, 0, response_fields};
}  // namespace consumer_group_describe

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
inline constexpr Message response{"DescribeShareGroupOffsetsResponse", 90, {0, 0}, 0, response_fields};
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
inline constexpr Message response{"AlterShareGroupOffsetsResponse", 91, {0, 0}, 0, response_fields};
}  // namespace alter_share_group_offsets

}  // namespace codec
