#pragma once
#include "proxy/jobs/copy/admission/objection.hpp"
#include "proxy/kafka/client/security_types.hpp"

// Whether strangers could read a copy although they cannot read its source. A stranger either has no credentials, or
// has logged in as a user whom no ACL names.
namespace proxy::admission {

enum class Authorizer {
  none,
  listed,
  unlisted,  // our user lacks Describe on the cluster
  external,  // it has no ACLs to list, as with Ranger or IAM, so it is trusted to refuse strangers
};

enum class Readers { restricted, unknown, everybody };

// What a cluster has shown of its authorization.
struct ReadAccess {
  std::string cluster_id = {};
  bool is_anonymous = false;  // we use it without credentials
  Authorizer authorizer = Authorizer::none;
  kafka::Acls acls = {};
  Readers without_acls = Readers::everybody;  // of a topic that has none of `acls`
  std::string describe_grant = {};            // the command that lets our user list the ACLs

  bool has_acls_on(const std::string& topic) const;
};

struct ReadAccesses {
  ReadAccess source = {}, destination = {};

  bool are_listed() const {
    return source.authorizer == Authorizer::listed && destination.authorizer == Authorizer::listed;
  }
};

// Brokers hide the value of allow.everyone.if.no.acl.found. Where no probe has found it, this goes by the job's
// `open_copy:CLUSTER_ID=open` or `=closed`.
std::optional<Objection> judge_readers(const ReadAccesses& both, const config::Copy& config, const std::string& topic,
                                       const std::string& copy);

// Whether giving the copy the ACLs of its source would keep strangers out.
bool would_acls_protect(const ReadAccesses& both, const std::string& topic, const std::string& copy);

}  // namespace proxy::admission
