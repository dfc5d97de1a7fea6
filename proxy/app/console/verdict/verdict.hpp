#pragma once
#include "proxy/app/console/options/syntax.hpp"
#include "proxy/app/console/verdict/job.hpp"

// `status` and `verify`, from the file and the flags to the report and the exit code. All input and output goes through
// an Environment, so the simulations run the same code as the program.
namespace proxy::verdict {

enum class Question { status, verify };

class Environment {
 public:
  virtual ~Environment() = default;

  // A file's mirror can have a job for each direction.
  virtual std::vector<Job> resolve(const Job& job) { return {job}; }
  // May complete the job, for example from its client files. Throws as report_status() does.
  virtual std::unique_ptr<Connections> connect(Job& job) = 0;
  // Whole lines, for standard output.
  virtual void write(const std::string& text) = 0;
  // One message, for standard error.
  virtual void write_error(const std::string& message) = 0;
};

struct Report {
  std::vector<JobReport> jobs = {};
  int exit_code = exit_done;
};

// Throws cli::UsageError before it connects to anything.
Report give_verdict(Question question, const cli::Arguments& arguments, const std::optional<config::Config>& file,
                    Environment& environment);

}  // namespace proxy::verdict
