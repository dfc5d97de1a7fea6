#include "proxy/jobs/switching/instance/caretaker.hpp"

#include <algorithm>
#include <utility>

#include "codec/cluster_identity.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Caretaker::Caretaker(Journals& journals, Presence& presence, Member& self)
    : journals_(journals),
      presence_(presence),
      self_(self),
      scheduler_(journals.scheduler()),
      conclusion_(journals, presence),
      upkeep_(journals, presence),
      supervising_(supervise()) {}

bool Caretaker::is_in_charge(const State& state) {
  const auto* journal = journals_.find(coordinating_cluster(state));
  if (self_.is_retired || journal == nullptr || !journals_.damage().empty()) return false;
  // The state may have come from the other journal, ahead of its command's heartbeat in this one.
  if (!journal->state() || journal->state()->rank < state.rank) return false;
  const auto members = journal->members(takeover_silence);
  const auto precedes = [&](const Member& other) {
    if (!other.is_instance) return other.id == state.attempt.id && state.phase != Phase::idle;
    return !other.is_retired && other.id < self_.id && (self_.standby.empty() || !other.standby.empty());
  };
  return std::ranges::contains(members, self_.id, &Member::id) && std::ranges::none_of(members, precedes);
}

Async<> Caretaker::supervise() {
  Async<> task;
  for (Rank rank;;) {
    co_await scheduler_.wait(journals_.changed, scheduler_.now() + 250ms);
    const auto state = journals_.state();
    const bool is_mine = !state || is_in_charge(*state);
    if (state && (!is_mine || std::exchange(rank, state->rank) != state->rank)) {
      task = {};
      self_.activity.clear();
    }
    if (task.is_done() && is_mine) task = work(state.value_or(State()));
  }
}

// An empty state stands for none.
Async<> Caretaker::work(State state) {
  const bool is_idle = state.phase == Phase::idle;
  if (!is_idle && self_.activity.empty()) self_.activity = "concluding the switch, because its command is gone";
  try {
    if (state.active.empty())
      co_await initialise();
    else if (is_idle)
      co_await tidy(state);
    else
      co_await conclusion_.step(state, "its command has stopped");
    self_.activity.clear();
  } catch (const std::runtime_error& error) {
    if (std::exchange(self_.activity, error.what()) != error.what()) log::warn("switch: waiting: " + self_.activity);
  }
  const auto pause = is_idle && !state.active.empty() ? 2000ms : 250ms;
  co_await scheduler_.sleep(pause);
}

Async<std::optional<std::int16_t>> Caretaker::common_transaction_version() {
  if (journals_.size() == 1) co_return std::nullopt;
  std::int16_t lowest = INT16_MAX;
  for (std::size_t site = 0; site < journals_.size(); ++site) {
    auto levels = co_await journals_.at(site).site().client.feature_levels();
    lowest = std::min(lowest, levels[std::string(codec::transaction_version_feature)]);
  }
  co_return lowest;
}

// The destination is active at first. That is known only once no journal says otherwise.
Async<> Caretaker::initialise() {
  const auto may_begin = [this] {
    if (!std::ranges::all_of(journals_.all(), &Journal::is_read)) return false;
    journals_.choose();
    return !journals_.state() && journals_.damage().empty();
  };
  if (!may_begin()) co_return;
  const auto version = co_await common_transaction_version();
  if (may_begin()) co_await journals_.advance(first_state(self_.id, journals_.at(0).cluster_id(), version));
  presence_.announce();
}

// Neither cluster's trouble may keep the work at the other one from being done.
Async<> Caretaker::tidy(State state) {
  static constexpr std::array jobs{&Caretaker::finish_promotions, &Caretaker::tend_former, &Caretaker::tend_journals};
  co_await cutover::for_each(jobs, [this, &state](auto job) { return (this->*job)(state); });
}

Async<> Caretaker::finish_promotions(State state) {
  if (finished_term_ != state.rank.term) co_await conclusion_.finish_promotions(state);
  finished_term_ = state.rank.term;
}

bool Caretaker::are_journals_available() {
  return std::ranges::all_of(journals_.all(), [this](auto* one) { return presence_.is_available(*one); });
}

Async<> Caretaker::tend_journals(State state) {
  for (auto* journal : journals_.all())
    if (auto keys = journal->garbage(); !keys.empty() && presence_.is_available(*journal))
      co_await journal->erase(std::move(keys));
  co_await upkeep_.run(state);
  if (journals_.state() != state || !are_journals_available()) co_return;
  const auto instances = only_instances(journals_.of(state.active).members(lease));
  co_await record_pairing(instances);
  co_await align_transaction_version(state, instances);
}

Async<> Caretaker::tend_former(State state) {
  if (!are_journals_available() || journals_.find(state.former) == nullptr) co_return;
  if (!state.is_former_fenced) co_return co_await fence_former(journals_, presence_, state);
  if (checked_term_ == state.rank.term) co_return;
  // The switch's command says this too, unless it is gone.
  const auto left_behind = co_await find_left_behind(journals_, state);
  if (left_behind) log::error(left_behind->text());
  checked_term_ = state.rank.term;
}

// While the instances have different files, the record stays, so that each of them can restart.
Async<> Caretaker::record_pairing(std::vector<Member> instances) {
  if (std::ranges::any_of(instances, [this](const Member& other) { return other.standby != self_.standby; })) co_return;
  const auto journals = journals_.all();
  Pairing pairing;
  for (const auto* journal : journals) pairing.servers[journal->cluster_id()] = journal->sighting().servers;
  for (auto* journal : journals) {
    if (!journal->exists() || journal->pairing() == pairing) continue;
    if (!journal->pairing()) co_await journal->update_settings();
    co_await journal->record(pairing);
  }
}

// Lowering the version under a producer that uses it would fence that.
Async<> Caretaker::align_transaction_version(State state, std::vector<Member> instances) {
  const auto version = co_await common_transaction_version();
  const auto is_against = [&](const Member& other) {
    return other.standby != self_.standby || (other.uses_transaction_version_2 && version.value_or(2) < 2);
  };
  if (version == state.transaction_version || std::ranges::any_of(instances, is_against)) co_return;
  auto next = successor(state);
  next.transaction_version = version;
  co_await journals_.advance(next);
}

}  // namespace proxy::switching
