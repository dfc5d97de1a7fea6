#pragma once
#include "proxy/jobs/copy/trial/runner.hpp"
#include "proxy/jobs/mirror/preflight/preflight.hpp"
#include "proxy/jobs/mirror/trial/steps.hpp"

namespace proxy::trial {

// Does on a scratch topic what a mirror and a promotion need. Of `config`, only the options for copies count. Throws
// as run_plan() does, and if the destination lacks an API that every mirror needs.
Async<Verdict> run_trial(const config::Mirror& config, kafka::Client& destination,
                         std::function<bool()> is_interrupted);

// Takes what has failed from the means with which the mirror's topics are estimated.
void restrict_abilities(const Verdict& verdict, preflight::MirrorReport& report);

}  // namespace proxy::trial
