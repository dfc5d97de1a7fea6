#pragma once
#include <algorithm>

#include "proxy/jobs/copy/reading/context.hpp"
#include "proxy/jobs/copy/records/copy_steps.hpp"

namespace proxy {

// What a destination topic is a copy of, and how it is to be treated. Never the position. docs/internals/formats.md has
// the stored form.
struct TopicRecord {
  enum class State {
    padding,  // a compacted topic has the delete policy until every partition reaches its initial offset
    seeding,  // this and the next two: see SeedPhase
    rolling,
    cleaning,
    backfilling,  // the partitions with many holes have one replica until they have caught up
    replicating,  // their other replicas are catching up
    mirroring,
    promoting,   // the source may be fenced. Mirrors copy records, and leave everything else to the command
    prepared,    // the source is fenced and drained
    cancelling,  // the fence is being lifted
    committed,   // past the commit point of `promote` or `failover`; the real settings are still to be restored
    promoted,
    reversing,  // the topic was a source, and is being made a copy
    recopying,  // the same, by deleting and recreating it
  };

  // What the states amount to. Compare these rather than the order of the states.
  enum class Phase { first_copy, mirroring, promoting, promoted, reversing };

  // What a topic was like before it was fenced, and which parts the fence has.
  struct Unfenced {
    std::string value;          // of max.message.bytes
    bool is_override = false;   // false: it was the broker's default
    std::string flush_ms = {};  // the topic's own value, which the fence's owner replaces; empty: none
    bool has_owner = false;
    bool has_acl = false;

    bool operator==(const Unfenced&) const = default;
  };

  // What a backfill takes from the topic, and gives back.
  struct Replicas {
    std::map<std::int32_t, std::vector<std::int32_t>> assignment = {};  // of the backfilled partitions
    std::string min_in_sync = {};                                       // the topic's own value; empty: none

    bool operator==(const Replicas&) const = default;
  };

  // A topic that the records have passed through.
  struct Upstream {
    std::string cluster_id;
    std::string topic;

    bool operator==(const Upstream&) const = default;
  };

  // What the topic's mirror was last started with, so that commands need not be told again.
  struct MirrorOptions {
    std::string group = {};
    std::vector<std::string> groups = {};
    bool acls = false;
    bool quotas = false;
    std::string name = {};                 // in its configuration file
    std::vector<std::string> source = {};  // its bootstrap servers
    bool holds_offsets = false;
    bool starts_latest = false;
    bool skips_groups = false;       // `groups: []`. Releases up to 0.10 also had no `groups` by default
    bool has_hidden_groups = false;  // its `groups` may not find all groups that they are meant for
    bool accepts_open_copy = false;
    std::vector<std::string> blind_patterns = {};  // of its `topics`: they can match topics that the source hides

    // Takes the group and the source of `other`, and syncs what either does.
    void add(const MirrorOptions& other);
    bool operator==(const MirrorOptions&) const = default;
  };

  std::string source_cluster_id;
  std::string source_topic;
  mapping::TopicId source_topic_id;
  mapping::TopicId destination_topic_id;
  State state = State::mirroring;
  bool is_adopted = false;
  std::vector<std::int64_t> initial_offsets = {};
  kafka::Configs original_configs = {};  // the source's values of the settings that the copy overrides
  std::vector<std::int64_t> seed_ends = {};
  // The last explicit setting. A later run without one must not delete what the operator chose to keep.
  std::optional<bool> follow_log_start = {};
  MirrorOptions mirror = {};

  std::string owner = {};                 // the run of a command that is working on the topic
  std::optional<Unfenced> unfenced = {};  // of the source topic; while reversing or recopying, of this topic
  Cutover cutover = {};                   // to this topic. While committed, no offsets: the log is still to be sealed
  Cutover reversed_at = {};               // from this topic
  std::int64_t generation = 0;            // how often the direction has been reversed
  std::int16_t replication_factor = -1;   // while recopying

