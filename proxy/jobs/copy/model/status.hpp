#pragma once
#include <algorithm>
#include <array>
#include <chrono>

#include "proxy/checks/finding.hpp"
#include "proxy/jobs/copy/model/hole_rates.hpp"
#include "proxy/kafka/client/types.hpp"

namespace proxy {

using kafka::TopicPartition;

// The limit that a mirror with a backlog has hit.
enum class Bottleneck { none, link, rate, markers, destination, cpu, memory, quota };
inline constexpr const char* bottleneck_names[] = {"",    "link",   "rate", "markers", "destination",
                                                   "cpu", "memory", "quota"};

struct Copied {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  std::uint64_t markers = 0;
  std::uint64_t pipelined = 0;  // of the markers
  std::uint64_t expired = 0;    // offsets that the source deleted before they were copied
  std::uint64_t deleted = 0;    // offsets deleted from the copy within their retention, because the source did that
  std::uint64_t offsets = 0;    // by which the position advanced: records, markers and padding
  // Of a merge:
  std::uint64_t recognized = 0;  // records that were found at the destination after a failure, and not sent again
  std::uint64_t doubts = 0;      // times that batches were sent again without knowing whether they had arrived
  std::uint64_t returning = 0;   // records that were left out, because they were merged into the source

  Copied& operator+=(const Copied& other) {
    records += other.records;
    bytes += other.bytes;
    markers += other.markers;
    pipelined += other.pipelined;
    expired += other.expired;
    deleted += other.deleted;
    offsets += other.offsets;
    recognized += other.recognized;
    doubts += other.doubts;
    returning += other.returning;
    return *this;
  }
};

struct PartitionStatus : Copied {
  enum class State { starting, copying, waiting, stopped, seeding };
  static constexpr const char* state_names[] = {"starting", "copying", "waiting", "stopped", "seeding"};

  State state = State::starting;
  std::string reason = {};          // why the partition waits or has stopped
  std::string remedy = {};          // only if it has stopped
  std::int64_t position = -1;       // the next offset to copy; -1: unknown, or the destination is not a copy
  mapping::TopicId copy = {};       // the destination topic that `position` refers to
  std::int32_t leader_epoch = -1;   // of a merge: the source had the records before `position` in this epoch
  std::string commit_details = {};  // of a merge: what its commit holds beside the position
  std::int64_t source_end = -1;     // the source's high watermark; -1: not known recently
  // Milliseconds since 1970: the newest record copied, else the first one to copy, else when lag was first seen.
  std::int64_t reached_timestamp = 0;
  std::int64_t source_start = -1, source_stable = -1;  // the source's log start and last stable offset, as last fetched
  Bottleneck waiting_for = Bottleneck::none;
  bool is_stuck = false;  // it waits for a change that will not come soon
  bool is_held = false;   // it has Kafka Connect's offsets, and waits for the mirror's other topics
  std::optional<HoleRates> holes = {};
  bool has_open_transaction = false;  // at the source, as last fetched
  std::int64_t stable_at = 0;         // when the last stable offset last advanced from the copy's end

  std::string explanation() const { return remedy.empty() ? reason : reason + ". " + remedy; }
  bool has_diverged() const { return state == State::stopped && position < 0; }
  bool falls_behind() const { return holes && holes->falls_behind; }
  std::optional<std::int64_t> lag() const {
    if (position < 0 || source_end < position) return std::nullopt;
    if (state == State::seeding && source_end == position) return std::nullopt;  // not caught up until it is clean
    return source_end - position;
  }
  std::chrono::milliseconds behind(std::chrono::system_clock::time_point now) const {
    if (lag() == 0 || reached_timestamp <= 0) return {};
    const auto since_1970 = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch());
    return std::max(since_1970 - std::chrono::milliseconds(reached_timestamp), std::chrono::milliseconds(0));
  }
};

enum class MirrorOutcome {
  running,           // or stopped on request
  copied,            // `--once` has copied everything
  copied_committed,  // `--once` has copied everything before open transactions
  failed,            // the log says why
};

struct TopicStatus {
  // `promoting` stands for every step of an unfinished promotion.
  enum class State { starting, seeding, mirroring, promoting, promoted, refused };
  static constexpr const char* state_names[] = {"starting", "seeding", "mirroring", "promoting", "promoted", "refused"};

  std::string name;  // at the source
  State state = State::starting;
  bool has_record = true;
  bool is_incomplete = false;  // a partition of this instance lacks records from before its copy began
  bool is_released = false;
  bool may_lack_tombstones = false;
  bool is_paused = false;
  std::int32_t partitions = 0;  // at the source, of all instances
};

// A topic of a merge that needs attention.
struct TopicProblem {
  enum class State { refused, stopped, waiting };  // the worst first

  std::string topic;
  State state = State::waiting;
  std::string reason;

