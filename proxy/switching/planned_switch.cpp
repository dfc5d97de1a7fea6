// `switch`: a promotion during which the replicas hold the clients back.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/mirror/model/errors.hpp"
#include "proxy/switching/commands.hpp"
#include "proxy/switching/conclusion.hpp"
#include "proxy/switching/formats.hpp"
#include "proxy/switching/transaction_mover.hpp"

namespace proxy::switching {
namespace {

using namespace std::chrono_literals;

std::vector<Member> only_replicas(std::vector<Member> members) {
  std::erase_if(members, [](const Member& one) { return !one.is_replica; });
  return members;
}

class PlannedSwitch final : public cutover::Operation {
 public:
  PlannedSwitch(Command& command, Journal& target, SwitchOptions options, cutover::StartMirror start_mirror)
      : command_(command),
        run_(command.run),
        report_(run_.report),
        journals_(command.journals),
        scheduler_(journals_.scheduler()),
        source_(*journals_.other_than(target)),
        target_(target),
        options_(std::move(options)),
        context_{run_, source_.site().mirror, source_.site().client, target.site().client, std::move(start_mirror)} {}

  Async<> plan() override {
    state_ = co_await command_.load();
    if (!target_.is_read()) throw FatalError(target_.address() + " does not respond");
    if (state_.active == target_.cluster_id()) {
      report_.advice = "The clients already use " + target_.address() + ".";
      co_return;
    }
    if (!source_.is_read()) throw FatalError(source_.address() + " does not respond. If it is lost, use --failover");
    if (state_.phase != Phase::idle)
      report_.refuse(found::under_way, {}, fmt::format("a switch is in phase {}", to_string(state_.phase)),
                     "Wait for it to end; `mirrorpid switch status` shows it");
    else if (state_.former == target_.cluster_id())
      report_.refuse(found::no_standby, {target_.address()}, "is not a standby yet",
                     "run `mirrorpid reverse` with this file");
    else if (state_.rank.term.value == mapping::Term::max)
      report_.refuse(found::term_limit, {}, "these clients have been through the most switches possible, 255");
    else
      co_await assess();
  }

  Async<> execute() override {
    presence_.emplace(journals_, [this] { return command_.member(); });
    std::string failure;
    try {
      co_await lead();
    } catch (const std::runtime_error& error) {
      failure = error.what();
    }
    is_leading_ = false;
    report_.topics.clear();
    report_.active_groups.clear();
    report_.advice.clear();
    const bool is_concluded = co_await finishes_within(scheduler_, conclusion_patience, conclude(failure));
    co_await presence_->leave();
    report_outcome(failure, is_concluded);
  }

 private:
  // Replicas take over after that.
  static constexpr std::chrono::seconds conclusion_patience{40};

  Async<> step(const char* name, const char* description, Async<> (PlannedSwitch::*attempt)()) {
    run_.restart_timeout();
    return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
  }

  // ---- The plan

  Async<> assess() {
    auto watching = watch_members(source_);
    promotion_ =
        cutover::make_staged_promotion(context_, [this] { return is_leading_ && presence_->is_current(state_); });
    co_await promotion_->plan();
    replicas_ = only_replicas(co_await watching);
    report_.topics.clear();
    report_.active_groups.clear();
    co_await step("preflight", "checking the clients and the replicas", &PlannedSwitch::judge);
  }

  Async<> judge() {
    const auto uses_scram = [](const Member& replica) {
      return std::ranges::any_of(replica.mechanisms, [](const std::string& one) { return one.starts_with("SCRAM-"); });
    };
    const auto& facts = promotion_->facts();
    const auto surveyed = co_await survey(context_, facts, std::ranges::any_of(replicas_, uses_scram));
    for (const auto& finding : options_.known.all()) report_.findings.add(finding);
    judge_replicas(replicas_, target_.cluster_id(), options_, report_);
    judge_clusters(state_, facts, surveyed, replicas_, options_, report_);

    std::set<std::string> names;
    for (const auto& replica : replicas_) names.insert(replica.name);
    using cutover::count_of;
    report_.plan = {
        fmt::format("let {} send empty Fetch responses for {:g} s, so that consumers commit: {}",
                    count_of(names.size(), "replica"), std::chrono::duration<double>(options_.settle).count(),
                    list_of(names)),
        fmt::format("hold the clients between two transactions, for at most {:g} s",
                    std::chrono::duration<double>(options_.timeout).count()),
        fmt::format("fence {} at the source, copy the last records, and move {} and {}",
                    count_of(promotion_->topics().size(), "topic"), count_of(facts.groups.groups.size(), "group"),
                    count_of(surveyed.source.transactions.size(), "transactional id")),
        "send all clients to " + target_.address() + ". This cannot be cancelled"};
  }

