#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// The selected topics that have a stored position, and that the source does not list. Kafka leaves a topic out of a
// listing whether it is deleted or forbidden, and tells which only if a request names it.
class UnlistedTopics {
 public:
  // With `apply`, the time of a deletion is stored with the topic's positions, and new findings are logged.
  UnlistedTopics(MergeClusters& clusters, kafka::AdminMode mode) : clusters_(clusters), mode_(mode) {}

  // Lists the source's topics, and notes whether the source was out of reach since the last listing.
  Async<> list_source();
  // Goes by the source's listing and the positions as last read. A pattern that matches one of these topics is then
  // no longer unmatched.
  Async<> review(Selection& selection);
  // For a listed topic whose partitions have no owner that would follow the source's end.
  Async<> note_backlog(SelectedTopic topic);

  const std::set<std::string>& names() const { return names_; }
  const std::vector<Finding>& findings() const { return findings_; }

 private:
  PositionStore::Positions positions_of(const std::string& topic) const;
  // Returns whether the topic belongs to `names()`.
  Async<bool> judge(std::string topic, std::vector<Finding>& found);
  void note_recreated_topics(const Selection& selection);
  Async<> store_deletion(PositionStore::Positions positions);

  MergeClusters& clusters_;
  kafka::AdminMode mode_;
  std::set<std::string> names_;
  std::set<std::string> long_gone_;  // deleted over a day ago, so their positions are not parsed again
  std::vector<Finding> findings_;
  // In milliseconds since 1970: the last listing, and the last one before an outage that no review has followed yet.
  std::int64_t listed_at_ = clusters_.scheduler.timestamp();
  std::optional<std::int64_t> unread_since_;
};

}  // namespace proxy
