#pragma once
#include "proxy/jobs/mirror/access/acl_matching.hpp"
#include "proxy/kafka/client/client.hpp"

// Whether a copy would show everybody the records that its source restricts.
namespace proxy {

// How far a cluster lets any client read a topic. Brokers hide the value of allow.everyone.if.no.acl.found.
enum class Exposure { restricted, perhaps_open, open };

// What a cluster shows of its authorization.
struct ReadAccess {
  std::optional<Acls> acls = {};        // nothing: it has no authorizer, or does not list them
  Exposure otherwise = Exposure::open;  // of a topic without a listed ACL

  Exposure exposure_of(const std::string& topic) const;
  bool has_acls_on(const std::string& topic) const;
};

struct Leak {
  std::string cause, remedy;
};

struct ReadAccesses {
  ReadAccess source = {}, destination = {};

  // Nothing if the copy cannot be more open than its source.
  std::optional<Leak> leak(const std::string& topic, const std::string& copy) const;
};
Async<ReadAccesses> read_accesses(kafka::Client& source, kafka::Client& destination);

}  // namespace proxy
