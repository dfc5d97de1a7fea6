#include "proxy/jobs/switching/command/lead.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/switching/handover/obsolete.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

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
      promotion_(promotion),
      is_undecided_(
          presence.guard([this](const State& state) { return state.attempt.id == run_.id && state.is_undecided(); })) {}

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
    co_await step("settle", "waiting for the groups to settle", &Lead::settle);
    if (co_await hold_producers()) break;
    // A loop that commits after a number of records needs more of them. It stops at its next commit, and the others
    // run.
    co_await enter(Phase::prepare);
    co_await step("feed", "waiting for the open transactions to end", &Lead::feed);
  }
  co_await step("tables", "copying the last records and offsets, and writing the tables", &Lead::level_copies);
  next_ = in_phase(state_, Phase::commit);
  next_.attempt.tables = tables_;
  next_.attempt.members = members_;
  next_.attempt.groups.value().awaited = awaited_groups(shared_.handover.groups());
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
  next_.attempt.members = members_;
  if (phase == Phase::settle)
    next_.attempt.groups = GroupPlan{revoking_groups(shared_.handover.groups()), options_.settle};
  const auto description = fmt::format("waiting for the instances to {}", to_string(phase));
  co_await run_.step(std::string(to_string(phase)), description, [this] { return advance_and_confirm(); });
}

Async<> Lead::advance_and_confirm() {
  co_await advance();
  co_await await_instances(source_, state_);
  cutover::Report judged;  // an instance may have started meanwhile
  judge_instances(only_instances(source_.members(running_silence)), context_.config, judged);
  require_accepted(judged.findings, options_.accepted);
}

Async<> Lead::prepare() {
  state_ = next_ = co_await command_.load();
  co_await step("prepare", "recording the switch in both journals", &Lead::announce);
  run_.require([this] { check(); });
  co_await promotion_.take_over();
  co_await step("replicas", "waiting for all instances to report", &Lead::check_clients);
  mover_.emplace(target_.site().client, state_.transaction_version >= 2, [this] { return may_write(); });
  co_await step("rehearse", "preparing the transactional ids at the destination", &Lead::rehearse);
  co_await step("expire", "removing the offsets that the source no longer has", &Lead::remove_obsolete_offsets);
  co_await promotion_.prepare();
  co_await step("groups", "preparing the groups at the destination", &Lead::prepare_groups);
}

// An instance cancels a switch unless its command has a heartbeat in the journal. Instances write idle states too, so
// the first proposal may lose.
Async<> Lead::announce() {
  co_await source_.announce(command_.member());
  if (const auto current = *journals_.state(); current.attempt.id != run_.id) {
    if (current.phase != Phase::idle || current.active != source_.cluster_id() ||
        current.attempt.id != state_.attempt.id)
      throw FatalError("another switch has begun since the plan");
    next_ = begun(current, {run_.id, source_.cluster_id(), target_.cluster_id(), scheduler_.timestamp()});
    for (const auto& one : shared_.unmoved) next_.attempt.unmoved.insert(checksum_of(one));
    next_.obsolete.insert_range(shared_.deleted);
    if (!co_await journals_.advance(next_)) throw RetriableError("the journal has changed meanwhile");
  }
  check();
  state_ = next_;
  co_await journals_.copy_to(target_);
  if (target_.state() != state_) throw RetriableError("the destination's journal is behind");
}

Async<> Lead::remove_obsolete_offsets() {
  const auto offsets = co_await find_obsolete_offsets(source_.site(), context_.destination);
  co_await remove_offsets(context_.destination, offsets, [this] { return may_write(); });
}

// No client notices this phase, so it can wait for a rebalance to end. The ids come last, because they expire.
Async<> Lead::prepare_groups() {
  const auto deadline = scheduler_.now() + 60s;
  auto learning = learn_subscriptions(deadline);
  co_await shared_.handover.add_placeholders(deadline);
  co_await learning;
  co_await shared_.handover.await_heard();
  const auto altered = co_await promotion_.altered_topics();
  if (!altered.empty())
    throw FatalError("topic " + list_of(altered) + " was altered or deleted meanwhile: repeat the switch");
  co_await shared_.handover.reserve_ids();
  co_await store_groups();
}

Async<> Lead::learn_subscriptions(Scheduler::Time deadline) {
  for (;; co_await scheduler_.sleep(100ms)) {
    const auto groups = co_await list_application_groups(context_.source);
    const auto unknown = co_await shared_.positions.learn(groups);
    if (unaccepted(options_.accepted, found::subscription_unknown, unknown).empty()) co_return;
    if (scheduler_.now() < deadline) continue;
    cutover::Report judged;
    judged.refuse(found::subscription_unknown, unknown,
                  "its coordinator does not tell its topics, so its offsets cannot be checked",
                  "Wait for its rebalance to end");
    require_accepted(judged.findings, options_.accepted);
  }
}

Async<> Lead::store_groups() {
  const auto content = serialize(shared_.handover.prepared_groups());
  const auto blob = describe_blob({state_.rank.term.value + 1}, "members-" + run_.id, content);
  co_await target_.store(blob, content);
  members_ = blob;
}

