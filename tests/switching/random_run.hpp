#pragma once
#include "tests/standby/random_run.hpp"

namespace standby {

// Moves a deployment's clients several times, while replicas, brokers and the command fail at random moments.
RunResult run_random_switches(std::uint64_t seed);

}  // namespace standby
