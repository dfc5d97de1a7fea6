#pragma once
#include "proxy/mirror/cutover/run.hpp"

namespace proxy::cutover {

// A command's ownership of topic records. The later of two commands takes a topic over, so a killed one blocks nothing.
class Claim {
 public:
  struct Change {
    std::optional<TopicRecord> expected;  // what the command's decision was based on
    TopicRecord desired;
  };
  using Changes = std::map<std::string, Change>;

  Claim(Scheduler& scheduler, TopicRecords& records)
      : scheduler_(scheduler), records_(records), watcher_(records.watch()) {}

  // Stores the records with this run as their owner. Throws FatalError if one is not as expected.
  Async<> take(const Changes& changes);
  // Waits until the leases of the mirrors and of the previous owners have lapsed.
  Async<> await_exclusive();
  // Changes an owned record. Clearing its owner releases the topic.
  Async<> update(std::string topic, std::function<void(TopicRecord&)> change);
  // Throws FatalError if another command has taken the topic over.
  TopicRecord owned(const std::string& topic) const;

 private:
  Async<> take(std::string topic, Change change);
  Async<> store(std::string topic, std::optional<TopicRecord> expected, TopicRecord desired);

  Scheduler& scheduler_;
  TopicRecords& records_;
  Scheduler::Time exclusive_at_;
  Async<> watcher_;
};

// Reads the latest records. Throws FatalError if the cluster refuses that.
Async<> read_records(TopicRecords& records);
// The record of the destination topic that exists now.
std::optional<TopicRecord> current_record(const TopicRecords& records, const SelectedTopic& topic);
// Whether `other`, the record of the same topic in its former source, shows that the promotion has been undone since.
bool is_superseded(const TopicRecord& promoted, const std::optional<TopicRecord>& other);

}  // namespace proxy::cutover