  const char* state_name() const {
    return std::array{"refused", "stopped", "waiting"}.at(static_cast<std::size_t>(state));
  }
};

// A synced consumer group, on the partitions of one instance.
struct GroupStatus {
  std::string name;
  std::int64_t lag = 0;            // the sum of the differences between the clusters' offsets
  std::int64_t differs_since = 0;  // when a commit was seen that has not reached the destination; 0: none
  std::string problem = {};
  bool is_missing = false;             // its first offset for a partition is held back
  bool is_before_start = false;        // of a copy that began late
  bool waits_for_transaction = false;  // it differs only because of a transaction of ordinary age
};

// A consumer group whose offsets follow a merge.
struct FollowingGroup {
  // `waiting` is behind only because of an open transaction.
  enum class State { following, not_followed, waiting, behind };

  std::string name;
  State state = State::following;
  std::int64_t lag = 0;            // the offsets that it has read at the source, and that have not been followed
  std::int64_t differs_since = 0;  // when a commit was seen that has not been followed; 0: none
  std::string problem = {};

  const char* state_name() const {
    return std::array{"following", "not_followed", "waiting", "behind"}.at(static_cast<std::size_t>(state));
  }
};

// A partition whose copy the groups' offsets are waiting for.
struct OffsetHold {
  TopicPartition partition;  // at the source
  std::int64_t since;        // milliseconds since 1970
};

// How a merge maps its source's producer IDs, if no listener does that.
struct MappingStatus {
  std::string cluster_id;
  std::uint32_t region = 0;
  std::uint64_t salts = 0;                   // one for each producer and partition that has needed one
  std::set<std::string> region_shared_with;  // the ids of other clusters in the state topic
};

struct MirrorStatus {
  MirrorOutcome outcome = MirrorOutcome::running;
  Bottleneck bottleneck = Bottleneck::none;
  std::string name;
  std::string group;                // empty until both clusters have responded
  std::size_t refused_topics = 0;   // topics that cannot be mirrored; the log has the reasons
  std::size_t starting_topics = 0;  // selected topics that have no replicators yet
  std::string problem;              // a failure of a cluster or of a sync task
  bool has_begun = false;           // the instance has been a member of its group
  // Why the instance has no assignment. Empty once it has one, even one without partitions.
  std::string idle = "fetching the metadata of both clusters";
  std::map<TopicPartition, PartitionStatus> partitions;  // those assigned to this instance
  Copied total;                                          // since the start, including revoked partitions
  std::uint64_t held_offsets = 0;                        // in this instance's copies, before the source's log start
  std::vector<TopicStatus> topics;
  std::vector<TopicProblem> topic_problems;  // the worst first
  std::vector<GroupStatus> groups;
  std::vector<FollowingGroup> following_groups;
  std::vector<OffsetHold> offset_holds;
  std::set<std::string> overtaken_topics;
  std::set<std::string> lacking_topics;     // the others for which the standby's topic list fails a failover
  std::set<std::string> deselected_topics;  // whose copies are neither excluded, released nor deleted
  std::set<std::string> inherited_groups;   // that have no offset at the source, which is a copy too
  std::set<std::string> accepted;           // the codes of findings
  std::vector<Finding> selection_problems;  // see Admission
  bool is_list_outdated = false;
  bool has_foreign_member = false;        // in the instances' group
  std::set<std::string> stuck_backfills;  // by the names of the copies
  std::optional<MappingStatus> mapping;
  std::vector<Finding> findings;     // of a merge; their subject is a topic, or they have none
  bool is_retired = false;           // every topic has been promoted
  bool has_reversed_topics = false;  // whose copies are at the source

  const std::string& trouble() const { return problem.empty() ? idle : problem; }
  std::string topic_summary() const {
    if (topic_problems.empty()) return "";
    const auto& worst = topic_problems.front();
    const auto others =
        topic_problems.size() > 1 ? " (and " + std::to_string(topic_problems.size() - 1) + " more)" : "";
    return "topic " + worst.topic + others + " is " + worst.state_name() + ": " + worst.reason;
  }
  std::size_t falling_behind() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(partitions, [](const auto& entry) { return entry.second.falls_behind(); }));
  }
  std::size_t stopped_partitions() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        partitions, [](const auto& entry) { return entry.second.state == PartitionStatus::State::stopped; }));
  }
  bool has_problem_finding() const { return std::ranges::contains(findings, Severity::problem, &Finding::severity); }
  // Whether a command that ends now has failed.
  bool has_failed() const { return outcome == MirrorOutcome::failed || stopped_partitions() > 0 || refused_topics > 0; }
  // False: the sum of the partitions' lags is only a lower bound.
  bool is_lag_known() const {
    return trouble().empty() && starting_topics == 0 &&
           std::ranges::all_of(partitions, [](const auto& entry) { return entry.second.lag().has_value(); });
  }
};

}  // namespace proxy
