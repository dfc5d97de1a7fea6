#pragma once
#include <list>

#include "tests/memory/options.hpp"

namespace memory {

// The members of a group of the classic protocol, with the rules of Kafka's GroupMetadataManager. Each member offers
// one protocol. Requests throw Kafka's errors, at once or through their promise.
class ClassicGroup {
 public:
  using ByMember = std::map<std::string, std::string>;

  struct Join {
    std::string client_id, member_id, instance_id;
    kafka::GroupProtocol protocol;
    Duration session_timeout, rebalance_timeout;
    bool requires_member_id = true;  // from version 4 on
  };
  struct Joined {
    std::string member_id;
    std::int32_t generation = -1;  // -1 stands for MEMBER_ID_REQUIRED
    std::string leader = {};
    ByMember metadata = {};  // only for the leader
  };

  // `unique` becomes a part of a new member's id.
  proxy::Promise<Joined> join(Join request, const std::string& unique, Time now);
  // The result is the member's assignment.
  proxy::Promise<std::string> sync(const kafka::Membership& sender, const ByMember& assignments, Time now);
  void heartbeat(const kafka::Membership& sender, Time now);
  kafka::Code commit_error(const kafka::Membership& sender) const;
  // LeaveGroup for a static member unless `instance_id` is empty, and for members or pending ids.
  void leave(const std::string& instance_id, const std::vector<std::string>& member_ids, Time now);

  // Ends the sessions and the rebalance that are due.
  void expire(Time now);
  // Another broker loads the group: the waiting requests fail, and the sessions begin anew.
  void reload(Time now);

  bool is_empty() const { return members_.empty(); }
  bool is_idle() const { return members_.empty() && pending_.empty(); }
  kafka::GroupDescription describe() const;

 private:
  enum class Phase { empty, preparing, completing, stable };

  struct Member {
    Join request;
    Time seen_at;
    std::string assignment = {};
    std::optional<proxy::Promise<Joined>> joining = {};
    std::optional<proxy::Promise<std::string>> syncing = {};

    const std::string& id() const { return request.member_id; }
    const std::string& instance_id() const { return request.instance_id; }
    void fail(kafka::Code error);
  };

  Member& current(const kafka::Membership& sender);
  Joined result_for(const Member& member) const;
  void remove_if(const std::function<bool(const Member&)>& condition, Time now);
  void rebalance(Time now);
  void complete_join(Time now);

  Phase phase_ = Phase::empty;
  std::int32_t generation_ = 0;
  std::string leader_;
  std::list<Member> members_;
  std::map<std::string, Time> pending_;  // the ids of MEMBER_ID_REQUIRED, and when they expire
  Time join_deadline_;
  bool is_initial_ = false;      // the rebalance began in an empty group, so it takes the initial delay
  bool has_new_member_ = false;  // since that delay began
};

}  // namespace memory
