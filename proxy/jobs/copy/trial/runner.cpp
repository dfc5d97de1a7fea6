#include "proxy/jobs/copy/trial/runner.hpp"

#include <fmt/ranges.h>

#include <charconv>

#include "proxy/base/log.hpp"
#include "proxy/checks/permissions.hpp"

namespace proxy::trial {
namespace {

using namespace std::chrono_literals;
using kafka::Freshness;

constexpr auto step_timeout = 120s;
constexpr std::chrono::milliseconds abandoned_after = 1h;  // longer than all steps can take

bool is_abandoned(std::string_view name, std::int64_t now) {
  if (!name.starts_with(scratch_prefix)) return false;
  name.remove_prefix(scratch_prefix.size());
  std::int64_t created_at = 0;
  const auto parsed = std::from_chars(name.data(), name.data() + name.size(), created_at);
  const std::string_view rest(parsed.ptr, name.data() + name.size());
  return parsed.ec == std::errc() && rest.size() == 9 && rest.starts_with('_') &&
         created_at < now - abandoned_after.count();
}

// Without all of them, the verdict would be about the scratch topic's ACLs, and the topic might stay.
Async<> require_permissions(kafka::Client& destination, const Plan& plan) {
  preflight::MissingAcls acls;
  const auto permissions = co_await preflight::permissions_to_own(destination, acls, plan.topics.front());
  const preflight::MissingAcls::Need need{Severity::problem, "for the trial's topic", plan.permissions};
  if (acls.require(need, fmt::format("--topic {} --resource-pattern-type prefixed", scratch_prefix), permissions))
    co_return;
  preflight::Report report;
  acls.report(destination, report);
  throw MissingPermissions(report.findings.all().front().text());
}

// It goes by the name, because the response with the topic's id may have been lost. Returns why the topic has stayed,
// or nothing.
Async<std::string> remove_topic(kafka::Client& destination, std::string topic) {
  try {
    co_await destination.retry([&](Freshness) { return destination.delete_topic(topic, {}, nullptr); });
    co_return "";
  } catch (const kafka::Error& error) {
    co_return fmt::format("{}. Remove it with: {} --delete --topic {}", error.what(),
                          destination.cluster().tool_command("kafka-topics.sh"), topic);
  }
}

Async<StepResult> remove_topics(kafka::Client& destination, const Plan& plan, bool has_created) {
  std::vector<std::string> failures;
  for (const auto& topic : plan.topics) {
    auto failure = co_await remove_topic(destination, topic);
    if (!failure.empty()) failures.push_back(std::move(failure));
  }
  if (!failures.empty()) co_return StepResult{plan.removal, Outcome::fails, fmt::to_string(fmt::join(failures, "; "))};
  if (has_created) co_return StepResult{plan.removal, Outcome::works};
  co_return StepResult{plan.removal, Outcome::skipped, "it needs the step create, which has left no topic"};
}

// Brokers refuse to delete a topic before they find that it does not exist.
Async<> require_deletion(kafka::Client& destination, std::string topic) {
  try {
    co_await destination.retry([&](Freshness) { return destination.delete_topic(topic, {}, nullptr); });
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    throw BlockedError(std::string("its topic could not be deleted afterwards: ") + error.what());
  }
}

Async<std::set<std::int32_t>> reachable_brokers(kafka::Client& destination) {
  std::map<std::int32_t, Async<kafka::Features>> probes;
  for (const auto& broker : destination.metadata().brokers)
    probes[broker.first] = destination.probe_broker(broker.first);
  std::set<std::int32_t> reachable;
  for (auto& probe : probes) {
    try {
      co_await probe.second;
      reachable.insert(probe.first);
    } catch (const kafka::Error& error) {
      log::debug(error.what());
    }
  }
  co_return reachable;
}

Async<> remove_abandoned_topics(kafka::Client& destination) {
  co_await destination.refresh_metadata();
  std::vector<std::string> names;
  for (const auto& topic : destination.metadata().topics)
    if (is_abandoned(topic.first, destination.scheduler().timestamp())) names.push_back(topic.first);
  for (const auto& name : names) {
    const auto failure = co_await remove_topic(destination, name);
    if (failure.empty()) log::info("deleted the topic of an earlier trial", {{"topic", name}});
  }
}

Async<StepResult> carry_out(Scheduler& scheduler, const Experiment& experiment,
                            const std::function<bool()>& is_interrupted) {
  const auto step = experiment.step;
  auto task = experiment.run();
  for (const auto deadline = scheduler.now() + step_timeout; !task.is_done();) {
    // A request to create the topic must not overtake the one that deletes it.
    if (is_interrupted() && !experiment.creates_topic) co_return StepResult{step, Outcome::skipped, "interrupted"};
    if (scheduler.now() > deadline)
      co_return StepResult{step, Outcome::fails, fmt::format("no result within {} s", step_timeout.count())};
    co_await scheduler.sleep(20ms);
  }
  try {
    const auto restriction = co_await task;
    co_return StepResult{step, restriction.empty() ? Outcome::works : Outcome::limited, restriction};
  } catch (const std::runtime_error& error) {
    co_return StepResult{step, Outcome::fails, error.what()};
  }
}

}  // namespace

// The name has the time of its creation, which brokers do not report.
std::string scratch_name(Scheduler& scheduler) {
  return fmt::format("{}{}_{:08x}", scratch_prefix, scheduler.timestamp(), scheduler.random());
}

Async<Verdict> run_plan(const Plan& plan, kafka::Client& destination, std::function<bool()> is_interrupted) {
  auto& scheduler = destination.scheduler();
  const auto& topic = plan.topics.front();
  co_await require_permissions(destination, plan);
  co_await require_deletion(destination, topic);
  co_await remove_abandoned_topics(destination);
  const auto brokers = co_await reachable_brokers(destination);
  if (is_interrupted()) co_return Verdict{{}, true};
  log::info("starting the trial", {{"topic", topic}});

  Verdict verdict;
  bool has_created = false;
  for (const auto& experiment : plan.experiments) {
    const auto missing =
        std::ranges::find_if(experiment.needs, [&](const Step& step) { return !verdict.has_passed(step); });
    StepResult result{experiment.step, Outcome::skipped, "interrupted"};
    if (!is_interrupted() && missing != experiment.needs.end())
      result.detail = fmt::format("it needs the step {}", missing->name);
    else if (!is_interrupted())
      result = co_await carry_out(scheduler, experiment, is_interrupted);
    if (result.outcome == Outcome::fails) {
      const auto remaining = co_await reachable_brokers(destination);
      if (!std::ranges::includes(remaining, brokers)) result.outcome = Outcome::unknown;
    }
    verdict.results.push_back(std::move(result));
    has_created = has_created || (experiment.creates_topic && verdict.has_passed(experiment.step));
  }
  verdict.results.push_back(co_await remove_topics(destination, plan, has_created));
  verdict.is_interrupted = is_interrupted();
  co_return verdict;
}

}  // namespace proxy::trial
