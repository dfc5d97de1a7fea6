#pragma once
#include "config/config.hpp"
#include "proxy/clusters/client/client.hpp"

namespace proxy {

// Whether a pattern matches the whole name. `if_too_complex` is the result for a pattern that backtracks too much.
bool matches(const std::vector<std::string>& patterns, const std::string& name, bool if_too_complex = false);

struct SelectedTopic {
  std::string name;              // at the source
  std::string destination_name;  // with the prefix
  std::int32_t partitions = 0;
  std::int32_t destination_partitions = 0;  // 0: the topic does not exist there
  mapping::TopicId id = {};
  mapping::TopicId destination_id = {};
};

struct Selection {
  std::vector<SelectedTopic> topics;
  std::vector<std::string> reserved;   // matching topics whose destination name is an internal topic's
  std::vector<std::string> left_out;   // they begin with `__`, and match only a pattern
  std::vector<std::string> unmatched;  // patterns that match no topic; all of them if there is nothing to copy

  std::string unmatched_message() const;
};

inline constexpr const char* left_out_reason = "a pattern does not select topics that begin with __";

// Why a mirror without a prefix cannot work between two clusters with this id. Empty if it has a prefix, or the ids
// differ.
std::string same_cluster_problem(const config::Mirror& config, const kafka::Metadata& source,
                                 const kafka::Metadata& destination);

// How often a cluster's topics are listed. Larger clusters are listed less often, which bounds the idle traffic.
std::chrono::milliseconds metadata_interval(const kafka::Metadata& metadata);

// The topics that a mirror's patterns select, given the metadata of all topics of both clusters.
Selection select_topics(const config::Mirror& config, const kafka::Metadata& source,
                        const kafka::Metadata& destination);
// The same after refreshing both clusters' metadata.
Async<Selection> fetch_selection(const config::Mirror& config, kafka::Client& source, kafka::Client& destination);

}  // namespace proxy
