#pragma once
#include <string>
#include <vector>

#include "proxy/checks/report.hpp"

// What a trial has found out about a destination. These functions do no I/O.
namespace proxy::trial {

namespace found {
inline constexpr FindingType cannot_begin{"trial_not_run"};
inline constexpr FindingType incomplete{"trial_incomplete", "", ": "};
inline constexpr FindingType essential_step{"trial_failed"};
inline constexpr FindingType optional_steps{"trial_limits"};
}  // namespace found

struct Step {
  const char* name;  // identifies the step, and is stable for scripts
  const char* tries;
  const char* rules_out;  // if it fails
  bool is_essential;      // a failure is a problem whichever topics are copied
};

enum class Outcome {
  works,
  limited,  // it works, but the detail has a restriction
  fails,
  unknown,  // it has failed while a broker did
  skipped,
};

const char* name_of(Outcome outcome);

struct StepResult {
  Step step;
  Outcome outcome;
  std::string detail = {};
};

struct Verdict {
  std::vector<StepResult> results;
  bool is_interrupted = false;

  // Null if the trial has no such step.
  const StepResult* find(const Step& step) const;
  bool has_passed(const Step& step) const;
  bool has_failed(const Step& step) const;
};

// One table for two trials of a destination. A step that both have appears once, and fails if it has failed in either.
// The first trial's last step, which removes the topics, stays last.
Verdict combine(Verdict first, const Verdict& second);

// Adds the failures as findings.
void report_failures(const Verdict& verdict, preflight::Report& report);

}  // namespace proxy::trial
