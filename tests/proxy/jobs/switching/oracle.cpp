#include "tests/proxy/jobs/switching/oracle.hpp"

#include <fmt/format.h>

namespace switch_simulation {

using proxy::kafka::Code;
using standby::Harm;

namespace {

constexpr standby::Cause not_copied{"a failover has left records behind"};
constexpr standby::Cause retried{"producers have retried after a failover"};

standby::LogId log_in(mapping::Term term, std::int32_t partition) {
  return {fmt::format("term {}", term.value), {topic_name, partition}};
}

standby::LogId active_log(std::int32_t partition) {
  return {"active", {topic_name, partition}};
}

}  // namespace

ProducerIndex Oracle::add_producer(std::string name, std::string transactional_id) {
  producers_.push_back({std::move(name), std::move(transactional_id)});
  return producers_.size() - 1;
}

void Oracle::fence_predecessors(ProducerIndex producer) {
  for (auto& earlier : std::span(producers_).first(producer))
    earlier.is_zombie |= earlier.transactional_id == producers_.at(producer).transactional_id;
}

RecordId Oracle::add_record(ProducerIndex producer, std::int32_t partition) {
  records_.push_back({producer, partition, producers_.at(producer).is_zombie, handed_out_[partition]});
  return records_.size() - 1;
}

void Oracle::acknowledge(RecordId id, std::int64_t offset) {
  auto& record = records_.at(id);
  record.is_promised = producers_.at(record.producer).transactional_id.empty();
  record.offset = offset;
  record.term = last_term_;
  ++counts[offset < 0 ? "retries recognised after a switch" : "records acknowledged"];
  if (record.is_from_zombie) report_unless_failed_over("a record was acknowledged to a zombie");
  if (offset < 0 || offset >= record.handed_out) return;
  if (may_reuse_offsets_)
    ++counts["offsets handed out twice with the operator's consent"];
  else
    report(id, "has got an offset that was handed out before");
}

void Oracle::note_handed_out(std::int32_t partition, std::int64_t end) {
  handed_out_[partition] = std::max(handed_out_[partition], end);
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
    report("a client has met the fence");
  if (error == Code::invalid_record || error == Code::corrupt_message) report("a broker has found a batch invalid");
}

void Oracle::note_produce_response(mapping::Term term) {
  if (term < newest_term_) report_unless_failed_over("a write was acknowledged at the former cluster");
  last_term_ = term;
  newest_term_ = std::max(newest_term_, term);
}

void Oracle::begin_failover(const memory::Cluster& target, mapping::Term term) {
  const bool is_copy =
      proxy::is_a_copy(world_.record(target, topic_name));  // a former cluster has nothing of this term
  failover_ends_.clear();
  for (std::int32_t index = 0; target.has_topic(topic_name) && index < target.partitions(topic_name); ++index) {
    failover_ends_.push_back(target.log_end({topic_name, index}));
    world_.excuses.grant(log_in(term, index), {Harm::lost, is_copy ? failover_ends_.back() : 0, INT64_MAX, not_copied});
  }
}

void Oracle::excuse_retries(const memory::Cluster& target) {
  for (std::int32_t index = 0; auto& end : failover_ends_) {
    const auto from = std::exchange(end, target.log_end({topic_name, index}));
    for (const auto harm : {Harm::doubled, Harm::reordered})
      world_.excuses.grant(active_log(index), {harm, from, end, retried});
    ++index;
  }
}

void Oracle::end_failover(const memory::Cluster& target) {
  excuse_retries(target);
  failover_ends_.clear();
  if (!std::exchange(may_reuse_offsets_, false)) return;
  handed_out_.clear();
  for (auto& record : records_) record.handed_out = 0;
}

void Oracle::check_records(const memory::Cluster& cluster) {
  excuse_retries(cluster);
  for (std::int32_t index = 0; index < cluster.partitions(topic_name); ++index) check_partition(cluster, index);
}

void Oracle::check_partition(const memory::Cluster& cluster, std::int32_t index) {
  const proxy::kafka::TopicPartition partition{topic_name, index};
  std::vector<bool> is_stored(records_.size()), is_in_place(records_.size());
  std::vector<RecordId> newest(producers_.size());
  for (const auto& stored : cluster.read(partition)) {
    const RecordId id = std::stoull(stored.key.value());
    const auto& record = records_.at(id);
    if (record.is_from_zombie) judge_stored(id, Harm::doubled, stored.offset, "was committed by a zombie");
    if (is_stored[id])
      judge_stored(id, Harm::doubled, stored.offset, "is in the log twice");
    else if (id < newest[record.producer])
      judge_stored(id, Harm::reordered, stored.offset, "follows a later record of its producer");
    newest[record.producer] = std::max(newest[record.producer], id);
    is_stored[id] = true;
    if (record.offset < 0 || record.offset == stored.offset) is_in_place[id] = true;
  }
  const auto stable = cluster.last_stable(partition), end = cluster.log_end(partition);
  for (RecordId id = 0; id < records_.size(); ++id) {
    const auto& record = records_[id];
    const bool is_behind_open_transaction = record.offset >= stable && record.offset < end;
    if (record.partition == index && record.is_promised && !is_in_place[id] && !is_behind_open_transaction &&
        !world_.excuses.use(Harm::lost, log_in(record.term, index), record.offset))
      report(id, "was acknowledged, and is not at its offset");
  }
}

void Oracle::report_unless_failed_over(const std::string& text) {
  if (failover_ends_.empty())
    report(text);
  else
    ++counts["during a failover, " + text];
}

void Oracle::judge_stored(RecordId id, Harm harm, std::int64_t offset, std::string_view what) {
  if (!world_.excuses.use(harm, active_log(records_.at(id).partition), offset)) report(id, what);
}

void Oracle::report(RecordId id, std::string_view what) {
  const auto& record = records_.at(id);
  report(fmt::format("record {} of {} in partition {} {}", id, producers_.at(record.producer).name, record.partition,
                     what));
}

void Oracle::report(const std::string& text) {
  if (std::ranges::count(violations_, text) > 0) return;
  world_.note("violation: " + text);
  violations_.push_back(text);
}

}  // namespace switch_simulation
