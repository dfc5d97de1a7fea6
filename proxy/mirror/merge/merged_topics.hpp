#pragma once
#include "proxy/mirror/merge/context.hpp"
#include "proxy/mirror/model/selection.hpp"

namespace proxy {

// Follows the source's topics that a merge selects, and makes sure that their destinations can take them.
class MergedTopics {
 public:
  struct Topic {
    std::int32_t partitions = 0;
    // Null until the destination is ready. A recreated topic at either cluster gets a new object.
    std::shared_ptr<TopicSettings> settings = {};
    std::string refusal = {};  // why it cannot begin until an operator acts
  };

  explicit MergedTopics(MergeClusters& clusters) : clusters_(clusters) {}

  // Lists both clusters again and again, and calls `on_pass` each time.
  Async<> run(std::function<void()> on_pass);

  const std::map<std::string, Topic>& topics() const { return topics_; }
  std::shared_ptr<const TopicSettings> settings(const std::string& topic) const;
  std::size_t refused_count() const;
  std::size_t pending_count() const;                                        // neither ready nor refused
  const std::optional<Selection>& selection() const { return selection_; }  // nothing before the first listing
  const std::string& problem() const { return problem_; }                   // of the last pass

 private:
  Async<> pass();
  Async<> attempt(std::string destination, std::vector<SelectedTopic> sources);
  Async<> prepare(const std::string& destination, const std::vector<SelectedTopic>& sources);
  Async<> warn_of_differences(const SelectedTopic& source, const kafka::TopicConfig& config,
                              const std::string& destination, std::int32_t partitions);
  Async<kafka::TopicConfig> describe_source(std::string topic);
  Async<kafka::TopicMetadata> create(std::string destination, std::string model, kafka::TopicConfig config);
  void refuse(const std::vector<SelectedTopic>& sources, const std::string& reason);

  MergeClusters& clusters_;
  std::optional<Selection> selection_;
  std::map<std::string, Topic> topics_;
  std::string problem_, next_problem_;
};

}  // namespace proxy
