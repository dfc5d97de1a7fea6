#include "proxy/switching/instance/instance.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/base/recent.hpp"
#include "proxy/switching/instance/first_batch_watch.hpp"
#include "proxy/switching/journal/formats.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Instance::Instance(const std::vector<Site>& sites, Host& host, ClientUsage& usage, std::string name)
    : host_(host),
      usage_(usage),
      journals_(sites),
      scheduler_(journals_.scheduler()),
      member_{.id = fmt::format("{:08x}{:08x}", scheduler_.random(), scheduler_.random()),
              .name = std::move(name),
              .problems = {"it has not reached the standby yet"}},
      idle_at_(scheduler_.now()),
      presence_(
          journals_, [this] { return describe(); }, [this] { follow(); }),
      confirming_(confirm()),
      watching_(watch_sites()) {
  start_work();
}

void Instance::start_work() {
  caretaker_.emplace(journals_, presence_, member_);
  reporting_ = report();
}

void Instance::withdraw() {
  has_withdrawn_ = true;
  watching_ = {};
  caretaker_.reset();
  follow();
}

Async<> Instance::leave() {
  return presence_.leave();
}

Journal* Instance::active() {
  const auto& state = journals_.state();
  return state ? journals_.find(state->active) : nullptr;
}

Journal* Instance::standby() {
  const auto* journal = active();
  return journal != nullptr ? journals_.other_than(*journal) : nullptr;
}

Member Instance::describe() {
  member_.mechanisms = usage_.mechanisms();
  member_.uses_transaction_version_2 = usage_.uses_transaction_version_2();
  const auto* other = standby();
  member_.standby = other != nullptr ? other->cluster_id() : "";
  return member_;
}

// Only the site that has changed begins anew, so the clients of the other one notice nothing.
Async<> Instance::watch_sites() {
  auto pause = 250ms;
  for (auto aged_at = scheduler_.now();;) {
    co_await scheduler_.sleep(std::exchange(pause, 250ms));
    if (scheduler_.now() >= aged_at + ClientUsage::period) {
      usage_.age();
      aged_at = scheduler_.now();
    }
    for (std::size_t site = 0; site < journals_.size(); ++site) {
      if (moved_site_ != site && !journals_.at(site).site().client.cluster().is_replaced()) continue;
      moved_site_.reset();
      log::warn("the address now leads to a cluster with another id", {{"cluster", journals_.at(site).address()}});
      try {
        auto fresh = host_.reconnect(site);
        caretaker_.reset();
        reporting_ = {};
        presence_.replace(site, std::move(fresh));
        start_work();
        follow();
      } catch (const kafka::Error& error) {
        log::error("cannot connect to it: " + std::string(error.what()));
        pause = 30s;
      }
    }
  }
}

// ---- Steering the host

ClientView Instance::view_of(const State& state, const Journal& active) {
  ClientView view{journals_.translation(), state.first_cluster, state.transaction_version, active.topic_id()};
  if (orders_ && orders_->view.translation == view.translation) {
    view.first_batches = orders_->view.first_batches;
  } else if (state.rank.term > mapping::Term()) {
    const bool has_failed_over = view.translation->has_failed_over_since({state.rank.term.value - 1});
    const bool has_term = active.state() && active.state()->rank.term == state.rank.term;
    view.first_batches = std::make_shared<FirstBatches>(has_failed_over ? FirstBatches::Start::failover
                                                                        : FirstBatches::Start::planned_switch);
    admitting_ =
        watch_first_batches(active.site().client, view, has_term ? active.term_began_at() : scheduler_.timestamp());
  }
  return view;
}

void Instance::follow() {
  has_read_.notify();
  const auto& state = journals_.state();
  if (auto damage = journals_.damage(); damage != damage_) {
    damage_ = std::move(damage);
    // An instance that has not started says this as it exits.
    if (!damage_.empty() && orders_) log::error("this configuration cannot be served: " + damage_);
  }
  const auto* serving = damage_.empty() && !has_withdrawn_ ? active() : nullptr;
  if (serving == nullptr) {
    if (!orders_) return;
    orders_->lease_end = Scheduler::Duration::min();
    return host_.apply(*orders_);
  }
  const auto finding = standby() != nullptr ? journals_.finding_for(*standby()) : std::nullopt;
  if (auto text = finding ? finding->text() : ""; std::exchange(standby_problem_, text) != text && finding)
    log::error("there is no standby: " + text);

  // Without a peer nobody can switch, so no lease is needed.
  const auto lease_end = journals_.size() == 1 ? Scheduler::Duration::max() : presence_.lease_end();
  if (!orders_ && lease_end <= scheduler_.uptime()) return;
  const auto site = journals_.index_of(*serving);
  const bool has_moved = !orders_ || state->rank.term != ordered_.term || site != orders_->site;
  if (has_moved || state->phase != phase_) {
    phase_began_at_ = scheduler_.now();
    log::milestone("switch: " + std::string(to_string(state->phase)),
                   {{"term", std::to_string(state->rank.term.value)}, {"active", serving->address()}});
  }
  phase_ = state->phase;
  if (phase_ == Phase::idle) idle_at_ = scheduler_.now();
  const bool has_waited = phase_ == Phase::open && scheduler_.now() > phase_began_at_ + rejoin_max;
  // A response that has waited through the lapse may be a fence's refusal.
  const bool ends_tenure = has_moved || (orders_->lease_end <= scheduler_.uptime() && state->rank != ordered_ &&
                                         state->attempt.may_be_fenced);
  const Orders orders{site,
                      view_of(*state, *serving),
                      has_waited ? Gate::open : gate_of(*state),
                      state->attempt.paused,
                      group_orders_of(*state, has_waited),
                      (orders_ ? orders_->tenure : 0) + (ends_tenure ? 1 : 0),
                      lease_end};
  ordered_ = state->rank;
  if (orders != orders_) host_.apply(orders_.emplace(orders));
  report_held();
}

