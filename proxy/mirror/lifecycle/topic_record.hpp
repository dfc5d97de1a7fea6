#pragma once
#include "proxy/mirror/replication/context.hpp"

namespace proxy {

// What a destination topic is a copy of, and how it is to be treated. Never the position. docs/formats.md has the
// stored form.
struct TopicRecord {
  enum class State {
    padding,  // a compacted topic has the delete policy until every partition reaches its initial offset
    seeding,  // this and the next two: see SeedPhase
    rolling,
    cleaning,
    mirroring,
    promoting,   // the source may be fenced. Mirrors copy records, and leave everything else to the command
    prepared,    // the source is fenced and drained
    cancelling,  // the fence is being lifted
    committed,   // past the commit point of `promote` or `failover`; the real settings are still to be restored
    promoted,
    reversing,  // the topic was a source, and is being made a copy
    recopying,  // the same, by deleting and recreating it
  };

  // A topic's max.message.bytes before it was fenced.
  struct Unfenced {
    std::string value;
    bool is_override = false;  // false: it was the broker's default

    bool operator==(const Unfenced&) const = default;
  };

  // What the topic's mirror was last started with, so that commands need not be told again.
  struct MirrorOptions {
    std::string group = {};
    std::vector<std::string> groups = {};
    bool acls = false;
    bool quotas = false;

    // Takes the group of `other`, and syncs what either does.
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

  // Whether mirrors write the topic's records.
  bool is_copied() const { return state <= State::cancelling; }
  // Whether mirrors also change its settings, log start, group offsets and ACLs.
  bool is_synced() const { return state <= State::mirroring; }
  bool is_promoted() const { return state == State::committed || state == State::promoted; }
  bool operator==(const TopicRecord&) const = default;
};

std::string_view to_string(TopicRecord::State state);
std::string serialize(const TopicRecord& record);
// Empty if the text is malformed, or has a version or state of a later release.
std::optional<TopicRecord> parse_topic_record(std::string_view text);

}  // namespace proxy
