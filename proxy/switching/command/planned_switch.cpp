// `switch`: a promotion during which the instances hold the clients back. This file has its plan; see Lead and Ending.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/copy/model/errors.hpp"
#include "proxy/switching/command/commands.hpp"
#include "proxy/switching/command/ending.hpp"
#include "proxy/switching/journal/confirmation.hpp"

namespace proxy::switching {
namespace {

class PlannedSwitch final : public cutover::Operation {
 public:
  PlannedSwitch(Command& command, Journal& source, Journal& target, SwitchOptions options,
                cutover::StartMirror start_mirror)
      : context_{command,
                 source,
                 target,
                 std::move(options),
                 {command.run, source.site().mirror, source.site().client, target.site().client,
                  std::move(start_mirror)}},
        run_(command.run),
        report_(run_.report),
        source_(source),
        target_(target),
        options_(context_.options) {}

  Async<> plan() override {
    state_ = co_await context_.command.load();
    if (!target_.is_read()) throw FatalError(target_.address() + " does not respond");
    if (const auto finding = context_.command.journals.finding_for(target_)) {
      report_.findings.add(*finding);
      co_return;
    }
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
      report_.refuse(found::term_limit, {}, "these clients have been through the most switches possible, 255",
                     "Move them off the proxy, run `mirrorpid switch end`, and enter again");
    else
      co_await assess();
    report_.findings = with_overrides(report_.findings, options_.accepted);
  }

  Async<> execute() override {
    auto& journals = context_.command.journals;
    presence_.emplace(journals, [this] { return context_.command.member(); });
    lead_.emplace(context_, *presence_, *promotion_);
    std::string failure;
    try {
      co_await lead_->run();
    } catch (const std::runtime_error& error) {
      failure = error.what();
    }
    report_.topics.clear();
    report_.active_groups.clear();
    report_.advice.clear();
    Ending ending(context_, *presence_, *lead_, [this] { promotion_.reset(); });
    const bool is_concluded =
        co_await finishes_within(journals.scheduler(), conclusion_patience, ending.conclude(failure));
    co_await presence_->leave();
    ending.report_outcome(failure, is_concluded);
    if (failure.empty()) co_return;
    // The promotion was finished without its source, which leaves out topics that have no leader.
    const auto unchecked = co_await failure_of(target_, lease, report_unfinished(target_, report_));
    if (!unchecked.empty()) report_.refuse(found::unanswered, {}, "the topics cannot be checked: " + unchecked);
  }

 private:
  // The command waits this long for the switch to end, and then leaves the rest to the instances.
  static constexpr std::chrono::seconds conclusion_patience{40};

  Async<> assess() {
    promotion_ = cutover::make_staged_promotion(context_.cutover, [this] { return lead_ && lead_->may_write(); });
    try {
      co_await promotion_->plan();
      run_.restart_timeout();
      auto judging = run_.step("preflight", "checking the clients and the instances", [this] { return judge(); });
      co_await judging;
    } catch (const cutover::StepTimeout& error) {
      note_unanswered(error);
    } catch (const kafka::Error& error) {
      note_unanswered(error);
    }
    report_.topics.clear();
    report_.active_groups.clear();
  }

  void note_unanswered(const std::runtime_error& error) {
    report_.plan.clear();
    report_.refuse(found::unanswered, {}, error.what(), "The preflight needs an answer from every broker");
  }

  Async<> judge() {
    const auto uses_scram = [](const Member& instance) {
      return std::ranges::any_of(instance.mechanisms, [](const std::string& one) { return one.starts_with("SCRAM-"); });
    };
    const auto& facts = promotion_->facts();
    cutover::Topics topics;
    for (const auto& topic : facts.topics)
      if (topic.source.exists()) topics.push_back(topic.topic);
    const auto clients = co_await context_.clients.look(topics);
    const bool has_scram = std::ranges::any_of(clients.instances, uses_scram);
    auto surveyed = co_await survey(context_.cutover, topics, context_.positions, has_scram);
    surveyed.proxied_producers = clients.seen.producers;
    surveyed.last_attempt = state_.attempt;
    surveyed.last_attempt_end = source_.state_written_at();
    context_.unmoved = used_at_target(surveyed);
    for (const auto& finding : options_.known.all()) report_.findings.add(finding);
    judge_clients(clients, context_.cutover.config, target_.cluster_id(), options_, report_);
    judge_clusters(state_, facts, surveyed, clients, options_, report_);

    std::set<std::string> names;
    for (const auto& instance : clients.instances) names.insert(instance.name);
    std::size_t members = 0;
    for (const auto& one : clients.groups) members += one.description.members.size();
    using cutover::count_of;
    report_.plan = {
        fmt::format("rebalance {}: wait at most {:g} s for the commits of {}, held by {}: {}",
                    count_of(clients.groups.size(), "group"), std::chrono::duration<double>(options_.settle).count(),
                    count_of(members, "member"), count_of(names.size(), "instance"), list_of(names)),
        fmt::format("hold the clients between two transactions, for at most {:g} s",
                    std::chrono::duration<double>(options_.timeout).count()),
        fmt::format("fence {} at the source, copy the last records, and move {} and {}",
                    count_of(promotion_->topics().size(), "topic"), count_of(facts.groups.groups.size(), "group"),
                    count_of(surveyed.source.transactions.size() - context_.unmoved.size(), "transactional id")),
        "send all clients to " + target_.address() + ". This cannot be cancelled"};
  }

  SwitchContext context_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journal &source_, &target_;
  const SwitchOptions& options_;
  State state_;
  std::optional<Presence> presence_;
  std::unique_ptr<cutover::StagedPromotion> promotion_;
  std::optional<Lead> lead_;
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch(Command& command, Journal& target, SwitchOptions options,
                                                cutover::StartMirror start_mirror) {
  return std::make_unique<PlannedSwitch>(command, *command.journals.other_than(target), target, std::move(options),
                                         std::move(start_mirror));
}

}  // namespace proxy::switching