  // ---- Up to the decision

  Async<> lead() {
    is_leading_ = true;
    co_await prepare();
    co_await enter(Phase::settle);
    settled_at_ = scheduler_.now() + options_.settle;
    co_await step("settle", "waiting for the consumers to commit", &PlannedSwitch::settle);

    held_since_ = scheduler_.now();
    while (!is_quiet_) {
      co_await enter(Phase::drain);
      co_await step("drain", "waiting for the open transactions to end", &PlannedSwitch::drain);
      co_await enter(Phase::hold);
      co_await step("hold", "checking that no transaction has begun", &PlannedSwitch::check_quiet);
    }
    co_await promotion_->close();
    co_await step("tables", "moving the transactions and writing the tables", &PlannedSwitch::write_tables);
    next_ = in_phase(state_, Phase::commit);
    next_.attempt.tables = tables_;
    co_await step("commit", "recording the decision", &PlannedSwitch::advance);

    is_leading_ = false;
    co_await promotion_->commit();
  }

  // Ends the current step if the switch cannot go on.
  void check() {
    if (!is_leading_) return;
    const auto& state = *journals_.state();
    if (state.rank > state_.rank && state != next_)
      throw FatalError(state.attempt.id == run_.id ? state.attempt.cancelled
                                                   : "another command has changed the journal");
    if (const auto damage = journals_.damage(); !damage.empty()) throw FatalError(damage);
    if (held_since_ && scheduler_.now() > *held_since_ + options_.timeout)
      throw FatalError("--timeout has passed while " + run_.activity());
  }

  Async<> advance() {
    if (*journals_.state() != next_) co_await journals_.advance(next_);
    check();
    state_ = next_;
  }

  Async<> enter(Phase phase) {
    next_ = in_phase(state_, phase);
    next_.attempt.fence = fence_;
    const auto description = fmt::format("waiting for the replicas to {}", to_string(phase));
    auto entering = run_.step(std::string(to_string(phase)), description, [this] { return advance_and_confirm(); });
    co_await entering;
  }

  Async<> advance_and_confirm() {
    co_await advance();
    co_await await_replicas(source_);
  }

  // One that has been silent for a lease forwards nothing, and reads this state before it forwards again.
  Async<> await_replicas(Journal& journal) {
    for (const auto deadline = scheduler_.now() + 1s;; co_await scheduler_.sleep(5ms)) {
      std::set<std::string> missing;
      for (const auto& replica : only_replicas(journal.members(lease)))
        if (replica.confirmed < state_.rank) missing.insert(replica.name);
      if (missing.empty()) co_return;
      if (scheduler_.now() > deadline) throw RetriableError("no confirmation from " + list_of(missing));
    }
  }

  Async<> prepare() {
    state_ = co_await command_.load();
    if (state_.phase != Phase::idle || state_.active != source_.cluster_id())
      throw FatalError("another switch has begun since the plan");
    next_ = begun(state_, {run_.id, source_.cluster_id(), target_.cluster_id(), scheduler_.timestamp()});
    run_.require([this] { check(); });
    co_await step("prepare", "recording the switch in both journals", &PlannedSwitch::announce);
    leases_end_ = scheduler_.now() + lease;

    co_await promotion_->take_over();
    mover_.emplace(target_.site().client, state_.transaction_version >= 2,
                   [this] { return is_leading_ && presence_->is_current(state_); });
    co_await step("rehearse", "preparing the transactional ids at the destination", &PlannedSwitch::rehearse);
    co_await promotion_->synchronise();
    co_await step("replicas", "waiting for all replicas to report", &PlannedSwitch::count_replicas);
  }

  // A replica cancels a switch unless its command has a heartbeat in the journal.
  Async<> announce() {
    co_await source_.announce(command_.member());
    co_await advance();
    co_await journals_.copy_to(target_);
    if (target_.state() != state_) throw RetriableError("the destination's journal is behind");
  }

  Async<> rehearse() {
    const auto content = serialize(promotion_->targets());
    fence_ = describe_blob({state_.rank.term.value + 1}, "fence-" + run_.id, content);
    co_await source_.store(*fence_, content);
    const auto transactions = co_await list_transactions();
    co_await mover_->move(transactions);
  }

