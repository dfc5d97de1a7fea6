#pragma once
#include "proxy/jobs/merge/topics/destination_rules.hpp"
#include "proxy/jobs/merge/topics/history.hpp"
#include "proxy/jobs/merge/topics/topic_change.hpp"
#include "proxy/jobs/merge/topics/topic_findings.hpp"

namespace proxy {

// The highest sum of the retention.bytes of all source partitions that feed one partition, also those of other merges.
std::int64_t needed_retention_bytes(const MergeClusters& clusters, const DestinationTopic& destination,
                                    const std::vector<SourceTopic>& sources);

// For a tiered source. A merge does not tier its destination, because that needs a store at the brokers, and rules out
// compaction.
Finding missing_tiering(const MergeClusters& clusters, const SourceTopic& source);

// Whether the merge alters the topic although no merge has created it, because of `alter_topics: all`.
bool is_taken_over(const MergeClusters& clusters, const SourceTopic& source, const DestinationTopic& destination);

// Creates a merge's topics at the destination, and alters those that a merge has created or taken over.
class DestinationAdmin {
 public:
  // With `validate_only`, `plan` gets the changes that are not made. It may be null.
  DestinationAdmin(MergeClusters& clusters, kafka::AdminMode mode, TopicFindings& found, TopicPlan* plan)
      : clusters_(clusters), mode_(mode), found_(found), plan_(plan) {}

  Async<kafka::TopicMetadata> create(std::string destination, std::vector<SourceTopic> sources);
  Async<std::int32_t> grow(const SourceTopic& source, const DestinationTopic& destination, std::int32_t needed);
  // Updates `destination`. With `validate_only`, a taken-over topic or one that is new to the source gets there the
  // settings that the merge would set.
  Async<> keep_as_much(const SourceTopic& source, const kafka::TopicConfig& needs, DestinationTopic& destination);

  // These suspend and restore segment.ms; see History.
  Async<> begin_history(const SourceTopic& source, const DestinationTopic& destination);
  bool has_history(const std::string& destination) const { return histories_.contains(destination); }
  Async<> follow_history(std::string destination, History::Partitions partitions);
  Async<> end_histories();
  void forget_histories(const std::function<bool(const std::string&)>& is_gone) {
    std::erase_if(histories_, [&](const auto& entry) { return is_gone(entry.first); });
  }

 private:
  bool may_alter(const SourceTopic& source, const DestinationTopic& destination) const;
  Async<> raise_limits(const SourceTopic& source, const kafka::TopicConfig& needs, DestinationTopic& destination);
  Async<bool> is_fed_by_merges(const SourceTopic& source);
  Async<bool> try_settings(const std::string& topic, const kafka::Configs& settings);
  Async<> alter(const std::string& source, DestinationTopic& destination, kafka::Configs settings);

  MergeClusters& clusters_;
  kafka::AdminMode mode_;
  TopicFindings& found_;
  TopicPlan* plan_;
  // The topics as the plan leaves them, where the caller goes on with other settings.
  std::map<std::string, DestinationTopic> planned_;
  std::map<std::string, std::shared_ptr<History>> histories_;  // by destination
};

}  // namespace proxy
