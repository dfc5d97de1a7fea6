#pragma once
#include "proxy/base/coalesced.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/mirror/lifecycle/topic_records.hpp"
#include "proxy/mirror/model/selection.hpp"

namespace proxy {

inline constexpr std::string_view mirror_group_prefix = "mirrorpid-";

// The region in the producer id of the mirrors of a source cluster.
mapping::Region region_of(const std::string& cluster_id);

// A partition of a real cluster, as `Interface` presents it.
template <typename Interface = PartitionLog>
class KafkaLog : public Interface {
 public:
  KafkaLog(kafka::Client& client, TopicPartition partition) : client_(client), partition_(std::move(partition)) {}

  Async<kafka::Leader> leader(kafka::Freshness freshness) override { return client_.leader(partition_, freshness); }
  Async<std::int64_t> list_offset(kafka::Leader at, kafka::OffsetSpec spec) override {
    return client_.list_offset(partition_, at, spec);
  }
  Async<kafka::EpochEnd> epoch_end(kafka::Leader at, std::int32_t epoch) override {
    return client_.epoch_end(partition_, at, epoch);
  }
  Async<kafka::Fetched> fetch(kafka::Leader at, kafka::FetchRequest request) override {
    return client_.fetch(partition_, at, request);
  }

 protected:
  kafka::Client& client_;
  TopicPartition partition_;
};

// A partition whose destination log is known to be a copy up to `position`.
struct CopiedPartition {
  std::int64_t position;
  std::shared_ptr<const TopicSettings> settings;
  std::int64_t source_start = -1;  // the source's log start offset, if a recent fetch has shown it
};
using CopiedPartitions = std::map<TopicPartition, CopiedPartition>;  // by source name

// The two clusters of a mirror, once both have responded.
class MirrorClusters {
 public:
  // `owner`: see TopicRecords.
  MirrorClusters(const config::Mirror& mirror, kafka::Client& source_client, kafka::Client& destination_client,
                 std::function<std::optional<std::uint64_t>()> lease, std::string owner = {});

  TopicPartition at_destination(const TopicPartition& partition) const {
    return {config.topic_prefix + partition.topic, partition.partition};
  }
  PartitionLink link(const TopicPartition& partition, std::shared_ptr<const TopicSettings> settings);
  Async<Subscribers> subscribers_of(std::string destination_topic);
  TopicRecord::MirrorOptions options() const;
  // The record of a source topic that is or was a copy itself, if it may be read. `refreshed` also finds a topic of
  // records that was created since the last listing.
  Async<std::optional<TopicRecord>> source_record(SelectedTopic topic,
                                                  kafka::Freshness freshness = kafka::Freshness::cached);
  // In bytes. Limits the reads that are not replication.
  Semaphore& lookup_memory() { return comparisons_; }
  void warn(const std::string& message) const { log::warn(message, {{"mirror", config.name}}); }

  const config::Mirror& config;
  Scheduler& scheduler;
  kafka::Client& source;
  kafka::Client& destination;
  const std::string group;            // the instances' consumer group at the source
  TopicRecords records;               // of the destination
  bool is_service = false;            // false: a run that ends by itself
  std::set<std::string> late_topics;  // those that `start` applies to: the source had them when the run began

 private:
  Async<std::shared_ptr<const kafka::Subscription>> fetch_subscriptions();

  TopicRecords source_records_;
  Semaphore comparisons_;
  ReplicationContext context_;
  Coalesced<std::shared_ptr<const kafka::Subscription>> subscriptions_;  // of all groups at the destination
};

// Not empty if the mirror was given a group that has only somebody else's commits, as when `--group` is typed for
// `--groups`. The instances would commit their positions in it, and that application would skip records.
Async<std::string> foreign_group_problem(kafka::Client& source, const config::Mirror& config);

}  // namespace proxy
