#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/lifecycle/reports.hpp"

// What a standby lacks beyond its lag. It is stored beside the progress reports, so that a failover can name it.
namespace proxy {

enum class Gap {
  uncopied,   // the topic has records, and the mirror refuses it or has found it diverged
  overtaken,  // group offsets or deletions have reached the destination before the topic's records
};
using Gaps = std::map<std::string, Gap>;  // by source topic

struct GapEntry {
  std::string source_cluster_id, prefix, group;
  std::int64_t timestamp = 0;
  Gaps gaps = {};
};
using GapEntries = std::map<std::string, GapEntry>;  // by key

GapEntries parse_gaps(const ReportValues& values);
// The worst one of each topic that the mirror selects.
Gaps selected_gaps(const GapEntries& entries, const config::Mirror& config);

// One mirror's view of the stored gaps. Each write has a new key, and replaces only entries that were read before the
// topics were measured. So no instance removes a gap that another one has opened meanwhile.
class GapStore {
 public:
  explicit GapStore(MirrorClusters& clusters);

  Async<> refresh() { co_await refresh_(); }
  // In a chain, the gaps of the mirror that writes the source.
  Async<Gaps> inherited();
  // The groups that this mirror selects, and that mirror could not give an offset for the source's partition.
  std::set<std::string> inherited_groups(const TopicPartition& partition) const;
  // As last read or written.
  GapEntries entries() const;
  std::optional<LastKnown> report_of(const TopicPartition& copy, mapping::TopicId id) const {
    return parse_report(table_.values, report_key(copy), id);
  }
  // The gaps of topics that have failed over. No copying closes them, and the next wave must find them.
  Gaps failed_over(const GapEntries& entries) const;
  // Stores `gaps` instead of what `before` says about this mirror's topics. Throws if they are not stored.
  Async<> replace(GapEntries before, Gaps gaps);

  // All of __mirrorpid_progress, as last read or written.
  const ReportValues& values() const { return table_.values; }
  // Keys and values. Returns false if the destination refuses the topic.
  using Writes = std::vector<std::pair<std::string, std::string>>;
  Async<bool> put(Writes writes);

 private:
  MirrorClusters& clusters_;
  InternalTopic topic_, source_topic_;
  InternalTopic::Table table_, source_table_;
  Coalesced<bool> refresh_{clusters_.scheduler, [this] { return topic_.update(table_); }};
  Coalesced<bool> refresh_source_{clusters_.scheduler, [this] { return source_topic_.update(source_table_); }};
};

}  // namespace proxy
