#include "proxy/jobs/switching/handover/gap_filling.hpp"

#include <algorithm>
#include <ranges>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/cutover/seal.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {
namespace {

using namespace std::chrono_literals;

constexpr auto report_patience = 10s;  // for an instance that sends heartbeats and no report
constexpr auto growth_patience = 30s;  // it outlasts the election after a leader's loss

Async<KnownBounds> await_bounds(Journal& target, mapping::Term since, IsCurrent is_current) {
  auto& scheduler = target.site().client.scheduler();
  const auto is_awaited = [&](const Member& member) {
    const auto report = target.bounds_reports().find(member.id);
    return member.is_instance &&
           (report == target.bounds_reports().end() || !(report->second.has_ended || is_current(report->second)));
  };
  const auto deadline = scheduler.now() + report_patience;
  co_await target.read();
  while (std::ranges::any_of(target.members(takeover_silence), is_awaited) && scheduler.now() < deadline) {
    co_await scheduler.sleep(20ms);
    co_await target.read();
  }

  BoundsEvidence evidence{target.instance_names(), {}};
  for (const auto& [id, report] : target.bounds_reports()) {
    if (auto bounds = parse_bounds(target.find(report.bounds).value_or("")))
      evidence.reports.push_back({report, std::move(*bounds)});
    else
      evidence.instances.try_emplace(id, id);
  }
  co_return combine_bounds(evidence, since, is_current);
}

Async<> find_end(kafka::Client& target, PartitionGap& gap) {
  const auto& leaders = target.metadata().topic(gap.partition.topic).leaders;
  if (std::cmp_greater_equal(gap.partition.partition, leaders.size())) co_return;
  try {
    gap.end = co_await target.offset(gap.partition, kafka::OffsetSpec::high_watermark);
  } catch (const kafka::Error& error) {
    log::debug(error.what());
  }
}

// Returns whether the partition has reached its bound.
Async<bool> fill_gap(kafka::Client& target, PartitionGap gap, mapping::Region lost, kafka::SendGuard guard) {
  auto& scheduler = target.scheduler();
  std::string failure = "its log does not grow";
  for (auto deadline = scheduler.now() + growth_patience; gap.size() > 0;) {
    const auto before = gap.end;
    try {
      gap.end = co_await cutover::extend_seal(target, gap.partition, lost, gap.bound, guard);
    } catch (const kafka::Error& error) {
      failure = error.what();
      if (!error.is_retriable()) break;
    }
    if (gap.end > before) {
      deadline = scheduler.now() + growth_patience;
      continue;
    }
    if (scheduler.now() > deadline) break;
    co_await scheduler.sleep_until(scheduler.next_tick(100ms));
    co_await target.topic(gap.partition.topic, kafka::Freshness::refreshed);
  }
  if (gap.size() > 0)
    log::warn("cannot fill the offsets that were handed out: " + failure, {{"partition", to_string(gap.partition)}});
  co_return gap.size() <= 0;
}

// The state is one record.
std::set<std::string> for_the_state(std::set<std::string> names) {
  constexpr std::size_t names_max = 100;
  return names.size() > names_max ? std::set<std::string>{".*"} : std::move(names);
}

}  // namespace

Async<KnownBounds> inquire_bounds(Journal& target, mapping::Term since) {
  co_await target.inquire_bounds();
  // Another command's inquiry may follow this one.
  const IsCurrent is_current = [&target](const BoundsReport& one) { return one.inquiry == target.bounds_inquiry(); };
  co_return co_await await_bounds(target, since, is_current);
}

Async<GapPlan> measure_gaps(kafka::Client& target, std::vector<mapping::Translation::Topic> topics, KnownBounds known) {
  auto partitions = bounded_partitions(topics, known.bounds);
  co_await target.refresh_metadata();
  std::vector<Async<>> pending;
  pending.reserve(partitions.size());
  for (auto& gap : partitions) pending.push_back(find_end(target, gap));
  for (auto& finding : pending) co_await finding;
  const auto features = co_await target.platform_features();
  for (auto& gap : partitions)
    if (!features.has_markers && gap.size() > 0) gap.end.reset();
  auto plan = plan_gaps(std::move(partitions));
  plan.unfilled_topics.merge(uncopied_topics(topics, known));
  co_return plan;
}

Async<> fill_gaps(Journals& journals, Presence& presence, State state) {
  auto& active = journals.of(state.active);
  auto& client = active.site().client;
  const auto term = state.rank.term;
  const auto translation = journals.translation();
  if (!translation) throw RetriableError(journals.damage());
  auto gaps = state.attempt.gaps.value();
  const IsCurrent is_final = [term](const BoundsReport& one) { return one.final_before >= term; };
  const auto known = co_await await_bounds(active, gaps.since, is_final);
  auto plan = co_await measure_gaps(client, translation->tables().topics, known);

  const auto is_due = [term](const State& current) { return current.rank.term == term && current.has_open_gaps(); };
  const auto guard = presence.guard(is_due);
  std::vector<Async<bool>> pending;
  pending.reserve(plan.gaps.size());
  for (const auto& gap : plan.gaps) pending.push_back(fill_gap(client, gap, region_of(state.attempt.from), guard));
  const auto are_filled = co_await gather(std::move(pending));
  for (const auto& [gap, is_filled] : std::views::zip(plan.gaps, are_filled))
    if (!is_filled) plan.unfilled_topics.insert(gap.partition.topic);

  gaps.are_open = false;
  gaps.unknown_instances = for_the_state(known.unknown_instances);
  gaps.unfilled_topics = for_the_state(plan.unfilled_topics);
  while (is_due(*journals.state())) {
    auto next = successor(*journals.state());
    next.attempt.gaps = gaps;
    co_await journals.advance(next);
  }
}

}  // namespace proxy::switching
