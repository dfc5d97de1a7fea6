#include "proxy/jobs/mirror/assessment/survey.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/survey_pass.hpp"

namespace proxy::assessment {
namespace {

using namespace std::chrono_literals;

constexpr auto measurement_timeout = 60s;

Async<> survey_both(SurveyPass& pass) {
  co_await read_source(pass);
  co_await run_pass(pass);
}

// Requests have long timeouts and retries, so a source that fails meanwhile is noticed by polling its metadata.
// Returns that failure.
Async<std::string> survey_while_reachable(Facts& facts, kafka::Client& source, kafka::Client& destination,
                                          const Probe& probe) {
  auto& scheduler = source.scheduler();
  const auto deadline = scheduler.now() + measurement_timeout;
  SurveyPass pass{facts, source, destination};
  Signal finished;
  auto running = notify_after(survey_both(pass), finished);
  while (!running.is_done() && scheduler.now() < deadline) {
    co_await scheduler.wait(finished, scheduler.now() + 2s);
    if (running.is_done()) break;
    const auto failure = co_await contact(source, probe);
    if (!failure.empty()) co_return failure;
  }
  if (running.is_done()) {
    running.result();
  } else {
    facts.source = facts_of(source);
    facts.errors.push_back(
        {"",
         fmt::format("the checks did not finish within {} s. Check that every broker of both clusters responds",
                     measurement_timeout.count()),
         CheckError::Cause::retriable});
  }
  co_return "";
}

Async<> read_source_if_up(SurveyPass& pass, kafka::Client& source) {
  try {
    co_await source.refresh_metadata();
    co_await read_source(pass);
  } catch (const std::runtime_error& error) {
    log::debug(error.what());
  }
}

Async<Facts> survey_once(const Request& request, kafka::Client& source, kafka::Client& destination,
                         const Probe& probe) {
  Facts facts{request};
  auto listing = destination.refresh_metadata();
  if (request.purpose == Purpose::status) {
    auto failure = co_await contact(source, probe);
    co_await listing;
    if (failure.empty()) failure = co_await survey_while_reachable(facts, source, destination, probe);
    if (!failure.empty()) {
      facts = {request, 0, failure};
      SurveyPass recollection{facts, source, destination};
      co_await run_pass(recollection);
    }
  } else {
    SurveyPass pass{facts, source, destination};
    if (request.purpose != Purpose::failover) co_await source.refresh_metadata();
    co_await listing;
    if (request.purpose != Purpose::failover)
      co_await read_source(pass);
    else if (!request.config.source.bootstrap_servers.empty())
      co_await finishes_within(source.scheduler(), 3s, read_source_if_up(pass, source));
    co_await run_pass(pass);
  }
  facts.timestamp = source.scheduler().timestamp();
  co_return facts;
}

}  // namespace

Async<Facts> survey(Request request, kafka::Client& source, kafka::Client& destination, Probe probe) {
  auto& scheduler = source.scheduler();
  const auto deadline = scheduler.now() + measurement_timeout;
  std::map<Finding::Subjects, Scheduler::Time> first_seen;
  for (;; co_await scheduler.sleep(1s)) {
    const auto began_at = scheduler.now();
    auto facts = co_await survey_once(request, source, destination, probe);
    if (request.purpose != Purpose::status || scheduler.now() >= deadline) co_return facts;
    const auto findings = assess(facts);
    if (!may_settle(facts, findings)) co_return facts;
    // A mirror notices a new topic at its next listing, and then rebalances.
    const auto patience = metadata_interval(source.metadata()) + 10s;
    for (const auto& problem : findings.with(Severity::problem))
      if (began_at >= first_seen.try_emplace(problem.subjects, began_at).first->second + patience) co_return facts;
  }
}

}  // namespace proxy::assessment
