#include "proxy/jobs/switching/instance/bounds_keeper.hpp"

#include <utility>

#include "proxy/base/log.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

BoundsKeeper::BoundsKeeper(Journals& journals, Presence& presence, const Member& self, Signal& has_read)
    : journals_(journals), presence_(presence), self_(self), has_read_(has_read), running_(run()) {}

std::shared_ptr<SharedBounds> BoundsKeeper::bounds_of(mapping::Term term) {
  if (!current_.bounds || current_.term != term) {
    previous_ = std::exchange(current_, {term, std::make_shared<SharedBounds>()});
    topics_.clear();
  }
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
  return target.record(std::move(report), served.bounds ? served.bounds->snapshot() : OffsetBounds());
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
  std::erase_if(topics_, [&](const auto& known) {
    const auto& topic = metadata.topic(known.first);
    // A broker that has just started can lack a topic, so only another id proves a deletion.
    if (topic.id == mapping::TopicId() || topic.id == known.second) return false;
    current_.bounds->forget(known.first);
    current_.bounds->forget(translation->to_client(known.second).text());
    return true;
  });
  for (const auto& [name, topic] : metadata.topics)
    if (topic.id != mapping::TopicId()) topics_.try_emplace(name, topic.id);
}

}  // namespace proxy::switching
