// `switch`: a promotion during which the instances hold the clients back. This file has its plan; see Lead and Ending.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/switching/command/commands.hpp"
#include "proxy/jobs/switching/command/ending.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"
#include "proxy/jobs/switching/handover/obsolete.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {
namespace {

class PlannedSwitch final : public cutover::Operation {
 public:
  PlannedSwitch(Command& command, Journal& source, Journal& target, SwitchOptions options)
      : context_{command,
                 source,
                 target,
                 std::move(options),
                 {command.run, source.site().mirror, source.site().client, target.site().client, nullptr}},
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
      if (source_.is_read() && state_.former == source_.cluster_id()) co_await report_left_behind();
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
    else if (const auto hidden = hidden_topics(state_); !hidden.empty())
      report_.refuse(found::obsolete, hidden, obsolete_message, obsolete_remedy);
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
    auto findings = report_.findings.all();  // the lead has waited for those groups
    std::erase_if(findings, [this](const Finding& one) {
      return one.is(found::subscription_unknown) && !is_accepted(options_.accepted, one);
    });
    report_.findings = Findings(std::move(findings));
    Ending ending(context_, *presence_, *lead_, promotion_);
    co_await ending.run(failure);
    co_await presence_->leave();
    co_await ending.report_outcome(failure);
  }

 private:
  // A script that repeats the command must not take the repetition for a success.
  Async<> report_left_behind() {
    const auto left_behind = co_await find_left_behind(context_.command.journals, state_);
    if (left_behind) report_.findings.add(*left_behind);
  }

  Async<> assess() {
    // No client waits for these steps, and on a busy machine they take many times as long.
    run_.extend_timeout(std::chrono::milliseconds(200) * std::ssize(source_.site().client.metadata().topics));
    run_.restart_timeout();
    promotion_.emplace(context_.cutover, [this] { return lead_ && lead_->may_write(); });
    try {
      co_await promotion_->plan();
      run_.restart_timeout();
      co_await run_.step("preflight", "checking the clients and the instances", [this] { return judge(); });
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
    const auto& command = context_.command;
    const auto clients = co_await look_at_clients(source_);
    const ServiceQuestion question{&source_.site(), target_.site(), state_.transaction_version, command.principals};
    auto serving = survey_service(question, clients);
    const bool has_scram = std::ranges::any_of(clients.instances, uses_scram);
    auto surveyed = co_await survey(context_.cutover, facts, options_, context_.positions, has_scram);
    const auto service = co_await serving;
    surveyed.proxied_producers = clients.seen.connected_producers;
    surveyed.tested_users.insert_range(std::views::keys(command.principals.logins));
    surveyed.last_attempt = state_.attempt;
    if (const auto& blob = state_.attempt.standby_transactions)
      surveyed.standby_transactions = parse_checksums(command.journals.find(*blob).value_or(""));
    context_.unmoved = used_at_target(surveyed);
    context_.deleted = deleted_topics(facts, surveyed);
    for (const auto& finding : options_.known.all()) report_.findings.add(finding);
    judge_clients(clients, context_.cutover.config, target_.cluster_id(), options_, report_);
    judge_service(service, Severity::problem, report_);
    judge_clusters(facts, surveyed, clients, report_);

    std::set<std::string> names;
    for (const auto& instance : clients.instances) names.insert(instance.name);
    std::size_t members = 0;
    for (const auto& one : clients.groups) members += one.description.members.size();
    report_.plan = {
        fmt::format("prepare {} with {} at the destination, served by {}: {}", count_of(clients.groups.size(), "group"),
                    count_of(members, "member"), count_of(names.size(), "instance"), list_of(names)),
        fmt::format("hold the clients between two transactions, for at most {:g} s",
                    std::chrono::duration<double>(options_.timeout).count()),
        fmt::format("copy the last records of {}, and move {} and {}", count_of(promotion_->topics().size(), "topic"),
                    count_of(facts.groups.groups.size(), "group"),
                    count_of(surveyed.source.transactions.size() - context_.unmoved.size(), "transactional id")),
        "send all clients to " + target_.address() + ", and fence the source. This cannot be cancelled"};
  }

  SwitchContext context_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journal &source_, &target_;
  const SwitchOptions& options_;
  State state_;
  std::optional<Presence> presence_;
  std::optional<cutover::StagedPromotion> promotion_;
  std::optional<Lead> lead_;
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch(Command& command, Journal& target, SwitchOptions options) {
  return std::make_unique<PlannedSwitch>(command, *command.journals.other_than(target), target, std::move(options));
}

}  // namespace proxy::switching
