#pragma once
#include "proxy/base/async.hpp"
#include "proxy/jobs/copy/model/status.hpp"

namespace proxy {

// One process's share of a mirror or a merge, as its consumer group at the source sees it. It runs on one thread.
class Instance {
 public:
  // Receives the topics whose partitions the group is to assign.
  using Subscribe = std::function<void(std::set<std::string>)>;

  virtual ~Instance() = default;

  virtual void assign(const std::vector<TopicPartition>& partitions) = 0;
  // Calls `on_closed` when no write is in flight any more, while the status still has the final positions.
  virtual Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) = 0;
  void lose_membership() { state_ = State::lost; }
  bool is_member() const { return state_ == State::member; }

  // `--once`: copies what the source has now.
  virtual Async<MirrorOutcome> copy_once() = 0;
  // Ends copying. The status has the final positions afterwards.
  virtual Async<> close() = 0;
  // After close(), while the group still commits: stores what the next run needs. False: the log says what is missing.
  // `outcome` is that of copy_once(), or `running` if the instance was stopped.
  virtual Async<bool> finish(MirrorOutcome outcome) = 0;
  // Whether finish() still writes for the partitions, so that a rebalance has to wait for it.
  virtual bool finishes_as_owner() const = 0;

  // Whether applications are waiting for its last records, so that it must not linger.
  virtual bool is_draining() const { return false; }

  // `membership_error` is the group's last error.
  virtual MirrorStatus status(const std::string& membership_error) const = 0;

 protected:
  void join() { state_ = State::member; }
  bool has_joined() const { return state_ != State::joining; }

  // Why the instance has no assignment. Empty if it is a member.
  std::string membership_problem(const std::string& error) const {
    if (is_member()) return "";
    if (!error.empty()) return "cannot join its group at the source: " + error;
    if (has_joined()) return "lost its membership of the group at the source, and is rejoining";
    return "waiting for its assignment: the partitions of a killed instance are free after `session_timeout`";
  }

 private:
  enum class State { joining, member, lost };

  State state_ = State::joining;
};

inline constexpr const char* nothing_to_copy =
    "has nothing to copy: the source has no topic that matches, or the log says why it is left out";

}  // namespace proxy
