#include "tests/switching/oracle.hpp"

#include <fmt/format.h>

namespace switch_simulation {

using proxy::kafka::Code;

ProducerIndex Oracle::add_producer(std::string name, std::string transactional_id) {
  producers_.push_back({std::move(name), std::move(transactional_id)});
  return producers_.size() - 1;
}

void Oracle::fence_predecessors(ProducerIndex producer) {
  for (auto& earlier : std::span(producers_).first(producer))
    earlier.is_zombie |= earlier.transactional_id == producers_.at(producer).transactional_id;
}

RecordId Oracle::add_record(ProducerIndex producer, std::int32_t partition) {
  records_.push_back({producer, partition, producers_.at(producer).is_zombie});
  return records_.size() - 1;
}

void Oracle::acknowledge(RecordId id, std::int64_t offset) {
  auto& record = records_.at(id);
  record.is_promised = producers_.at(record.producer).transactional_id.empty();
  record.offset = offset;
  ++counts[offset < 0 ? "retries recognised after a switch" : "records acknowledged"];
  if (record.is_from_zombie) report(id, "was acknowledged to a zombie");
}

// A transactional producer recovers from a wrong sequence by aborting. An idempotent one has lost the record.
void Oracle::fail(RecordId id, Code error) {
  const auto& record = records_.at(id);
  note_error(error);
  const bool is_for_sequence = error == Code::out_of_order_sequence_number || error == Code::not_enough_replicas;
  if (is_for_sequence && producers_.at(record.producer).transactional_id.empty())
    report(id, "was refused for its sequence until it expired");
}

void Oracle::note_error(Code error) {
  if (error == Code::message_too_large || error == Code::topic_authorization_failed)
    report_unless_failed_over("a client has met the fence");
  if (error == Code::invalid_record || error == Code::corrupt_message) report("a broker has found a batch invalid");
}

void Oracle::note_produce_response(mapping::Term term) {
  if (term < newest_term_) report_unless_failed_over("a write was acknowledged at the former cluster");
  newest_term_ = std::max(newest_term_, term);
}

void Oracle::end_failover() {
  has_failed_over = false;
  first_checked_ = records_.size();
}

void Oracle::check_records(const memory::Cluster& cluster) {
  for (std::int32_t index = 0; index < cluster.partitions(topic_name); ++index) check_partition(cluster, index);
}

void Oracle::check_partition(const memory::Cluster& cluster, std::int32_t index) {
  const proxy::kafka::TopicPartition partition{topic_name, index};
  std::vector<bool> is_stored(records_.size()), is_in_place(records_.size());
  std::vector<RecordId> newest(producers_.size());
  for (const auto& stored : cluster.read(partition)) {
    const RecordId id = std::stoull(stored.key.value());
    const auto& record = records_.at(id);
    if (record.is_from_zombie) report(id, "was committed by a zombie");
    if (is_stored[id])
      report(id, "is in the log twice");
    else if (id < newest[record.producer])
      report(id, "follows a later record of its producer");
    newest[record.producer] = std::max(newest[record.producer], id);
    is_stored[id] = true;
    if (record.offset < 0 || record.offset == stored.offset) is_in_place[id] = true;
  }
  const auto stable = cluster.last_stable(partition), end = cluster.log_end(partition);
  for (RecordId id = 0; id < records_.size(); ++id) {
    const auto& record = records_[id];
    const bool is_behind_open_transaction = record.offset >= stable && record.offset < end;
    if (record.partition == index && record.is_promised && !is_in_place[id] && !is_behind_open_transaction)
      report(id, "was acknowledged, and is not at its offset");
  }
}

void Oracle::report_unless_failed_over(const std::string& text) {
  if (!has_failed_over) report(text);
}

void Oracle::report(RecordId id, std::string_view what) {
  if (id < first_checked_) return;
  const auto& record = records_.at(id);
  report_unless_failed_over(fmt::format("record {} of {} in partition {} {}", id, producers_.at(record.producer).name,
                                        record.partition, what));
}

void Oracle::report(const std::string& text) {
  if (std::ranges::count(violations_, text) > 0) return;
  world_.note("violation: " + text);
  violations_.push_back(text);
}

}  // namespace switch_simulation
