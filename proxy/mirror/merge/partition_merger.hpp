#pragma once
#include "proxy/mirror/merge/context.hpp"
#include "proxy/mirror/replication/progress.hpp"

namespace proxy {

// Copies one partition's committed batches to the destination, at least once and in order.
//
// Brokers check no sequence of a mapped producer ID, so a batch could overtake an earlier one that failed. A partition
// therefore has one batch in flight. Partitions share their requests.
class PartitionMerger {
 public:
  // Starts at the group's commit.
  PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                  std::shared_ptr<const TopicSettings> settings);

  const std::shared_ptr<const TopicSettings>& settings() const { return link_.settings; }
  PartitionStatus status() const;

  // Sends nothing more, and waits a few seconds for the batch in flight. False: the destination may have stored a batch
  // beyond the position.
  Async<bool> close();

 private:
  Async<> run();
  void handle(const std::exception_ptr& error);
  Async<LogPair> find_leaders();
  Async<Tail> find_position(LogView source);
  Async<> copy(LogPair logs, Tail tail);
  Async<> copy_slice(LogSlice slice, std::int32_t epoch);
  Async<> send(const Write& write);
  Async<> produce(const Write& write, kafka::Freshness freshness);
  Async<kafka::Leader> destination_leader(kafka::Freshness freshness);

  MergeClusters& clusters_;
  Scheduler& scheduler_;
  TopicPartition target_;  // at the destination
  PartitionLink link_;     // without logs: they are the two below
  std::unique_ptr<PartitionLog> source_, destination_;
  PartitionProgress progress_;
  kafka::Freshness freshness_ = kafka::Freshness::cached;
  std::int32_t epoch_ = -1;                // in which the source had the records before the position
  std::size_t batch_size_max_ = SIZE_MAX;  // lowered when the destination refuses a batch
  bool is_closing_ = false;
  bool is_in_flight_ = false;
  bool may_be_stored_ = false;  // the current batch was sent, and no response has ruled that out
  Signal changed_;
  Async<> task_;
};

}  // namespace proxy
