#pragma once
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/merge/following/findings.hpp"
#include "proxy/jobs/merge/following/release.hpp"
#include "proxy/jobs/merge/topics/merged_topics.hpp"

namespace proxy::following {

inline constexpr std::chrono::seconds round_interval{2};
// For how long an offset at the source may stay unfollowed before that is a finding.
inline constexpr std::chrono::seconds lag_limit{30};

struct GroupReport {
  std::vector<FollowingGroup> groups = {};
  std::vector<Finding> findings = {};
};

// Reads the groups in rounds, and remembers since when each is behind. It changes nothing, so that a running merge and
// `status` judge with the same code.
class GroupWatch {
 public:
  explicit GroupWatch(MergeClusters& clusters) : clusters_(clusters) {}

  // Null if the clusters could not be read. The result is valid until the next call.
  Async<const Reading*> run_round(const MergedTopics& topics);
  const Release& release() const { return release_; }

  // Why the destination does not take the group's commits. Empty: it does.
  void note_refusal(const std::string& group, std::string refusal);

  // These count only the offsets that the source had up to `noted_by`.
  GroupNames groups_behind(Scheduler::Time noted_by) const;
  GroupReport report(Scheduler::Time noted_by) const;

  struct Failure {
    std::string reason;
    Scheduler::Time since;
  };
  // Set while rounds fail, or may miss groups.
  const std::optional<Failure>& failure() const { return failure_; }

 private:
  struct Noted {
    Scheduler::Time at;
    std::shared_ptr<const kafka::GroupOffsets> offsets;
  };
  struct Group {
    std::vector<Noted> unreached;  // the oldest first
    std::vector<Lag> lags;         // behind the oldest of those
    std::set<std::string> foreign_topics, other_topics;
    std::int64_t lag_offsets = 0;
    std::string refusal;

    bool is_behind(Scheduler::Time noted_by) const { return !unreached.empty() && unreached.front().at <= noted_by; }
  };

  Async<> read(const MergedTopics& topics, GroupNames names);
  Async<> excuse_if_moved(std::string name, Group& group);
  void update(Group& group, const GroupFacts& facts) const;
  void note_unread(Group& group, std::vector<Lag> lags) const;
  Lag explained(Lag lag, const Group& group) const;

  MergeClusters& clusters_;
  Reading reading_;
  Release release_;
  std::map<std::string, Group> groups_;
  std::optional<Failure> failure_;
  // When a release last waited for a partition, and when for a transaction.
  std::string awaited_;
  Scheduler::Time awaited_at_ = Scheduler::Time::min(), transaction_at_ = Scheduler::Time::min();
};

}  // namespace proxy::following
