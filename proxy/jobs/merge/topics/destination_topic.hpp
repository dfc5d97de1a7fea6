#pragma once
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/kafka/client/types.hpp"

// The settings of a topic that a merge writes to.
namespace proxy {

bool keeps_as_much(const kafka::TopicConfig& topic, const kafka::TopicConfig& other);
// The settings with which `topic` keeps all that it kept, and all that `source` keeps. Only a topic that a merge
// has created gets another cleanup.policy for that.
kafka::Configs settings_to_keep(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);

// Whether that ends its compaction.
bool ends_compaction(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);
// The opposite: a compacted source would give a topic that does not compact an unlimited retention.
bool ends_retention(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);
// The max.compaction.lag.ms with which `topic` erases a value no later than `source`. Empty: it has that, or cannot.
kafka::Configs settings_to_erase(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);

// What a new topic gets beside or instead of the settings of a mirror's copy.
kafka::Configs own_settings(const kafka::TopicConfig& source, std::int64_t replicas);
// The setting that marks it. Mirrors do not copy that.
inline constexpr const char* creator_key = "message.timestamp.before.max.ms";
// A merge alters other topics only with `alter_topics: all`.
bool is_created_by_merge(const kafka::TopicConfig& topic);

// With these no segment is rolled for its age; see History.
kafka::Configs history_settings();
bool has_history_settings(const kafka::TopicConfig& topic);
// The source's values of those settings.
kafka::ConfigChanges after_history(const kafka::TopicConfig& source);

// Each follows "topic NAME at the destination". `used` is how many of its partitions get the source's.
// The first are about the records that it has, and the second about their form.
std::vector<std::string> content_differences(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);
std::vector<std::string> setting_differences(const kafka::TopicConfig& topic, const kafka::TopicConfig& source);
std::optional<std::string> partition_difference(std::int32_t partitions, std::int32_t used, std::int32_t source);

// Whether brokers replace the timestamps of its records.
bool is_stamped(const kafka::TopicConfig& topic);
bool is_tiered(const kafka::TopicConfig& topic);

// Takes what the partitions need from both topics' settings. Without `destination`, that may not be described.
void read_configs(MergeSettings& settings, const kafka::TopicConfig& source,
                  const std::optional<kafka::TopicConfig>& destination);
// The source's settings with this retention.bytes, if it has such a limit.
kafka::TopicConfig with_retention_bytes(kafka::TopicConfig source, std::int64_t bytes);

}  // namespace proxy
