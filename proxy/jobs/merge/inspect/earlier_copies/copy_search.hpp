#pragma once
#include "proxy/jobs/merge/inspect/earlier_copies/overlap.hpp"
#include "proxy/jobs/merge/inspect/verify/proposal.hpp"
#include "proxy/jobs/merge/position/first_start.hpp"

namespace proxy::inspect {

// The partition has got a position meanwhile.
struct HasBegun : RetriableError {
  HasBegun() : RetriableError("another instance has just begun the partition") {}
};

// One search of a destination topic, for all partitions without a position, or with an imported one, that go into it.
class CopySearch {
 public:
  CopySearch(MergeClusters& clusters, const std::string& destination);

  Async<> run();
  // Whether both topics are those of this search.
  bool covers(const MergeRoute& route) const;
  // After run(). Throws RetriableError if the partition needs another search.
  Beginning result(const TopicPartition& partition) const;
  // Nothing unless it reads records, or waits for the memory to do so.
  std::optional<Finding> progress() const;

 private:
  Async<Partitions> survey_sources();
  Async<Verdicts> compare(Partitions& all);
  Async<> decide(const SurveyedPartition& partition, const PartitionVerdict& verdict, TopicEvidence siblings,
                 const Authors* authors);
  Finding::Subjects unaccepted_sources() const;
  Async<bool> may_be_foreign_table();

  MergeClusters& clusters_;
  Selection selection_;
  mapping::TopicId destination_id_;
  SearchedTopic topic_;
  std::optional<Resources> resources_;
  std::optional<Beginning> for_all_;
  std::map<TopicPartition, Beginning> beginnings_;
  std::map<TopicPartition, std::string> failures_;  // partition -1 stands for its topic
};

}  // namespace proxy::inspect