// The command ends `settle` by these reports, so a change does not wait for the next heartbeat.
void Instance::report_held() {
  if (phase_ != Phase::settle) return member_.held.clear();
  if (scheduler_.now() < held_reported_at_ + 50ms) return;
  held_reported_at_ = scheduler_.now();
  if (auto held = usage_.held_members(); held != member_.held) {
    member_.held = std::move(held);
    presence_.announce();
  }
}

Async<> Instance::confirm() {
  for (;;) {
    if (!orders_ || member_.confirmed == ordered_) {
      co_await scheduler_.wait(has_read_);
    } else if (!host_.has_obeyed()) {
      co_await scheduler_.sleep(2ms);
    } else {
      member_.confirmed = ordered_;
      presence_.announce();
    }
  }
}

// ---- Reporting

// A command's inquiry renews the check of the standby, so the answer is as fresh as the report of the clients.
Async<> Instance::report() {
  const auto is_asked = [this] { return active() != nullptr && active()->inquiry() != member_.inquiry; };
  for (;;) {
    while (active() == nullptr) co_await scheduler_.wait(has_read_);
    auto& journal = *active();
    const auto before = describe();
    const auto inquiry = journal.inquiry();
    co_await check_standby();
    if (inquiry != member_.inquiry) {
      const auto failure = co_await failure_of(journal, lease, answer(journal));
      if (failure.empty()) member_.inquiry = inquiry;
    }
    if (member_.problems != before.problems || member_.inquiry != before.inquiry) presence_.announce();

    const auto next = scheduler_.now() + (member_.problems.empty() ? 30s : 2s);
    do {
      co_await scheduler_.wait(has_read_, next);
    } while (scheduler_.now() < next && !is_asked() && active() == &journal &&
             usage_.mechanisms() == before.mechanisms);
  }
}

Async<> Instance::check_standby() {
  constexpr std::size_t problems_max = 5;  // they are part of every heartbeat
  std::vector<std::string> problems{"it has no `switch.peer`"};
  if (auto* other = standby()) {
    try {
      co_await other->site().client.connect(kafka::Use::read);
      co_await other->site().client.refresh_metadata();
      const bool has_moved = co_await other->site().client.have_servers_moved();
      if (has_moved) moved_site_ = journals_.index_of(*other);
      if (const auto finding = journals_.finding_for(*other))
        problems = {finding->text()};
      else
        problems = co_await host_.check_route(journals_.index_of(*other));
    } catch (const kafka::Error& error) {
      problems = {error.what()};
    }
  }
  problems.resize(std::min(problems.size(), problems_max));
  member_.problems = std::move(problems);
}

Async<> Instance::answer(Journal& journal) {
  if (journal.inquiry().empty()) co_return;  // the journal is new
  const auto content = serialize(usage_.report());
  const auto blob = describe_blob(journals_.state()->rank.term,
                                  fmt::format("clients-{}-{:08x}", member_.id, scheduler_.random()), content);
  co_await journal.store(blob, content);
  member_.report = blob;
}

InstanceStatus Instance::status() {
  InstanceStatus status{.state = journals_.state(),
                        .has_lease = orders_ && scheduler_.uptime() < orders_->lease_end,
                        .problem = !damage_.empty()            ? damage_
                                   : !standby_problem_.empty() ? standby_problem_
                                                               : presence_.problem(),
                        .is_refused = !damage_.empty()};
  if (auto doubt = journals_.doubt(); !doubt.empty()) status.problem = std::move(doubt);
  if (!status.state || !orders_) return status;
  const auto& state = *status.state;
  if (state.phase != Phase::idle) status.busy_for = scheduler_.now() - idle_at_;
  status.table_rows = orders_->view.translation->tables().rows();
  if (const auto* journal = journals_.find(coordinating_cluster(state)))
    for (auto& member : journal->members(takeover_silence)) {
      if (!member.activity.empty()) status.activity = member.activity;
      if (member.is_instance) status.instances.push_back(std::move(member));
    }
  const auto* other = standby();
  if (other == nullptr || !damage_.empty() || !journals_.is_own(*other) || other->cluster_id() == state.former)
    return status;
  status.mirrored_site = orders_->site;
  status.standby = other->cluster_id();
  return status;
}

}  // namespace proxy::switching
