#pragma once
#include "codec/schema.hpp"

// Tables of answers to what mirrorpid asks brokers for itself.
namespace codec {

namespace list_offsets {  // 2
inline constexpr Field partition[] = {
    {"PartitionIndex", Type::int32, {}, Role::partition},
    {"ErrorCode", Type::int16},
    {"Timestamp", Type::int64},
    {"Offset", Type::int64, {}, Role::high_watermark},
    {"LeaderEpoch", Type::int32, since(4), Role::leader_epoch},
};
inline constexpr Field topic[] = {
    {"Name", Type::string, {}, Role::topic_name},
    {"Partitions", Type::structs, {}, Role::none, partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(2)},
    {"Topics", Type::structs, {}, Role::none, topic},
};
inline constexpr Message response{"ListOffsetsResponse", {1, 11}, 6, response_fields};
}  // namespace list_offsets

namespace delete_records {  // 21
inline constexpr Field deleted_partition[] = {
    {"PartitionIndex", Type::int32},
    {"LowWatermark", Type::int64},
    {"ErrorCode", Type::int16},
};
inline constexpr Field deleted_topic[] = {
    {"Name", Type::string},
    {"Partitions", Type::structs, {}, Role::none, deleted_partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Topics", Type::structs, {}, Role::none, deleted_topic},
};
inline constexpr Message response{"DeleteRecordsResponse", {0, 2}, 2, response_fields};
}  // namespace delete_records

namespace offset_for_leader_epoch {  // 23
inline constexpr Field partition[] = {
    {"ErrorCode", Type::int16, {}, Role::error_code},
    {"Partition", Type::int32, {}, Role::partition},
    {"LeaderEpoch", Type::int32, since(1), Role::leader_epoch},
    {"EndOffset", Type::int64, {}, Role::end_offset},
};
inline constexpr Field topic[] = {
    {"Topic", Type::string, {}, Role::topic_name},
    {"Partitions", Type::structs, {}, Role::none, partition},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(2)},
    {"Topics", Type::structs, {}, Role::none, topic},
};
inline constexpr Message response{"OffsetForLeaderEpochResponse", {2, 4}, 4, response_fields};
}  // namespace offset_for_leader_epoch

namespace sasl_authenticate {  // 36
inline constexpr Field response_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"AuthBytes", Type::bytes},
    {"SessionLifetimeMs", Type::int64, since(1)},
};
inline constexpr Message response{"SaslAuthenticateResponse", {0, 2}, 2, response_fields};
}  // namespace sasl_authenticate

inline constexpr const Message* client_messages[] = {&list_offsets::response, &delete_records::response,
                                                     &offset_for_leader_epoch::response, &sasl_authenticate::response};

}  // namespace codec
