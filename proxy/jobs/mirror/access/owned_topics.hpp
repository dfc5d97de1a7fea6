#pragma once
#include "proxy/jobs/mirror/access/ledger_topic.hpp"
#include "proxy/jobs/mirror/access/translation.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {

// The selected topics whose record says that they are copies of this source, by the cached records and metadata. The
// source's metadata is not consulted, so revocations also reach the copy of a deleted topic.
OwnedTopics owned_topics(const MirrorClusters& clusters);
// Those of them that this process may change.
OwnedTopics changeable_topics(const MirrorClusters& clusters);
// The copies that have ACLs in the ledger, but have been deleted, or replaced by a topic that is not a copy.
Async<std::set<std::string>> deleted_copies(MirrorClusters& clusters, const Ledger& ledger, const OwnedTopics& owned);

Async<ReleasedAcls> released_at_source(const MirrorClusters& clusters, LedgerTopic& at_source,
                                       const OwnedTopics& topics);

// The ACLs of a cluster without those of fences. Nothing if it has no authorizer.
Async<std::optional<Acls>> list_acls(kafka::Client& client);

// translate_acls(), but the ACLs under a name may be meant for another topic than the one that was copied. So the copy
// of a recreated topic keeps its entry, and that of a deleted topic only loses access.
Async<std::set<std::string>> translate_for_sources(kafka::Client& source, const TranslationInput& input,
                                                   Ledger& ledger);

}  // namespace proxy
