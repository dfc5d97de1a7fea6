#pragma once
#include <optional>
#include <vector>

#include "proxy/jobs/mirror/access/ledger.hpp"

namespace proxy {

// A destination topic that the mirror owns.
struct OwnedTopic {
  std::string source_name;
  mapping::TopicId id = {};
  std::vector<std::string> groups = {};  // patterns of the selected groups
  bool was_source = false;
  mapping::TopicId source_id = {};
};
using OwnedTopics = std::map<std::string, OwnedTopic>;  // by destination name

std::set<std::string> names_of(const OwnedTopics& topics);

// By former source, the ACLs that the promotion of its copy has created at the present source. Nothing if that cluster
// refuses its ledger.
using ReleasedAcls = std::optional<std::map<std::string, Acls>>;

struct TranslationInput {
  std::string source_cluster_id;
  OwnedTopics topics;
  Acls source;
  Acls foreign;                     // the destination's ACLs that no mirror has created
  std::string own_principal = {};   // at the destination
  bool may_allow_everyone = false;  // at the destination, on a resource without ACLs
  ReleasedAcls released = ReleasedAcls(std::in_place);
};

// Replaces the ledger's entries of the topics by what the source's ACLs call for. Returns remarks on what it leaves
// out. Throws BlockedError if the result would not be safe to apply.
std::set<std::string> translate_acls(const TranslationInput& input, Ledger& ledger);

}  // namespace proxy
