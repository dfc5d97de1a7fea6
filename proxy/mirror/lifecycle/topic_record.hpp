#pragma once
#include "proxy/mirror/lifecycle/internal_topic.hpp"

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

  bool operator==(const TopicRecord&) const = default;
};

std::string_view to_string(TopicRecord::State state);
std::string serialize(const TopicRecord& record);
// Empty if the text is malformed, or has a version or state of a later release.
std::optional<TopicRecord> parse_topic_record(std::string_view text);

// The topic records at the destination, by destination topic name.
class TopicRecords {
 public:
  explicit TopicRecords(MirrorClusters& clusters);

  // Reads the latest record. Throws FatalError if it is not understood: it may forbid mirroring.
  Async<std::optional<TopicRecord>> load(std::string topic);
  // False: the destination refuses topic records.
  Async<bool> store(std::string topic, TopicRecord record);

 private:
  InternalTopic topic_;
  InternalTopic::Table table_;
  Coalesced<bool> update_;
};

}  // namespace proxy
