#include "proxy/merge/instance/source_watch.hpp"

namespace proxy {

Async<> SourceWatch::run() {
  for (bool was_reported = false;;) {
    co_await state_.scheduler.sleep_until(state_.scheduler.next_tick(checkpoint_interval));
    if (!update_backlog()) continue;
    try {
      const auto& status = state_.progress.status();
      if (status.state != PartitionStatus::State::copying || state_.progress.failing_for() > Scheduler::Duration() ||
          state_.progress.source_end_age() > 3 * kafka::idle_fetch_interval)
        co_await request_end();
      else
        co_await follow_transaction();
    } catch (const std::runtime_error& error) {
      log::debug("the source's end is not known", {{"reason", error.what()}});
    }
    const auto problem = finding();
    if (!std::exchange(was_reported, problem.has_value()) && problem) state_.findings.write_to_log(*problem);
  }
}

std::optional<Backlog> SourceWatch::update_backlog() {
  const auto& status = state_.progress.status();
  if (status.position < 0) return std::nullopt;
  if (status.source_end >= 0 && state_.scheduler.now() - state_.progress.source_end_age() >= requested_at_)
    end_ = status.source_end;
  const Backlog backlog{status.position, std::max(end_, status.position)};
  state_.clusters.backlogs[state_.route.from] = {state_.route.settings.source_id, backlog};
  return backlog;
}

std::optional<OpenTransaction> SourceWatch::transaction() const {
  if (const auto& status = state_.progress.status();
      has_looked_ && !transaction_ && status.source_stable < status.source_end)
    return OpenTransaction{status.source_stable, state_.scheduler.timestamp()};
  if (has_looked_) return transaction_;
  const auto stored = state_.clusters.positions.find(state_.route.key());
  return stored && stored->source_topic_id() == state_.route.settings.source_id ? stored->transaction : std::nullopt;
}

std::optional<Finding> SourceWatch::finding() const {
  return has_looked_ && transaction_ ? long_transaction(state_.route, *transaction_) : std::nullopt;
}

Async<> SourceWatch::request_end() {
  const auto& route = state_.route;
  auto& source = state_.clusters.source;
  const auto leader = co_await source.leader(route.from, kafka::Freshness::refreshed);
  if (leader.topic_id != route.settings.source_id) co_return;
  end_ = co_await source.list_offset(route.from, leader, kafka::OffsetSpec::high_watermark);
  requested_at_ = state_.scheduler.now();
  update_backlog();
  if (!transaction_) co_return;
  const auto stable = co_await source.list_offset(route.from, leader, kafka::OffsetSpec::last_stable);
  if (stable != transaction_->offset) transaction_.reset();
}

Async<> SourceWatch::follow_transaction() {
  transaction_ = transaction();
  const auto stable = state_.progress.status().source_stable;
  if (stable >= state_.progress.status().source_end) {
    transaction_.reset();
  } else if (!transaction_ || transaction_->offset != stable) {
    OpenTransaction open{stable, state_.scheduler.timestamp()};
    if (!has_looked_) open = co_await read_open_transaction(state_.route, stable);
    transaction_ = open;
  }
  has_looked_ = true;
}

}  // namespace proxy
