#pragma once
#include "codec/schema.hpp"

// Responses of the ACL, client quota and SCRAM APIs, in the versions that the mirror requests.
namespace codec {

namespace describe_acls {  // 29
inline constexpr Field acl_fields[] = {
    {"Principal", Type::string},
    {"Host", Type::string},
    {"Operation", Type::int8},
    {"PermissionType", Type::int8},
};
inline constexpr Field resource_fields[] = {
    {"ResourceType", Type::int8},
    {"ResourceName", Type::string},
    {"PatternType", Type::int8},
    {"Acls", Type::structs, {}, Role::none, acl_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Resources", Type::structs, {}, Role::none, resource_fields},
};
inline constexpr Message response{"DescribeAclsResponse", {1, 3}, 2, response_fields};
}  // namespace describe_acls

namespace create_acls {  // 30
inline constexpr Field result_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Results", Type::structs, {}, Role::none, result_fields},
};
inline constexpr Message response{"CreateAclsResponse", {1, 3}, 2, response_fields};
}  // namespace create_acls

namespace delete_acls {  // 31
inline constexpr Field matching_acl_fields[] = {
    {"ErrorCode", Type::int16},     {"ErrorMessage", Type::string}, {"ResourceType", Type::int8},
    {"ResourceName", Type::string}, {"PatternType", Type::int8},    {"Principal", Type::string},
    {"Host", Type::string},         {"Operation", Type::int8},      {"PermissionType", Type::int8},
};
inline constexpr Field filter_result_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"MatchingAcls", Type::structs, {}, Role::none, matching_acl_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"FilterResults", Type::structs, {}, Role::none, filter_result_fields},
};
inline constexpr Message response{"DeleteAclsResponse", {1, 3}, 2, response_fields};
}  // namespace delete_acls

namespace describe_client_quotas {  // 48
inline constexpr Field entity_fields[] = {
    {"EntityType", Type::string},
    {"EntityName", Type::string},
};
inline constexpr Field value_fields[] = {
    {"Key", Type::string},
    // The bits of a float64.
    {"Value", Type::int64},
};
inline constexpr Field entry_fields[] = {
    {"Entity", Type::structs, {}, Role::none, entity_fields},
    {"Values", Type::structs, {}, Role::none, value_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Entries", Type::structs, {}, Role::none, entry_fields},
};
inline constexpr Message response{"DescribeClientQuotasResponse", {0, 1}, 1, response_fields};
}  // namespace describe_client_quotas

namespace alter_client_quotas {  // 49
inline constexpr Field entry_fields[] = {
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Entity", Type::structs, {}, Role::none, describe_client_quotas::entity_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"Entries", Type::structs, {}, Role::none, entry_fields},
};
inline constexpr Message response{"AlterClientQuotasResponse", {0, 1}, 1, response_fields};
}  // namespace alter_client_quotas

namespace describe_user_scram_credentials {  // 50
inline constexpr Field credential_fields[] = {
    {"Mechanism", Type::int8},
    {"Iterations", Type::int32},
};
inline constexpr Field result_fields[] = {
    {"User", Type::string},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"CredentialInfos", Type::structs, {}, Role::none, credential_fields},
};
inline constexpr Field response_fields[] = {
    {"ThrottleTimeMs", Type::int32},
    {"ErrorCode", Type::int16},
    {"ErrorMessage", Type::string},
    {"Results", Type::structs, {}, Role::none, result_fields},
};
inline constexpr Message response{"DescribeUserScramCredentialsResponse", {0, 0}, 0, response_fields};
}  // namespace describe_user_scram_credentials

}  // namespace codec
