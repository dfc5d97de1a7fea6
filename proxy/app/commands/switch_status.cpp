// `switch status`
#include <fmt/format.h>

#include <boost/json.hpp>
#include <cstdio>
#include <map>

#include "proxy/app/commands/switch.hpp"
#include "proxy/app/commands/switch_sites.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/switching/command/overview.hpp"

namespace proxy {
namespace {

void print_switch_text(const switching::Overview& view) {
  const auto& state = view.state;
  const auto line = [](const char* name, const std::string& text) {
    print(fmt::format("{:<9}{}", name, log::printable(text)));
  };
  line("active", fmt::format("{} (cluster {})", view.active, state.active));
  const std::map<std::string, std::string> details{
      {"former", " was active before: `mirrorpid reverse` makes it the standby"},
      {"standby", ": `mirrorpid status` shows its copies"},
      {"foreign", ", not part of this deployment"},
      {"unreachable", ", unreachable"},
      {"none", "none"}};
  line("standby", view.standby + details.at(view.standby_state));
  line("term", std::to_string(state.rank.term.value));
  line("phase", std::string(to_string(state.phase)) + (view.activity.empty() ? "" : ": " + view.activity));
  if (!state.attempt.cancelled.empty()) line("last", "the switch was cancelled: " + state.attempt.cancelled);
  for (const auto& instance : view.instances)
    line("instance", instance.name + (instance.is_retired ? ", with its file from before a reload" : "") +
                         (instance.confirmed < state.rank ? ", has not confirmed this phase" : ""));
  for (const auto& problem : view.problems.all()) line("problem", coded_text(problem));
  for (const auto& note : view.notes) line("note", coded_text(note));
  ExplainHint hint;
  hint.note(view.problems.all());
  hint.note(view.notes);
  std::fputs(hint.line().c_str(), stdout);
}

void print_switch_json(const switching::Overview& view) {
  const auto& state = view.state;
  boost::json::array instances;
  for (const auto& instance : view.instances)
    instances.push_back({{"name", instance.name},
                         {"confirmed", instance.confirmed >= state.rank},
                         {"problems", boost::json::value_from(instance.problems)}});
  auto findings = view.problems.all();
  findings.append_range(view.notes);
  print(boost::json::serialize(boost::json::object{{"active", view.active},
                                                   {"active_cluster", state.active},
                                                   {"standby", view.standby},
                                                   {"standby_state", view.standby_state},
                                                   {"term", state.rank.term.value},
                                                   {"phase", to_string(state.phase)},
                                                   {"activity", view.activity},
                                                   {"cancelled", state.attempt.cancelled},
                                                   {"replicas", std::move(instances)},
                                                   {"findings", findings_json(findings)}}));
}

}  // namespace

int switch_status(const MirrorCommand& command) {
  EventLoop loop;
  cutover::Run run(loop, {}, is_interrupted);
  try {
    SwitchSites sites(loop, run, *command.switch_file);
    const auto view = loop.run(look_at_switch(sites.command));
    if (command.format == Format::json)
      print_switch_json(view);
    else
      print_switch_text(view);
    return view.problems.all().empty() ? exit_done : exit_findings;
  } catch (const std::runtime_error& error) {
    complain(error.what());
    return exit_failed;
  }
}

}  // namespace proxy
