#pragma once
#include "config/config.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/model/merge_options.hpp"
#include "proxy/mirror/replication/context.hpp"

namespace proxy {

// The two clusters of a merge, once both have responded.
class MergeClusters {
 public:
  // `lease`: see ReplicationContext.
  MergeClusters(const config::Mirror& mirror, MergeOptions options, kafka::Client& source_client,
                kafka::Client& destination_client, std::function<std::optional<std::uint64_t>()> lease);

  const std::string& destination_of(const std::string& topic) const { return into_.empty() ? topic : into_; }

  const config::Mirror& config;
  Scheduler& scheduler;
  kafka::Client& source;
  kafka::Client& destination;
  const std::string group;  // the instances' consumer group at the source

  const ReplicationContext& context() const { return context_; }

 private:
  std::string into_;
  Semaphore comparisons_;  // a merge makes none
  ReplicationContext context_;
};

// What a commit records beside its offset. It changes if either topic is recreated, which makes the offset meaningless.
mapping::TopicId topic_pair_id(const TopicSettings& settings);

// Where a partition continues after the group's commit. Nothing: at the source's log start. An operator's commit has no
// metadata, and counts.
std::optional<std::int64_t> resume_offset(const kafka::GroupOffsets& commits, const TopicPartition& partition,
                                          const TopicSettings& settings);

FatalError beyond_log_end(const std::string& group, std::int64_t position, std::int64_t log_end);

std::string too_few_partitions(const kafka::Client& destination, const std::string& topic, std::int32_t present,
                               std::int32_t needed);

}  // namespace proxy
