#pragma once
#include <vector>

#include "proxy/kafka/client/security_types.hpp"

// How Kafka's authorizer matches ACLs.
namespace proxy {

using kafka::Acl;
using kafka::Acls;

inline constexpr std::string_view any_principal = "User:*", anonymous_principal = "User:ANONYMOUS";

// The ACLs whose pattern matches every resource that the pattern of `target` matches.
std::vector<const Acl*> acls_on(const Acls& acls, const Acl& target);
// Whether some resource matches the patterns of both.
bool resources_overlap(const Acl& one, const Acl& other);
// Whether an ALLOW for `granted` also allows `operation`.
bool implies(Acl::Operation granted, Acl::Operation operation);
// Whether one of `acls` allows or denies all that `acl` does.
bool is_covered(const Acl& acl, const Acls& acls);

// Whether the DENY takes away some of what the ALLOW gives, on some host.
bool limits(const Acl& deny, const Acl& allow);

// Printable, such as "ALLOW User:billing Read on topic orders".
std::string describe(const Acl& acl);

}  // namespace proxy
