#pragma once
#include <fmt/format.h>

#include "tests/copy/random_run.hpp"

namespace standby {

// The main() of a simulation: PROGRAM [FIRST_SEED [COUNT]]. With one seed it prints the log.
inline int run_seeds(int count, char** arguments, RunResult (*run)(std::uint64_t), std::uint64_t default_runs) {
  const std::uint64_t first = count > 1 ? std::stoull(arguments[1]) : 1;
  const std::uint64_t runs = count > 2 ? std::stoull(arguments[2]) : count > 1 ? 1 : default_runs;
  std::map<std::string, int> totals;
  int failures = 0;
  for (auto seed = first; seed < first + runs && failures < 3; ++seed) {
    const auto result = run(seed);
    if (runs == 1) fmt::print("{}\n", fmt::join(result.log, "\n"));
    for (const auto& [name, number] : result.counts) totals[name] += number;
    if (result.violation.empty()) continue;
    ++failures;
    fmt::print("seed {}: {}\n", seed, result.violation);
  }
  for (const auto& [name, number] : totals) fmt::print("{}: {}\n", name, number);
  return failures == 0 ? 0 : 1;
}

}  // namespace standby
