#pragma once
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "config/host_port.hpp"
#include "mapping/topic_id.hpp"
#include "proxy/kafka/client/error.hpp"

// The values in the client's requests and responses, independent of protocol versions and sockets.
namespace proxy::kafka {

inline constexpr const char* switch_journal_name = "__mirrorpid_switch";

struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;

  auto operator<=>(const TopicPartition&) const = default;
};
inline std::string to_string(const TopicPartition& partition) {
  return partition.topic + "-" + std::to_string(partition.partition);
}

// Where a partition's requests go. Reads carry the epoch, so a broker that knows of another epoch rejects them.
struct Leader {
  std::int32_t node = -1;
  std::int32_t epoch = -1;
  mapping::TopicId topic_id = {};  // zero before Kafka 2.8

  bool operator==(const Leader&) const = default;
};

enum class Freshness { cached, refreshed };

enum class Use { read, write };

// What depends on a broker's version. Its APIs reveal that.
struct Features {
  bool followers_ignore_size_limit = true;  // from Kafka 2.6 on
  bool has_two_phase_commit_acls = true;    // from 4.1 on
  bool matches_host_ranges = true;          // from 4.4 on; before, an ACL's host is compared as a string
  // Apache Kafka always has these, but managed services and other brokers may not.
  bool has_markers = true;         // WriteTxnMarkers
  bool has_delete_records = true;  // DeleteRecords
};

// The finalized levels of features such as `transaction.version`. One that is missing has level 0.
using FeatureLevels = std::map<std::string, std::int16_t>;

// By API key.
using LowestVersions = std::map<std::int16_t, std::int16_t>;

// ---- Reading

enum class OffsetSpec {
  log_start,
  local_log_start,  // above the log start where older segments are in tiered storage, if the broker tells
  high_watermark,
  last_stable,
  log_end,  // of the leader, which its followers may not have reached
};

// The response to OffsetForLeaderEpoch. For the current epoch, `offset` is the log end offset.
struct EpochEnd {
  std::int32_t epoch = -1;
  std::int64_t offset = -1;
};

enum class FetchMode {
  backlog,      // replication of a partition that lags; subject to the memory and rate limits
  tail,         // the same at the end of the log: the broker waits for new records
  lookup,       // a read below the last stable offset, outside those limits
  alone,        // a lookup that shares its request with no other partition
  uncommitted,  // a lookup below the high watermark
};

// Every fetch is read_committed, except in the mode `uncommitted`.
struct FetchRequest {
  std::int64_t offset = 0;
  FetchMode mode = FetchMode::lookup;
  std::int32_t size_max = 1 << 20;  // bytes; a larger first batch is returned whole
  std::int32_t last_fetched_epoch = -1;
  // The broker that the records go to. Its partitions share a part of the memory, so it cannot hold up the others.
  std::int32_t pool = 0;
  bool is_bulk = false;   // a lookup that is part of a long read, and so keeps the rate limit
  bool is_probe = false;  // in the mode `alone`: no records are expected, so the broker waits only briefly

  bool operator==(const FetchRequest&) const = default;
};

// About how long a `tail` fetch waits before it completes without records.
inline constexpr std::chrono::seconds idle_fetch_interval{4};

// The limit that replication fetches are waiting for. `budget` is the memory that other merges hold.
enum class FetchPressure { none, rate, memory, budget, quota };

struct AbortedTransaction {
  std::int64_t producer_id;
  std::int64_t first_offset;
};

struct Fetched {
  std::int64_t high_watermark = -1;
  std::int64_t last_stable_offset = -1;
  std::int64_t log_start_offset = -1;
  std::vector<AbortedTransaction> aborted = {};
  // The last batch may be incomplete. No records below the last stable offset does not mean that the log has none.
  std::span<std::byte> records = {};
  std::shared_ptr<const void> owner = {};  // keeps `records` alive
  std::optional<EpochEnd> diverging_epoch = {};
  bool is_by_topic_id = false;  // false before Fetch 13: the records may be from a recreated topic
};

// ---- Writing

// Evaluated just before a queued write is sent. False fails the write without sending it.
using SendGuard = std::function<bool()>;
// Brokers cannot fence commits, deletions and changes of settings, so the kernel retransmits those only this long.
inline constexpr std::chrono::seconds transit_max{2};

// A broker takes long to validate padding, so that has a connection of its own.
enum class BatchKind { records, padding };

struct Produced {
  std::int64_t base_offset = -1;
  // Set if the topic uses LogAppendTime, and also if the broker took the batch for a duplicate.
  std::int64_t log_append_time = -1;
  std::chrono::milliseconds throttle_time = {};  // for which a quota pauses the connection after this response
  bool is_by_topic_id = false;                   // false before Produce 13: a recreated topic would take the batch

  bool is_throttled() const { return throttle_time.count() > 0; }
};

// Batches of one partition that go over one connection: the last with acks=all, and those before it with acks=0. A
// broker that refuses one of those closes the connection and appends nothing further. The response to the last batch
// proves that all are replicated only if the leader epoch has not changed meanwhile.
using BatchRun = std::vector<std::span<const std::byte>>;

struct ProducerState {
  std::int64_t producer_id;
  std::int32_t producer_epoch;
  std::int32_t last_sequence;
  std::int32_t coordinator_epoch;
};

// `count` abort markers, whose coordinator epochs rise by `step`.
struct Markers {
  std::int64_t producer_id;
  std::int16_t producer_epoch;
  std::int32_t coordinator_epoch;  // of the first marker
  std::int32_t step;
  std::int32_t count;
};