  // By now, every lease from before the switch has ended.
  Async<> count_replicas() {
    co_await scheduler_.sleep_until(leases_end_);
    co_await source_.read();
    co_await await_replicas(source_);
    cutover::Report judged;
    judge_replicas(only_replicas(source_.members(lease)), target_.cluster_id(), options_, judged);
    if (judged.is_refused()) throw FatalError(judged.findings.all().front().text());
  }

  Async<> settle() {
    groups_ = co_await find_application_groups(context_.source);
    std::vector<kafka::Group> groups;
    groups.reserve(groups_.size());
    for (const auto& one : groups_) groups.push_back(one.group);
    const auto uncommitted = co_await find_uncommitted(context_.source, groups, promotion_->topics());
    co_await commit_empty_partitions(context_.destination, uncommitted, presence_->guard(state_));
    // This notes the producer ids shortly before the drain, in case an epoch overflows there.
    co_await scheduler_.sleep_until(settled_at_ - 500ms);
    const auto transactions = co_await list_transactions();
    co_await mover_->move(transactions);
    co_await scheduler_.sleep_until(settled_at_);
  }

  Async<std::vector<kafka::Transaction>> list_transactions(bool is_unfinished = false) {
    const kafka::TransactionFilter filter{is_unfinished};
    return context_.source.transactions(filter);
  }

  // Empty if the log of the transactions does not exist. Throws unless each broker agrees that it leads its part.
  Async<std::vector<kafka::Leader>> confirm_coordinators() {
    auto& source = context_.source;
    const std::string log = "__transaction_state";
    try {
      const auto topic = co_await source.topic(log, kafka::Freshness::refreshed);
      std::vector<Async<std::int64_t>> pending;
      for (TopicPartition partition{log, 0}; partition.partition < topic.partitions(); ++partition.partition)
        pending.push_back(source.offset(partition, kafka::OffsetSpec::log_start));
      co_await gather(std::move(pending));
      co_return topic.leaders;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) throw;
    }
    co_return std::vector<kafka::Leader>();
  }

  // A broker that has not learnt of its election lists nothing, and reports no error. The coordinator of a single id
  // does.
  Async<std::vector<kafka::Transaction>> list_all_transactions() {
    const auto coordinators = co_await confirm_coordinators();
    auto transactions = co_await list_transactions();
    auto missing = mover_->ids();
    for (const auto& one : transactions) missing.erase(one.id);
    std::vector<Async<kafka::Transaction>> pending;
    pending.reserve(missing.size());
    for (const auto& id : missing) pending.push_back(context_.source.transaction(id));
    const auto described = co_await gather(std::move(pending));
    transactions.insert(transactions.end(), described.begin(), described.end());
    const auto afterwards = co_await confirm_coordinators();
    if (afterwards != coordinators) throw RetriableError("a transaction coordinator of the source has moved");
    co_return transactions;
  }

  static std::set<std::string> unfinished(const std::vector<kafka::Transaction>& transactions) {
    std::set<std::string> ids;
    for (const auto& one : transactions)
      if (!one.is_finished) ids.insert(one.id);
    return ids;
  }

  Async<> drain() {
    for (const auto deadline = scheduler_.now() + 1s;; co_await scheduler_.sleep(10ms)) {
      const auto transactions = co_await list_transactions(true);
      const auto ids = unfinished(transactions);
      if (ids.empty()) co_return;
      if (scheduler_.now() > deadline)
        throw RetriableError("transactional id " + list_of(ids) + " has an open transaction");
    }
  }

  Async<> check_quiet() {
    const auto transactions = co_await list_transactions(true);
    is_quiet_ = unfinished(transactions).empty();
  }

  Async<> write_tables() {
    auto describing = describe_writers(context_.source, promotion_->topics());
    auto listing = context_.source.refresh_metadata();
    const auto transactions = co_await list_all_transactions();
    if (const auto ids = unfinished(transactions); !ids.empty())
      throw FatalError("transactional id " + list_of(ids) + " does not connect through the proxy");
    mapping::Handover handover{{state_.rank.term.value + 1}, scheduler_.timestamp()};
    handover.transactions = co_await mover_->move(transactions);
    co_await listing;
    if (const auto added = topics_left_behind(context_.config, context_.source.metadata(), promotion_->topics());
        !added.empty())
      throw FatalError("topic " + list_of(added) + " was created meanwhile: repeat the switch");
    handover.topics = co_await describing;

    const auto tables = mapping::next_tables(*journals_.translation(), handover);
    if (tables.rows() > mapping::Translation::rows_max)
      throw FatalError(fmt::format("the tables would have {} rows, and the limit is {}", tables.rows(),
                                   mapping::Translation::rows_max));
    // In the order in which replicas hold them, so that one can restore a deleted journal.
    const auto content = serialize(mapping::Translation(handover.term, tables).tables());
    tables_ = describe_blob(handover.term, "tables-" + run_.id, content);
    co_await target_.store(*tables_, content);
  }

