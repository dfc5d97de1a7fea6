// `promote`, `failover` and `reverse`: plan, ask, execute.
#include <csignal>

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/commands/cutover_output.hpp"
#include "proxy/commands/mirror_common.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/service/mirror.hpp"

namespace proxy {
namespace {

using Outcome = CutoverOutput::Outcome;

volatile std::sig_atomic_t is_interrupted = 0;

// The first signal lets the command put the source back. The same one again ends the process.
void catch_signals() {
  struct sigaction action{};
  action.sa_handler = [](int) { is_interrupted = 1; };
  action.sa_flags = SA_RESTART;
  sigaction(SIGHUP, &action, nullptr);  // a closed terminal can send it twice
  action.sa_flags |= static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM}) sigaction(number, &action, nullptr);
}

cutover::RunningMirror start_mirror(const config::Cluster& destination, config::Mirror config, bool is_once) {
  const auto mirror = std::make_shared<Mirror>(std::move(config), destination, is_once);
  if (const auto started = mirror->start(); !started) throw FatalError(started.error().reason);
  return [mirror] { return mirror->status(); };
}

struct Session {
  Session(EventLoop& loop, cutover::Run& run, const CutoverCommand& command)
      : source(loop, command.mirror.source, "source"),
        destination(loop, command.destination, "destination"),
        context{run, command.mirror, source, destination, std::bind_front(start_mirror, command.destination)} {}

  kafka::WireClient source, destination;
  cutover::Context context;
};

Outcome carry_out(EventLoop& loop, cutover::Run& run, cutover::Operation& operation, const CutoverCommand& command,
                  CutoverOutput& output) {
  const auto& report = run.report;
  const auto unless_diverged = [&](Outcome outcome) {
    return report.has_diverged() && !command.recopies ? Outcome::diverged : outcome;
  };
  loop.run(operation.plan());
  output.print_plan(command);
  if (!report.problems.empty()) return Outcome::refused;
  if (report.plan.empty()) return unless_diverged(Outcome::unchanged);
  if (command.is_dry_run) return unless_diverged(Outcome::planned);
  if (!command.is_confirmed && !output.ask()) return Outcome::declined;
  catch_signals();
  run.restart_timeout();
  loop.run(operation.execute());
  return unless_diverged(Outcome::done);
}

int run_command(const std::string& name, CutoverCommand& command,
                const std::function<std::unique_ptr<cutover::Operation>(cutover::Context&)>& make) {
  log::configure(command.log_level, command.format == Format::json);
  signal(SIGPIPE, SIG_IGN);
  if (!prepare(command)) return exit_usage;
  EventLoop loop;
  cutover::Run run(loop, command.timeout, [] { return is_interrupted != 0; });
  CutoverOutput output(name, command.format, run.report);
  std::list<Session> sessions;                    // sockets may use a client for as long as the loop runs
  std::unique_ptr<cutover::Operation> operation;  // outlives the output, because stopping its mirror takes a moment
  try {
    sessions.emplace_back(loop, run, command);
    if (name == "reverse" && command.mirror.is_from_file &&
        loop.run(cutover::is_destination_promoted(sessions.back().context))) {
      std::swap(command.mirror.source, command.destination);
      command.mirror.group.clear();
      sessions.emplace_back(loop, run, command);
    }
    operation = make(sessions.back().context);
    const auto outcome = carry_out(loop, run, *operation, command, output);
    return output.finish(
        outcome, outcome == Outcome::declined ? "not confirmed, so nothing was changed. --yes skips the question" : "");
  } catch (const std::runtime_error& error) {
    return output.finish(Outcome::failed, error.what());
  }
}

}  // namespace

int promote(CutoverCommand command) {
  using Part = CutoverCommand::Part;
  return run_command("promote", command, [&](cutover::Context& context) {
    if (command.part == Part::cancel) return cutover::make_cancellation(context);
    return cutover::make_promotion(context,
                                   {command.part != Part::commit, command.part != Part::prepare, command.fences});
  });
}

int failover(CutoverCommand command) {
  return run_command("failover", command,
                     [&](cutover::Context& context) { return cutover::make_failover(context, command.is_forced); });
}

int reverse(CutoverCommand command) {
  return run_command("reverse", command, [&](cutover::Context& context) {
    return cutover::make_reversal(context, {command.recopies, command.diverged_file});
  });
}

}  // namespace proxy
