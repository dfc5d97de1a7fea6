#pragma once
#include "proxy/jobs/merge/inspect/status/status.hpp"
#include "proxy/jobs/merge/inspect/verify/verify.hpp"
#include "tests/proxy/jobs/merge/simulation/hub.hpp"

namespace standby {

// The commands. They throw std::runtime_error where the program exits with 1.
proxy::inspect::MergeStatus ask_status(World& world, const Route& route);
std::vector<proxy::inspect::PartitionVerdict> ask_verify(World& world, const Route& route);

inline bool lacks_position(const proxy::Finding& finding) {
  return finding.type->code == std::string_view("position_missing");
}

// The operator of one site. It compares all that the program says with the ledger, and throws Violation for a false
// success, a false alarm, or a remedy that harms or does not help.
class MergeAudit {
 public:
  MergeAudit(Hub& hub, Hub::Site& site) : hub_(hub), world_(hub.world), site_(site) {}

  // Kills the site's instances, and merges the rest with `--once`.
  void drain();
  // Kills them too, asks `status` and `verify`, and follows their remedies until none is left.
  // False: `verify` still reports missing records, or says that it cannot tell whose copies some are.
  bool consult();

 private:
  bool merge_once();
  bool merge_as_service();
  void check_merged(const std::string& claim);
  bool is_true(const proxy::Finding& finding) const;
  void judge_missing_position(const TopicPartition& partition);
  void judge(const proxy::inspect::MergeStatus& status, bool has_caught_up);
  void judge(const proxy::inspect::PartitionVerdict& verdict, bool has_passed);
  // Each returns whether the merge has to run.
  bool follow(const proxy::Finding& finding);
  bool follow(const std::string& remedy, const TopicPartition& partition);
  void follow_reset(const std::string& remedy, const TopicPartition& partition);

  Hub& hub_;
  World& world_;
  Hub::Site& site_;
  std::set<TopicPartition> without_position_;  // by the last `status`, until `verify` has named an offset
};

// Consults on every site, and requires all records.
void audit_all(Hub& hub);

}  // namespace standby
