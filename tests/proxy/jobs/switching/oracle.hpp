#pragma once
#include "mapping/term.hpp"
#include "tests/proxy/jobs/switching/late_ends.hpp"
#include "tests/proxy/jobs/world/world.hpp"

namespace switch_simulation {

inline constexpr const char* topic_name = "orders";

using ProducerIndex = std::size_t;
using RecordId = std::size_t;  // the record's key. Ids rise in the order in which applications send their records

// What the producers have sent and were told, and the violations of the invariants in README.md.
class Oracle {
 public:
  struct Producer {
    std::string name, transactional_id;
    bool is_zombie = false;
  };
  struct Record {
    ProducerIndex producer;
    std::int32_t partition;
    bool is_from_zombie;       // it was sent after a successor had initialised
    std::int64_t handed_out;   // its partition's offsets below this were handed out before it existed
    bool is_promised = false;  // it was acknowledged, and its transaction committed
    std::int64_t offset = -1;  // DUPLICATE_SEQUENCE_NUMBER acknowledges without one
    mapping::Term term = {};   // in which it was acknowledged
  };

  explicit Oracle(standby::World& world) : counts(world.counts), world_(world) {}

  ProducerIndex add_producer(std::string name, std::string transactional_id);
  // The producer has initialised, so all earlier ones with its transactional id are zombies.
  void fence_predecessors(ProducerIndex producer);
  RecordId add_record(ProducerIndex producer, std::int32_t partition);
  void acknowledge(RecordId id, std::int64_t offset);
  void commit(RecordId id) { records_.at(id).is_promised = true; }
  // `error` is the last one that the batch has got, if any.
  void fail(RecordId id, proxy::kafka::Code error);
  // An error that a producer does not retry.
  void note_error(proxy::kafka::Code error);
  // An instance passes a Produce response on.
  void note_produce_response(mapping::Term term);

  // A reader has got this high watermark.
  void note_handed_out(std::int32_t partition, std::int64_t end);
  // The operator has accepted that, up to end_failover().
  void excuse_reused_offsets() { may_reuse_offsets_ = true; }

  // The clients are to leave `term` for this cluster. They lose what it lacks now.
  void begin_failover(const memory::Cluster& target, mapping::Term term);
  // All producers have recovered at that cluster. Until then, its records may be retries or those of zombies.
  void end_failover(const memory::Cluster& target);

  // Compares the active cluster's log with what the producers were told.
  void check_records(const memory::Cluster& cluster);
  void report(const std::string& text);
  // For the promises that are not about records, and that a failover does not keep.
  void report_unless_failed_over(const std::string& text);

  const std::vector<std::string>& violations() const { return violations_; }

  std::map<std::string, int>& counts;
  LateEnds late_ends;

 private:
  void check_partition(const memory::Cluster& cluster, std::int32_t index);
  void report(RecordId id, std::string_view what);
  void judge_stored(RecordId id, standby::Harm harm, std::int64_t offset, std::string_view what);
  void excuse_retries(const memory::Cluster& target);

  standby::World& world_;
  std::vector<Producer> producers_;
  std::vector<Record> records_;
  std::vector<std::string> violations_;
  mapping::Term newest_term_, last_term_;    // of the Produce responses
  std::vector<std::int64_t> failover_ends_;  // by partition, up to which retries are excused. Empty: no failover
  std::map<std::int32_t, std::int64_t> handed_out_;  // by partition
  bool may_reuse_offsets_ = false;
};

}  // namespace switch_simulation
