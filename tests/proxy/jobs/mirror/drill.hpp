#pragma once
#include "tests/proxy/jobs/world/acknowledged.hpp"
#include "tests/proxy/jobs/world/copy_audit.hpp"

namespace standby {

// A mirror of two topics, and an operator who does word for word what `status` advises. Its methods throw Violation.
class Drill {
 public:
  static constexpr const char *group = "drill", *pattern = "drill-.*";

  Drill(World& its_world, Cluster& its_source, Cluster& its_standby);

  void create_topic(const std::string& name, const kafka::Configs& configs = {});
  void write(Cluster& cluster, const TopicPartition& partition, std::size_t size = 1);
  // An application reads a record of `input`, writes one to `output`, and commits.
  void process();
  void start_mirror();
  void await_copy();
  CopyAudit audit() const { return {world, path, topics, group}; }
  double metric(std::string_view name) const;
  // For a command about one topic.
  Route path_of(const std::string& topic) const;
  // Before the topic is deleted there.
  void excuse_last_copies(const Cluster& cluster, const std::string& topic, const Cause& cause);

  // `status` must have a problem with this code. So must the metrics of a running mirror, if the copy differs.
  void require_alarm(const std::string& code);
  void require_healthy() const;
  // Whether the group's offset at the standby is behind an input whose output is not there.
  bool skips_input() const { return skips_input_from(standby.committed(group, input)); }
  bool skips_input_from(std::int64_t offset) const;
  // For a copy that is meant to begin after them.
  void forget_outputs() { outputs_.clear(); }
  // Each offset that has appeared at the standby was its group's, or the end of the copy.
  void require_true_offsets() const { require(invented_.empty(), invented_); }
  // Follows the remedies until the standby is Ready, and then fails over.
  void recover();
  // The same if no remedy must be needed.
  void fail_over_when_ready();
  // The command must fail if the group would skip input, unless the operator has excluded its output.
  Outcome lose_source_and_fail_over(const Route& selection);

  World& world;
  Cluster &source, &standby;
  Route path;
  std::vector<std::string> topics;  // that are not excluded
  Acknowledged records{world, {&source, &standby}};
  std::unique_ptr<MirrorProcess> mirror;
  const TopicPartition input{"drill-in", 0}, output{"drill-out", 0};

 private:
  // False: it has none that is known here.
  bool follow_remedy(const proxy::Finding& problem);
  void exclude(const std::string& topic);
  void select_all();
  void delete_copy(const std::string& topic);
  void cancel(const Route& selection);
  Async<> watch_offsets();

  std::map<std::int64_t, std::string> outputs_;  // their keys, by the offset of their input
  std::string invented_;
  Async<> watching_ = watch_offsets();
};

// The mishaps of drill_verdicts.cpp.
void forget_failover_test(Drill& drill);
void deselect_recreated_topic(Drill& drill);
void deselect_output(Drill& drill);
void run_long_transactions(Drill& drill);

// Promotes and fails over in waves, and edits the selection between them (drill_waves.cpp).
void move_in_waves(Drill& drill);

// Causes the mishap with this number, and recovers from it (drill_mishaps.cpp).
void run_drill(World& world, Cluster& source, Cluster& standby, std::uint64_t number);

}  // namespace standby
