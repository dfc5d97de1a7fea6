#pragma once
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"

namespace proxy {

// The topic records of one cluster, by topic name. They decide who may change a topic: the mirrors, or one command.
//
// A record changes only by compare-and-set. Whoever changes the topic itself sends its requests under a guard, which
// holds for `lease` after the records were read. So once a lease has passed since a record changed, nobody sends
// anything on the strength of the old one.
class TopicRecords {
 public:
  static constexpr std::chrono::seconds lease{4};

  enum class Stored { yes, outdated, refused };

  // `owner` identifies the run of a command, and is empty for a mirror.
  explicit TopicRecords(kafka::Client& client, std::string owner = {});

  // Reads the latest records. False: the cluster refuses that.
  Async<bool> refresh() { return refresh_(); }
  // Keeps the guards valid. Runs until it is cancelled.
  Async<> watch();
  // As last read. Throws FatalError if the record is not understood: it may forbid mirroring.
  std::optional<TopicRecord> find(const std::string& topic) const;
  // As last read.
  const StoredRecords& all() const { return records_; }

  // Replaces or deletes the record if it still is `expected`. If this throws, it may yet take effect.
  Async<Stored> replace(std::string topic, std::optional<TopicRecord> expected, std::optional<TopicRecord> desired);
  const std::string& refusal() const { return topic_.refusal(); }

  const std::string& owner() const { return owner_; }
  // Whether, as last read, the topic's settings, log start, group offsets and ACLs are this process's to change.
  bool may_change(const std::string& topic) const;
  // Holds while all the topics may be changed and the last read is within the lease.
  kafka::SendGuard guard(std::set<std::string> topics) const;
  kafka::SendGuard guard(const std::string& topic) const { return guard(std::set{topic}); }

 private:
  struct Change {
    std::optional<TopicRecord> expected;
    std::optional<TopicRecord> desired;
  };

  Async<bool> read();
  Async<bool> write();

  Scheduler& scheduler_;
  std::string owner_;
  InternalTopic topic_;
  InternalTopic::Table table_;
  StoredRecords records_;
  std::map<std::string, std::string> parsed_;  // the text of each, so that only those are parsed again that change
  std::pair<mapping::TopicId, std::int64_t> parsed_up_to_;
  std::chrono::nanoseconds valid_until_{};               // in uptime
  std::map<std::string, std::weak_ptr<Change>> unsent_;  // a cancelled replace() withdraws its change
  Coalesced<bool> refresh_, write_;
};

// Changes TopicRecord::may_lack_tombstones, unless a command has the topic. False: the cluster refuses that.
Async<bool> set_missed_tombstones(TopicRecords& records, std::string copy, bool may_lack);

// Sets TopicRecord::is_reversed, unless the topic is no longer promoted. False: the cluster refuses that.
Async<bool> set_reversed(TopicRecords& records, std::string topic);

// Empty also for a record that is not understood, so that a damaged one does not hide the other topics.
// With a reference for `copy`, g++ 14 would take the result for a reference into a temporary name.
const std::optional<TopicRecord>& readable_record(const StoredRecords& records, std::string_view copy);

}  // namespace proxy