Async<> Lead::rehearse() {
  const auto content = serialize(promotion_.targets());
  fence_ = describe_blob({state_.rank.term.value + 1}, "fence-" + run_.id, content);
  co_await source_.store(*fence_, content);
  co_await move(co_await list_transactions(context_.source));
}

// An instance that has not confirmed `prepare` may still have the long lease, from either journal.
Async<> Lead::check_clients() {
  co_await await_instances(source_, state_);
  co_await await_instances(target_, state_);
  Handover::Settings settings{options_.settle, options_.timeout, [this] { return may_write(); }};
  co_await shared_.handover.begin(std::move(settings));
  const auto clients = co_await look_at_clients(source_);
  shared_.handover.note_poll_timeouts(clients.seen);
  const ServiceQuestion question{&source_.site(), target_.site(), state_.transaction_version, command_.principals};
  const auto service = co_await survey_service(question, clients);
  cutover::Report judged;
  judge_clients(clients, context_.config, target_.cluster_id(), options_, judged);
  judge_service(service, Severity::problem, judged);
  require_accepted(judged.findings, options_.accepted);
  written_ = clients.bypassed_topics();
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
  auto holding = shared_.handover.await_settled(settled_at_, mover_->ids());
  const auto groups = co_await list_application_groups(context_.source);
  co_await shared_.positions.look(groups, promotion_.topics());
  // This notes the producer ids shortly before the drain, in case an epoch overflows there.
  co_await move(co_await list_transactions(context_.source));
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
      if (const mapping::ProducerId id{one.producer.producer_id}; !std::ranges::contains(paused_, id))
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

Async<> Lead::check_quiet() {
  const auto transactions = co_await list_transactions(context_.source, true);
  is_quiet_ = unfinished_ids(transactions).empty();
}

// No topic is fenced unless it has to be, because each change of a setting would lengthen the pause. Instead the
// mirrors stop, and then the source must still end where the copies do.
Async<> Lead::level_copies() {
  if (next_ != state_) co_await advance();
  co_await set_copying(false);
  co_await fence_written_topics();
  auto finding = find_positions();
  co_await promotion_.measure();
  auto writing = write_tables();
  co_await promotion_.await_copies();
  auto stopping = set_copying(true);
  co_await promotion_.sync_rest();
  const auto positions = co_await finding;
  auto committing = commit_positions(context_.destination, positions, [this] { return may_write(); });
  co_await stopping;
  auto comparing = promotion_.compare();
  co_await committing;
  co_await writing;
  const auto written = co_await comparing;
  written_.insert_range(written);
  if (!written.empty()) throw RetriableError("topic " + list_of(written) + " is still being written to");
}

Async<> Lead::set_copying(bool is_stopped) {
  if (state_.attempt.stops_copying == is_stopped) co_return;
  next_ = successor(state_);
  next_.attempt.stops_copying = is_stopped;
  co_await advance();
  if (is_stopped) co_await await_instances(source_, state_);
}

Async<> Lead::fence_written_topics() {
  if (written_.empty()) co_return;
  if (state_.attempt.fenced_topics != written_) {
    next_ = successor(state_);
    next_.attempt.may_be_fenced = true;
    next_.attempt.fenced_topics = written_;
    co_await advance();
  }
  co_await promotion_.fence(written_);
}

// The groups can commit no more, so this sees what they will resume from.
Async<GroupPositions> Lead::find_positions() {
  const auto groups = co_await list_application_groups(context_.source);
  auto positions = co_await shared_.positions.look(groups, promotion_.topics());
  if (const auto names = unaccepted(options_.accepted, found::uncommitted, positions.at_risk()); !names.empty())
    throw FatalError("group " + list_of(names) + " has no committed offset, and could skip records: repeat the switch");
  co_return positions;
}

Async<> Lead::write_tables() {
  auto describing = describe_writers(context_.source, promotion_.topics());
  auto listing = context_.source.refresh_metadata();
  auto closing = close_groups();
  const auto transactions = co_await list_all_transactions(context_.source, mover_->ids());
  if (const auto ids = unfinished_ids(transactions); !ids.empty())
    throw FatalError("transactional id " + list_of(ids) + " does not connect through the proxy");
  mapping::Handover handover{{state_.rank.term.value + 1}, scheduler_.timestamp()};
  handover.is_term_recent = state_.is_recent;
  handover.transactions = co_await move(transactions);
  co_await listing;
  if (const auto added = topics_left_behind(context_.config, context_.source.metadata(), promotion_.topics());
      !added.empty())
    throw FatalError("topic " + list_of(added) + " was created meanwhile: repeat the switch");
  handover.topics = co_await describing;

  const auto tables = mapping::next_tables(*journals_.translation(), handover);
  if (tables.rows() > mapping::Translation::rows_max)
    throw FatalError(fmt::format("the tables would have {} rows, and the limit is {}", tables.rows(),
                                 mapping::Translation::rows_max));
  // In the order in which instances hold them, so that one can restore a deleted journal.
  const auto content = serialize(mapping::Translation(handover.term, tables).tables());
  tables_ = describe_blob(handover.term, "tables-" + run_.id, content);
  co_await target_.store(*tables_, content);
  co_await closing;
}

Async<> Lead::close_groups() {
  co_await shared_.handover.close();
  co_await store_groups();
}

}  // namespace proxy::switching
