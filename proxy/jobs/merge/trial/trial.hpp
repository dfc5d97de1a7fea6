#pragma once
#include "config/config.hpp"
#include "proxy/jobs/copy/trial/runner.hpp"

// The trial of what the proxy's listeners and merges need from a destination.
namespace proxy::merge_trial {

// What will write to the destination. That decides which failures are problems, and which internal topics are tried.
struct Needs {
  bool has_listeners = false;
  std::vector<config::Merge> merges = {};
  std::optional<config::StateTopic> state = {};
};

// The needs of a file at its `destination`. They leave out the merges that write through another process's listener.
Needs needs_of(const config::Config& config);

// `destination` must lead to the brokers, because a listener changes the IDs. Throws as trial::run_plan() does.
Async<trial::Verdict> run_trial(const Needs& needs, kafka::Client& destination, std::function<bool()> is_interrupted);

// The warning for a merge that is not tried, because it writes through another process's listener.
Finding untried_warning();

}  // namespace proxy::merge_trial
