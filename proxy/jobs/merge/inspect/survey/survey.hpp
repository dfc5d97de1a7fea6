#pragma once
#include "proxy/jobs/merge/inspect/survey/topic_list.hpp"
#include "proxy/jobs/merge/position/position.hpp"

// What `status` and `verify` first ask the two clusters of a merge.
namespace proxy::inspect {

struct SurveyedPartition {
  std::shared_ptr<const MergeSettings> settings;
  TopicPartition from, to;
  bool has_destination = false;
  bool is_being_merged = false;
  std::int64_t log_start = 0, stable_end = 0, end = 0;  // at the source
  std::int64_t first_offset = 0;                        // where `start` would begin it now
  std::int64_t aged_to = 0;  // the records before it are older than the destination's retention.ms
  PositionChoice choice = {};
  std::int64_t kept_to = INT64_MAX;  // from there on, an unclean election has lost its records at either cluster
  std::string failure = {};          // why it could not be measured

  MergeRoute route(MergeClusters& clusters) const { return {clusters, from, to, *settings}; }
  // Where its next owner would go on.
  std::optional<std::int64_t> position() const {
    return choice.position ? std::optional(std::min(surviving_position(*choice.position), kept_to)) : std::nullopt;
  }
  // Where it would begin without a position and without earlier copies.
  std::int64_t start() const { return choice.outdated ? log_start : first_offset; }
  // Whether `import offsets` has set the position, and no merge has begun there yet.
  bool is_imported() const { return choice.position && choice.position->commit.is_imported; }

  // Whether a merge's commit in its present group has that position.
  bool is_committed() const {
    const auto& known = choice.position;
    return details() != nullptr && known->place == Position::Place::group && !known->source && !known->destination &&
           position() == known->commit.position;
  }
  // Null without a position, and for that of an operator or of release 0.3.
  const CommitDetails* details() const {
    return choice.position && choice.position->commit.details ? &*choice.position->commit.details : nullptr;
  }
};

// Clusters that no merge runs on, for reading only.
Async<std::unique_ptr<MergeClusters>> open_clusters(const config::Merge& config, kafka::Client& source,
                                                    kafka::Client& destination);

// How long a command waits for a running merge, and for an open transaction that may not matter.
inline constexpr std::chrono::seconds patience{10};

// A running merge takes up a new topic or partition only with its next listing.
enum class NewTopics { as_they_are, awaited };

// In the order of topics and partitions, also those with a `failure`. Every selected topic is entered in `list`, and
// one without partitions in the result is either left out or has a failure there.
Async<std::vector<SurveyedPartition>> survey_partitions(MergeClusters& clusters, const Selection& selection,
                                                        TopicList& list, NewTopics new_topics);
// The same for a command that needs whole topics: a partition's failure becomes that of its topic.
Async<std::vector<SurveyedPartition>> survey(MergeClusters& clusters, const Selection& selection, TopicList& list,
                                             NewTopics new_topics);

// The survey reads no position for a partition that the destination lacks. But the merge will begin at an operator's
// commit, which this adds.
Async<> add_commits_without_destination(MergeClusters& clusters, std::span<SurveyedPartition> partitions);

// The parts whose schema ids a comparison leaves out. A stored record is hashed before its topic is known.
schemas::Parts translated_in_any(std::span<const SurveyedPartition> partitions);

// The transaction that merges have seen hold back the partition, and the problem if that has been too long.
std::optional<OpenTransaction> find_transaction(MergeClusters& clusters, const SurveyedPartition& partition);
std::optional<Finding> find_long_transaction(MergeClusters& clusters, const SurveyedPartition& partition);

// What the source has deleted before it was merged, also since the last commit.
Loss loss_of(MergeClusters& clusters, const SurveyedPartition& partition);
std::optional<Finding> loss_finding(MergeClusters& clusters, const SurveyedPartition& partition);

}  // namespace proxy::inspect
