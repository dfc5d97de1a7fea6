#pragma once
#include "proxy/jobs/copy/admission/readers.hpp"
#include "proxy/jobs/copy/model/transaction_age.hpp"
#include "proxy/jobs/copy/topics/adjustments.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/assessment/divergence.hpp"
#include "proxy/jobs/mirror/assessment/journal_comparison.hpp"
#include "proxy/jobs/mirror/assessment/kinds.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/lifecycle/reports.hpp"
#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_list.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/verify/group_comparison.hpp"

// The one assessment of a mirror's topics: survey() gathers facts and changes nothing, assess() turns them into
// findings without I/O, and a table says what each kind of finding means to each command.
namespace proxy::assessment {

struct Request {
  config::Mirror config;
  Purpose purpose;
  bool prepares = true;    // promote: the reversible half is still to be done
  bool fences = true;      // promote
  bool recopies = false;   // reverse
  bool is_served = false;  // status: `serve` runs with the mirror's file on this machine
};

// A check that reached no result.
struct CheckError {
  enum class Cause { retriable, denied, other };

  std::string subject;
  std::string text;
  Cause cause;
};

struct PartitionFacts {
  enum class Progress { unknown, level, in_transaction, behind };

  std::optional<std::int64_t> source_end = {}, destination_end = {};
  std::optional<std::int64_t> held = {};         // offsets that the copy has before the source's log start
  std::optional<std::int64_t> behind_ms = {};    // the age of the oldest record that is not copied
  std::optional<std::int64_t> holding_ms = {};   // the same, if it was still not copied after the wait for the groups
  std::optional<std::int64_t> reported_at = {};  // set if `source_end` is from `report`, and not measured
  Progress progress = Progress::unknown;
  LastKnown report = {};
  std::string divergence = {};                   // why the destination's log is not a copy
  std::optional<std::int64_t> lost_offset = {};  // of a record that only the source still has
  bool overlaps = true;                          // false: the two logs were found to have no offset in common
  bool is_emptied = false;                       // the destination's log has had records, and has none left
  bool has_history = false;          // the former source keeps records from before the promoted topic's late start
  bool may_lack_tombstones = false;  // promote: its backlog has a compaction gap, and is too old
  bool lacks_beginning = false;      // reverse: the former source, of the promoted topic's records
  std::optional<DivergedRange> diverged = {};  // reverse: what only the former source has

  // As the running mirror has measured them. Its reports are at most a few seconds apart while the source grows.
  std::optional<HoleRates> hole_rates(std::int64_t now) const {
    constexpr std::int64_t age_max_ms = 60'000;
    return now - report.timestamp < age_max_ms ? report.holes : std::nullopt;
  }
  // Records can have any timestamp, so the mirror's observation limits the age that they suggest. A transaction that no
  // mirror has seen has no age.
  bool has_long_transaction(std::int64_t now) const {
    return progress == Progress::in_transaction && report.source_end > destination_end &&
           std::min(behind_ms.value_or(0), now - report.stable_at) > transaction_age_max.count();
  }
  std::optional<std::int64_t> lag() const {
    if (!source_end || !destination_end) return std::nullopt;
    return std::max<std::int64_t>(*source_end - *destination_end, 0);
  }
};

// A topic in one cluster.
struct TopicSide {
  kafka::TopicMetadata metadata = {};   // without partitions if the topic is not listed
  kafka::Permissions permissions = {};  // at the source, only if it is not listed
  kafka::TopicConfig config = {};
  std::optional<TopicRecord> record = {};  // about this very topic

