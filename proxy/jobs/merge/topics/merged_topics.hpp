#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/topics/destination_admin.hpp"
#include "proxy/jobs/merge/topics/renaming.hpp"
#include "proxy/jobs/merge/topics/unlisted_topics.hpp"

namespace proxy {

// Follows the source's topics that a merge selects, and judges whether their destinations can take them.
//
// That takes both topics' settings, which would be most of an idle merge's traffic. So a pass judges the topics that
// have records or trouble, and the idle ones in turns.
class MergedTopics {
 public:
  struct Topic {
    std::int32_t partitions = 0;
    // Null until the destination is ready. A recreated topic at either cluster gets a new object.
    std::shared_ptr<MergeSettings> settings = {};
    std::string refusal = {};            // why it cannot begin until an operator acts
    std::string delay = {};              // why the last pass failed for it
    std::vector<Finding> findings = {};  // of the last pass that could judge it
    Renaming renaming = Renaming::allowed;
    bool is_unwanted_copy = false;  // see judge_mirror_copy()

    bool is_left_out() const { return renaming != Renaming::allowed || is_unwanted_copy; }
  };

  // With `validate_only` nothing is created, altered or logged, and a `plan` gets those changes instead.
  MergedTopics(MergeClusters& clusters, kafka::AdminMode mode, TopicPlan* plan = nullptr)
      : clusters_(clusters), mode_(mode), admin_(clusters_, mode_, found_, plan) {}

  // Lists both clusters again and again, and calls `on_pass` each time.
  Async<> run(std::function<std::set<std::string>()> busy_topics, std::function<void()> on_pass);
  Async<> pass(std::set<std::string> busy = {});
  // `--once` calls this when all is copied. It gives the destination topics the settings that later passes would: their
  // segment.ms (see History), and room for the sources that have begun meanwhile.
  Async<> finish();

  const std::map<std::string, Topic>& topics() const { return topics_; }
  // Null until the partition's destination is ready.
  std::shared_ptr<const MergeSettings> settings(const TopicPartition& partition) const;
  // How many partitions a topic that is ready had when the merge began.
  std::int32_t first_listed(const std::string& topic) const;
  std::size_t refused_count() const;
  std::size_t pending_count() const;                                        // neither ready, refused nor left out
  const std::optional<Selection>& selection() const { return selection_; }  // nothing before the first listing
  UnlistedTopics& unlisted() { return unlisted_; }
  const UnlistedTopics& unlisted() const { return unlisted_; }
  // Those of the merge as a whole, and then of the topics that the source lists.
  std::vector<Finding> findings() const;
  const std::string& problem() const { return problem_; }  // of the last pass

 private:
  Async<> list_destination(const Selection& selection);
  Async<> judge_merge(const Selection& selection);
  bool is_settled(const std::string& destination, const SelectedTopic& source) const;
  Async<bool> is_left_out(const SourceTopic& source);
  Async<> attempt(std::string destination, std::vector<SelectedTopic> selected);
  Async<> add_source(SelectedTopic selected, std::vector<SourceTopic>& sources);
  Async<std::optional<Finding>> store_identity(const Selection& selection);
  Async<> prepare(const std::string& name, std::vector<SourceTopic> sources);
  Async<std::vector<SourceTopic>> admitted(std::vector<SourceTopic> sources, std::string destination);
  Async<std::vector<SourceTopic>> without_conflicts(std::vector<SourceTopic> sources,
                                                    const DestinationTopic& destination);
  Async<> admit(const SourceTopic& source, const DestinationTopic& destination);
  Async<> prepare_with_history(std::string destination, std::vector<SourceTopic> sources);
  void refuse(const std::string& topic, const std::string& reason);
  // Unlike refuse(), this also ends the partitions that run.
  void stop(const std::string& topic, Finding problem);

  MergeClusters& clusters_;
  kafka::AdminMode mode_;
  TopicFindings found_{mode_};
  DestinationAdmin admin_;
  UnlistedTopics unlisted_{clusters_, mode_};
  std::optional<Selection> selection_;
  std::map<std::string, SelectedTopic> first_listed_;
  std::map<std::string, Topic> topics_;
  std::vector<Finding> findings_;            // of the merge as a whole
  std::vector<Finding> selection_findings_;  // of its patterns. Unlike those, they stop no topic
  // Set once the source's id is no problem. It is not judged again, so that a merge that runs is never stopped for it.
  std::optional<std::vector<Finding>> claim_findings_;
  std::string problem_;
  Scheduler::Time listed_at_;  // all topics of the destination
  std::size_t idle_turn_ = 0;
  bool is_all_idle_ = false;  // in the last pass
};

}  // namespace proxy
