#pragma once
#include "proxy/mirror/lifecycle/topic_record.hpp"
#include "proxy/mirror/selection.hpp"
#include "proxy/mirror/verify/concurrency.hpp"
#include "proxy/mirror/verify/judge.hpp"

namespace proxy::verification {

// The source's settings decide what may be missing: a copy that cleans up more eagerly has lost records.
CleanupRules cleanup_rules(const kafka::TopicConfig& source, const kafka::TopicConfig& copy);

struct ComparedTopic {
  SelectedTopic selected;
  CleanupRules rules = {};
  bool is_copy_compacted = false;
  const TopicRecord* record = nullptr;  // of the copy, if it has one about this source

  bool is_promoted() const { return record != nullptr && record->is_promoted(); }
};
Async<ComparedTopic> describe_topic(kafka::Client& source, kafka::Client& destination, SelectedTopic topic);

// Reads both logs as a read_committed consumer does, up to the source's current end, and compares the offset,
// timestamp, key, value and headers of every record. Throws std::runtime_error if it cannot reach a result.
Async<Comparison> compare_partition(kafka::Client& source, kafka::Client& destination, const ComparedTopic& topic,
                                    std::int32_t partition, ReadBudget& budget);

}  // namespace proxy::verification
