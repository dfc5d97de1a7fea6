#include "proxy/jobs/merge/inspect/status/group_status.hpp"

#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::inspect {
namespace {

// Only the instances see their commits fail, so this looks for the usual causes.
Async<> find_refusal(kafka::Client& destination, following::GroupWatch& watch, std::string name) {
  try {
    co_await destination.probe_group(name, kafka::Permission::read);
    const auto description = co_await destination.describe_group({name});
    if (!description.members.empty()) watch.note_refusal(name, following::members_refusal);
  } catch (const kafka::Error& error) {
    if (error.is_authorization_failure()) watch.note_refusal(name, error.what());
  }
}

}  // namespace

Async<following::GroupReport> group_status(MergeClusters& clusters, const MergedTopics& topics) {
  auto& scheduler = clusters.scheduler;
  following::GroupWatch watch(clusters);
  const auto deadline = scheduler.now() + following::lag_limit;
  std::optional<Scheduler::Time> noted_by;  // the end of the first round that has read all groups
  for (;;) {
    co_await watch.run_round(topics);
    if (!noted_by && !watch.failure()) noted_by = scheduler.now();
    if (scheduler.now() >= deadline || (!watch.failure() && watch.groups_behind(*noted_by).empty())) break;
    co_await scheduler.sleep(following::round_interval);
  }
  std::vector<Async<>> searches;
  for (const auto& name : watch.groups_behind(noted_by.value_or(Scheduler::Time::min())))
    searches.push_back(find_refusal(clusters.destination, watch, name));
  for (auto& search : searches) co_await search;
  auto report = watch.report(noted_by.value_or(Scheduler::Time::min()));
  if (const auto& failure = watch.failure())
    report.findings.push_back({&merge_found::not_checked, Severity::failure, {}, failure->reason});
  co_return report;
}

}  // namespace proxy::inspect
