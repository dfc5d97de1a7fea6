#include "proxy/switching/replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/cluster_identity.hpp"
#include "proxy/base/recent.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Replica::Replica(const std::vector<Site>& sites, Host& host)
    : host_(host),
      journals_(sites),
      scheduler_(journals_.scheduler()),
      member_{.id = fmt::format("{:08x}{:08x}", scheduler_.random(), scheduler_.random()),
              .problems = {"it has not reached the standby yet"}},
      idle_at_(scheduler_.now()),
      presence_(
          journals_, [this] { return describe(); }, [this] { follow(); }),
      conclusion_(journals_, presence_),
      confirming_(confirm()),
      checking_(check_standby()),
      supervising_(supervise()) {}

void Replica::withdraw() {
  has_withdrawn_ = true;
  supervising_ = {};
  follow();
}

Async<> Replica::leave() {
  return presence_.leave();
}

std::size_t Replica::index_of(const Journal& journal) {
  return &journal == &journals_.all().front() ? 0 : 1;
}

Journal* Replica::standby() {
  const auto& state = journals_.state();
  const auto* active = state ? journals_.find(state->active) : nullptr;
  return active != nullptr ? journals_.other_than(*active) : nullptr;
}

Member Replica::describe() {
  host_.describe(member_);
  const auto* other = standby();
  member_.standby = other != nullptr ? other->cluster_id() : "";
  return member_;
}

// ---- Steering the host

void Replica::follow() {
  const auto& state = journals_.state();
  if (auto damage = journals_.damage(); damage != damage_) {
    damage_ = std::move(damage);
    if (!damage_.empty()) log::error("this configuration cannot be served: " + damage_);
  }
  auto* active = state && damage_.empty() && !has_withdrawn_ ? journals_.find(state->active) : nullptr;
  if (active == nullptr) {
    if (!orders_) return;
    orders_->lease_end = Scheduler::Duration::min();
    return host_.apply(*orders_);
  }

  // Without a peer nobody can switch, so no lease is needed.
  const auto lease_end = journals_.all().size() == 1 ? Scheduler::Duration::max() : presence_.lease_end();
  if (!orders_ && lease_end <= scheduler_.uptime()) return;
  if (!orders_ || state->phase != phase_ || state->rank.term != ordered_.term) {
    phase_began_at_ = scheduler_.now();
    log::milestone("switch: " + std::string(to_string(state->phase)),
                   {{"term", std::to_string(state->rank.term.value)}, {"active", active->address()}});
  }
  phase_ = state->phase;
  if (phase_ == Phase::idle) idle_at_ = scheduler_.now();
  const bool has_waited = phase_ == Phase::open && scheduler_.now() > phase_began_at_ + rejoin_max;
  const Orders orders{index_of(*active),
                      {journals_.translation(), state->first_cluster, state->transaction_version, active->topic_id()},
                      has_waited ? Gate::open : gate_of(*state),
                      lease_end};
  ordered_ = state->rank;
  if (!orders_ || std::tie(orders.view, orders.gate, orders.lease_end) !=
                      std::tie(orders_->view, orders_->gate, orders_->lease_end))
    host_.apply(orders_.emplace(orders));
  has_orders_.notify();
}

Async<> Replica::confirm() {
  for (;;) {
    if (!orders_ || member_.confirmed == ordered_) {
      co_await scheduler_.wait(has_orders_);
    } else if (!host_.has_obeyed()) {
      co_await scheduler_.sleep(2ms);
    } else {
      member_.confirmed = ordered_;
      presence_.announce();
    }
  }
}

// ---- The standby

// The result is renewed when a switch begins, long before the command relies on it.
Async<> Replica::check_standby() {
  for (;;) {
    const auto seen = journals_.state().value_or(State());
    const auto mechanisms = describe().mechanisms;
    std::vector<std::string> problems{"it has no `switch.peer`"};
    if (auto* other = standby()) {
      try {
        co_await other->site().client.connect(kafka::Use::read);
        problems = co_await host_.check_route(index_of(*other));
      } catch (const kafka::Error& error) {
        problems = {error.what()};
      }
    }
    constexpr std::size_t problems_max = 5;  // they are part of every heartbeat
    problems.resize(std::min(problems.size(), problems_max));
    if (seen.active.empty()) problems = member_.problems;
    if (std::exchange(member_.problems, problems) != problems) presence_.announce();

    const auto is_outdated = [&] {
      const auto now = journals_.state().value_or(State());
      return now.active != seen.active || now.attempt.id != seen.attempt.id || describe().mechanisms != mechanisms;
    };
    for (const auto next = scheduler_.now() + (problems.empty() ? 30s : 2s); scheduler_.now() < next && !is_outdated();)
      co_await scheduler_.wait(journals_.changed, scheduler_.now() + heartbeat_interval);
  }
}

