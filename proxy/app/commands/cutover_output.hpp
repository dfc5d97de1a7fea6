#pragma once
#include "proxy/app/console/commands.hpp"
#include "proxy/jobs/mirror/cutover/report.hpp"

namespace proxy {

// Prints the report of `promote`, `failover` or `reverse`. As JSON, standard output gets one object at the end.
class CutoverOutput {
 public:
  enum class Outcome { done, unchanged, planned, refused, declined, diverged, failed, incomplete };

  CutoverOutput(std::string command, Format format, const cutover::Report& report)
      : command_(std::move(command)), format_(format), report_(report) {}

  void print_plan(const MirrorCommand& clusters);
  // Prints the plan to standard error if print_plan() has not shown it there, and reads the answer.
  bool ask();
  // Returns the exit code.
  int finish(Outcome outcome, std::string error = "");

 private:
  std::string command_;
  Format format_;
  std::string source_, destination_;  // an address of each; empty: unknown
  std::string clusters_;              // a line that names them
  const cutover::Report& report_;
  std::vector<Finding> warnings_printed_;  // a command can withdraw some after its plan
  std::vector<std::string> topics_printed_;
};

}  // namespace proxy