  bool exists() const { return metadata.partitions() > 0; }
};

// What `promote` can do at the source.
struct FenceFacts {
  std::string refusal = {};
  bool has_owner = true;  // false: the source refuses the setting for it
  bool has_acl = false;
  std::set<std::string> transactional_ids = {};  // that write to the topic; only without an ACL
  bool has_mirror_as_producer = false;
};

struct TopicFacts {
  SelectedTopic topic;
  TopicSide source = {}, destination = {};
  std::optional<TopicRecord> stored = {};            // under the copy's name, whichever topic it is about
  std::optional<TopicRecord> stored_at_source = {};  // the same under the source topic's name
  bool has_unreadable_record = false;
  bool is_merged = false;                   // failover and reverse: a merge has written to it at the destination
  TopicRecord::MirrorOptions options = {};  // the recorded ones, unless the command gives others
  bool may_be_running = true;               // false: the mirror's group has no member for the topic
  std::string foreign_group = {};           // that group, if an application is a member of it
  std::vector<PartitionFacts> partitions = {};
  std::string config_refusal = {};  // of the settings that the command would give the copy
  std::vector<ConfigAdjustment> adjustments = {};
  FenceFacts fence = {};
  bool has_subscribers = false;  // in an empty topic that no mirror has created
  bool is_growing = false;       // reverse: the destination's log

  bool has_divergence() const {
    return std::ranges::any_of(partitions, [](const PartitionFacts& one) { return !one.divergence.empty(); });
  }
  bool has_diverged_range() const {
    return std::ranges::any_of(partitions, [](const PartitionFacts& one) { return one.diverged.has_value(); });
  }
};

struct ClusterFacts {
  std::string id = {};  // empty: it does not respond
  std::map<std::int32_t, config::HostPort> brokers = {};
  std::string client_file = {};
  bool are_records_denied = false;
  std::string topics_tool = {}, groups_tool = {};  // Kafka's tools, with the options that reach the cluster
};

inline constexpr const char* offsets_topic_name = "__consumer_offsets";

inline TopicSettings settings_of(const TopicFacts& topic) {
  return topic_settings(topic.topic, topic.destination.record, topic.source.config, topic.destination.config);
}

// One of the mirror's own topics that a failover writes to.
struct OwnTopicFacts {
  std::string name;
  TopicSide side = {};
};

struct Facts {
  Request request;
  std::int64_t timestamp = 0;
  std::string source_failure = {};
  ClusterFacts source = {}, destination = {};
  Selection selection = {};  // without its topics
  std::vector<TopicFacts> topics = {};
  std::set<std::string> of_others = {};     // selected, and not among `topics`: see belongs_to_others()
  std::set<std::string> merged_since = {};  // the same for those that have a copy already, and so are among `topics`
  std::vector<OwnTopicFacts> own_topics = {};
  TopicSide offsets_topic = {};                 // __consumer_offsets at the destination
  kafka::Permissions cluster_permissions = {};  // at the destination
  kafka::Features features = {};                // of the destination
  std::optional<std::size_t> instances = {};    // of the mirror, if its groups could be described
  GroupComparison groups = {};
  ActiveGroups active_groups = {};  // promote: at the source; reverse: at the destination
  AccessDifferences access = {};
  std::optional<HeldAccess> held_access = {};
  std::string ledger_refusal = {};
  std::vector<CheckError> errors = {};
  // The selected topics, and all that their mirrors select, because their groups can write to any of these.
  TopicList list = {};
  std::set<std::pair<std::string, TopicPartition>> commits_past_end = {};  // status: groups and source partitions
  OffsetsByGroup rewinds = {};            // failover: where groups that have overtaken a topic are safe
  std::set<std::string> deselected = {};  // see deselected_copies()
  JournalComparison journal = {};         // without a source
  admission::ReadAccesses read_accesses = {};
  std::vector<admission::Objection> hidden_topics = {}, missed_groups = {};  // for this command's principal
  std::set<std::string> deleted_since_promotion = {};  // reverse: only the former source still has these topics

  std::string remedy(Remedy remedy) const { return text_of(remedy, request.config.origin); }
  bool holds_offsets() const {
    return std::ranges::any_of(topics, [](const TopicFacts& topic) { return topic.options.holds_offsets; });
  }
  // Whether a running mirror may be holding back offsets.
  bool has_held_groups() const {
    const auto is_behind = [](const GroupDifference& one) { return one.destination < one.source; };
    return holds_offsets() && instances > 0U && std::ranges::any_of(groups.differences, is_behind);
  }
  bool has_source() const { return !source.id.empty(); }
  // `failover` takes hints from a source that responds, but never depends on it.
  bool uses_source() const { return has_source() && request.purpose != Purpose::failover; }
};

}  // namespace proxy::assessment
