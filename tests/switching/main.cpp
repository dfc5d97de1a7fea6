// switch_simulation [FIRST_SEED [COUNT]]. With one seed it prints the log.
#include <fmt/format.h>

#include "tests/switching/random_run.hpp"

// NOLINTNEXTLINE(bugprone-exception-escape): that ends the test as it should
int main(int count, char** arguments) {
  constexpr std::uint64_t default_runs = 30;
  const std::uint64_t first = count > 1 ? std::stoull(arguments[1]) : 1;
  const std::uint64_t runs = count > 2 ? std::stoull(arguments[2]) : count > 1 ? 1 : default_runs;
  std::map<std::string, int> totals;
  int failures = 0;
  for (auto seed = first; seed < first + runs && failures < 3; ++seed) {
    const auto result = switch_simulation::run_random(seed);
    if (runs == 1) fmt::print("{}\n", fmt::join(result.log, "\n"));
    for (const auto& [name, number] : result.counts) totals[name] += number;
    if (result.violation.empty()) continue;
    ++failures;
    fmt::print("seed {}: {}\n", seed, result.violation);
    std::fflush(stdout);
  }
  for (const auto& [name, number] : totals) fmt::print("{}: {}\n", name, number);
  return failures == 0 ? 0 : 1;
}
