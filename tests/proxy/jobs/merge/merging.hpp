#pragma once
#include "proxy/jobs/merge/inspect/check/check.hpp"
#include "tests/proxy/jobs/world/pair.hpp"
#include "tests/proxy/jobs/world/verdicts.hpp"

namespace standby {

using Keys = std::vector<std::string>;

inline Keys merged_keys(const Cluster& cluster, const TopicPartition& partition) {
  Keys keys;
  if (!cluster.has_topic(partition.topic) || cluster.partitions(partition.topic) <= partition.partition) return keys;
  for (const auto& record : cluster.read(partition)) keys.push_back(record.key.value_or(""));
  return keys;
}

inline Codes codes_of(const std::vector<proxy::Finding>& findings) {
  Codes codes;
  for (const auto& finding : findings) codes.insert(finding.type->code);
  return codes;
}

// `forth` and `back` are merges.
struct Merging : Pair {
  explicit Merging(const memory::Options& at_a = {}, const memory::Options& at_b = {}) : Pair(at_a, at_b) {
    forth = merge_route(*this, a, b);
    back = merge_route(*this, b, a);
  }

  config::Merge& options() { return *forth.merge; }
  void send_runs() {
    options().batches = config::Batches::keep;
    options().pipelining = true;
  }
  void start_merge() { mirror = start_mirror(*this, forth); }
  int merge_once() { return copy_once(forth); }
  bool has_merged() {
    return run_until([&] { return merged_keys(*forth.to, orders) == merged_keys(*forth.from, orders); }, 3min);
  }
  std::string group() const { return "mirrorpid-merge-" + forth.to->id(); }
  Codes findings() const { return codes_of(mirror->status().findings); }

  // The commands.
  Codes check_merge() {
    Clients clients(*this, forth);
    return codes_of(
        clock.run(proxy::preflight::check_merge(options(), clients.source, clients.destination)).findings.all());
  }
  proxy::inspect::MergeStatus merge_status() {
    Clients clients(*this, forth);
    return clock.run(proxy::inspect::merge_status(options(), clients.source, clients.destination));
  }
  std::vector<proxy::inspect::PartitionVerdict> verify_merge(
      std::size_t sought_max = proxy::inspect::sought_records_max) {
    Clients clients(*this, forth);
    return clock.run(proxy::inspect::verify_merge(options(), clients.source, clients.destination, sought_max))
        .partitions;
  }

  Codes status_codes() { return codes_of(merge_status().findings.all()); }
  bool verifies() { return verify(forth) == 0; }
  // Sets the positions that `verify` names.
  void follow_verify() {
    for (const auto& verdict : verify_merge())
      if (verdict.reset_to)
        forth.from->commit(proxy::group_of(options(), forth.to->id()), verdict.source, *verdict.reset_to);
  }

  // Copies the records from `offset` on into b, as a tool with an ordinary producer does.
  void copy_as_client(const TopicPartition& from, const TopicPartition& to, std::int64_t offset = 0) {
    for (const auto& record : a.read(from))
      if (record.offset >= offset)
        REQUIRE(b.produce("User:admin", to, {{record.timestamp, record.key, record.value.value()}}));
  }
  // A mirror of the records alone.
  static Route mirror_route(Cluster& from, Cluster& to, const std::string& topic = "orders") {
    auto copy = route(from, to);
    copy.config.groups.clear();
    copy.config.topics = {topic};
    return copy;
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

inline double problem_metric(const Merging& pair) {
  Metrics metrics;
  pair.mirror->add_metrics(metrics);
  return metrics.sum("merge_problem");
}

inline memory::Fault without_destination(const config::HostPort& to, std::string_view) {
  return to.host.starts_with('b') ? memory::Fault::unreachable : memory::Fault::none;
}

inline proxy::cli::Arguments as_json() {
  return {{{"--format", {"json"}}}, {}};
}

}  // namespace standby
