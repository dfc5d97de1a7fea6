#pragma once
#include "proxy/base/coalesced.hpp"
#include "proxy/jobs/copy/admission/readers.hpp"
#include "proxy/jobs/copy/admission/selection_rules.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy::admission {

// A job's facts, which its topics share. They count as current for 20 s, so their cost does not grow with the topics.
class Admission {
 public:
  Admission(const config::Copy& config, kafka::Client& source, kafka::Client& destination)
      : config_(config), source_(source), destination_(destination) {}

  // A topic that is about to begin needs `refreshed`, because its ACLs can be as new as the topic.
  Async<> refresh(kafka::Freshness freshness);
  const ReadAccesses& accesses() const { return accesses_; }
  // The problem that forbids writing the topic's records to the copy.
  std::optional<Finding> judge(const std::string& topic, const std::string& copy) const;
  // A share group hands a batch to one member as a whole, so joined batches would be processed slowly and repeatedly.
  bool has_share_group(const std::string& topic, const std::string& copy) const {
    return source_share_topics_.contains(topic) || destination_share_topics_.contains(copy);
  }

  // Finds the problems of the job's patterns. They fail the job's verdicts, but do not stop the topics that it sees.
  Async<> judge_selection(GroupChoice groups, const Selection& selection);
  const std::vector<Finding>& selection_problems() const { return selection_problems_; }
  // Whether one of those is about groups.
  bool may_miss_groups() const {
    return std::ranges::any_of(selection_problems_, [](const Finding& one) { return !one.is(found::hidden_topics); });
  }
  // The patterns of the others.
  std::vector<std::string> blind_patterns() const {
    std::vector<std::string> patterns;
    for (const auto& problem : selection_problems_)
      if (problem.is(found::hidden_topics)) patterns.append_range(problem.subjects);
    return patterns;
  }

  // Logs which cluster has an authorizer that cannot be inspected, unless it has said so before.
  void announce_external_authorizers();

 private:
  Async<kafka::Nothing> read();
  Async<> read_unmatched_groups(GroupChoice groups, std::set<std::string> topics);

  const config::Copy& config_;
  kafka::Client &source_, &destination_;
  ReadAccesses accesses_;
  std::set<std::string> source_share_topics_, destination_share_topics_;
  UnmatchedGroups unmatched_groups_;
  std::vector<Finding> selection_problems_;
  std::set<std::string> announced_;  // roles
  Scheduler::Time topics_expire_at_ = Scheduler::Time::min(), selection_expires_at_ = Scheduler::Time::min();
  Coalesced<kafka::Nothing> read_{source_.scheduler(), [this] { return read(); }};
};

}  // namespace proxy::admission
