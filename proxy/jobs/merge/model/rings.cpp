#include "proxy/jobs/merge/model/rings.hpp"

#include "proxy/jobs/merge/model/commit.hpp"

namespace proxy {
namespace {

enum class StepUse { in_use, unknown, ended };

// A step stays stored after its merge has ended, and a clone has its original's topic ids. The group tells both.
Async<StepUse> use_of(kafka::Client& cluster, std::string topic, CopyStep step) {
  try {
    const auto commits = co_await cluster.group_offsets({step.group});
    for (const auto& entry : *commits) {
      const auto details = entry.first.topic == topic ? parse_commit(entry.second).details : std::nullopt;
      if (details &&
          step.source_id == (details->source_id.empty() ? cluster.metadata().cluster_id : details->source_id))
        co_return StepUse::in_use;
    }
    co_return StepUse::ended;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return StepUse::unknown;
  }
}

CopySteps known_steps(const MergeClusters& clusters, const std::string& topic, const CopyStep& step) {
  return steps_before(step,
                      clusters.source_positions.steps_to(step.from, clusters.source_moves.record_of(topic, step.from)));
}

}  // namespace

Async<bool> refresh_source_positions(MergeClusters& clusters) {
  const auto permissions = co_await clusters.source.topic_permissions(positions_topic_name);
  if (permissions.lacks(kafka::Permission::read)) co_return !permissions.exists && !permissions.is_hidden;
  co_await clusters.source_positions.refresh();
  co_return clusters.source_positions.refusal().empty();
}

Async<std::optional<Ring>> find_ring(MergeClusters& clusters, std::string topic, CopyStep step) {
  const auto known = known_steps(clusters, topic, step);
  const auto destination = clusters.destination_of(topic);
  auto steps = known;
  Ring ring;
  for (const auto& first : known) {
    if (first.from != step.to || first.is_mirror()) continue;
    const auto use = co_await use_of(clusters.destination, destination, first);
    if (use == StepUse::ended) steps.erase(first);
    if (use == StepUse::in_use && first.to != step.from) ring.destination_ids.insert(first.source_id);
  }
  steps = steps_from(step.to, steps);
  if (steps.empty()) co_return std::nullopt;
  std::set<mapping::TopicId> copies;
  for (const auto& one : steps)
    if (one.is_mirror()) copies.insert(one.to);
  for (const auto& one : steps)
    if (!one.is_mirror() && one.from != step.to && !copies.contains(one.from)) ring.member_ids.insert(one.source_id);
  co_return ring;
}

Async<> StepPublisher::update() {
  auto& clusters = route_.clusters;
  if (clusters.scheduler.now() >= next_read_ && clusters.source.metadata().topics.contains(positions_topic_name)) {
    co_await refresh_source_positions(clusters);
    next_read_ = clusters.scheduler.next_tick(std::chrono::seconds(10));
  }
  const CopyStep own{route_.settings.source_id, route_.settings.destination_id, clusters.source_id, clusters.group};
  CopySteps steps;
  // `skip` leaves out what a merge has written, but not what a mirror has.
  if (clusters.config.chained != config::Chained::skip ||
      is_a_copy(clusters.source_moves.record_of(route_.from.topic, own.from))) {
    steps = known_steps(clusters, route_.from.topic, own);
    steps.insert(own);
  }
  if (steps == stored_) co_return;
  co_await clusters.positions.put(own, steps);
  stored_ = std::move(steps);
}

}  // namespace proxy
