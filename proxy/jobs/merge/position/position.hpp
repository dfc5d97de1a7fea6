#pragma once
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Where a partition continues. Its position can be in the source's groups and at the destination, and under the ids of
// the topics that either side has moved from.
namespace proxy {

// The topic that one side of a merge is, or was, a copy of.
struct FormerTopic {
  std::string cluster_id, name;
  mapping::TopicId id;
  std::optional<std::int64_t> cutover;  // up to where the partitions are equal. Nothing: it is still a copy
  bool is_drained = false;              // a promotion has fenced it, so it has nothing beyond the cutover
  std::int64_t reversed_at = 0;         // the records before this offset are not a mirror's
  std::int64_t generation = 0;          // of the record that names it
  std::string source_id = {};           // under which a former source was merged
};

// Of the partition's position while it was merged from that former source.
PositionKey key_at(const MergeRoute& route, const FormerTopic& source);

struct Position {
  enum class Place { group, destination };

  MergeCommit commit;
  Place place = Place::group;
  // Set if the position was taken before that side moved.
  std::optional<FormerTopic> source = {}, destination = {};

  std::int64_t serial() const { return commit.details ? commit.details->serial : 0; }
};

// All that is known of a partition's position.
struct PositionFacts {
  mapping::TopicId source_id, destination_id;
  std::optional<FormerTopic> former_source = {}, former_destination = {};
  std::optional<MergeCommit> own = {};  // the group's
  std::vector<MergeCommit> former_groups = {};
  std::vector<MergeCommit> stored = {};     // at the destination
  std::optional<Departure> departure = {};  // from this source topic
  // Of this source's and the former one's last positions, even if those are for other topics.
  std::int64_t last_serial = 0, former_serial = 0;
};

// A former source from which a merge may be about to begin too, and the serial of the departure that stops it.
struct SourceToStop {
  FormerTopic topic;
  std::int64_t serial = 0;
};

struct PositionChoice {
  std::optional<Position> position = {};
  std::optional<MergeCommit> outdated = {};  // there is no position, because this commit is for other topics
  std::int64_t serial = 0;                   // the CommitDetails::serial for the new owner's commits
  std::optional<Position> replaced = {};     // by an operator's commit
  std::optional<Departure> departure = {};   // the partition must not continue here
  std::optional<SourceToStop> to_stop = {};  // unless the position is from there
  // A position at the destination that is left out, because the source has other records before it.
  std::optional<std::int64_t> contradicted = {};
  std::set<std::string> own_ids = {};     // the source IDs that this source has had
  std::set<std::string> source_ids = {};  // those, and any under which a clone can have merged the same records
};

// An operator's commit wins. Otherwise the highest serial does, then a position for the present topics over one from
// before a move, and then the highest offset. Among equals the group's commit wins.
PositionChoice choose_position(PositionFacts facts);

Async<PositionChoice> find_position(const MergeRoute& route);

// The `earlier_copies` with which the partition began. It outlasts an operator's commit.
config::EarlierCopies stored_choice(const PositionChoice& choice);

// The offset before which the records are left to the copier whose offsets were imported. 0: there was no import.
std::int64_t imported_offset(const PositionChoice& choice);

// The source id under which the position was taken.
std::string source_id_of(const MergeRoute& route, const Position& position);
// As last read: the topic that the source is or was a copy of.
std::optional<FormerTopic> former_source_of(const MergeRoute& route);

// As last read: whether records from this mark on can have been merged before either side moved. A mirror replaces
// producer IDs, so a search by ID does not find those.
bool precedes_move(const MergeRoute& route, const Mark& mark);

// How much of a position is left if a side has failed over since.
std::int64_t surviving_position(const Position& position);

// As last read: whether the partition has continued at another cluster since it had this serial here.
std::optional<Departure> departure_of(const MergeRoute& route, std::int64_t serial);
FindingError source_has_moved(const MergeRoute& route, const Departure& departure);

}  // namespace proxy
