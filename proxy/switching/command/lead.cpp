#include "proxy/switching/command/lead.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/switching/journal/confirmation.hpp"
#include "proxy/switching/journal/formats.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

namespace {

void require_accepted(const Findings& findings, const std::set<std::string>& accepted) {
  const auto problems = with_overrides(findings, accepted).with(Severity::problem);
  if (!problems.empty()) throw FatalError(problems.front().text());
}

}  // namespace

Lead::Lead(SwitchContext& context, Presence& presence, cutover::StagedPromotion& promotion)
    : shared_(context),
      command_(context.command),
      run_(command_.run),
      journals_(command_.journals),
      scheduler_(journals_.scheduler()),
      source_(context.source),
      target_(context.target),
      options_(context.options),
      context_(context.cutover),
      presence_(presence),
      promotion_(promotion) {}

Async<> Lead::run() {
  co_await decide();
  co_await promotion_.commit();
}

Async<> Lead::step(const char* name, const char* description, Async<> (Lead::*attempt)()) {
  run_.restart_timeout();
  return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
}

Async<> Lead::decide() {
  is_leading_ = true;
  const Finally resign([this] { is_leading_ = false; });
  co_await prepare();
  deadline_ = scheduler_.now() + options_.settle + options_.timeout;
  for (;;) {
    co_await enter(Phase::settle);
    settled_at_ = scheduler_.now() + options_.settle;
    co_await step("settle", "waiting for the groups to commit and rebalance", &Lead::settle);
    const bool is_held = co_await hold_producers();
    if (is_held) break;
    // A loop that commits after a number of records needs more of them. It stops at its next commit, and the others
    // run.
    co_await enter(Phase::prepare);
    co_await step("feed", "waiting for the open transactions to end", &Lead::feed);
  }
  co_await promotion_.close();
  co_await step("tables", "moving the transactions and writing the tables", &Lead::write_tables);
  next_ = in_phase(state_, Phase::commit);
  next_.attempt.tables = tables_;
  next_.attempt.groups = orders_for(shared_.handover.groups());
  next_.attempt.handover = tally_of(shared_.handover.groups());
  co_await step("commit", "recording the decision", &Lead::advance);
}

// False: some transactions do not end.
Async<bool> Lead::hold_producers() {
  held_since_ = scheduler_.now();
  while (!is_quiet_) {
    co_await enter(Phase::drain);
    co_await step("drain", "waiting for the open transactions to end", &Lead::drain);
    if (!starved_.empty()) co_return false;
    co_await enter(Phase::hold);
    co_await step("hold", "checking that no transaction has begun", &Lead::check_quiet);
  }
  co_return true;
}

// Ends the current step if the switch cannot go on.
void Lead::check() {
  if (!is_leading_) return;
  const auto& state = *journals_.state();
  if (state.rank > state_.rank && state != next_)
    throw FatalError(state.attempt.id == run_.id ? state.attempt.cancelled : "another command has changed the journal");
  if (const auto damage = journals_.damage(); !damage.empty()) throw FatalError(damage);
  if (deadline_ && scheduler_.now() > *deadline_) throw FatalError("--timeout has passed while " + run_.activity());
}

Async<> Lead::advance() {
  if (*journals_.state() != next_) co_await journals_.advance(next_);
  check();
  state_ = next_;
}

Async<> Lead::enter(Phase phase) {
  next_ = in_phase(state_, phase);
  next_.attempt.fence = fence_;
  next_.attempt.paused = paused_;
  next_.attempt.groups = GroupOrders{orders_for(shared_.handover.groups()).deferred_groups};
  const auto description = fmt::format("waiting for the instances to {}", to_string(phase));
  auto entering = run_.step(std::string(to_string(phase)), description, [this] { return advance_and_confirm(); });
  co_await entering;
}

Async<> Lead::advance_and_confirm() {
  co_await advance();
  co_await await_instances(source_, state_);
  cutover::Report judged;  // an instance may have started meanwhile
  judge_instances(only_instances(source_.members(running_silence)), context_.config, judged);
  require_accepted(judged.findings, {});
}

Async<> Lead::prepare() {
  state_ = co_await command_.load();
  if (state_.phase != Phase::idle || state_.active != source_.cluster_id())
    throw FatalError("another switch has begun since the plan");
  next_ = begun(state_, {run_.id, source_.cluster_id(), target_.cluster_id(), scheduler_.timestamp()});
  for (const auto& one : shared_.unmoved) next_.attempt.unmoved.insert(checksum_of(one));
  run_.require([this] { check(); });
  co_await step("prepare", "recording the switch in both journals", &Lead::announce);
  co_await promotion_.take_over();
  co_await step("replicas", "waiting for all instances to report", &Lead::check_clients);
  mover_.emplace(target_.site().client, state_.transaction_version >= 2, [this] { return may_write(); });
  co_await step("rehearse", "preparing the transactional ids at the destination", &Lead::rehearse);
  co_await promotion_.synchronise();
  co_await step("groups", "describing the groups", &Lead::find_groups);
  while (shared_.handover.lacks_placeholders())
    co_await step("groups", "preparing the groups at the destination", &Lead::add_placeholders);
  if (shared_.handover.needs_alert()) co_await scheduler_.sleep_until(alerted_at_ + member_heartbeat_time);
}

Async<> Lead::find_groups() {
  return shared_.handover.find_groups();
}