  // ---- After it

  bool is_mine(const State& state) const { return state.attempt.id == run_.id; }

  // An empty `failure` means that the topics are promoted.
  Async<> conclude(std::string failure) {
    if (!failure.empty()) log::warn("the switch cannot go on: " + failure);
    Conclusion conclusion(journals_, *presence_);
    for (std::string last_error;;) {
      state_ = *journals_.state();
      if (state_.phase != Phase::commit) promotion_.reset();  // which ends its claim
      if (!is_mine(state_) || state_.phase == Phase::idle) co_return;
      try {
        if (state_.phase == Phase::commit && failure.empty())
          co_await journals_.advance(opened(state_));
        else if (state_.phase == Phase::open)
          co_await reopen();
        else
          co_await conclusion.step(state_, failure);
        continue;
      } catch (const std::runtime_error& error) {
        if (std::exchange(last_error, error.what()) != error.what()) log::info("waiting: " + last_error);
      }
      co_await scheduler_.sleep(100ms);
    }
  }

  // A member that fetched before it has rejoined could not commit, and its records would be read again.
  Async<> reopen() {
    log::info("waiting for the groups to rejoin", {{"step", "open"}});
    const auto deadline = scheduler_.now() + rejoin_max;
    const auto failure = co_await failure_of(scheduler_, lease, await_replicas(target_));
    if (!failure.empty()) report_.warn(found::replica_late, {}, "a replica has not followed yet: " + failure);
    report_.writes_blocked_ms = (scheduler_.now() - held_since_.value_or(scheduler_.now())) / 1ms;
    auto rejoining =
        cutover::for_each(groups_, [&](const ActiveGroup& group) { return await_members(group, deadline); });
    co_await rejoining;
    co_await journals_.advance(concluded(state_));
  }

  Async<> await_members(const ActiveGroup& before, Scheduler::Time deadline) {
    while (scheduler_.now() < deadline) {
      const auto members = co_await context_.destination.all_members(before.group);
      if (members.size() >= before.members.size()) co_return;
      co_await scheduler_.sleep_until(scheduler_.next_tick(100ms));
    }
    report_.warn(found::not_rejoined, {before.group.id}, "have rejoined yet");
  }

  void report_outcome(const std::string& failure, bool is_concluded) {
    const auto& state = *journals_.state();
    const auto* rest = is_concluded ? "" : " The replicas finish the rest: see `mirrorpid switch status`.";
    if (!is_mine(state)) throw FatalError(failure.empty() ? "another command has changed the journal" : failure);
    if (state.active == target_.cluster_id()) {
      if (!failure.empty()) report_.warn(found::step_failed, {}, failure);
      report_.advice = fmt::format("The clients now use {}. `mirrorpid reverse` makes {} the standby.{}",
                                   target_.address(), source_.address(), rest);
      return;
    }
    report_.writes_blocked_ms.reset();
    if (state.attempt.cancelled.empty()) {
      report_.advice = rest + 1;
      throw FatalError((state.phase == Phase::commit ? "the switch is committed, but not finished: "
                                                     : "the switch is not decided: ") +
                       failure);
    }
    report_.advice = fmt::format("The clients stay at {}.{}", source_.address(), rest);
    throw FatalError("the switch was cancelled: " + state.attempt.cancelled);
  }

  Command& command_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journals& journals_;
  Scheduler& scheduler_;
  Journal &source_, &target_;
  SwitchOptions options_;
  cutover::Context context_;
  std::optional<Presence> presence_;
  std::unique_ptr<cutover::StagedPromotion> promotion_;
  std::optional<TransactionMover> mover_;

  State state_, next_;  // the last that has won, and the one that is being proposed
  bool is_leading_ = false, is_quiet_ = false;
  std::vector<Member> replicas_;
  std::vector<ActiveGroup> groups_;
  std::optional<Blob> fence_, tables_;
  Scheduler::Time leases_end_, settled_at_;
  std::optional<Scheduler::Time> held_since_;
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch(Command& command, Journal& target, SwitchOptions options,
                                                cutover::StartMirror start_mirror) {
  return std::make_unique<PlannedSwitch>(command, target, std::move(options), std::move(start_mirror));
}

}  // namespace proxy::switching
