#include "proxy/jobs/merge/import/merge_group.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/groups/group_state.hpp"
#include "proxy/jobs/merge/import/plan.hpp"
#include "proxy/jobs/merge/model/groups.hpp"

namespace proxy::offset_import {

Async<std::optional<Finding>> find_running_merge(MergeClusters& clusters) {
  const auto foreign = co_await judge_group(clusters);
  if (foreign && foreign->severity == Severity::problem)
    co_return Finding{&refused::members, Severity::problem, {}, foreign->message, foreign->remedy};
  const auto types = co_await group_move::list_group_types(clusters.source);
  const auto state = co_await group_move::read_group_state(clusters.source, types, clusters.group);
  if (state.members == 0) co_return std::nullopt;
  co_return Finding{&refused::members,
                    Severity::problem,
                    {},
                    fmt::format("the merge is running, or another merge with its group {}", clusters.group),
                    "Stop all their instances; one that was killed stays in the group until its session times out"};
}

// A coordinator stores one request as one batch, which has a size limit.
Async<> commit_from_outside(kafka::Client& source, std::string group, kafka::GroupOffsets offsets) {
  constexpr std::size_t partitions_max = 1000;
  const kafka::Group named{std::move(group)};
  const kafka::SendGuard always = [] { return true; };
  while (!offsets.empty()) {
    kafka::GroupOffsets request;
    while (!offsets.empty() && request.size() < partitions_max) request.insert(offsets.extract(offsets.begin()));
    const auto errors = co_await source.commit_offsets(named, request, always);
    if (!errors.empty()) throw kafka::Error(errors.begin()->second);
  }
}

}  // namespace proxy::offset_import
