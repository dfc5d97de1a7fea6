#pragma once
#include <boost/json/object.hpp>
#include <variant>

#include "proxy/app/console/commands.hpp"
#include "proxy/app/console/verdict/checklist.hpp"
#include "proxy/jobs/merge/inspect/status/status.hpp"
#include "proxy/jobs/merge/inspect/verify/verify.hpp"

// `status` and `verify` for one mirror or merge.
namespace proxy::verdict {

using Job = std::variant<MirrorCommand, MergeCommand>;

inline const config::Copy& copy_of(const Job& job) {
  if (const auto* command = std::get_if<MirrorCommand>(&job)) return command->mirror;
  return std::get<MergeCommand>(job).merge;
}

// The clients of one job.
class Connections {
 public:
  virtual ~Connections() = default;

  virtual kafka::Client& source() = 0;
  virtual kafka::Client& destination() = 0;
  // Requests metadata from one server of the source, through a client of its own.
  virtual Async<> probe(const config::HostPort& server) = 0;
  // Returns when the task has finished, or throws its error.
  virtual void run(Async<> task) = 0;
};

// Takes lines of the text report, each with its newline.
using Printer = std::function<void(const std::string&)>;

struct JobReport {
  std::string kind, name;
  Checklist checklist = {};
  int exit_code = exit_failed;
  boost::json::object json = {};              // empty if the job could not be inspected at all
  std::string source = {}, destination = {};  // of a mirror: an address of each
  // What the report was made from. Findings are those of a mirror's `status`.
  std::variant<std::monostate, Findings, inspect::MergeStatus, inspect::MergeVerification> facts = {};
};

inline int exit_code_of(Outcome outcome) {
  return std::array{exit_done, exit_findings, exit_failed}.at(static_cast<std::size_t>(outcome));
}

// Throws std::invalid_argument if a command line takes a merged topic for a mirror's copy. It goes by the clients'
// metadata.
Async<> require_no_merged_topics(const MirrorCommand& command, Connections& clusters);

// These fill in the report. They throw std::runtime_error if a cluster cannot be used, and std::invalid_argument if
// the job's settings make no sense.
Async<> report_status(const MirrorCommand& command, Connections& clusters, const Printer& print, JobReport& report);
Async<> report_status(const MergeCommand& command, Connections& clusters, const Printer& print, JobReport& report);
Async<> report_verification(const MirrorCommand& command, Connections& clusters, const Printer& print,
                            JobReport& report);
Async<> report_verification(const MergeCommand& command, Connections& clusters, const Printer& print,
                            JobReport& report);

}  // namespace proxy::verdict
