#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"

namespace proxy {

// Another instance or a command has changed the topic record since it was read.
struct OutdatedRecord : std::exception {};

// Keeps the topic record of one copy for a mirror: reads it, makes the first one, and stores changes unless somebody
// else has changed it meanwhile, in which case it throws OutdatedRecord.
class RecordKeeper {
 public:
  // `topic` is updated in place by its owner.
  RecordKeeper(MirrorClusters& clusters, const SelectedTopic& topic)
      : clusters_(clusters), records_(clusters.records), topic_(topic) {}

  // The record that the mirror goes by, with the changes that are not stored yet.
  std::optional<TopicRecord>& current() { return record_; }
  const std::optional<TopicRecord>& current() const { return record_; }
  // The last one read under the copy's name, whichever topic it is about.
  const std::optional<TopicRecord>& seen() const { return seen_record_; }
  // Whether `record` is the last one stored, or refused by the destination.
  bool is_settled(const std::optional<TopicRecord>& record) const { return record == settled_record_; }
  void settle(const TopicRecord& record) { record_ = settled_record_ = record; }

  bool has_changed() const;
  // Holds until the record changes: a late change of an earlier seeding phase would undo the next one's.
  kafka::SendGuard guard() const;

  // The stored record, if it is about this copy.
  Async<std::optional<TopicRecord>> load();
  // False: the destination refuses topic records.
  Async<bool> store(const TopicRecord& record);
  // Stores the record of an empty topic. A topic with records is adopted, and its record is stored after a comparison.
  // `source_record` is the source topic's own. `existed_before`: no mirror has created the destination topic.
  Async<> begin(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record,
                kafka::TopicConfig& destination, bool existed_before);

  // Only at a mirror's start, so that instances with different options do not keep replacing each other's.
  void note_options();
  // Commands go by the recorded acceptance of `open_copy`, so a mirror that lacks it takes it back.
  Async<> withdraw_open_copy();
  // Brings the current record up to date with the source.
  void note_source(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record);
  // Takes a late start out of the current record once the history has expired, and adds missing `first_ends`.
  Async<> note_history();
  // Stores from where the copy has no retention of its own. What that has deleted before is no loss.
  Async<> note_retention(const kafka::TopicConfig& destination);

 private:
  Async<> note_backfill(TopicRecord& planned, const kafka::TopicConfig& destination);
  void plan_adoption(TopicRecord& record, const std::optional<TopicRecord>& source_record,
                     const std::vector<std::int64_t>& source_starts) const;
  Async<> plan_start(TopicRecord& record, const kafka::TopicConfig& source,
                     const std::optional<TopicRecord>& source_record);

  MirrorClusters& clusters_;
  TopicRecords& records_;
  const SelectedTopic& topic_;
  std::optional<TopicRecord> seen_record_, record_, settled_record_;
};

}  // namespace proxy
