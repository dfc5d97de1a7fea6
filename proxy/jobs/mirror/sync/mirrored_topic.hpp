#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/sync/backfill.hpp"
#include "proxy/jobs/mirror/sync/config_sync.hpp"
#include "proxy/jobs/mirror/sync/copy_check.hpp"
#include "proxy/jobs/mirror/sync/opposite_mirror.hpp"
#include "proxy/jobs/mirror/sync/record_keeper.hpp"

namespace proxy {

// Keeps one destination topic like its source: creates it, keeps its topic record, adds partitions and corrects its
// configuration. It changes an existing topic only if every partition is a copy, because the source's retention could
// delete records that exist nowhere else.
class MirroredTopic {
 public:
  enum class State {
    pending,  // something remains to be done
    in_sync,
    left_out,  // it is a copy that would return to a cluster that it has passed
    promoted,  // the destination topic is no longer a copy
    frozen,    // the destination topic cannot be changed; the partitions that are copies continue
    refused,   // nothing is copied
  };

  MirroredTopic(MirrorClusters& clusters, const FindOwned& find_owned)
      : clusters_(clusters), records_(clusters.records), find_owned_(find_owned) {}
  MirroredTopic(const MirroredTopic&) = delete;
  MirroredTopic& operator=(const MirroredTopic&) = delete;

  bool is_due(const SelectedTopic& topic, Scheduler::Duration interval) const;
  // Whether something has happened that must not wait for the next listing of the topics.
  bool is_urgent() const;
  // Throws the errors that may end; the others become the state.
  Async<> reconcile(SelectedTopic topic);

  State state() const { return state_; }
  bool is_in_backfill() const { return settings() && is_backfill(phase_); }
  const SelectedTopic& topic() const { return topic_; }
  // Null while the topic must have no replicators.
  std::shared_ptr<const TopicSettings> settings() const;

 private:
  Async<State> synchronize();
  Async<> require_admission();
  Async<> end_hopeless_backfill(const TopicRecord& record);
  Async<kafka::TopicConfig> describe_source();
  // The state to stay in if the topic must not be used as a copy, or not yet.
  Async<std::optional<State>> check_lineage(const kafka::TopicConfig& source, const kafka::TopicConfig& destination);
  Async<> create(const kafka::TopicConfig& source, Retention retention);
  Async<State> follow_command(const TopicRecord& record);
  Async<> add_partitions();
  Async<> advance_backfill(const kafka::TopicConfig& destination);
  Async<> update(const kafka::TopicConfig& source, kafka::TopicConfig& destination);
  Async<> alter(const kafka::TopicConfig& source, kafka::TopicConfig& destination);

  kafka::Configs desired(const kafka::TopicConfig& source) const;
  TopicSettings settings_for(const kafka::TopicConfig& source, const kafka::TopicConfig& destination) const;
  void publish(TopicSettings settings);
  void enter(State state, const std::string& reason);

  MirrorClusters& clusters_;
  TopicRecords& records_;
  const FindOwned& find_owned_;

  SelectedTopic topic_;
  State state_ = State::pending;
  std::string reason_;  // the last one logged
  Scheduler::Time checked_at_;
  TopicRecord::State phase_ = TopicRecord::State::mirroring;  // the record's state at the last check
  Scheduler::Time phase_began_at_;
  Retention retention_ = Retention::none;
  bool has_other_records_ = false;     // see TopicSettings
  std::vector<std::string> disputes_;  // the last ones logged
  std::optional<TopicRecord> source_record_;
  RecordKeeper keeper_{clusters_, topic_};
  ConfigSync configs_{clusters_, topic_};
  Backfill backfill_{clusters_, topic_, find_owned_};
  LoopCheck loop_check_{clusters_, topic_};
  std::shared_ptr<TopicSettings> settings_;
};

}  // namespace proxy
