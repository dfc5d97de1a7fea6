#pragma once
#include "config/topic_template.hpp"
#include "config/types/merge.hpp"
#include "proxy/base/record_budget.hpp"
#include "proxy/jobs/copy/admission/admission.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/copy/reading/context.hpp"
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "proxy/jobs/merge/model/moves.hpp"
#include "proxy/jobs/merge/model/origin.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "proxy/jobs/merge/model/run_allowance.hpp"
#include "proxy/jobs/merge/model/write_rounds.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

namespace schemas {
class Translator;
}

// The default group of the merges with this `into`. Empty: of those whose topics keep their names.
std::string merge_group(const std::string& destination_id, const std::string& into);

// The instances' consumer group at the source.
std::string group_of(const config::Merge& config, const std::string& destination_id);

// The destination topic of a merge with this `into`.
std::string merged_name(const std::string& into, const std::string& topic);

// What the partitions share that one broker of the destination leads.
struct DestinationBroker {
  explicit DestinationBroker(Scheduler& scheduler) : rounds(scheduler) {}

  WriteRounds rounds;
  RunAllowance allowance;
  Signal finished;                // a run or a single batch
  bool checks_topic_ids = false;  // in Produce requests, as its last response has shown
};

// The two clusters of a merge, once both have responded.
class MergeClusters {
 public:
  // Without `mapper`, the destination is a listener of the proxy. `lease`: see ReplicationContext.
  MergeClusters(const config::Merge& merge, kafka::Client& source_client, kafka::Client& destination_client,
                std::unique_ptr<IdMapper> id_mapper, std::function<std::optional<std::uint64_t>()> lease,
                const DestinationTables& tables = {}, RecordBudget::Account* searches = nullptr);
  ~MergeClusters();

  std::string destination_of(const std::string& topic) const;
  TopicPartition destination_of(const TopicPartition& partition) const;
  // How many partitions of the destination a topic with this many writes to.
  std::int32_t partitions_for(std::int32_t count) const { return std::min(count, config.partitions.value_or(count)); }

  std::string default_group(const std::string& into) const {
    return merge_group(destination.metadata().cluster_id, into);
  }
  // Whether `topics` has the name itself, and not only a pattern that matches it.
  bool names_literally(const std::string& topic) const;
  bool is_paused(const std::string& topic) const { return matches(config.paused, topic); }
  // Whether the source is the destination, or cannot be told from it.
  bool is_one_cluster() const;
  // Whether one of `source_positions` is that of a merge from the destination.
  bool is_from_destination(const PositionKey& key, const StoredPosition& position) const;
  // How the user writes a setting: as a flag, or as a key of the file.
  std::string setting(std::string_view key) const;
  // The command with which an operator sets these positions, each written TOPIC:PARTITION@WHERE.
  std::string position_command(const std::vector<std::string>& positions) const;
  // Whether the operator lets a source topic go on despite such a finding, and how to write that.
  bool accepts(const FindingType& type, const std::string& topic) const {
    return is_accepted(config.accepted, type, topic);
  }
  std::string accepting(const FindingType& type, const Finding::Subjects& topics) const {
    return accept_text(type, topics, admission::accept_place(config));
  }
  admission::GroupChoice group_choice() const { return {config.groups, false, group}; }

  const config::Merge& config;
  Scheduler& scheduler;
  kafka::Client& source;
  kafka::Client& destination;
  const std::unique_ptr<IdMapper> mapper;
  const std::optional<config::TopicTemplate> renaming;  // `into`, if it is a template
  const std::string group;                              // the instances' consumer group at the source
  const std::string source_id;                          // see source_id_of()
  const mapping::Region destination_region;             // by its cluster id, as in the producer IDs of its mirrors
  Origins source_origins, destination_origins;          // of the mapped producer IDs in each cluster's logs
  PositionStore positions;                              // at the destination
  PositionStore source_positions;                       // of the merges into the source
  Moves source_moves, destination_moves;
  admission::Admission admission{config, source, destination};
  // What this instance last saw of its partitions, and in which topic. It is newer than the stored positions if a topic
  // is deleted between two checkpoints, or while the destination is out of reach.
  std::map<TopicPartition, std::pair<mapping::TopicId, Backlog>> backlogs;
  // The source topics that were recreated during an outage, with its beginning in milliseconds since 1970.
  std::map<std::string, std::int64_t> recreated_unread;
  // Whether batches may be sent with acks=0. Cleared for good once such a request was lost or reordered.
  bool may_pipeline;
  Semaphore rebuilding{scheduler, 1};                                   // see BatchQueue::fill()
  const std::shared_ptr<const void> senders = std::make_shared<int>();  // shared with each partition that has records
  const std::unique_ptr<schemas::Translator> translator;                // null without schema registries

  const ReplicationContext& context() const { return context_; }
  DestinationBroker& destination_broker(std::int32_t node) {
    return destination_brokers_.try_emplace(node, scheduler).first->second;
  }
  // Waits until the merge and its process have room for a search that fetches so many bytes at a time.
  Async<std::array<Semaphore::Permit, 2>> reserve_for_search(std::size_t bytes);
  // The lower of the merge's own limit and its share of the process's.
  std::size_t memory_max() const {
    return std::min<std::size_t>(config.memory_max, searches_ != nullptr ? searches_->share() : SIZE_MAX);
  }

 private:
  RecordBudget::Account* searches_;
  Semaphore search_turn_{scheduler, 1};
  Semaphore comparisons_;
  ReplicationContext context_;
  std::map<std::int32_t, DestinationBroker> destination_brokers_;
};

// Nothing: the topic may not be described.
Async<std::optional<kafka::TopicConfig>> config_of(kafka::Client& cluster, std::string topic);

std::string too_few_partitions(const MergeClusters& clusters, const std::string& topic, std::int32_t present,
                               std::int32_t needed);

}  // namespace proxy