// Batches with acks=0, and markers behind them on the same connection. A broker that refuses a batch closes the
// connection and appends nothing further. One that refuses markers goes on with the next request.
struct PipelinedStep {
  std::vector<std::span<const std::byte>> batches = {};
  Markers markers = {};
};
// Steps that follow each other on one connection. The only result is that of the last markers.
using PipelinedWrite = std::vector<PipelinedStep>;
// This many can wait for one broker's replicas without delaying the next.
inline constexpr std::size_t pipelined_writes_max = 8;

// ---- Topics and groups

using Configs = std::map<std::string, std::string>;

struct TopicConfig {
  Configs values;
  std::set<std::string> overrides = {};  // the keys set on the topic itself
  Configs disputed = {};                 // the defaults that differ between its leaders, each with a list of the values

  // Empty if the broker does not know the key.
  std::string value(const std::string& key) const {
    const auto found = values.find(key);
    return found == values.end() ? "" : found->second;
  }
};

// Applied together.
struct ConfigChanges {
  Configs values;
  std::set<std::string> resets = {};  // the topic's own value is removed, so that the broker's applies
};

struct TopicShape {
  std::int32_t partitions = 0;
  std::int16_t replication_factor = -1;  // the cluster's default
};

enum class AdminMode { apply, validate_only };

enum class GroupType { classic, consumer, streams, share };

struct Membership {
  std::string member_id = {};
  std::int32_t generation = -1;
};

struct Group {
  std::string id;
  GroupType type = GroupType::classic;
  bool is_empty = false;      // known to have no members
  Membership committer = {};  // as whom offsets are committed
};

struct CommittedOffset {
  std::int64_t offset = -1;
  std::string metadata = {};
  std::int32_t leader_epoch = -1;  // read only: epochs mean nothing in another cluster, so commits carry none
};
using GroupOffsets = std::map<TopicPartition, CommittedOffset>;

// The client id with which a mirror joins its group.
inline constexpr std::string_view mirror_member_id = "mirrorpid-member-2";

struct GroupMember {
  std::string client_id;
  std::string host;
  std::optional<std::set<std::string>> topics;  // unknown during a rebalance
  std::string id = {};
  bool has_assignment = true;    // false: known to have no partitions or tasks
  bool is_classic = true;        // a group of the consumer protocol can have such members too
  std::string instance_id = {};  // of a static member of a classic group
  std::int32_t epoch = -1;       // in the consumer and streams protocols
};

// What the members of a classic group have agreed on, with the metadata of one of them.
struct GroupProtocol {
  std::string type = {}, name = {}, metadata = {};
};

struct GroupDescription {
  std::vector<GroupMember> members = {};  // without their topics
  bool is_stable = false;
  GroupProtocol protocol = {};  // of a stable classic group
};

// A static member that reads nothing. While a group has it, new members meet no initial rebalance delay, and get no
// assignment. Its member id begins with its instance id.
inline constexpr std::string_view placeholder_instance_id = "mirrorpid-switch";

inline bool is_placeholder(const GroupMember& member) {
  return member.id.starts_with(placeholder_instance_id);
}

struct Subscription {
  std::set<std::string> topics = {};
  std::vector<std::string> patterns = {};
  bool is_complete = true;  // false: the group has members whose topics are unknown
};

// ---- Transactions

enum class CoordinatorType : std::int8_t { group, transaction };

struct ProducerEpoch {
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;

  bool operator==(const ProducerEpoch&) const = default;
};

enum class TransactionOutcome { none, commit, abort };

struct TransactionFilter {
  bool is_unfinished = true;                 // only those that will write markers
  std::set<std::int64_t> producer_ids = {};  // empty: any
  std::int64_t older_than_ms = -1;           // by the coordinator's clock. One before Kafka 3.8 then lists none
  bool operator==(const TransactionFilter&) const = default;
};

struct Transaction {
  std::string id;
  bool is_ongoing = false;                                // false: it has ended, and some markers are not written yet
  std::set<std::string> topics = {};                      // that are still to get a marker
  bool is_finished = true;                                // nothing is left to write
  TransactionOutcome outcome = TransactionOutcome::none;  // of the last one, unless it is ongoing
  ProducerEpoch producer = {};
  std::int32_t timeout_ms = 0;
  std::int64_t start_time = -1;  // of the last one since InitProducerId, in milliseconds since 1970
};

// An EndTxn request.
struct TransactionEnd {
  ProducerEpoch producer;
  TransactionOutcome outcome;
  bool raises_epoch;  // as clients of `transaction.version` 2 do
};

// ---- Metadata

struct TopicMetadata {
  Code error = Code::none;
  mapping::TopicId id = {};
  // Each by partition.
  std::vector<Leader> leaders = {};
  std::vector<std::vector<std::int32_t>> replicas = {};
  std::vector<std::int32_t> in_sync_counts = {};

  bool is_internal = false;  // the broker keeps the name for itself, even if the topic is missing

  std::int32_t partitions() const { return static_cast<std::int32_t>(leaders.size()); }
};

struct Metadata {
  std::string cluster_id;
  std::map<std::int32_t, config::HostPort> brokers;
  std::int32_t controller = -1;
  std::map<std::string, TopicMetadata> topics;
  bool has_epoch_ends = true;  // the broker that has responded offers OffsetForLeaderEpoch

  const TopicMetadata& topic(const std::string& name) const {
    static const TopicMetadata missing{Code::unknown_topic_or_partition};
    const auto found = topics.find(name);
    return found == topics.end() ? missing : found->second;
  }
};

}  // namespace proxy::kafka
