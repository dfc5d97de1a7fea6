#pragma once
#include "proxy/mirror/lifecycle/topic_list.hpp"
#include "proxy/mirror/sync/copy_barrier.hpp"

namespace proxy::cutover {

// What a command's barrier waits for: the topics that it moves, and the other copies of their mirror.
class CommandTopics final : public AwaitedTopics {
 public:
  using Settings = std::map<std::string, std::shared_ptr<const TopicSettings>>;  // of the topics that move

  CommandTopics(MirrorClusters& clusters, const Settings& moving) : clusters_(clusters), moving_(moving) {}

  // The topics of the moving topics' mirrors.
  void set_list(TopicList list) { list_ = std::move(list); }
  // While a switch holds the applications, it has awaited the moving topics itself, and each request prolongs the
  // pause.
  void leave_out_moving() { is_moving_awaited_ = false; }

  Async<std::vector<SelectedTopic>> list() override;
  Topic find(const std::string& name) const override;
  const PartitionStatus* owned(const TopicPartition&) const override { return nullptr; }

 private:
  MirrorClusters& clusters_;
  const Settings& moving_;
  TopicList list_;
  Settings others_;
  bool is_moving_awaited_ = true;
};

}  // namespace proxy::cutover
