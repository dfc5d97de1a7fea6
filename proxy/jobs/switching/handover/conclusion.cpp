#include "proxy/jobs/switching/handover/conclusion.hpp"

#include <algorithm>
#include <utility>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/cutover/own_settings.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"
#include "proxy/jobs/switching/handover/gap_filling.hpp"
#include "proxy/jobs/switching/handover/handover.hpp"
#include "proxy/jobs/switching/handover/left_fences.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {
namespace {

constexpr std::chrono::seconds conclusion_step_timeout{90}, tidying_timeout{30};

bool is_never_interrupted() {
  return false;
}

// Runs one of the cutover commands as with --yes.
Async<> carry_out(cutover::Operation& operation, cutover::Run& run) {
  co_await operation.plan();
  if (run.report.is_refused()) throw RetriableError(run.report.findings.with(Severity::problem).front().text());
  if (!run.report.plan.empty()) co_await operation.execute();
}

Async<std::set<std::string>> unfinished_topics(Journal& cluster) {
  return topics_in(cluster, [](const TopicRecord& record) { return record.state == TopicRecord::State::committed; });
}

}  // namespace

Async<std::set<std::string>> topics_in(Journal& cluster, std::function<bool(const TopicRecord&)> condition,
                                       Scope scope) {
  auto& client = cluster.site().client;
  auto config = cluster.site().mirror;
  if (scope == Scope::all) {
    config.topics = {".*"};
    config.exclude.clear();
  }
  co_await client.refresh_metadata();
  TopicRecords records(client);
  co_await cutover::read_records(records);
  std::set<std::string> names;
  for (const auto& topic : select_recorded(config, records.all(), client.metadata()))
    if (const auto record = cutover::current_record(records, topic); record && condition(*record))
      names.insert(topic.name);
  co_return names;
}

Async<> report_unfinished(Journal& cluster, cutover::Report& report) {
  auto unfinished = co_await unfinished_topics(cluster);
  for (const auto& finding : report.findings.all())
    if (finding.is(cutover::found::unfinished)) unfinished.erase(*finding.subjects.begin());
  if (!unfinished.empty())
    report.refuse(cutover::found::unfinished, unfinished,
                  "its promotion is not finished, because a partition has no leader or too few replicas in sync",
                  "Start its brokers, and the instances finish it");
}

Async<bool> cancel_promotions(Journal& from, Journal& to, kafka::AdminMode mode) {
  cutover::Run run(from.site().client.scheduler(), conclusion_step_timeout, is_never_interrupted);
  cutover::Context context{run, from.site().mirror, from.site().client, to.site().client, nullptr};
  context.config.topics = {".*"};  // a pattern whose topics are gone must not stop this
  const auto cancellation = cutover::make_cancellation(context);
  co_await cancellation->plan();
  if (run.report.plan.empty()) co_return false;
  if (mode == kafka::AdminMode::apply) co_await cancellation->execute();
  co_return true;
}

Async<> Conclusion::step(State state, std::string reason) {
  const auto next = state.is_undecided()           ? cancelled(state, std::move(reason))
                    : state.phase == Phase::commit ? opened(state)
                                                   : concluded(state);
  if (state.phase == Phase::cancel) {
    co_await lift_fence(state);
  } else if (state.phase == Phase::cleanup) {
    co_await release_groups(state);
    co_await return_topics(state);
  } else if (state.has_open_gaps()) {
    co_return co_await fill_gaps(journals_, presence_, state);
  } else if (state.phase == Phase::open && state.attempt.groups) {
    co_return co_await await_groups(state);
  } else if (state.phase == Phase::open) {
    auto dropping = drop_copied_defaults(state);
    co_await release_groups(state);
    if (state.attempt.is_failover) co_await journals_.scheduler().sleep(member_heartbeat_time);
    co_await dropping;
  } else if (state.phase == Phase::commit) {
    auto& to = journals_.of(state.attempt.to);
    if (!to.find(*state.attempt.tables)) throw RetriableError("the tables are missing at " + to.address());
    co_await promote_copies(*journals_.other_than(to), to, state.active);
  }
  co_await journals_.advance(next);
}

Async<> Conclusion::await_groups(State state) {
  Async<> fencing;  // the next step between switches repeats it if it fails or has not ended
  if (!state.is_former_fenced && journals_.find(state.former) != nullptr)
    fencing = fence_former(journals_, presence_, state);
  auto finishing = failure_of(journals_.of(state.active), tidying_timeout, finish_promotions(state));
  Rejoining rejoining(journals_, state);
  std::vector<Async<Rejoining::Outcome>> waiting;
  for (auto& group : journals_.prepared_groups(state.attempt))
    waiting.push_back(rejoining.await_carried(std::move(group)));
  co_await gather(std::move(waiting));
  co_await finishing;  // otherwise `reverse` would be refused although the switch has ended
  co_await rejoining.end(std::nullopt);
}

