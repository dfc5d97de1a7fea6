// The operations of proxy/jobs/mirror/cutover/, run as proxy/app/commands/cutover.cpp runs them with --yes.
#include <fmt/format.h>

#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "tests/proxy/jobs/world/world.hpp"

namespace standby {
namespace {

namespace cutover = proxy::cutover;

constexpr std::array verb_names{"promote",
                                "promote --prepare",
                                "promote --commit",
                                "promote --cancel",
                                "promote --no-fence",
                                "failover",
                                "failover --accept source_responds",
                                "reverse",
                                "reverse --recopy",
                                "release",
                                "release --discard"};

std::unique_ptr<cutover::Operation> make_operation(Verb verb, cutover::Context& context) {
  switch (verb) {
    case Verb::cancel: return make_cancellation(context);
    case Verb::failover:
    case Verb::forced_failover: return make_failover(context);
    case Verb::release: return make_release(context);
    case Verb::discard: return make_discard(context);
    case Verb::reverse:
    case Verb::recopy: return make_reversal(context, {verb == Verb::recopy, ""});
    default:
      return make_promotion(context, {verb != Verb::commit, verb != Verb::prepare, verb != Verb::promote_unfenced});
  }
}

class Command final : public CommandProcess {
 public:
  Command(World& world, Verb verb, Route route)
      : world_(world),
        name_(fmt::format("#{} {} {}", ++world.processes, verb_names.at(static_cast<std::size_t>(verb)),
                          route.config.name)),
        route_(std::move(route)),
        run_(world.clock, std::chrono::seconds(90), [] { return false; }),
        clients_(world, route_, faults),
        context_{run_, route_.config, clients_.source, clients_.destination, std::bind_front(&Command::stand_in, this)},
        operation_(make_operation(verb, context_)),
        task_(run(verb)) {}

  Command(const Command&) = delete;
  Command& operator=(const Command&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): a test may end if it cannot log
  ~Command() override {
    if (!outcome_) world_.note(name_ + " is killed");
  }

  const std::optional<Outcome>& outcome() const override {
    if (task_.is_done() && !outcome_) task_.result();  // anything but a runtime_error would end the program
    return outcome_;
  }

 private:
  cutover::RunningMirror stand_in(config::Mirror config, bool is_once) {
    auto route = route_;
    route.config = std::move(config);
    const std::shared_ptr mirror = start_mirror(world_, route, is_once);
    *mirror->faults = *faults;
    return [mirror] { return mirror->status(); };
  }

  Async<> run(Verb verb) {
    world_.note(name_ + " starts");
    co_await world_.clock.yield();
    const auto& report = run_.report;
    Outcome outcome{3};
    try {
      co_await operation_->plan();
      run_.restart_timeout();
      if (!report.is_refused() && !report.plan.empty()) co_await operation_->execute();
      if (!report.is_refused() && (!report.has_diverged() || verb == Verb::recopy)) outcome.exit_code = 0;
    } catch (const std::runtime_error& error) {
      outcome = {1, {}, error.what()};
    }
    outcome.report = report;
    world_.note(fmt::format("{} exits with {}: {} {}", name_, outcome.exit_code,
                            fmt::join(texts_of(report.findings.with(proxy::Severity::problem)), "; "), outcome.error));
    outcome_ = std::move(outcome);
  }

  World& world_;
  std::string name_;
  Route route_;
  cutover::Run run_;
  Clients clients_;
  cutover::Context context_;
  std::unique_ptr<cutover::Operation> operation_;
  std::optional<Outcome> outcome_;
  mutable Async<> task_;
};

}  // namespace

std::unique_ptr<CommandProcess> start_command(World& world, Verb verb, Route route) {
  if (verb == Verb::forced_failover) route.config.accepted.insert("source_responds");
  return std::make_unique<Command>(world, verb, std::move(route));
}

}  // namespace standby
