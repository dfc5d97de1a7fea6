#pragma once
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

// What follows from a topic's record and its settings in both clusters. These functions do no I/O.
namespace proxy {

// The record that a mirror of `source_cluster_id` goes by, given the one under the copy's name.
std::optional<TopicRecord> record_for_mirror(const std::optional<TopicRecord>& stored, const SelectedTopic& topic,
                                             const std::string& source_cluster_id);

bool is_source_recreated(const TopicRecord& record, const SelectedTopic& topic);

// The settings that applications have given a topic. If it is or was a copy, `record` has those that it overrides.
kafka::TopicConfig real_config(kafka::TopicConfig config, const std::optional<TopicRecord>& record);

// The recorded limits that the source has lowered since, if the copy has a log_start_delay.
kafka::Configs delayed_retention(const TopicRecord& record, const kafka::TopicConfig& source);

// `copy` has no values if it is still to be created.
Retention retention_for(bool follows_log_start, const kafka::Features& features, const kafka::Permissions& at_copy,
                        const kafka::TopicConfig& copy);

SeedPhase seed_phase(TopicRecord::State state);
ConfigPolicy config_policy(const TopicRecord& record, Retention retention);

// Notes the settings that a promotion restores. They include those of earlier states, which the copy may still have.
void note_source_config(TopicRecord& record, const kafka::TopicConfig& source);

// The real retention.ms of a source whose promotion has left that at -1, as long as it is. Else empty.
std::string held_retention(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record);

// One sentence for each limit that somebody has given a destination topic, and that will not apply once it is a copy.
std::vector<std::string> describe_replaced_retention(const kafka::TopicConfig& source, const kafka::TopicConfig& copy);
inline constexpr const char* keep_longer_remedy =
    "log_start_delay keeps them up to 30 days longer; for a retention of its own, fill the topic with `mirrorpid "
    "merge`";

RetentionRules retention_rules(const std::optional<TopicRecord>& record, const kafka::TopicConfig& source,
                               const kafka::TopicConfig& copy);

// Whether this may be the offset.storage.topic of Kafka Connect. Each Connect cluster names its own, so that is a
// guess. Another topic that passes for one is only delayed.
bool may_have_connector_offsets(const std::string& topic, const kafka::TopicConfig& source);

// Without a record, the copy is judged by its log alone.
TopicSettings topic_settings(const SelectedTopic& topic, const std::optional<TopicRecord>& record,
                             const kafka::TopicConfig& source, const kafka::TopicConfig& copy);

// The partitions that refuse writes with acks=all: they have no leader, or too few replicas in sync.
std::vector<std::int32_t> unavailable_partitions(const kafka::TopicMetadata& topic,
                                                 const std::map<std::int32_t, config::HostPort>& brokers,
                                                 std::int64_t min_in_sync);

inline constexpr const char* min_in_sync_key = "min.insync.replicas";

}  // namespace proxy
