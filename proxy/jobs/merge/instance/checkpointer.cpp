#include "proxy/jobs/merge/instance/checkpointer.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/reading/checkpoint.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/position/after_move.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"

namespace proxy {

using namespace std::chrono_literals;

// Beside the copying, which must not wait for these. What fails is tried again in the next round.
Async<> Checkpointer::run() {
  for (;;) {
    // The same for all merges of the process, which share one read.
    const auto tick = state_.scheduler.next_tick(checkpoint_interval);
    co_await state_.scheduler.sleep_until(tick);
    if (!state_.batches) continue;
    try {
      co_await state_.clusters.positions.refresh(tick);
      if (auto conflict = position_copy_.detect_other_merge(state_.details.broker)) {
        if (conflict->is(merge_found::doubts))
          state_.note_doubt(conflict->message);
        else
          state_.findings.add(std::move(*conflict));
      }
      if (state_.clusters.context().lease()) co_await store_position();
      co_await look_for_late_batches();
      if (state_.route.from.partition == 0) co_await steps_.update();
    } catch (const FindingError&) {
      state_.is_announced = false;  // so the sender meets the refusal too, and waits
    } catch (const std::runtime_error& error) {
      log::debug("the position is not stored at the destination", {{"reason", error.what()}});
    }
  }
}

// Nothing is sent before the next owner would know where to look for it, or while there may be a next owner.
Async<> Checkpointer::await_commits() {
  for (const auto usual_until = state_.scheduler.now() + 2s;;) {
    state_.require_permission_to_write();
    if (!state_.is_announced && state_.writer.may_send()) {
      co_await store_position();
      // For a departure that was stored meanwhile: see stop_former_source().
      co_await state_.clusters.positions.refresh();
      state_.clusters.positions.require_readable();
      state_.require_permission_to_write();
      state_.is_announced = co_await is_open_at_group(state_.route, state_.current_details());
    }
    if (state_.is_announced && state_.writer.may_send()) co_return;
    const bool is_late = state_.scheduler.now() > usual_until;
    const auto* reason = "commits to the group at the source do not succeed";
    // That releases the fetched records, whose memory other merges need.
    if (state_.scheduler.now() > usual_until + 10s) throw RetriableError(reason);
    if (is_late) state_.progress.retrying(reason);
    const auto pause = is_late ? 500ms : 50ms;
    co_await state_.scheduler.sleep_until(state_.scheduler.next_tick(pause));
  }
}

Async<> Checkpointer::await_steps() {
  const auto read_at = state_.batches->ways_read_at();
  if (steps_read_at_ != read_at) co_await steps_.update();
  steps_read_at_ = read_at;
}

Async<> Checkpointer::finish() {
  try {
    co_await finishes_within(state_.scheduler, 2s, look_for_late_batches());
    co_await finishes_within(state_.scheduler, 3s, store_position());
  } catch (const std::runtime_error& error) {  // the group has the position, and the last copy is only older
    log::debug("the last position is not stored at the destination", {{"reason", error.what()}});
  }
}

// The list can change during a request.
Async<> Checkpointer::look_for_late_batches() {
  const auto watches = state_.late_batches;
  for (const auto& watch : watches) {
    if (co_await watch->look()) state_.note_doubt("a request has arrived after its batches were sent again");
    if (watch->is_over()) std::erase(state_.late_batches, watch);
  }
}

Async<> Checkpointer::store_position() {
  const auto checkpoint = state_.batches ? checkpoint_of(state_.status()) : std::nullopt;
  if (!checkpoint) co_return;
  StoredPosition position{{checkpoint->offset, metadata_of(*checkpoint), state_.epoch},
                          state_.route.settings.destination_id,
                          state_.clusters.group};
  // One partition reports for its topic. The first change stays, because it has the earliest time.
  if (const auto& translator = state_.clusters.translator)
    if (const auto change = translator->take_change(state_.route.from.topic);
        change && !state_.findings.has(merge_found::registry_changed))
      state_.findings.add(changed_id(state_.route, *change));
  position.findings = state_.findings.all(state_.progress, state_.details);
  position.backlog = source_.update_backlog();
  position.transaction = source_.update_transaction();
  co_await position_copy_.store(std::move(position));
  co_await confirm_departure(state_.route, state_.details.serial);
}

}  // namespace proxy
