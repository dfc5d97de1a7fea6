#pragma once
#include "codec/schema.hpp"

// Responses of the topic administration APIs, in the versions that the mirror requests.
namespace codec {

namespace create_topics {  // 19
inline constexpr Field creatable_topic_configs_fields[] = {
    {"Name", Type::string},       {"Value", Type::string},     {"ReadOnly", Type::int8},
    {"ConfigSource", Type::int8}, {"IsSensitive", Type::int8},
};
inline constexpr Field creatable_topic_result_fields[] = {
    {"Name", Type::string},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"NumPartitions", Type::int32, since(5)},
    {"ReplicationFactor", Type::int16, since(5)},
    {"Configs", Type::structs, since(5), Role::none, creatable_topic_configs_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, {}, Role::none, creatable_topic_result_fields},
};
inline constexpr Message response{"CreateTopicsResponse", {4, 5}, 5, response_fields};
}  // namespace create_topics

namespace delete_topics {  // 20
inline constexpr Field deletable_topic_result_fields[] = {
    {"Name", Type::string},
    {"TopicId", Type::uuid, since(6)},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string, since(5)},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Responses", Type::structs, {}, Role::none, deletable_topic_result_fields},
};
inline constexpr Message response{"DeleteTopicsResponse", {1, 6}, 4, response_fields};
}  // namespace delete_topics

namespace describe_configs {  // 32
inline constexpr Field synonym_fields[] = {
    {"Name", Type::string},
    {"Value", Type::string},
    {"Source", Type::int8},
};
inline constexpr Field resource_result_fields[] = {
    {"Name", Type::string},
    {"Value", Type::string},
    {"ReadOnly", Type::int8},
    {"ConfigSource", Type::int8},
    {"IsSensitive", Type::int8},
    {"Synonyms", Type::structs, {}, Role::none, synonym_fields},
    {"ConfigType", Type::int8, since(3)},
    {"Documentation", Type::string, since(3)},
};
inline constexpr Field result_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"ResourceType", Type::int8},
    {"ResourceName", Type::string},
    {"Configs", Type::structs, {}, Role::none, resource_result_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Results", Type::structs, {}, Role::none, result_fields},
};
inline constexpr Message response{"DescribeConfigsResponse", {1, 4}, 4, response_fields};
}  // namespace describe_configs

namespace describe_log_dirs {  // 35
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32},
    {"PartitionSize", Type::int64},
    {"OffsetLag", Type::int64},
    {"IsFutureKey", Type::int8},
};
inline constexpr Field topic_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field result_fields[] = {
    {"ErrorCode", Type::int16},
    {"LogDir", Type::string},
    {"Topics", Type::structs, {}, Role::none, topic_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"Results", Type::structs, {}, Role::none, result_fields},
};
inline constexpr Message response{"DescribeLogDirsResponse", {3, 3}, 2, response_fields};
}  // namespace describe_log_dirs

namespace create_partitions {  // 37
inline constexpr Field topic_result_fields[] = {
    {"Name", Type::string},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Results", Type::structs, {}, Role::none, topic_result_fields},
};
inline constexpr Message response{"CreatePartitionsResponse", {1, 2}, 2, response_fields};
}  // namespace create_partitions

namespace incremental_alter_configs {  // 44
inline constexpr Field alter_configs_resource_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"ResourceType", Type::int8},
    {"ResourceName", Type::string},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Responses", Type::structs, {}, Role::none, alter_configs_resource_fields},
};
inline constexpr Message response{"IncrementalAlterConfigsResponse", {0, 1}, 1, response_fields};
}  // namespace incremental_alter_configs

namespace alter_partition_reassignments {  // 45
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
};
inline constexpr Field topic_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Responses", Type::structs, {}, Role::none, topic_fields},
};
inline constexpr Message response{"AlterPartitionReassignmentsResponse", {0, 0}, 0, response_fields};
}  // namespace alter_partition_reassignments

namespace list_partition_reassignments {  // 46
inline constexpr Field partition_fields[] = {
    {"PartitionIndex", Type::int32},
    {"Replicas", Type::scalars, {}, Role::none, int32_element},
    {"AddingReplicas", Type::scalars, {}, Role::none, int32_element},
    {"RemovingReplicas", Type::scalars, {}, Role::none, int32_element},
};
inline constexpr Field topic_fields[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, partition_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Topics", Type::structs, {}, Role::none, topic_fields},
};
inline constexpr Message response{"ListPartitionReassignmentsResponse", {0, 0}, 0, response_fields};
}  // namespace list_partition_reassignments

}  // namespace codec
