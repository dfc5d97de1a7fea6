#pragma once
#include "proxy/jobs/copy/admission/acl_matching.hpp"
#include "proxy/kafka/client/types.hpp"

// Which ACLs mean the same at the destination as at the source. Without a DENY, the ALLOWs that it limits would give
// more than they do at the source, so they are withheld.
namespace proxy {

struct AclSupport {
  kafka::Features features = {};
  kafka::RefusedAcls refused = {};  // by earlier attempts
};

struct Enforceable {
  Acls acls;
  std::map<Acl, std::string> withheld = {};  // ALLOWs that applications will lack, with the reason
  Acls meaningless = {};                     // their operation does not exist at the destination
};

// `exempt` are the mirror's own principals.
Enforceable enforceable(Acls acls, const AclSupport& support, const std::set<std::string>& exempt);

// Removes the ALLOWs that `deny` limits, other than those of `exempt`, and returns them. Of an ALLOW for all
// operations, the others stay.
Acls withhold_allows(Acls& acls, const Acl& deny, const std::set<std::string>& exempt);

}  // namespace proxy
