#pragma once
#include "tests/switching/oracle.hpp"

namespace switch_simulation {

// What the members of one group own and have read. A skipped record is a violation. A disturbance is one unless it has
// an excuse: records that are delivered twice, lost partitions, or a partition with two owners.
class GroupLedger {
 public:
  GroupLedger(standby::World& world, Oracle& oracle, std::string group, std::string topic, std::int32_t partitions)
      : group(std::move(group)), topic(std::move(topic)), partitions(partitions), world_(world), oracle_(oracle) {}

  // Returns the new owner's number, which rises.
  int assign(std::int32_t partition);
  bool has_later_owner(std::int32_t partition, int owner) { return entries_[partition].last_owner > owner; }
  // Its owner has died, so the next one reads what that had not committed, with or without a switch.
  void orphan(std::int32_t partition) { entries_[partition].is_orphaned = true; }
  void revoke(std::int32_t partition) { --entries_[partition].owners; }
  // An owner begins to read at `position`. `is_reset`: the group has no usable commit.
  void resume(const memory::Cluster& cluster, std::int32_t partition, std::int64_t position, bool is_reset);
  void advance(const memory::Cluster& cluster, std::int32_t partition, std::int64_t position);
  // When the clients move to `cluster`. A member that has kept its position hides a bad commit until it restarts.
  void check_commits(const memory::Cluster& cluster) const;
  void disturb(const std::string& what);
  // Until the next judgement.
  void excuse() { is_excused_ = true; }
  // Reports what has happened since the last one.
  void judge();

  bool has_owners() const;
  std::optional<std::int64_t> position(std::int32_t partition) { return entries_[partition].position; }

  const std::string group, topic;
  const std::int32_t partitions;

 private:
  struct Entry {
    int owners = 0, last_owner = 0;
    bool is_orphaned = false;
    std::optional<std::int64_t> position;
    const memory::Cluster* cluster = nullptr;  // where it was reached
  };

  standby::World& world_;
  Oracle& oracle_;
  std::map<std::int32_t, Entry> entries_;
  std::string disturbance_;  // the first one
  bool is_excused_ = false;
};

// Whether a consumer would get a record between these offsets.
bool has_records(const memory::Cluster& cluster, const proxy::kafka::TopicPartition& partition, std::int64_t from,
                 std::int64_t to);

}  // namespace switch_simulation
