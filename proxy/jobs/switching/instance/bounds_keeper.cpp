#include "proxy/jobs/switching/instance/bounds_keeper.hpp"

#include <algorithm>
#include <utility>

#include "proxy/base/log.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_list.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

BoundsKeeper::BoundsKeeper(Journals& journals, Presence& presence, const Member& self, Signal& has_read)
    : journals_(journals), presence_(presence), self_(self), has_read_(has_read), running_(run()) {}

std::shared_ptr<SharedBounds> BoundsKeeper::bounds_of(mapping::Term term) {
  if (!current_.bounds || current_.term != term)
    previous_ = std::exchange(current_, {term, std::make_shared<SharedBounds>()});
  return current_.bounds;
}

// An instance that has started after the loss has never heard from the active cluster. A committed switch has left the
// cluster that the state still calls active, so a failover can only return there.
Journal* BoundsKeeper::failover_target() {
  const auto& state = journals_.state();
  if (!state) return nullptr;
  const bool is_active = state->has_open_gaps() || state->phase == Phase::commit;
  for (auto* journal : journals_.all())
    if ((journal->cluster_id() == state->active) == is_active && presence_.is_available(*journal)) return journal;
  return nullptr;
}

Async<> BoundsKeeper::run() {
  auto& scheduler = journals_.scheduler();
  for (auto next_look = scheduler.now();; co_await scheduler.wait(has_read_)) {
    if (scheduler.now() >= next_look) {
      forget_deleted_topics();
      next_look = scheduler.now() + 5s;
    }
    auto* target = failover_target();
    if (target == nullptr) continue;
    const auto stored = target->bounds_reports().find(self_.id);
    const auto last = stored != target->bounds_reports().end() ? stored->second : BoundsReport();
    // The instance confirms a term once it has closed the connections of the one before.
    const BoundsReport next{
        .id = self_.id, .term = {}, .inquiry = target->bounds_inquiry(), .final_before = self_.confirmed.term};
    if (journals_.state()->has_open_gaps() ? last.final_before < next.final_before || last.id.empty()
                                           : last.inquiry != next.inquiry) {
      const auto failure = co_await failure_of(*target, lease, store(*target, next));
      if (!failure.empty()) log::debug("cannot store the bounds: " + failure);
    }
  }
}

Async<> BoundsKeeper::store(Journal& target, BoundsReport report) {
  const auto& state = *journals_.state();
  const auto& served = state.has_open_gaps() && current_.term == state.rank.term ? previous_ : current_;
  report.term = served.term;
  if (const auto* other = journals_.other_than(target); other->is_read()) report.peers = other->instance_names();
  return target.record(std::move(report), selected_bounds(served, target.site().mirror));
}

// A topic without a copy can be named to the operator only from here. One that is too new for that keeps its id.
OffsetBounds BoundsKeeper::selected_bounds(const Served& served, const config::Mirror& config) {
  if (!served.bounds) return {};
  std::map<std::string, std::string> names;
  for (const auto& [name, topic] : served.topics) names.emplace(topic.client_id.text(), name);
  OffsetBounds selected;
  for (const auto& [key, partitions] : served.bounds->snapshot().by_topic) {
    const auto& name = names.contains(key) ? names.at(key) : key;
    const bool is_left_out = name.starts_with("__") && !std::ranges::contains(config.topics, name);
    if (served.topics.contains(name) && (is_left_out || !selects(config, name))) continue;
    for (const auto& [partition, bound] : partitions) selected.raise(name, partition, bound);
  }
  return selected;
}

Async<bool> BoundsKeeper::store_at_end() {
  running_ = {};
  if (!current_.bounds || journals_.size() == 1) co_return true;
  auto* target = failover_target();
  // In `commit`, either cluster can be the next to be lost.
  if (target == nullptr || journals_.state()->phase == Phase::commit) co_return false;
  const BoundsReport report{.id = self_.id, .term = {}, .has_ended = true};
  const auto failure = co_await failure_of(*target, takeover_silence, store(*target, report));
  co_return failure.empty();
}

// SelfReport refreshes the metadata every 10 s.
void BoundsKeeper::forget_deleted_topics() {
  const auto translation = journals_.translation();
  const auto* active = journals_.active();
  if (active == nullptr || !current_.bounds || !translation || translation->term() != current_.term) return;
  const auto& metadata = active->site().client.metadata();
  const auto now = journals_.scheduler().now();
  for (auto& [name, seen] : current_.topics) {
    const auto id = metadata.topic(name).id;
    if (id != mapping::TopicId() && translation->to_client(id) == seen.client_id) seen.seen_at = now;
  }
  std::erase_if(current_.topics, [&](const auto& known) {
    const auto& [name, seen] = known;
    // A broker that has just started can lack a topic, so only another id or a long absence proves a deletion.
    const bool is_listed = metadata.topic(name).id != mapping::TopicId();
    if (is_listed ? seen.seen_at == now : now - seen.seen_at < 1min) return false;
    current_.bounds->forget(name);
    current_.bounds->forget(seen.client_id.text());
    return true;
  });
  for (const auto& [name, topic] : metadata.topics)
    if (topic.id != mapping::TopicId()) current_.topics.try_emplace(name, translation->to_client(topic.id), now);
}

}  // namespace proxy::switching
