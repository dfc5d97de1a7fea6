#include "proxy/jobs/switching/instance/instance.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "config/patterns.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/jobs/switching/instance/first_batch_watch.hpp"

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
      caretaker_(std::in_place, journals_, presence_, member_),
      report_({journals_, presence_, host_, usage_, member_, has_read_}),
      bounds_(journals_, presence_, member_, has_read_),
      confirming_(confirm()),
      aging_(age_usage()) {}

void Instance::withdraw() {
  has_withdrawn_ = true;
  aging_ = {};
  caretaker_.reset();
  follow();
}

void Instance::retire() {
  if (!std::exchange(member_.is_retired, true)) presence_.announce();
}

// Without its bounds it stays in the journals as if it had been killed, so that a failover knows what is missing.
Async<> Instance::leave() {
  if (co_await bounds_.store_at_end()) co_await presence_.leave();
}

Member Instance::describe() {
  member_.mechanisms = usage_.mechanisms();
  member_.uses_transaction_version_2 = usage_.uses_transaction_version_2();
  const auto* other = journals_.standby();
  member_.standby = other != nullptr ? other->cluster_id() : "";
  return member_;
}

Async<> Instance::age_usage() {
  for (;;) {
    co_await scheduler_.sleep(ClientUsage::period);
    usage_.age();
  }
}

// ---- Steering the host

ClientView Instance::view_of(const State& state, const Journal& active) {
  ClientView view{journals_.translation(), state.first_cluster, state.transaction_version, active.topic_id()};
  view.bounds = bounds_.bounds_of(state.rank.term);
  view.obsolete_topics.insert_range(hidden_topics(state));
  if (orders_ && orders_->view.translation == view.translation) {
    view.first_batches = orders_->view.first_batches;
  } else if (state.rank.term > mapping::Term() && (orders_ || state.is_recent)) {
    view.first_batches = std::make_shared<FirstBatches>();
    admitting_ = watch_first_batches(active.site().client, view);
  }
  return view;
}

GroupOrders Instance::groups_of(const State& state) {
  const auto blob = carries_members(state) ? state.attempt.members : std::nullopt;
  if (blob != carried_blob_ && (!blob || journals_.find(*blob))) {
    GroupOrders::Carried carried;
    for (const auto& group : blob ? journals_.prepared_groups(state.attempt) : PreparedGroups()) {
      auto& one = carried[member_hash(group.id)] = {group.placeholder.member_id, group.placeholder.generation};
      one.is_classic = group.is_classic;
      for (const auto& member : group.members) one.members[member.former_id] = {member.reserved_id, member.epoch};
    }
    carried_ = carried.empty() ? nullptr : std::make_shared<const GroupOrders::Carried>(std::move(carried));
    carried_blob_ = blob;
  }
  auto plan = state.attempt.groups.value_or(GroupPlan());
  return {std::move(plan.revoking), blob == carried_blob_ ? carried_ : nullptr, state.attempt.late_members,
          std::move(plan.awaited), state.phase == Phase::open && !state.attempt.is_failover};
}

