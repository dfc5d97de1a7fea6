#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// With `{topic}` in `into`, merges in a circle would give each other's topics ever longer names: eu.orders,
// us.eu.orders, and so on. No record would follow, but the topics would be created. So a pattern leaves those out.
namespace proxy {

enum class Renaming {
  allowed,
  too_early,  // the topic never had a record. A merge into it stores its position before the first one
  returning,
};

// What is known about a topic of the source that only a pattern selects.
struct RenamingFacts {
  enum class Feed { none, only_destination, renamed_from_destination, others };

  bool has_own_text;  // its name can stem from this merge's template
  bool is_created_by_merge;
  Feed feed;  // where the merges into it come from
  bool has_had_records;
  bool starts_latest;  // so a topic that waited for its first record would lose it at a restart
};

Renaming judge_renaming(const RenamingFacts& facts);
// `config` is the topic's. One that this merge has begun to copy goes on.
Async<Renaming> judge_renaming(MergeClusters& clusters, SelectedTopic topic, kafka::TopicConfig config);

Finding returning_topics(const MergeClusters& clusters, Finding::Subjects topics);

}  // namespace proxy
