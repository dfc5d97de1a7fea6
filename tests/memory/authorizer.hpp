#pragma once
#include "tests/memory/options.hpp"

namespace memory {

using Resource = kafka::Acl::Resource;

inline constexpr std::string_view cluster_resource = "kafka-cluster";

// Decides as Kafka's StandardAuthorizer does, for a client at 127.0.0.1.
bool authorize(const Options& options, const kafka::Acls& acls, const std::string& principal, Resource resource,
               std::string_view name, kafka::Permission permission);

// Why a controller does not accept the ACL, or nothing.
std::optional<kafka::Error> acl_error(const Options& options, const kafka::Acl& acl);

}  // namespace memory
