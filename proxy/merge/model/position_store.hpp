#pragma once
#include "proxy/copy/records/internal_topic.hpp"
#include "proxy/merge/model/commit.hpp"

namespace proxy {

inline constexpr const char* positions_topic_name = "__mirrorpid_merges";

// A source partition, and the topic that it is merged into.
struct PositionKey {
  std::string destination;
  std::string source_cluster_id;
  TopicPartition source;
};

struct DatedFinding {
  Finding finding;
  // When the finding expires, in milliseconds since 1970. 0: it holds while the partition's owner sees its cause.
  std::int64_t until = 0;
};

// A copy of a partition's commit, which may lag behind it.
struct StoredPosition {
  kafka::CommittedOffset commit;
  mapping::TopicId destination_id;
  std::string group;
  std::vector<std::string> patterns = {};  // those of the merge's `topics` that are no names
  std::vector<DatedFinding> findings = {};
};

// The partition is merged from another cluster now.
struct Departure {
  std::string cluster_id;
  mapping::TopicId topic_id;    // of the topic that was left
  std::int64_t serial = 0;      // with which the partition continues at `cluster_id`
  std::int64_t generation = 0;  // of the topic record at `cluster_id`
};

std::string serialize(const StoredPosition& position);
// Throws BlockedError at another version: it may hold the only position.
StoredPosition parse_position(const std::string& key, const std::string& text);

// The positions of all merges into one cluster, kept there beside their records. Unlike a group's commits they do not
// expire. docs/internals/formats.md has the format. A merge works without the permissions for it.
class PositionStore {
 public:
  PositionStore(kafka::Client& client, std::string merge);

  // Reads what was stored before the call. The others go by that.
  Async<> refresh();
  std::optional<StoredPosition> find(const PositionKey& key) const;
  std::optional<Departure> departure(const PositionKey& key) const;
  // The cluster ids and names of the topics from which a merge has a position in this topic.
  std::set<std::pair<std::string, std::string>> sources_of(const std::string& destination,
                                                           const mapping::TopicId& id) const;
  // Whether merges from that cluster write to `destination`, and none of them selects `source_topic`.
  bool is_fed_without(const std::string& destination, const std::string& source_cluster_id,
                      const std::string& source_topic) const;

  // `value` is a serialized StoredPosition. False: the cluster refuses.
  Async<bool> put(const PositionKey& key, std::string value);
  Async<bool> put(const PositionKey& key, const Departure& departure);

  // Why positions cannot be read or written. Empty: they can, as far as that was tried.
  const std::string& refusal() const { return read_refusal_.empty() ? write_refusal_ : read_refusal_; }

 private:
  Async<kafka::Nothing> read();
  Async<bool> write(std::string key, std::string value);
  template <typename Predicate>
  bool any_position(const std::string& prefix, const Predicate& predicate) const;

  InternalTopic topic_;
  InternalTopic::Table table_;
  std::string read_refusal_, write_refusal_;
  Coalesced<kafka::Nothing> refresh_;
};

}  // namespace proxy