void Instance::follow() {
  has_read_.notify();
  const auto& state = journals_.state();
  if (auto damage = journals_.damage(); damage != damage_) {
    damage_ = std::move(damage);
    // An instance that has not started says this as it exits.
    if (!damage_.empty() && orders_) log::error("this configuration cannot be served: " + damage_);
  }
  const auto* serving = damage_.empty() && !has_withdrawn_ ? journals_.active() : nullptr;
  if (serving == nullptr) {
    if (!orders_) return;
    orders_->lease_end = Scheduler::Duration::min();
    return host_.apply(*orders_);
  }
  const auto finding = journals_.standby() != nullptr ? journals_.finding_for(*journals_.standby()) : std::nullopt;
  if (auto text = finding ? finding->text() : ""; std::exchange(standby_problem_, text) != text && finding)
    log::error("there is no standby: " + text);

  // Without a peer nobody can switch, so no lease is needed.
  const auto lease_end = journals_.size() == 1 ? Scheduler::Duration::max() : presence_.lease_end();
  if (!orders_ && lease_end <= scheduler_.uptime()) return;
  const auto site = journals_.index_of(*serving);
  const bool has_moved = !orders_ || state->rank.term != ordered_.term || site != orders_->site;
  if (has_moved || state->phase != phase_)
    log::milestone("switch: " + std::string(to_string(state->phase)),
                   {{"term", std::to_string(state->rank.term.value)}, {"active", serving->address()}});
  if (has_moved || orders_->gate == Gate::holding) quiet_since_ = scheduler_.now();
  phase_ = state->phase;
  if (phase_ == Phase::idle) idle_at_ = scheduler_.now();
  if (has_moved) {
    news_.add(usage_.take_news(), scheduler_.now());
    news_.forget_heard();
    member_.news.heard.clear();
  }
  // Consumers must not depend on anybody to end that phase.
  const bool is_overdue = gate_of(*state) == Gate::quiet && scheduler_.now() > quiet_since_ + 15s;
  const auto view = view_of(*state, *serving);
  const auto standby = journals_.standby() != nullptr ? journals_.standby()->cluster_id() : "";
  // A connection keeps the ClientView that it began with, so it has to be closed when the hidden topics change. It is
  // also closed if the lease has expired and topics may have been fenced meanwhile: a response that has waited since
  // then may carry the fence's error, which a producer would not retry.
  const bool ends_tenure =
      has_moved || view.obsolete_topics != orders_->view.obsolete_topics ||
      (orders_->lease_end <= scheduler_.uptime() && state->rank != ordered_ && state->attempt.may_be_fenced);
  const Orders orders{site,
                      view,
                      is_overdue ? Gate::open : gate_of(*state),
                      state->attempt.paused,
                      groups_of(*state),
                      (orders_ ? orders_->tenure : 0) + (ends_tenure ? 1 : 0),
                      lease_end,
                      may_copy_to(*state, standby) ? standby : ""};
  ordered_ = state->rank;
  if (orders != orders_) host_.apply(orders_.emplace(orders));
  if (phase_ == Phase::idle || scheduler_.now() >= news_taken_at_ + 50ms) report_news();
}

// The command ends `settle` and a group's wait by these reports, so a change does not wait for the next heartbeat.
void Instance::report_news() {
  news_taken_at_ = scheduler_.now();
  auto taken = usage_.take_news();
  if (phase_ == Phase::idle) {
    news_ = {};
    member_.news = {};
    return;
  }
  if (phase_ < Phase::settle || phase_ > Phase::hold) taken.held.clear();
  auto news = news_.add(std::move(taken), scheduler_.now());
  const bool is_urgent =
      news.held != member_.news.held || news.left != member_.news.left || news.revoked != member_.news.revoked;
  member_.news = std::move(news);
  if (is_urgent) presence_.announce();
}

Async<> Instance::confirm() {
  for (;;) {
    if (!orders_ || member_.confirmed == ordered_) {
      co_await scheduler_.wait(has_read_);
    } else if (!host_.has_obeyed()) {
      co_await scheduler_.sleep(2ms);
    } else {
      report_news();  // the command takes a member for expired if the confirmation of the hold lacks its LeaveGroup
      member_.confirmed = ordered_;
      presence_.announce();
    }
  }
}

InstanceStatus Instance::status() {
  InstanceStatus status{.state = state(),
                        .has_lease = orders_ && scheduler_.uptime() < orders_->lease_end,
                        .problem = !damage_.empty()            ? damage_
                                   : !standby_problem_.empty() ? standby_problem_
                                                               : presence_.problem(),
                        .is_refused = !damage_.empty()};
  status.outage = report_.outage();
  if (status.problem.empty() && !member_.faults.empty()) status.problem = member_.faults.front();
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
  const auto* other = journals_.standby();
  // Without a lease its mirror may not write, and has to leave its partitions to the other instances.
  if (other == nullptr || !status.has_lease || !journals_.is_own(*other) || other->cluster_id() == state.former)
    return status;
  status.mirrored_site = orders_->site;
  status.standby = other->cluster_id();
  for (const auto& name : hidden_topics(state)) status.unmirrored.push_back(config::escape_dots(name));
  return status;
}

}  // namespace proxy::switching
