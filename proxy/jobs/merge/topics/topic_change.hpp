#pragma once
#include "proxy/kafka/client/types.hpp"

namespace proxy {

// What a merge would do to a topic of the destination.
struct TopicChange {
  // `suspend`: it has those settings until a compacted source's history is copied.
  enum class Kind { create, grow, alter, suspend };

  Kind kind;
  std::string topic;
  std::int32_t partitions = 0, partitions_before = 0;
  kafka::Configs settings = {}, settings_before = {};  // a new topic would have the latter without the former

  // Kafka removes no partition, and a lower max.compaction.lag.ms erases values.
  bool is_irreversible() const {
    return kind == Kind::grow || (kind == Kind::alter && settings.contains("max.compaction.lag.ms"));
  }
};

// In the order in which they would be made.
using TopicPlan = std::vector<TopicChange>;

}  // namespace proxy
