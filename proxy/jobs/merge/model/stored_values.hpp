#pragma once
#include "proxy/checks/finding.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/identity.hpp"

// What the topic of the positions holds. docs/internals/formats.md has the formats.
namespace proxy {

// A source partition, and the topic that it is merged into.
struct PositionKey {
  std::string destination;
  std::string source_id;
  TopicPartition source;

  auto operator<=>(const PositionKey&) const = default;
};

struct DatedFinding {
  Finding finding;
  // When the finding expires, in milliseconds since 1970. 0: it holds while the partition's owner sees its cause.
  std::int64_t until = 0;
};

// The offsets that were still to be merged when a partition's owner last saw the source.
struct Backlog {
  std::int64_t from = 0, to = 0;

  auto operator<=>(const Backlog&) const = default;
};

// The oldest open transaction of a source partition.
struct OpenTransaction {
  std::int64_t offset = 0;
  std::int64_t since = 0;  // when it began to hold back the partition, in milliseconds since 1970
};

// A copy of a partition's commit, which may lag behind it.
struct StoredPosition {
  kafka::CommittedOffset commit;
  mapping::TopicId destination_id;
  std::string group;
  std::vector<std::string> patterns = {};  // those of the merge's `topics` that are no names
  std::vector<DatedFinding> findings = {};
  std::optional<std::int64_t> retention_bytes = {};  // of the source topic; -1: unlimited
  std::optional<Backlog> backlog = {};               // none: a release before 0.7 has stored the position
  std::optional<OpenTransaction> transaction = {};
  std::optional<std::int64_t> deleted_at = {};    // when a merge found the source topic deleted
  std::optional<std::int64_t> unread_since = {};  // set if it had not reached the source from then until that time
  std::string merge = {};                         // its name, if it is from a file

  mapping::TopicId source_topic_id() const;
};

// The partition is merged from another cluster now.
struct Departure {
  std::string cluster_id;
  mapping::TopicId topic_id;    // of the topic that was left
  std::int64_t serial = 0;      // with which the partition continues at `cluster_id`
  std::int64_t generation = 0;  // of the topic record at `cluster_id`

  // The topic at `cluster_id`, while that is a mirror's copy. A merge from the original takes the partition back then.
  struct Copy {
    std::string source_id, topic;
    mapping::TopicId id;
  };
  std::optional<Copy> copy = {};
};

// The generation of the departure with which an original takes a partition back. Any promotion outranks it.
inline constexpr std::int64_t original_generation = -1;

// Says which cluster a source id stands for.
struct SourceClaim {
  ClusterTraits cluster;
  std::string group;  // of the merge that has stored it
};

// What only one source of a destination topic can have there, unless the operator knows better.
enum class Exclusive { keys, schema_ids };

// Says which source has that.
struct TopicClaim {
  std::string source_id, topic;
};

// An operator's new position for a paused partition. Brokers take no commit from outside while the merge's group has
// members, so the partition's owner makes it.
struct PositionRequest {
  std::int64_t position = 0;
  std::int64_t from = -1, serial = 0;  // of the position that it replaces, so that it applies only once. -1: none
  std::int64_t until = 0;              // in milliseconds since 1970

  bool operator==(const PositionRequest&) const = default;
};

std::string serialize(const StoredPosition& position);
std::string serialize(const Departure& departure);
std::string serialize(const SourceClaim& claim);
std::string serialize(const TopicClaim& claim);
std::string serialize(const PositionRequest& request);
std::string serialize_group(const std::string& into);

// Nothing if a newer release has stored it.
std::optional<StoredPosition> parse_known_position(const std::string& text);
// These throw BlockedError at another version: it may hold the only position.
StoredPosition parse_position(const std::string& key, const std::string& text);
Departure parse_departure(const std::string& key, const std::string& text);
SourceClaim parse_source_claim(const std::string& key, const std::string& text);
TopicClaim parse_topic_claim(const std::string& key, const std::string& text);
PositionRequest parse_position_request(const std::string& key, const std::string& text);
std::string parse_group(const std::string& key, const std::string& text);  // its `into`

}  // namespace proxy
