#pragma once
#include "mapping/state/records.hpp"
#include "proxy/base/coalesced.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// The producer that a mapped ID stands for.
struct MappedProducer {
  std::string source_id;
  mapping::ProducerId id;
  bool is_salted = false;
};

// What a cluster's state topic says about the mapped IDs that one other cluster's producers have in its logs.
class OriginTable {
 public:
  explicit OriginTable(const std::string& cluster_id);

  // Takes the records of each log partition in their order.
  void apply(std::int32_t log_partition, const mapping::Decoded& record);

  // Without a registration of the ID's region, the other cluster's natural region decides.
  bool has(const mapping::TopicId& topic, std::int32_t partition, mapping::ProducerId mapped) const;
  // Whether a third cluster owns the ID's region.
  bool is_third_clusters(const mapping::TopicId& topic, std::int32_t partition, mapping::ProducerId mapped) const;
  // What the other cluster's producer is mapped to.
  mapping::ProducerId mapped(const mapping::TopicId& topic, std::int32_t partition, mapping::ProducerId id) const;
  const std::set<mapping::TopicId>& salted_topics() const { return salted_topics_; }
  // Of all registered clusters.
  const std::map<std::string, mapping::Region>& regions() const { return regions_; }
  // The cluster whose ID from 2^31 up is mapped to this one. Empty if there is none.
  std::string source_of_large_id(mapping::ProducerId mapped) const {
    return large_ids_.contains(mapped) ? large_ids_.at(mapped).source_id : "";
  }
  // Of any registered cluster.
  std::optional<MappedProducer> producer_of(const mapping::TopicId& topic, std::int32_t partition,
                                            mapping::ProducerId mapped) const;
  bool is_registered() const { return region_.has_value(); }

 private:
  using Place = std::pair<mapping::TopicId, std::int32_t>;

  std::string cluster_id_;
  std::optional<mapping::Region> region_;  // as registered
  std::int32_t log_partitions_ = 1;
  std::map<std::pair<std::int32_t, mapping::Region>, std::string> owners_;  // by log partition
  std::map<std::string, mapping::Region> regions_;
  std::map<mapping::ProducerId, MappedProducer> large_ids_;
  std::set<mapping::TopicId> salted_topics_;
  // Of IDs from 2^31 up, whose salts cannot be drawn again from a mapped ID.
  std::map<Place, std::map<mapping::ProducerId, std::int64_t>> salts_;
};

// Finds the batches in a cluster that were merged there from one other cluster.
class Origin {
 public:
  // `state_topic` is the name that the merge's own file has for it, which the cluster may use too. Empty: unknown.
  Origin(kafka::Client& cluster, const std::string& other_id, std::string state_topic);

  // `id` is a mapped one, from a batch that was fetched by `fetched_at`. Throws kafka::Error if only the state topic
  // could tell, and may not be read.
  Async<bool> has(mapping::TopicId topic, std::int32_t partition, mapping::ProducerId id, Scheduler::Time fetched_at);

  Async<> refresh() { co_await read_(); }
  // The same, but throws kafka::Error if the state topic may not be read.
  Async<> require_readable() {
    co_await read_();
    if (denial_) throw kafka::Error(*denial_);
  }
  // As last read.
  const OriginTable& table() const { return table_; }

 private:
  Async<kafka::Nothing> update();
  Async<> read_state();
  Async<> read_topic(std::string name);
  Async<> read_partition(kafka::TopicPartition partition);

  kafka::Client& cluster_;
  std::string state_topic_;
  std::map<std::string, mapping::TopicId> topic_ids_;
  std::map<std::string, std::map<std::int32_t, std::int64_t>> offsets_;  // up to which the state topic is read
  OriginTable table_;
  Scheduler::Time read_at_ = Scheduler::Time::min();  // the table has what was stored before
  std::optional<kafka::Error> denial_;                // of that reading
  Coalesced<kafka::Nothing> read_;
};

// One for each source id that is asked for.
class Origins {
 public:
  Origins(kafka::Client& cluster, std::string state_topic) : cluster_(cluster), state_topic_(std::move(state_topic)) {}

  Origin& of(const std::string& source_id) {
    return all_.try_emplace(source_id, cluster_, source_id, state_topic_).first->second;
  }

 private:
  kafka::Client& cluster_;
  std::string state_topic_;
  std::map<std::string, Origin> all_;
};

}  // namespace proxy
