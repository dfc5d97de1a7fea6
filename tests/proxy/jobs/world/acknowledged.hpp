#pragma once
#include "tests/proxy/jobs/world/world.hpp"

namespace standby {

// The records that applications have written. Some cluster must have each of them, unless it has an excuse.
class Acknowledged {
 public:
  struct Record {
    std::string key;  // unique
    LogId log;
    std::int64_t offset;
  };
  using Filter = std::function<bool(const Record&)>;

  Acknowledged(World& world, std::vector<Cluster*> clusters) : world_(world), clusters_(std::move(clusters)) {}

  void add(const Cluster& cluster, const TopicPartition& partition, std::int64_t offset, std::string key);
  // Those that this cluster has now, and no other.
  Filter only_at(const Cluster& cluster) const;
  void excuse(const Cause& cause, const Filter& may_be_lost);
  // Throws Violation.
  void check() const;
  const std::vector<Record>& records() const { return records_; }

 private:
  struct History {
    int number = 0;  // rises when a cluster uses offsets again
    std::int64_t end = 0;
  };

  std::set<std::string> keys_in(const Cluster& cluster) const;

  World& world_;
  std::vector<Cluster*> clusters_;
  std::vector<Record> records_;
  std::map<TopicPartition, std::map<std::string, History>> histories_;  // by cluster id
};

// For those of `last_copies` that `reverse` has reported as diverged.
void excuse_recopy(Acknowledged& records, const Acknowledged::Filter& last_copies, const Outcome& reversal);

// The ways in which the last copy of a mirrored record may go.
namespace because {
inline constexpr Cause rebuilt{"the operator has destroyed the cluster"};
inline constexpr Cause recopied{"--recopy has announced it"};
inline constexpr Cause warned_deletion{"the operator has deleted a copy in spite of a warning"};
inline constexpr Cause deleted{"the operator has deleted them"};
inline constexpr Cause expired{"the operator has lowered the retention"};
inline constexpr Cause election{"an unclean election has truncated the log"};
}  // namespace because

}  // namespace standby