// A placeholder sends no heartbeats, so its session has to outlast the switch.
Async<> Lead::add_placeholders() {
  return shared_.handover.add_placeholders(options_.settle + options_.timeout + 2min, [this] { return may_write(); });
}

// An instance cancels a switch unless its command has a heartbeat in the journal.
Async<> Lead::announce() {
  co_await source_.announce(command_.member());
  co_await advance();
  co_await journals_.copy_to(target_);
  if (target_.state() != state_) throw RetriableError("the destination's journal is behind");
}

Async<> Lead::rehearse() {
  const auto content = serialize(promotion_.targets());
  fence_ = describe_blob({state_.rank.term.value + 1}, "fence-" + run_.id, content);
  co_await source_.store(*fence_, content);
  const auto transactions = co_await list_transactions(context_.source);
  co_await move(transactions);
}

// An instance that has not confirmed `prepare` may still have the long lease, from either journal.
Async<> Lead::check_clients() {
  co_await await_instances(source_, state_);
  co_await await_instances(target_, state_);
  alerted_at_ = scheduler_.now();
  const auto clients = co_await shared_.clients.look(promotion_.topics());
  cutover::Report judged;
  judge_clients(clients, context_.config, target_.cluster_id(), options_, judged);
  require_accepted(judged.findings, options_.accepted);
}

Async<std::vector<mapping::Handover::Transaction>> Lead::move(std::vector<kafka::Transaction> transactions) {
  std::erase_if(transactions, [this](const kafka::Transaction& one) {
    return std::ranges::any_of(shared_.unmoved, [&](const kafka::Transaction& before) {
      return before.id == one.id && before.producer == one.producer && before.start_time == one.start_time;
    });
  });
  return mover_->move(std::move(transactions));
}

Async<> Lead::settle() {
  auto holding = shared_.handover.await_held(settled_at_);
  const auto groups = co_await list_application_groups(context_.source);
  co_await shared_.positions.look(groups, promotion_.topics());
  // This notes the producer ids shortly before the drain, in case an epoch overflows there.
  const auto transactions = co_await list_transactions(context_.source);
  co_await move(transactions);
  co_await holding;
}

Async<> Lead::drain() {
  constexpr std::chrono::seconds patience{3};
  for (const auto deadline = scheduler_.now() + patience;; co_await scheduler_.sleep(10ms)) {
    const auto transactions = co_await list_transactions(context_.source, true);
    const auto ids = unfinished_ids(transactions);
    if (ids.empty()) co_return;
    if (scheduler_.now() < deadline) continue;
    for (const auto& one : transactions) {
      if (!one.is_ongoing) continue;
      starved_.insert(one.id);
      if (const mapping::ProducerId id{one.producer.producer_id}; std::ranges::count(paused_, id) == 0)
        paused_.insert(std::ranges::upper_bound(paused_, id), id);
    }
    if (starved_.empty()) throw RetriableError("transactional id " + list_of(ids) + " has an unfinished transaction");
    co_return;
  }
}

Async<> Lead::feed() {
  const auto transactions = co_await list_transactions(context_.source, true);
  auto ids = unfinished_ids(transactions);
  std::erase_if(ids, [this](const std::string& id) { return !starved_.contains(id); });
  if (!ids.empty()) throw RetriableError("transactional id " + list_of(ids) + " has an open transaction");
  starved_.clear();
}

// The groups can commit no more, so this sees what they will resume from.
Async<> Lead::secure_positions() {
  const auto groups = co_await list_application_groups(context_.source);
  const auto positions = co_await shared_.positions.look(groups, promotion_.topics());
  if (const auto names = positions.at_risk(); !names.empty() && !options_.accepted.contains(found::uncommitted.code))
    throw FatalError("group " + list_of(names) + " has no committed offset, and could skip records: repeat the switch");
  co_await commit_positions(context_.destination, positions, presence_.guard(state_));
}

Async<> Lead::check_quiet() {
  const auto transactions = co_await list_transactions(context_.source, true);
  is_quiet_ = unfinished_ids(transactions).empty();
}

Async<> Lead::write_tables() {
  auto describing = describe_writers(context_.source, promotion_.topics());
  auto listing = context_.source.refresh_metadata();
  auto securing = secure_positions();
  auto closing = shared_.handover.close();
  const auto transactions = co_await list_all_transactions(context_.source, mover_->ids());
  if (const auto ids = unfinished_ids(transactions); !ids.empty())
    throw FatalError("transactional id " + list_of(ids) + " does not connect through the proxy");
  mapping::Handover handover{{state_.rank.term.value + 1}, scheduler_.timestamp()};
  handover.transactions = co_await move(transactions);
  co_await listing;
  if (const auto added = topics_left_behind(context_.config, context_.source.metadata(), promotion_.topics());
      !added.empty())
    throw FatalError("topic " + list_of(added) + " was created meanwhile: repeat the switch");
  handover.topics = co_await describing;
  co_await securing;
  co_await closing;

  const auto tables = mapping::next_tables(*journals_.translation(), handover);
  if (tables.rows() > mapping::Translation::rows_max)
    throw FatalError(fmt::format("the tables would have {} rows, and the limit is {}", tables.rows(),
                                 mapping::Translation::rows_max));
  // In the order in which instances hold them, so that one can restore a deleted journal.
  const auto content = serialize(mapping::Translation(handover.term, tables).tables());
  tables_ = describe_blob(handover.term, "tables-" + run_.id, content);
  co_await target_.store(*tables_, content);
}

}  // namespace proxy::switching
