#include "proxy/switching/presence.hpp"

#include <algorithm>
#include <utility>

#include "proxy/base/log.hpp"

namespace proxy::switching {
namespace {

// Clients wait from `drain` on, so every phase after `prepare` has to be noticed at once.
std::chrono::milliseconds poll_interval(const std::optional<State>& state) {
  using namespace std::chrono_literals;
  if (!state || state->phase == Phase::prepare) return 200ms;
  return gate_of(*state) == Gate::open ? heartbeat_interval : 20ms;
}

Async<> copy_then(Journals& journals, Journal& journal) {
  co_await journal.read();
  co_await journals.copy_to(journal);
}

}  // namespace

Presence::Presence(Journals& journals, std::function<Member()> describe, std::function<void()> on_read)
    : journals_(journals),
      scheduler_(journals.scheduler()),
      describe_(std::move(describe)),
      on_read_(std::move(on_read)) {
  for (auto& journal : journals.all()) links_.push_back({journal});
  for (auto& link : links_) link.task = follow(link);
}

void Presence::announce() {
  for (auto& link : links_) link.is_due = true;
  journals_.changed.notify();
}

Async<> Presence::follow(Link& link) {
  co_await scheduler_.yield();  // the owner's callbacks need it whole
  for (auto next_heartbeat = scheduler_.now();;) {
    if (scheduler_.now() >= next_heartbeat) link.is_due = true;
    if (link.is_due) next_heartbeat = scheduler_.now() + heartbeat_interval;
    const auto problem = co_await failure_of(scheduler_, takeover_silence, exchange(link));
    if (std::exchange(link.problem, problem).empty() != problem.empty())
      log::write(
          problem.empty() ? log::Level::info : log::Level::warn,
          problem.empty() ? "the switch's journal is available" : "the switch's journal is unavailable: " + problem,
          {{"cluster", link.journal.address()}});
    on_read_();
    if (!problem.empty())
      co_await scheduler_.sleep(std::chrono::milliseconds(200));
    else if (!link.is_due)
      co_await scheduler_.wait(journals_.changed,
                               std::min(next_heartbeat, scheduler_.now() + poll_interval(journals_.state())));
  }
}

Async<> Presence::exchange(Link& link) {
  auto& journal = link.journal;
  if (!link.is_due || !journal.is_read()) co_return co_await copy_then(journals_, journal);

  link.is_due = false;
  auto member = describe_();
  member.heartbeat = ++heartbeats_;
  const auto sent_at = scheduler_.uptime();
  co_await journal.announce(std::move(member));
  // An empty journal proves nothing: it may have been deleted, or belong to a new cluster.
  if (const auto& state = journals_.state(); state && journal.state()) {
    link.confirmed_at = sent_at;
    if (renews_lease(*state, journal.cluster_id()))
      lease_end_ = std::max<Scheduler::Duration>(lease_end_, sent_at + lease);
    on_read_();
  }
  co_await journals_.copy_to(journal);
}

Async<> Presence::leave() {
  const std::vector keys{Journal::key_of(describe_())};
  std::vector<Async<std::string>> pending;
  for (auto& link : links_) {
    link.task = {};
    if (link.problem.empty() && link.journal.is_read())
      pending.push_back(failure_of(scheduler_, std::chrono::seconds(2), link.journal.erase(keys)));
  }
  co_await gather(std::move(pending));  // the others outwait a member that could not leave
}

bool Presence::is_current(const State& state) {
  const auto& known = journals_.state();
  return known && known->rank == state.rank && std::ranges::any_of(links_, [&](const Link& link) {
           return link.journal.cluster_id() == state.active && scheduler_.uptime() < link.confirmed_at + change_lease;
         });
}

kafka::SendGuard Presence::guard(const State& state) {
  return [this, state] { return is_current(state); };
}

std::string Presence::problem() const {
  for (const auto& link : links_)
    if (!link.problem.empty()) return link.problem;
  return "";
}

}  // namespace proxy::switching
