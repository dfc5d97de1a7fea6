#pragma once
#include "mapping/translation.hpp"
#include "tests/switching/oracle.hpp"

namespace switch_simulation {

// The known faults of the product. Each is recognised at the moment of its cause, and excuses only the violations that
// can follow from that one event. producers_test.cpp shows each step by step.
class ExpectedFailures {
 public:
  // After a switch, a new leader accepts an idempotent producer's batch whose predecessor has gone to the old leader.
  static constexpr std::string_view overtaken_batch = "expected failure: overtaken batch";
  // After a switch, a zombie's epoch is mapped to the one that the coordinator takes for a retry of InitProducerId.
  static constexpr std::string_view readmitted_zombie = "expected failure: readmitted zombie";
  static constexpr std::array names{overtaken_batch, readmitted_zombie};

  explicit ExpectedFailures(const Oracle& oracle) : oracle_(oracle) {}

  void observe(memory::Cluster& cluster);
  void note_tables(const std::shared_ptr<const mapping::Translation>& translation);
  // InitProducerId with `before` has returned `after`.
  void note_initialised(ProducerIndex producer, proxy::kafka::ProducerEpoch before, proxy::kafka::ProducerEpoch after);

  // The text of the oracle's first violation that has no known cause, or nothing.
  std::string first_unexpected() const;
  // The names of those that have caused a violation.
  std::set<std::string_view> found() const;

 private:
  void note_first_batch(const memory::Cluster& cluster, const proxy::kafka::TopicPartition& partition,
                        std::span<const std::byte> batch);
  std::optional<std::string_view> cause_of(const Oracle::Violation& violation) const;

  const Oracle& oracle_;
  std::map<mapping::Term, std::shared_ptr<const mapping::Translation>> tables_;
  std::set<RecordId> overtaken_, overtaking_;
  std::set<ProducerIndex> readmitted_;
  std::map<ProducerIndex, RecordId> sharing_epoch_;  // zombies and successors, with the id after their last commit
};

}  // namespace switch_simulation
