#pragma once
#include "codec/schema.hpp"

// The responses of the classic group protocol.
namespace codec {

namespace join_group {  // 11

inline constexpr Field response_member[] = {
    {"MemberId", Type::string},
    {"GroupInstanceId", Type::string, since(5)},
    {"Metadata", Type::bytes},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(2)},
    {"ErrorCode", Type::int16, {}, Role::error_code},
    {"GenerationId", Type::int32},
    {"ProtocolType", Type::string, since(7)},
    {"ProtocolName", Type::string},
    {"Leader", Type::string},
    {"SkipAssignment", Type::int8, since(9)},
    {"MemberId", Type::string},
    {"Members", Type::structs, {}, Role::none, response_member},
};
inline constexpr Message response{"JoinGroupResponse", {0, 9}, 6, response_fields};

}  // namespace join_group

namespace heartbeat {  // 12

inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(1)},
    {"ErrorCode", Type::int16, {}, Role::error_code},
};
inline constexpr Message response{"HeartbeatResponse", {0, 4}, 4, response_fields};

}  // namespace heartbeat

namespace leave_group {  // 13

inline constexpr Field response_member[] = {
    {"MemberId", Type::string, since(3)},
    {"GroupInstanceId", Type::string, since(3)},
    {"ErrorCode", Type::int16, since(3)},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(1)},
    {"ErrorCode", Type::int16},
    {"Members", Type::structs, since(3), Role::none, response_member},
};
inline constexpr Message response{"LeaveGroupResponse", {0, 5}, 4, response_fields};

}  // namespace leave_group

namespace sync_group {  // 14

inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32, since(1)},
    {"ErrorCode", Type::int16, {}, Role::error_code},
    {"ProtocolType", Type::string, since(5)},
    {"ProtocolName", Type::string, since(5)},
    {"Assignment", Type::bytes},
};
inline constexpr Message response{"SyncGroupResponse", {0, 5}, 4, response_fields};

}  // namespace sync_group

}  // namespace codec
