#pragma once
#include "proxy/base/coalesced.hpp"
#include "proxy/jobs/copy/admission/admission.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/mirror/lifecycle/gateway_check.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// The instances' consumer group at the source.
std::string group_of(const config::Mirror& config, const std::string& destination_id);

inline admission::GroupChoice group_choice(const config::Mirror& config) {
  return {config.groups, config.has_default_groups, config.group};
}

// The region in the producer id of the mirrors of a source cluster.
mapping::Region region_of(const std::string& cluster_id);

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
  // `topic` is the source's.
  TopicRecord::MirrorOptions options(const std::string& topic) const;
  bool holds_offsets() const { return config.offset_hold.count() > 0 && !config.groups.empty(); }
  bool accepts(const FindingType& type, const std::string& subject) const {
    return is_accepted(config.accepted, type, subject);
  }
  Async<bool> is_copy_empty(SelectedTopic topic);
  void await_before_emptying(std::function<Async<>()> wait) { context_.before_emptying = std::move(wait); }
  void await_before_connector_offsets(std::function<Async<>()> wait) {
    context_.before_connector_offsets = std::move(wait);
  }
  void recognize_purges(decltype(ReplicationContext::was_processed) check) {
    context_.was_processed = std::move(check);
  }
  // The record of a source topic that is or was a copy itself, if it may be read. `refreshed` also finds a topic of
  // records that was created since the last listing.
  Async<std::optional<TopicRecord>> source_record(SelectedTopic topic,
                                                  kafka::Freshness freshness = kafka::Freshness::cached);
  // Whether the source has a copy that the reversed mirror has to write; see direction.hpp.
  Async<bool> has_reversed_topics();
  // See belongs_to_others(). `record` is the source topic's.
  Async<bool> is_of_others(SelectedTopic topic, std::optional<TopicRecord> record);
  // The mirrors and merges that lead to a source topic, as source_record() has last read them.
  CopySteps source_steps(const SelectedTopic& topic) const;
  // In bytes. Limits the reads that are not replication.
  Semaphore& lookup_memory() { return comparisons_; }
  void warn(const std::string& message) const { log::warn(message); }

  const config::Mirror& config;
  Scheduler& scheduler;
  kafka::Client& source;
  kafka::Client& destination;
  const std::string group;  // the instances' consumer group at the source
  TopicRecords records;     // of the destination
  admission::Admission admission{config, source, destination};
  bool is_service = false;              // false: a run that ends by itself
  std::set<std::string> late_topics;    // those that `start` applies to: the source had them when the run began
  std::set<std::string> unheld_topics;  // an earlier run did not hold offsets for them, and nobody has checked them yet
  bool is_replaced = false;             // by the reversed mirror, for all topics
  // Of a running mirror with `acls`. See AccessSync::sync_new_copy().
  std::function<Async<bool>(const SelectedTopic&)> sync_first_acls;

 private:
  Async<std::shared_ptr<const kafka::Subscription>> fetch_subscriptions();
  Async<std::string> read_source_merges();
  Async<> note_missed_tombstones(std::string copy);

  TopicRecords source_records_;
  InternalTopic::Table source_merges_;
  Coalesced<std::string> refresh_source_merges_{scheduler, [this] { return read_source_merges(); }};
  Semaphore comparisons_;
  GatewayCheck gateways_{destination};
  ReplicationContext context_;
  Coalesced<std::shared_ptr<const kafka::Subscription>> subscriptions_;  // of all groups at the destination
};

// Not empty if the mirror was given a group that has only somebody else's commits, as when `--group` is typed for
// `--groups`. The instances would commit their positions in it, and that application would skip records.
Async<std::string> foreign_group_problem(kafka::Client& source, const config::Mirror& config);

}  // namespace proxy
