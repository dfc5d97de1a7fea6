#include <fmt/format.h>
#include <unistd.h>

#include <atomic>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/copy_run.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/service/merge_memory.hpp"
#include "proxy/app/service/state_mapper.hpp"
#include "proxy/base/output.hpp"
#include "proxy/checks/finding_json.hpp"
#include "proxy/jobs/merge/instance/merge_job.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {
namespace {

// The topics with a problem come first, so that the limit does not hide them.
std::string topic_lines(const MirrorStatus& status, const std::string& into) {
  constexpr std::size_t lines_max = 10;
  std::map<std::string, std::string> notes;
  for (const auto& problem : status.topic_problems) notes[problem.topic] = fmt::format(" ({})", problem.state_name());
  auto topics = status.topics;
  std::ranges::stable_partition(topics, [&](const TopicStatus& topic) { return notes.contains(topic.name); });
  std::string text;
  for (const auto& topic : std::span(topics).first(std::min(topics.size(), lines_max))) {
    const auto merged = merged_name(into, topic.name);
    text += fmt::format("  {} -> {}{}\n", log::printable(topic.name), log::printable(merged), notes[topic.name]);
  }
  if (topics.size() > lines_max) text += fmt::format("  and {} more\n", topics.size() - lines_max);
  return text;
}

// Without the last newline. A warning does not keep a merge from its end, so only a problem's code is named.
std::string cause_text(const MirrorStatus& status) {
  const auto cause = status.topic_problems.empty() ? status.problem : status.topic_summary();
  auto text = !cause.empty()        ? "Cause: " + log::printable(cause)
              : status.has_failed() ? "The log says why."
                                    : "Repeat the command to continue.";
  ExplainHint hint;
  for (const auto& finding : status.findings)
    if (finding.severity != Severity::warning) hint.note(finding.type->code, finding.severity);
  text += "\n" + hint.line();
  text.pop_back();
  return text;
}

std::string summary(const CopyResult& result, const std::string& into, double seconds,
                    const std::string& verify_command) {
  const auto& status = result.status;
  const auto copied = fmt::format("This run copied {} in {}.\n{}", count_of(status.total.records, "record"),
                                  duration_text(seconds), topic_lines(status, into));
  if (result.exit_code != exit_done)
    return fmt::format("\nThe merge is not complete. {}{}", copied, cause_text(status));
  const auto is_skip = [](const Finding& finding) { return finding.is(merge_found::records_skipped); };
  const bool has_left_out = std::ranges::any_of(status.findings, is_skip) ||
                            status.outcome == MirrorOutcome::copied_committed || status.total.returning > 0;
  return fmt::format("\nMerged {}{} {}To keep merging, leave out --once. To check the result:\n  {}",
                     count_of(status.topics.size(), "topic"), has_left_out ? ", except what the log names." : ".",
                     copied, log::printable(verify_command));
}

boost::json::object summary_json(const CopyResult& result, const std::string& into, double seconds) {
  const auto& status = result.status;
  std::map<std::string, const TopicProblem*> problems;
  for (const auto& problem : status.topic_problems) problems[problem.topic] = &problem;
  boost::json::array topics;
  for (const auto& topic : status.topics) {
    const auto* problem = problems[topic.name];
    topics.push_back({{"topic", topic.name},
                      {"destination_topic", merged_name(into, topic.name)},
                      {"problem", problem != nullptr ? log::printable(problem->reason) : ""}});
  }
  return {{"ok", result.exit_code == exit_done},
          {"records", status.total.records},
          {"seconds", seconds},
          {"problem", log::printable(status.problem)},
          {"topics", std::move(topics)},
          {"findings", findings_json(status.findings)}};
}

}  // namespace

int merge(MergeCommand command, const std::string& verify_command) {
  const auto began_at = std::chrono::steady_clock::now();
  limit_merge_memory({&command.merge, 1});
  std::atomic<bool> has_lost_state = false;
  const auto make_job = [&] {
    // Through a listener nobody opens the store.
    auto store = std::make_shared<SharedStore>(
        config::Destination{command.destination, 0, 0, {}, {}},
        config::StateTopic{.idle_fetch_wait = config::StateTopic::merges_fetch_wait, .is_assumed = true},
        [&] { has_lost_state = true; });
    return std::make_unique<MergeJob>(command.merge, state_mapper(std::move(store), std::nullopt));
  };
  const auto result = run_copy(command, command.merge, make_job, [&] { return has_lost_state.load(); });
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - began_at;
  if (!command.is_once || result.exit_code == exit_usage) return result.exit_code;
  if (command.format == Format::json)
    print(boost::json::serialize(summary_json(result, command.merge.into, taken.count())));
  else if (isatty(STDOUT_FILENO) == 1)
    print(summary(result, command.merge.into, taken.count(), verify_command));
  return result.exit_code;
}

}  // namespace proxy
