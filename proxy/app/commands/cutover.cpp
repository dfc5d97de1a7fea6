// `promote`, `failover` and `reverse`: plan, ask, execute.
#include <fmt/format.h>

#include <csignal>

#include "proxy/app/commands/cutover_run.hpp"
#include "proxy/app/commands/direction.hpp"
#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/jobs/mirror/assessment/kinds.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {
namespace {

using Outcome = CutoverOutput::Outcome;

struct CutoverClients {
  CutoverClients(EventLoop& loop, cutover::Run& run, const CutoverCommand& command)
      : source(loop, command.mirror.source, "source"),
        destination(loop, command.destination, "destination"),
        context{run,
                command.mirror,
                source,
                destination,
                std::bind_front(start_mirror, command.destination),
                [this, &loop](const config::HostPort& server) -> kafka::Client& {
                  auto& cluster = recorded_clusters.emplace_back();
                  cluster.bootstrap_servers = {server};
                  return recorded_sources.emplace_back(loop, cluster, "source");
                }} {}

  kafka::WireClient source, destination;
  std::list<config::Cluster> recorded_clusters;
  std::list<kafka::WireClient> recorded_sources;
  cutover::Context context;
};

// A failover can only go to the cluster that responds. Otherwise nobody means to move topics both ways at once.
void follow_direction(CutoverCommand& command, bool is_failover, cutover::Report& report) {
  const auto directions = find_directions(command);
  if (directions.back.empty() || (is_failover && !directions.has_source && !directions.forward.empty())) return;
  if (is_failover && !directions.has_source)
    return report.refuse(
        assessment::kinds::original, directions.back,
        fmt::format("`reverse` has made {} the standby, and it does not respond",
                    to_string(command.mirror.source.bootstrap_servers.front())),
        fmt::format("Leave the applications at {}, which lacks their latest records only if they have moved back since",
                    to_string(command.destination.bootstrap_servers.front())));
  if (directions.forward.empty() || (is_failover && !directions.has_destination)) return aim_back(command, directions);
  report.refuse(assessment::kinds::original, {},
                fmt::format("the topics go in both directions: {} to {}, and {} to {}", list_of(directions.forward),
                            to_string(command.destination.bootstrap_servers.front()), list_of(directions.back),
                            to_string(command.mirror.source.bootstrap_servers.front())),
                "Name the topics of one direction");
}

int run_command(const std::string& name, CutoverCommand& command,
                const std::function<std::unique_ptr<cutover::Operation>(cutover::Context&)>& make) {
  log::configure(command.log_level, command.format == Format::json);
  signal(SIGPIPE, SIG_IGN);
  const log::Tag tag(command.mirror.kind(), command.mirror.name);
  if (!prepare(command)) return exit_usage;
  EventLoop loop;
  cutover::Run run(loop, command.timeout, is_interrupted);
  CutoverOutput output(name, command.format, run.report);
  std::list<CutoverClients> sessions;             // sockets may use a client for as long as the loop runs
  std::unique_ptr<cutover::Operation> operation;  // outlives the output, because stopping its mirror takes a moment
  try {
    if (name != "reverse") follow_direction(command, name == "failover", run.report);
    if (run.report.is_refused()) return output.finish(Outcome::refused);
    sessions.emplace_back(loop, run, command);
    if (name == "reverse" && command.mirror.is_from_file() &&
        loop.run(cutover::is_destination_promoted(sessions.back().context))) {
      turn_around(command);
      sessions.emplace_back(loop, run, command);
    }
    operation = make(sessions.back().context);
    const auto outcome = carry_out(loop, run, *operation, command, output);
    return output.finish(outcome);
  } catch (const std::runtime_error& error) {
    return output.finish(Outcome::failed, error.what());
  }
}

}  // namespace

int promote(CutoverCommand command) {
  using Part = CutoverCommand::Part;
  return run_command("promote", command, [&](cutover::Context& context) {
    // A rehearsal runs beside the applications, so their groups only get a warning.
    if (command.is_dry_run) context.config.accepted.insert(assessment::kinds::group_active.code);
    if (command.part == Part::cancel) return cutover::make_cancellation(context);
    return cutover::make_promotion(context,
                                   {command.part != Part::commit, command.part != Part::prepare, command.fences});
  });
}

int failover(CutoverCommand command) {
  return run_command("failover", command, cutover::make_failover);
}

int release(CutoverCommand command) {
  return run_command("release", command, cutover::make_release);
}

int discard_release(CutoverCommand command) {
  return run_command("release", command, cutover::make_discard);
}

int reverse(CutoverCommand command) {
  return run_command("reverse", command, [&](cutover::Context& context) {
    return cutover::make_reversal(context, {command.recopies, command.diverged_file});
  });
}

}  // namespace proxy
