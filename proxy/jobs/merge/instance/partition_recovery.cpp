#include "proxy/jobs/merge/instance/partition_recovery.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/merge/recovery/recognition.hpp"

namespace proxy {

using kafka::OffsetSpec;

Async<Tail> PartitionRecovery::run(LogPair logs) {
  const auto tail = co_await check_source(logs);
  if (state_.writer.is_uncertain())
    co_await recognize(logs, tail.source_stable_offset);
  else
    co_await state_.note_destination_end(logs.destination);
  // With nothing to copy, no write and no early Fetch response would show that the partition has started.
  if (state_.progress.status().state == PartitionStatus::State::starting)
    state_.progress.advanced(state_.progress.status().position);
  co_return tail;
}

// Nothing changes unless all requests succeed.
Async<> PartitionRecovery::resume(LogPair logs, const Tail& tail) {
  auto takeover = co_await take_over(state_.route, logs, first_);
  std::vector<std::shared_ptr<LateBatches>> late_batches;
  const auto watches = std::exchange(takeover.details.watches, {});
  for (const auto& watch : watches) {
    const OffsetRange offsets{std::max(watch.position, tail.source_start), tail.source_stable_offset};
    auto batches = co_await first_batches(state_.route, logs, takeover.details.is_shifted, offsets);
    late_batches.push_back(std::make_shared<LateBatches>(state_.route, watch, std::move(batches)));
  }
  state_.late_batches = std::move(late_batches);
  state_.details = std::move(takeover.details);
  state_.batches.emplace(state_.route, state_.details.is_shifted);
  state_.epoch = takeover.leader_epoch;
  state_.progress.recovered(takeover.position, tail);
  const auto complete_at = std::exchange(state_.details.complete_at, 0);
  state_.progress.had_all_tombstones_at(complete_at > 0 ? complete_at : state_.scheduler.timestamp());
  if (takeover.is_recreated)
    state_.progress.warn(
        "the group's commit is for another or a recreated topic, so the partition is copied from its start", 0);
  if (const auto stored = state_.clusters.positions.find(state_.route.key()); stored && !takeover.is_recreated)
    for (auto dated : stored->findings)
      if (dated.until > 0 && !(takeover.is_reset && dated.finding.severity == Severity::problem)) {
        dated.finding = with_acceptance(state_.route, dated.finding);
        // It fails a run with --once, whose log must say why.
        if (dated.finding.severity == Severity::problem) state_.findings.write_to_log(dated.finding);
        state_.findings.restore(dated);
      }
  if (const auto lost = source_deletion(state_.route, state_.details.loss); lost && takeover.is_recreated)
    state_.findings.write_to_log(*lost);
  for (auto& finding : takeover.findings) state_.findings.add(std::move(finding));
  state_.note_recognized(takeover.recognized);
  if (!takeover.doubt.empty()) state_.note_doubt(takeover.doubt);
  state_.writer.set_uncertain(takeover.is_uncertain);
  state_.details.is_joining = state_.details.is_joining && takeover.is_uncertain;
  state_.details.is_slow = state_.details.is_slow && takeover.is_uncertain;
}

Async<Tail> PartitionRecovery::check_source(LogPair logs) {
  const auto& source = logs.source;
  auto starting = source.log.list_offset(source.leader, OffsetSpec::log_start);
  Tail tail;
  tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  tail.source_start = co_await starting;
  if (!state_.batches) {
    co_await resume(logs, tail);
    // Reads the last stable offset again, because the previous owner or `start` may have seen a higher one meanwhile.
    // The search for that owner's batches ends at this offset, so with a stale one the rest would be sent twice.
    tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  }
  const auto end = co_await source.log.list_offset(source.leader, OffsetSpec::high_watermark);
  state_.progress.saw_source_end(end);

  if (state_.epoch >= 0 && state_.epoch < source.leader.epoch) {
    const auto kept = co_await source.log.epoch_end(source.leader, state_.epoch);
    if (kept.offset >= 0 && kept.offset < state_.progress.status().position) {
      state_.findings.add(source_truncation(state_.progress.status().position - kept.offset));
      state_.progress.rewound(kept.offset);
      state_.epoch = kept.epoch;
      state_.details.last = {};
      if (const auto copies = std::exchange(state_.unconfirmed, std::nullopt)) state_.details.marks.add(*copies);
      ++state_.details.serial;
      state_.late_batches.clear();
      state_.details.marks.lower_positions_to(kept.offset);
    }
  }
  if (state_.progress.status().position > end) {
    const auto log_end = co_await log_end_offset(source);
    if (state_.progress.status().position > log_end)
      throw beyond_log_end(state_.route, state_.progress.status().position, log_end);
  }
  co_await check_destination(logs.destination);
  if (state_.epoch < 0 || state_.progress.status().position < tail.source_start) state_.epoch = source.leader.epoch;
  if (state_.progress.status().position < tail.source_start) {
    state_.details.loss =
        with_deletion(state_.route, state_.details.loss, state_.progress.status().position, tail.source_start);
    state_.progress.source_deleted_up_to(tail.source_start);
    state_.progress.advanced(tail.source_start);
  }
  co_return tail;
}

// After an unclean election the partition goes back to a mark that the log still has, and searches on from there.
Async<> PartitionRecovery::check_destination(LogView destination) {
  auto& marks = state_.details.marks;
  const auto kept = co_await last_kept_mark(destination, marks);
  if (kept == marks.all().size() - 1) {
    if (!state_.unconfirmed) co_return;
    auto copies = *state_.unconfirmed;
    copies.mark.epoch = co_await epoch_before(destination, copies.mark.offset);
    if (copies.mark.epoch >= 0) {
      state_.unconfirmed.reset();
      co_return marks.add(copies);
    }
  }
  const auto end = co_await log_end_offset(destination);
  state_.unconfirmed.reset();  // only now, so that a failed request does not end the check
  if (!kept && marks.oldest().position > 0) state_.findings.add(unrepaired_truncation(state_.route));
  ++state_.details.serial;
  state_.late_batches.clear();
  const auto position = state_.progress.status().position;
  if (kept)
    marks.go_back_to(*kept);
  else
    marks = Marks::starting_at({marks.oldest().position, std::min(marks.oldest().offset, end)});
  const auto mark = marks.newest();
  state_.details.offset = mark.offset;
  rewound_from_ = rewound_from_.value_or(position);
  state_.progress.rewound(mark.position);
  if (const bool has_moved = precedes_move(state_.route, mark);
      has_moved || mark.position < state_.details.id_changed_at)
    state_.note_doubt(
        fmt::format("the destination has lost records soon after {}, and the earlier ones have other producer IDs",
                    has_moved ? "a move" : "a change of the source's ID"));
  state_.writer.set_uncertain(true);
}

Async<> PartitionRecovery::recognize(LogPair logs, std::int64_t source_end) {
  co_await state_.request_destination_end(logs.destination);  // for its round trip
  Recognition recognition(state_.route, logs, *state_.batches, {state_.progress.status().position, source_end},
                          {state_.details.offset, INT64_MAX}, Evidence::ids);
  std::uint64_t records = 0;
  bool is_in_doubt = false;
  const Finally count([&] { state_.note_recognized(records); });
  const Recognition::Found found = [&](std::int32_t count_found, const Write& write, const Mark& mark) {
    if (recognition.is_overtaken() && !std::exchange(is_in_doubt, true))
      state_.note_doubt("batches are stored in another order than they were sent");
    records += static_cast<std::uint64_t>(count_found);
    state_.progress.advanced(mark.position);
    state_.epoch = write.source_epoch;
    state_.details.last = {write.from, write.source_crc};
    state_.details.offset = mark.offset;
    state_.details.marks.add({mark, count_found, count_found});
  };
  const auto details = state_.current_details();
  auto result = co_await recognition.run(details, found);
  // A mark can also look truncated for a stale leader epoch, so only a conclusive search shows a loss.
  if (const auto position = state_.progress.status().position;
      position < std::exchange(rewound_from_, std::nullopt).value_or(0) && result.doubt.empty())
    state_.findings.add(
        {&merge_found::destination_truncated,
         Severity::warning,
         {},
         fmt::format("the destination's log was truncated. What it has lost is copied again from offset {}",
                     position)});
  if (!result.doubt.empty() && !is_in_doubt) state_.note_doubt(result.doubt);
  if (!result.unseen.empty()) {
    if (state_.late_batches.size() == watches_max) state_.late_batches.erase(state_.late_batches.begin());
    const Watch watch{state_.progress.status().position, result.end,
                      state_.scheduler.timestamp() + LateBatches::duration.count()};
    state_.late_batches.push_back(std::make_shared<LateBatches>(state_.route, watch, std::move(result.unseen)));
    state_.is_announced = false;
  }
  state_.details.offset = result.end;
  state_.details.is_joining = state_.details.is_slow = false;
  state_.writer.set_uncertain(false);
}

}  // namespace proxy
