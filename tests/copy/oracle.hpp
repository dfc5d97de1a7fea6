#pragma once
#include "tests/copy/world.hpp"

namespace standby {

struct Violation : std::logic_error {
  using logic_error::logic_error;
};

inline void require(bool holds, const std::string& otherwise) {
  if (!holds) throw Violation(otherwise);
}

inline constexpr const char* application = "User:app";

// The invariants that hold at any time. README.md lists them.
class Oracle {
 public:
  // The first cluster has the topics, and the ACLs that count as the applications' rights.
  Oracle(World& world, std::vector<Cluster*> clusters, std::vector<std::string> topics);

  void acknowledge(std::string key) { acknowledged_.insert(std::move(key)); }

  // The records that only these clusters have may go: the operator has destroyed them, or `--recopy` has announced it.
  void give_up_records_of(const std::set<const Cluster*>& clusters);

  void check_records() const;
  void check_access() const;

  // The clusters where the topic is an original or promoted, and takes the application's writes.
  std::vector<Cluster*> writable(const std::string& topic) const;
  void check_writers() const;

  bool has_failed_over = false;  // and the old source, which has no fence, is no copy yet

 private:
  std::set<std::string> keys_in(const Cluster& cluster) const;

  World& world_;
  std::vector<Cluster*> clusters_;
  std::vector<std::string> topics_;
  std::map<std::string, mapping::TopicId> originals_;
  std::string first_id_;
  std::vector<std::tuple<std::string, kafka::Permission, std::string>> forbidden_;  // principal, operation, topic
  std::set<std::string> acknowledged_;
};

}  // namespace standby
