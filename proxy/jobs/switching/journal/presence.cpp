#include "proxy/jobs/switching/journal/presence.hpp"

#include <algorithm>
#include <utility>

#include "proxy/base/log.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {
namespace {

// Clients wait from `drain` on, so every phase after `prepare` has to be noticed at once.
std::chrono::milliseconds poll_interval(const std::optional<State>& state) {
  using namespace std::chrono_literals;
  if (!state || state->phase == Phase::prepare) return 200ms;
  return gate_of(*state) == Gate::open ? heartbeat_interval : 20ms;
}

// Then no switch can be decided either.
bool means_outage(const kafka::Error& error) {
  return error.code() == kafka::Code::leader_not_available || error.code() == kafka::Code::not_enough_replicas;
}

}  // namespace

Presence::Presence(Journals& journals, std::function<Member()> describe, std::function<void()> on_read)
    : journals_(journals),
      scheduler_(journals.scheduler()),
      describe_(std::move(describe)),
      on_read_(std::move(on_read)) {
  for (std::size_t index = 0; index < journals.size(); ++index) links_.push_back({index});
  for (auto& link : links_) link.task = follow(link);
}

void Presence::announce() {
  for (auto& link : links_) link.is_due = true;
  journals_.changed.notify();
}

Async<> Presence::follow(Link& link) {
  co_await scheduler_.yield();  // the owner's callbacks need it whole
  const auto& journal = journals_.at(link.index);
  for (auto next_heartbeat = scheduler_.now();;) {
    if (scheduler_.now() >= next_heartbeat) link.is_due = true;
    if (link.is_due) next_heartbeat = scheduler_.now() + heartbeat_interval;
    const auto problem = co_await failure_of(journal, takeover_silence, exchange(link));
    if (std::exchange(link.problem, problem).empty() != problem.empty())
      log::write(
          problem.empty() ? log::Level::info : log::Level::warn,
          problem.empty() ? "the switch's journal is available" : "the switch's journal is unavailable: " + problem,
          {{"cluster", journal.address()}});
    on_read_();
    if (!problem.empty())
      co_await scheduler_.sleep(std::chrono::milliseconds(200));
    else if (!link.is_due)
      co_await scheduler_.wait(journals_.changed,
                               std::min(next_heartbeat, scheduler_.now() + poll_interval(journals_.state())));
  }
}

// After a failure the next exchange has a heartbeat again, so a journal that can only be read stays a problem.
Async<> Presence::exchange(Link& link) {
  auto& journal = journals_.at(link.index);
  const auto began_at = scheduler_.uptime();
  const bool is_due = std::exchange(link.is_due, false) || !link.problem.empty();
  const auto may_write = [&] { return journals_.state() && journals_.is_own(journal) && has_waited_for_both(); };
  try {
    if (!is_due || !link.problem.empty() || !may_write()) co_await journal.read();
    if (!journals_.state() && has_waited_for_both()) journals_.choose();
    if (is_due && may_write()) co_await send_heartbeat(link);
  } catch (const kafka::Error& error) {
    if (means_outage(error)) note_outage(journal, began_at);
    throw;
  }
  co_await journals_.copy_to(journal);
}

Async<> Presence::send_heartbeat(Link& link) {
  auto& journal = journals_.at(link.index);
  auto member = describe_();
  member.heartbeat = ++heartbeats_;
  member.selection = selection_of(journal.site().mirror);
  const bool is_idle = journals_.state()->is_between_switches();
  member.lease = is_idle ? idle_lease : lease;
  if (!is_idle) idle_lease_end_ = Scheduler::Duration::min();
  const auto sent_at = scheduler_.uptime();
  co_await journal.announce(std::move(member));
  // An empty journal proves nothing: it may have been deleted, or belong to a new cluster.
  if (!journal.state() || !journals_.is_own(journal)) co_return;
  const auto& state = *journals_.state();
  link.confirmed_at = sent_at;
  if (renews_lease(state, journal.cluster_id()))
    lease_end_ = std::max<Scheduler::Duration>(lease_end_, sent_at + lease);
  if (is_idle && state.is_between_switches())
    idle_lease_end_ = std::max<Scheduler::Duration>(idle_lease_end_, sent_at + idle_lease);
  on_read_();
}

// Without a lease, one journal may lack a failover that only the other one has.
bool Presence::has_waited_for_both() {
  constexpr std::chrono::seconds patience{5}, gap_max{3};
  const auto now = scheduler_.uptime();
  if (now < lease_end() || !describe_().is_instance) return true;
  std::uint64_t progress = 0;
  std::size_t responding = 0;
  for (const auto* journal : journals_.all()) {
    progress += journal->progress();
    if (journal->read_at() >= now - gap_max) ++responding;
  }
  if (responding == 0) return false;
  if (wait_.checked_at < now - gap_max || wait_.progress != progress) wait_.end = now + patience;
  wait_ = {wait_.end, now, progress};
  return responding == journals_.size() || now >= wait_.end;
}

// Clients that could use the active cluster directly must not depend on the few brokers that have its journal.
void Presence::note_outage(Journal& journal, Scheduler::Duration asked_at) {
  journal.note_outage();
  const auto& state = journals_.state();
  if (state && state->is_between_switches() && state->active == journal.cluster_id() && asked_at < idle_lease_end_)
    idle_lease_end_ = std::max<Scheduler::Duration>(idle_lease_end_, asked_at + idle_lease);
}

Scheduler::Duration Presence::lease_end() {
  const auto& state = journals_.state();
  return state && state->is_between_switches() ? std::max(lease_end_, idle_lease_end_) : lease_end_;
}

Async<> Presence::leave() {
  const std::vector keys{Journal::member_key(describe_().id)};
  std::vector<Async<std::string>> pending;
  for (auto& link : links_) {
    link.task = {};
    auto& journal = journals_.at(link.index);
    if (journals_.state() && journal.exists() && is_available(journal))
      pending.push_back(failure_of(journal, std::chrono::seconds(2), journal.erase(keys)));
  }
  co_await gather(std::move(pending));  // the others outwait a member that could not leave
}

kafka::SendGuard Presence::guard(const State& state) {
  return guard([rank = state.rank](const State& current) { return current.rank == rank; });
}

kafka::SendGuard Presence::guard(std::function<bool(const State&)> condition) {
  return [this, condition = std::move(condition)] {
    const auto& state = journals_.state();
    return state && condition(*state) && std::ranges::any_of(links_, [&](const Link& link) {
             return journals_.at(link.index).cluster_id() == state->active &&
                    scheduler_.uptime() < link.confirmed_at + change_lease;
           });
  };
}

bool Presence::is_available(const Journal& journal) {
  return links_.at(journals_.index_of(journal)).problem.empty() && journals_.is_own(journal);
}

std::string Presence::problem() const {
  for (const auto& link : links_)
    if (!link.problem.empty()) return link.problem;
  return "";
}

}  // namespace proxy::switching
