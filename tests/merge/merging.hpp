#pragma once
#include "tests/copy/pair.hpp"

namespace standby {

using Keys = std::vector<std::string>;

inline Keys merged_keys(const Cluster& cluster, const TopicPartition& partition) {
  Keys keys;
  if (!cluster.has_topic(partition.topic) || cluster.partitions(partition.topic) <= partition.partition) return keys;
  for (const auto& record : cluster.read(partition)) keys.push_back(record.key.value_or(""));
  return keys;
}

// `forth` and `back` are merges.
struct Merging : Pair {
  explicit Merging(const memory::Options& at_a = {}, const memory::Options& at_b = {}) : Pair(at_a, at_b) {
    forth = merge_route(*this, a, b);
    back = merge_route(*this, b, a);
  }

  config::Merge& options() { return *forth.merge; }
  void start_merge() { mirror = start_mirror(*this, forth); }
  int merge_once() { return copy_once(forth); }
  bool has_merged() {
    return run_until([&] { return merged_keys(b, orders) == merged_keys(a, orders); }, 3min);
  }

  // Batches of one record, of an idempotent producer.
  void write_batches(Cluster& cluster, const TopicPartition& partition, int count, std::int64_t producer_id = 5) {
    for (int i = 0; i < count; ++i) {
      const codec::BatchOptions producer{producer_id, 0, sequences[{&cluster, partition, producer_id}]++};
      REQUIRE(cluster.produce("User:admin", partition, {{clock.timestamp(), std::to_string(++keys), "v"}},
                              memory::Acks::all, producer));
    }
  }

  std::map<std::tuple<const Cluster*, TopicPartition, std::int64_t>, std::int32_t> sequences;
};

}  // namespace standby
