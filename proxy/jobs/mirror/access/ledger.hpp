#pragma once
#include <vector>

#include "mapping/topic_id.hpp"
#include "proxy/jobs/copy/admission/acl_matching.hpp"

namespace proxy {

// The ACLs that the destination should have before and after a promotion.
struct StagedAcls {
  Acls copy, promoted;

  bool operator==(const StagedAcls&) const = default;
};

struct TopicAccess {
  std::string source_cluster_id;
  mapping::TopicId topic_id;
  StagedAcls acls = {};                          // on the topic itself
  std::string clients = {};                      // a key of Ledger::clients
  std::set<std::string> mirror_principals = {};  // that get ACLs because they had access without any
  bool is_released = false;

  bool operator==(const TopicAccess&) const = default;
};

// Stored before a mirror creates an ACL. Only claimed ACLs are ever deleted.
struct AclClaim {
  std::int64_t timestamp = 0;  // of the last attempt to create the ACL
  bool is_revoked = false;

  // A claim outlives its ACL while another instance's CreateAcls may still be in flight.
  bool holds(std::int64_t now) const { return !is_revoked || now < timestamp + 60'000; }
  bool operator==(const AclClaim&) const = default;
};

// Stored before a mirror sets a quota. A quota with any other value is an operator's.
struct QuotaClaim {
  std::string source_cluster_id;
  std::set<double> values;  // two while the quota is being changed

  bool operator==(const QuotaClaim&) const = default;
};

// What all mirrors into one cluster have granted there, and what they hold back.
struct Ledger {
  std::map<std::string, TopicAccess> topics;  // by destination name
  // The ACLs on groups, transactional ids and the cluster that a topic's clients need. Many topics have the same, so
  // they are stored once, under their digest.
  std::map<std::string, StagedAcls> clients;
  std::map<Acl, AclClaim> claims;
  std::map<kafka::QuotaKey, QuotaClaim> quotas;

  bool owns(const Acl& acl, std::int64_t now) const;
  // Those of `acls` that no mirror has created.
  Acls foreign(Acls acls, std::int64_t now) const;
  // All ACLs of those of the topics that have an entry.
  StagedAcls acls_of(const std::set<std::string>& names) const;
  bool operator==(const Ledger&) const = default;
};

std::string digest(const StagedAcls& acls);

// The keys and values that turn `before` into `after`; an empty value deletes. Every prefix leaves a valid ledger.
std::vector<std::pair<std::string, std::string>> ledger_records(const Ledger& before, const Ledger& after);
// Throws BlockedError if a record is not understood.
Ledger parse_ledger(const std::map<std::string, std::string>& records);

}  // namespace proxy
