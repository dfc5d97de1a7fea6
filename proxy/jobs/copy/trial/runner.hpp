#pragma once
#include <functional>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/trial/verdict.hpp"
#include "proxy/kafka/client/client.hpp"

// Runs the steps of a trial, and sees to it that their scratch topics do not stay.
namespace proxy::trial {

inline constexpr std::string_view scratch_prefix = "__mirrorpid_trial_";

struct MissingPermissions : BlockedError {
  using BlockedError::BlockedError;
};

struct Experiment {
  Step step;
  // Returns a restriction that it has met, or nothing. Throws std::runtime_error if the step fails.
  std::function<Async<std::string>()> run;
  std::vector<Step> needs = {};  // the earlier steps that must have passed
  bool creates_topic = false;
};

struct Plan {
  std::vector<std::string> topics;             // all that the experiments may create, named by scratch_name()
  std::vector<kafka::Permission> permissions;  // that the trial needs on them
  std::vector<Experiment> experiments;
  Step removal;
};

// A new name with `scratch_prefix`.
std::string scratch_name(Scheduler& scheduler);

// Runs the experiments and deletes their topics, also after `is_interrupted`. The topics of a trial that was killed
// over an hour ago go too. Throws std::runtime_error if the trial cannot begin, which is BlockedError if a permission
// is missing or topics cannot be deleted. Then nothing was created.
Async<Verdict> run_plan(const Plan& plan, kafka::Client& destination, std::function<bool()> is_interrupted);

}  // namespace proxy::trial
