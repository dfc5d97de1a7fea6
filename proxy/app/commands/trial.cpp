#include "proxy/app/commands/trial.hpp"

#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <csignal>

#include "proxy/app/commands/interruption.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {

namespace {

using RunTrial = std::function<Async<trial::Verdict>(kafka::Client&)>;

trial::Verdict run_at(const config::Cluster& destination, const RunTrial& run, preflight::Report& report) {
  trial::Verdict verdict;
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));  // Ctrl-C also ends the reader of a pipe
  catch_signals();
  const Finally release(release_signals);
  try {
    EventLoop loop;
    kafka::WireClient client(loop, destination, "destination");
    report.names_admin_file = report.names_admin_file || client.cluster().advises_admin_file();
    verdict = loop.run(run(client));
    report_failures(verdict, report);
  } catch (const trial::MissingPermissions& error) {
    report.add(preflight::found::missing_acl, Severity::problem, {},
               std::string("the trial cannot begin: ") + error.what());
  } catch (const BlockedError& error) {
    report.add(trial::found::cannot_begin, Severity::problem, {},
               std::string("the trial cannot begin: ") + error.what());
  } catch (const std::runtime_error& error) {
    report.add(trial::found::cannot_begin, Severity::failure, {},
               std::string("the trial cannot begin: ") + error.what());
  }
  return verdict;
}

}  // namespace

trial::Verdict try_destination(const config::Mirror& mirror, const config::Cluster& destination,
                               preflight::Report& report) {
  return run_at(
      destination, [&](kafka::Client& client) { return trial::run_trial(mirror, client, is_interrupted); }, report);
}

trial::Verdict try_destination(const merge_trial::Needs& needs, const config::Cluster& destination,
                               preflight::Report& report) {
  return run_at(
      destination, [&](kafka::Client& client) { return merge_trial::run_trial(needs, client, is_interrupted); },
      report);
}

void print_verdict(const trial::Verdict& verdict, const config::Cluster& destination) {
  if (verdict.results.empty()) return;
  const auto title = fmt::format("trial at {}:", log::printable(to_string(destination.bootstrap_servers.front())));
  const auto works = [](const trial::StepResult& one) { return one.outcome == trial::Outcome::works; };
  if (std::ranges::all_of(verdict.results, works))
    return print(fmt::format("{} all {} steps work", title, verdict.results.size()));
  auto text = title + "\n";
  for (const auto& result : verdict.results) {
    const auto& step = result.step;
    const auto lead = fmt::format("  {:<11} {:<8} ", step.name, name_of(result.outcome));
    const std::string indent(lead.size() + 2, ' ');
    text += wrap_text(lead, step.tries);
    if (!result.detail.empty()) text += wrap_text(indent, result.detail);
    if (result.outcome == trial::Outcome::fails)
      text += wrap_text(indent, fmt::format("Rules out {}.", step.rules_out));
  }
  print(text);
}

boost::json::array verdict_json(const trial::Verdict& verdict) {
  boost::json::array rows;
  for (const auto& result : verdict.results) {
    const auto& step = result.step;
    rows.push_back({{"step", step.name},
                    {"result", name_of(result.outcome)},
                    {"detail", log::printable(result.detail)},
                    {"rules_out", result.outcome == trial::Outcome::fails ? step.rules_out : ""}});
  }
  return rows;
}

}  // namespace proxy