// ---- The work of the first replica

bool Replica::is_in_charge(const State& state) {
  const auto* journal = journals_.find(coordinating_cluster(state));
  if (journal == nullptr || !damage_.empty()) return false;
  // The state may have come from the other journal, ahead of its command's heartbeat in this one.
  if (!journal->state() || journal->state()->rank < state.rank) return false;
  const auto members = journal->members(takeover_silence);
  const auto precedes = [&](const Member& other) {
    if (!other.is_replica) return other.id == state.attempt.id && state.phase != Phase::idle;
    return other.id < member_.id && (member_.standby.empty() || !other.standby.empty());
  };
  return std::ranges::count(members, member_.id, &Member::id) > 0 && std::ranges::none_of(members, precedes);
}

Async<> Replica::supervise() {
  Async<> task;
  for (Rank rank;;) {
    co_await scheduler_.wait(journals_.changed, scheduler_.now() + 250ms);
    const auto state = journals_.state();
    if (state && (!is_in_charge(*state) || std::exchange(rank, state->rank) != state->rank)) {
      task = {};
      member_.activity.clear();
    }
    if (task.is_done() && (!state || is_in_charge(*state))) task = work(state.value_or(State()));
  }
}

// An empty state stands for none.
Async<> Replica::work(State state) {
  const bool is_idle = state.phase == Phase::idle;
  if (!is_idle && member_.activity.empty()) member_.activity = "concluding the switch, because its command is gone";
  try {
    if (state.active.empty())
      co_await initialise();
    else if (is_idle)
      co_await tidy(state);
    else
      co_await conclusion_.step(state, "its command has stopped");
    member_.activity.clear();
  } catch (const std::runtime_error& error) {
    if (std::exchange(member_.activity, error.what()) != error.what())
      log::warn("switch: waiting: " + member_.activity);
  }
  const auto pause = is_idle && !state.active.empty() ? 2000ms : 250ms;
  co_await scheduler_.sleep(pause);
}

Async<std::optional<std::int16_t>> Replica::common_transaction_version() {
  if (journals_.all().size() == 1) co_return std::nullopt;
  std::int16_t lowest = INT16_MAX;
  for (auto& journal : journals_.all()) {
    auto levels = co_await journal.site().client.feature_levels();
    lowest = std::min(lowest, levels[std::string(codec::transaction_version_feature)]);
  }
  co_return lowest;
}

// The destination is active at first. That is known only once no journal says otherwise.
Async<> Replica::initialise() {
  if (!std::ranges::all_of(journals_.all(), &Journal::is_read) || !journals_.damage().empty()) co_return;
  const auto version = co_await common_transaction_version();
  if (!journals_.state()) co_await journals_.advance(first_state(journals_.all().front().cluster_id(), version));
  presence_.announce();
}

Async<> Replica::tidy(State state) {
  for (auto& journal : journals_.all())
    if (auto keys = journal.garbage(); !keys.empty() && presence_.problem().empty())
      co_await journal.erase(std::move(keys));
  if (!presence_.problem().empty()) co_return;
  if (!state.is_former_fenced && journals_.find(state.former) != nullptr)
    co_return co_await conclusion_.fence_former(state);

  // Lowering the version under a producer that uses it would fence that.
  const auto version = co_await common_transaction_version();
  const auto is_against = [&](const Member& other) {
    return other.is_replica &&
           (other.standby != member_.standby || (other.uses_transaction_version_2 && version.value_or(2) < 2));
  };
  if (version == state.transaction_version ||
      std::ranges::any_of(journals_.of(state.active).members(lease), is_against))
    co_return;
  auto next = successor(state);
  next.transaction_version = version;
  co_await journals_.advance(next);
}

ReplicaStatus Replica::status() {
  ReplicaStatus status{.state = journals_.state(),
                       .has_lease = orders_ && scheduler_.uptime() < orders_->lease_end,
                       .problem = damage_.empty() ? presence_.problem() : damage_};
  if (!status.state || !orders_) return status;
  const auto& state = *status.state;
  if (state.phase != Phase::idle) status.busy_for = scheduler_.now() - idle_at_;
  status.table_rows = orders_->view.translation->tables().rows();
  if (const auto* journal = journals_.find(coordinating_cluster(state)))
    for (auto& member : journal->members(takeover_silence)) {
      if (!member.activity.empty()) status.activity = member.activity;
      if (member.is_replica) status.replicas.push_back(std::move(member));
    }
  const auto* other = standby();
  const bool is_standby = other != nullptr && (state.former.empty() ||
                                               (!other->cluster_id().empty() && other->cluster_id() != state.former));
  if (is_standby && damage_.empty()) status.mirrored_site = orders_->site;
  return status;
}

}  // namespace proxy::switching