  kafka::Configs source_configs = {};                           // retention and min.insync.replicas
  std::optional<std::vector<std::int64_t>> retained_from = {};  // see RetentionRules
  std::chrono::milliseconds log_start_delay = {};               // the last explicit setting
  bool is_chained = false;                                      // the source is itself a copy
  std::vector<std::int64_t> promoted_starts = {};               // the log start offsets at the cutover
  // Set once the real settings are restored. Has those that got another value, to keep records or to stay writable.
  std::optional<kafka::Configs> unrestored = {};
  std::optional<Replicas> replicas = {};  // from the plan of a backfill until all of them are in sync again
  std::vector<Upstream> upstream = {};    // what the source is a copy of, the nearest first
  std::vector<Upstream> ancestors = {};   // what the source descends from through a promotion
  bool is_end_unconfirmed = false;        // no mirror has compared the logs since a backfill
  bool is_released = false;               // promoted by `release`, so the source is still the live topic
  bool is_reversed = false;               // promoted, and `reverse` has made the former source its copy
  bool existed_before = false;            // no mirror has created the topic, so it gets no padding
  bool may_lack_tombstones = false;       // until `verify` passes
  std::int64_t retention_lowered_at = 0;  // when that was first seen at the source, while it is being delayed
  std::string held_retention = {};        // the real retention.ms of a source that its promotion has left at -1

  // By partition, the records before which only one of the two topics has. `reverse` swaps these.
  std::vector<std::int64_t> start_offsets = {};  // only the source: this topic began late
  std::vector<std::int64_t> history_ends = {};   // only this topic: the source began later

  CopySteps source_steps = {};  // by which records reach the source
  std::vector<std::int64_t> upstream_starts =
      {};                                        // the latest `start_offsets` of the copies before this one in a chain
  std::vector<std::int64_t> first_ends = {};     // the source's high watermarks when the copy began
  std::vector<std::int64_t> upstream_ends = {};  // the latest `first_ends` of the copies before this one in a chain
  std::int64_t began_at = 0;                     // when the copy was empty; 0: unknown
  // The codes for which the failover has failed, and which cannot be found again once applications use the topic.
  std::vector<std::string> failed_for = {};

  Phase phase() const;
  // Whether mirrors write the topic's records.
  bool is_copied() const { return is_synced() || phase() == Phase::promoting; }
  // Whether mirrors also change its settings, log start, group offsets and ACLs.
  bool is_synced() const { return phase() == Phase::first_copy || phase() == Phase::mirroring; }
  bool is_promoted() const { return phase() == Phase::promoted; }
  // Whether every partition has its cutover offset.
  bool is_sealed() const { return !cutover.offsets.empty() && std::ranges::min(cutover.offsets) >= 0; }
  bool follows_log_start() const { return follow_log_start.value_or(!is_adopted); }
  // The source's values of all settings in which the copy differs on purpose.
  kafka::Configs real_configs() const;
  bool operator==(const TopicRecord&) const = default;
};

// By topic name. An empty entry is a record that is not understood.
using StoredRecords = std::map<std::string, std::optional<TopicRecord>>;

inline bool is_a_copy(const std::optional<TopicRecord>& record) {
  return record && record->state != TopicRecord::State::promoted;
}

// The record under the name, if it is understood and about the topic with this id.
std::optional<TopicRecord> record_about(const StoredRecords& records, const std::string& name, mapping::TopicId id);

// Whether `other`, the record of the same topic in its former source, shows that the promotion has been undone since.
bool is_superseded(const TopicRecord& promoted, const std::optional<TopicRecord>& other);

// ---- The transitions (topic_states.cpp)

// Whether the table allows the change. TopicRecords stores no other.
bool is_valid_change(const std::optional<TopicRecord>& before, const std::optional<TopicRecord>& after);

// The record in another state, without what belongs only to the earlier ones.
TopicRecord in_state(TopicRecord record, TopicRecord::State state);

std::string_view to_string(TopicRecord::State state);
std::optional<TopicRecord::State> parse_state(std::string_view name);

// ---- The stored form

std::string serialize(const TopicRecord& record);
// Empty if the text is malformed, or has a version or state of a later release.
std::optional<TopicRecord> parse_topic_record(std::string_view text);

}  // namespace proxy
