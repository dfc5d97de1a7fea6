#pragma once
#include "tests/copy/oracle.hpp"

namespace standby {

// An operator who mixes mirrors in any direction, late starts, backfills, merges and commands on the topic `side`, and
// follows printed remedies word for word. A command may refuse or fail: only the invariants count.
class OperatorWalk {
 public:
  static constexpr const char* topics = "side.*";

  OperatorWalk(World& world, std::vector<Cluster*> clusters, std::map<std::string, int>& counts);

  // Throws Violation.
  void run();

 private:
  // A topic that applications write to, or have written to since it was last a copy.
  struct Original {
    kafka::Configs settings;
    std::int64_t start = 0, end = 0;
    bool operator==(const Original&) const = default;
  };

  bool one_in(std::uint32_t count) { return world_.clock.random() % count == 0; }
  Cluster& any_cluster(const Cluster* other_than = nullptr);
  Route route_between(Cluster& from, Cluster& to) const;
  void step();
  void write();
  void start_any_mirror(Cluster& from, Cluster& to);
  void command(Verb verb, Cluster& from, Cluster& to);
  void follow_remedy(Cluster& from, Cluster& to);
  void delete_oldest_records();
  void stop_for_a_while(Cluster& cluster);

  static Original look_at(const Cluster& cluster);
  void check();
  void check_backfills_end();

  World& world_;
  std::vector<Cluster*> clusters_;
  std::map<std::string, int>& counts_;
  Cluster* live_;
  std::map<std::string, Original> originals_;    // by the cluster's name
  std::map<std::string, std::int64_t> written_;  // the offsets of the records that must be somewhere, by key
  std::vector<std::unique_ptr<MirrorProcess>> mirrors_;
  int records_ = 0;
};

}  // namespace standby
