#pragma once
#include <boost/json/array.hpp>

#include "proxy/jobs/merge/trial/trial.hpp"
#include "proxy/jobs/mirror/trial/trial.hpp"

// What `check --trial` shares with `--dry-run --trial` of `mirror` and `merge`.
namespace proxy {

// These run a trial, and add its failures to the report. Meanwhile a signal ends it early, not the process.
trial::Verdict try_destination(const config::Mirror& mirror, const config::Cluster& destination,
                               preflight::Report& report);
trial::Verdict try_destination(const merge_trial::Needs& needs, const config::Cluster& destination,
                               preflight::Report& report);

void print_verdict(const trial::Verdict& verdict, const config::Cluster& destination);
boost::json::array verdict_json(const trial::Verdict& verdict);

}  // namespace proxy
