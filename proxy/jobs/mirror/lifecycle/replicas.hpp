#pragma once
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/kafka/client/client.hpp"

// Takes the followers from a backfill's partitions, and gives them back. Every step can be repeated.
namespace proxy {

// How the topic has these partitions now.
TopicRecord::Replicas replicas_of(const kafka::TopicMetadata& topic, const kafka::TopicConfig& config,
                                  const std::set<std::int32_t>& partitions);

// The topic's metadata as it is after its backfill, if it has one.
kafka::TopicMetadata with_all_replicas(kafka::TopicMetadata topic, const std::optional<TopicRecord>& record);

// Whether each of the partitions has only its leader, and that takes markers. Brokers before Kafka 3.7 ask for
// min.insync.replicas even of a partition with fewer replicas.
bool is_shrunk(const TopicRecord::Replicas& replicas, const kafka::TopicMetadata& topic,
               const kafka::TopicConfig& config);

// Why the cluster would refuse a reassignment, or empty. Changes nothing, and the topic need not exist.
Async<std::string> reassignment_refusal(kafka::Client& client, std::string topic);

// Sends the changes after which is_shrunk() holds. `metadata` and `config` are the topic's.
Async<> shrink_replicas(kafka::Client& client, std::string topic, TopicRecord::Replicas replicas,
                        kafka::TopicMetadata metadata, kafka::TopicConfig config, kafka::SendGuard guard);

// The replicas that a partition gets after its backfill. Those that it has stay, because the operator may have moved
// them, and running brokers come before stopped ones. `partition` spreads the choice among other brokers.
std::vector<std::int32_t> placement_after_backfill(std::vector<std::int32_t> present,
                                                   const std::vector<std::int32_t>& recorded,
                                                   const std::vector<std::int32_t>& running, std::int32_t partition);

// The min.insync.replicas that the topic has without its backfill. 0: unknown.
Async<std::int64_t> real_min_in_sync(kafka::Client& client, std::string topic, std::string own);

inline constexpr const char* lost_replica_remedy =
    "Start the broker with its only replica. If that is gone for good, reassign the partition to running brokers, and "
    "run kafka-leader-election.sh with --election-type unclean for it. It is then empty";

// Takes the next step back: first the replicas, and min.insync.replicas when enough are in sync. Returns what is
// still to happen, or nothing. It does not wait for a stopped broker if the others suffice for that setting.
Async<std::string> restore_replicas(kafka::Client& client, std::string topic, TopicRecord::Replicas replicas,
                                    kafka::SendGuard guard);

}  // namespace proxy