// A placeholder leaves after the instances have stopped carrying members, so a late one keeps no partition that is
// another's by then. One that cannot be removed expires.
Async<> Conclusion::release_groups(State state) {
  auto* to = journals_.find(state.attempt.to);
  if (to == nullptr) co_return;
  if (state.attempt.to == state.active) co_await failure_of(*to, lease, await_instances(*to, state));
  auto releasing = release_groups_at(to->site().client, journals_.prepared_groups(state.attempt));
  const auto failure = co_await failure_of(*to, tidying_timeout, std::move(releasing));
  if (!failure.empty()) log::warn("some groups may keep a placeholder until its session expires: " + failure);
}

// It needs only the source, whose journal has the topics' own settings. The other topics have only the fence's owner,
// which return_topics() removes while the clients run.
Async<> Conclusion::lift_fence(State state) {
  auto targets = noted_fence(journals_, state.attempt.fence);
  // The topic records at the other cluster have them too.
  if (!targets) co_return co_await return_topics(state);

  auto& source = journals_.of(state.attempt.from).site().client;
  co_await source.refresh_metadata();
  if (const auto& fenced = state.attempt.fenced_topics; !fenced.empty())
    std::erase_if(*targets, [&](const cutover::Fence::Target& target) { return !fenced.contains(target.name); });
  for (auto& target : *targets) {
    target.partitions = source.metadata().topic(target.name).partitions();
  }
  co_await lift_fences(source, *targets, presence_.guard(state));
}

Async<> Conclusion::return_topics(State state) {
  auto& from = journals_.of(state.attempt.from);
  auto* to = journals_.other_than(from);
  if (to == nullptr || (!to->cluster_id().empty() && to->cluster_id() != state.attempt.to)) {
    // The topic records are gone with that cluster.
    const auto left = co_await find_left_fences(journals_, from, state);
    co_return co_await lift_fences(from.site().client, left.targets, presence_.guard(state));
  }
  co_await cancel_promotions(from, *to, kafka::AdminMode::apply);
}

// A failover also fails for a withheld ACL or a topic without a copy, which must not keep the clients waiting.
Async<cutover::Report> Conclusion::promote_copies(Journal& from, Journal& to, std::string source_id) {
  auto& destination = to.site().client;
  cutover::Run run(journals_.scheduler(), conclusion_step_timeout, is_never_interrupted);
  cutover::Context context{run, from.site().mirror, from.site().client, destination, nullptr};
  const auto failover = cutover::make_failover(context);
  std::string failure;
  try {
    co_await carry_out(*failover, run);
  } catch (const std::runtime_error& error) {
    failure = error.what();
  }

  auto copies = co_await topics_in(to, [&](const TopicRecord& one) {
    return is_a_copy(one) && one.phase() != TopicRecord::Phase::reversing && one.source_cluster_id == source_id;
  });
  for (const auto& finding : run.report.findings.all())
    if (finding.is(cutover::found::unfinished)) copies.erase(*finding.subjects.begin());
  if (!copies.empty())
    throw RetriableError("topic " + list_of(copies) + " is not promoted yet" + (failure.empty() ? "" : ": " + failure));
  if (!failure.empty()) run.report.refuse(found::step_failed, {}, failure);
  co_return run.report;
}

Async<> Conclusion::finish_promotions(State state) {
  if (state.rank.term == mapping::Term()) co_return;
  auto& active = journals_.of(state.active);
  const auto unfinished = co_await unfinished_topics(active);
  if (unfinished.empty()) co_return;
  auto* former = journals_.other_than(active);
  if (former == nullptr) throw BlockedError("finishing topic " + list_of(unfinished) + " needs a `switch.peer`");
  const auto report = co_await promote_copies(*former, active, state.former);
  for (const auto& finding : report.findings.all())
    if (finding.is(cutover::found::unfinished)) throw RetriableError(finding.text());
  co_await drop_settings(state, unfinished);
}

Async<> Conclusion::drop_copied_defaults(State state) {
  const auto failure =
      co_await failure_of(journals_.of(state.active), tidying_timeout, drop_settings(state, std::nullopt));
  if (!failure.empty()) log::warn("some topics keep the former cluster's defaults as their own settings: " + failure);
}

// Without `topics`: all that the state's switch has promoted.
Async<> Conclusion::drop_settings(State state, std::optional<std::set<std::string>> topics) {
  auto& active = journals_.of(state.active);
  auto promoted = co_await topics_in(active, [&](const TopicRecord& record) {
    return record.state == TopicRecord::State::promoted && record.source_cluster_id == state.former;
  });
  if (topics) std::erase_if(promoted, [&](const std::string& name) { return !topics->contains(name); });
  co_await cutover::drop_redundant_settings(active.site().client, promoted, presence_.guard(state));
}

}  // namespace proxy::switching
