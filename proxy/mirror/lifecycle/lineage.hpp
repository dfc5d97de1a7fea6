#pragma once
#include "proxy/copy/records/topic_record.hpp"
#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/mirror/model/mirror_selection.hpp"

// Where the records of a copy have been, and what a mirror may therefore write to. These functions do no I/O.
namespace proxy {

// The topics that a topic with this record is a copy of, the nearest first. None once it is promoted.
std::vector<TopicRecord::Upstream> lineage_of(const std::optional<TopicRecord>& record);
// Those that it descends from through a promotion, of itself or of a topic in its lineage.
std::vector<TopicRecord::Upstream> ancestors_of(const std::optional<TopicRecord>& record);

// Notes in the record of `copy` where its source comes from.
void note_lineage(TopicRecord& record, const TopicRecord::Upstream& copy,
                  const std::optional<TopicRecord>& source_record);

// The topic under the copy's name at the destination.
struct MirrorTarget {
  std::string cluster_id;
  std::optional<TopicRecord> stored;  // under that name, whichever topic it is about
  kafka::TopicConfig config = {};     // without values if there is no such topic
  bool has_taken_over = false;        // the cluster has topics that were promoted or reversed from the source
};

// Whether a pattern would bring a topic with this record back to where it has come from: into a topic that it descends
// from, or under another name into a cluster that it has passed, which mirrors would repeat for ever. A topic that is
// named literally is restored on purpose, except that after a move between the two clusters no copy replaces its own
// original: a file from before the move may name it.
bool returns_to(const MirrorTarget& target, const config::Mirror& mirror, const SelectedTopic& topic,
                const std::optional<TopicRecord>& source_record);

bool has_taken_over(const StoredRecords& records, const std::string& source_cluster_id);

// Whether `source` and the source of `copy` are in one chain, so that they have the same offsets.
bool is_in_chain(const TopicRecord& copy, const TopicRecord::Upstream& source,
                 const std::optional<TopicRecord>& source_record);

// By partition, the offset before which a topic with this record has never had any records.
std::vector<std::int64_t> beginnings_of(const TopicRecord& record);

inline constexpr const char* returning_reason = "it is a copy of a topic at the destination, and would return there";

}  // namespace proxy
