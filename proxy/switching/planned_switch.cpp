// `switch`: a promotion during which the replicas hold the clients back. This file has its plan; see Lead and Ending.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/mirror/model/errors.hpp"
#include "proxy/switching/commands.hpp"
#include "proxy/switching/confirmation.hpp"
#include "proxy/switching/ending.hpp"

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
  }

 private:
  // The command waits this long for the switch to end, and then leaves the rest to the replicas.
  static constexpr std::chrono::seconds conclusion_patience{40};

  Async<> assess() {
    auto watching = watch_members(source_);
    promotion_ = cutover::make_staged_promotion(context_.cutover, [this] { return lead_ && lead_->may_write(); });
    co_await promotion_->plan();
    replicas_ = only_replicas(co_await watching);
    report_.topics.clear();
    report_.active_groups.clear();
    run_.restart_timeout();
    auto judging = run_.step("preflight", "checking the clients and the replicas", [this] { return judge(); });
    co_await judging;
  }

  Async<> judge() {
    const auto uses_scram = [](const Member& replica) {
      return std::ranges::any_of(replica.mechanisms, [](const std::string& one) { return one.starts_with("SCRAM-"); });
    };
    const auto& facts = promotion_->facts();
    const auto surveyed = co_await survey(context_.cutover, facts, std::ranges::any_of(replicas_, uses_scram));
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

  SwitchContext context_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journal &source_, &target_;
  const SwitchOptions& options_;
  State state_;
  std::vector<Member> replicas_;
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
