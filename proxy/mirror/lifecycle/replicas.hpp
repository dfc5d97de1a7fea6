#pragma once
#include "proxy/clusters/client/client.hpp"
#include "proxy/copy/records/topic_record.hpp"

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

// Takes the next step back: first the replicas, and min.insync.replicas when enough are in sync. Returns what is
// still to happen, or nothing.
Async<std::string> restore_replicas(kafka::Client& client, std::string topic, TopicRecord::Replicas replicas,
                                    kafka::SendGuard guard);

}  // namespace proxy
