#include "proxy/jobs/merge/following/findings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>

#include "proxy/base/log.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/checks/acceptance.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::following {
namespace {

std::string groups_text(const GroupNames& groups, const char* singular, const char* plural) {
  return groups.size() == 1 ? fmt::format("group {} {}", log::printable(*groups.begin()), singular)
                            : fmt::format("groups {} {}", log::printable(list_of(groups)), plural);
}

// It names as many groups as the message does. The next report has the others. Without --merge, the command would also
// replace the commits of another site's group with the same name.
std::string move_command(const config::Merge& merge, const GroupNames& groups, std::string_view options) {
  constexpr std::size_t groups_max = 10;
  std::vector<std::string> patterns;
  for (const auto& name : groups | std::views::take(groups_max)) patterns.push_back(exact_pattern(name));
  return log::printable(fmt::format("`mirrorpid groups move --config {} --merge {} --groups {} {}`",
                                    merge.place.file.empty() ? "FILE" : shell_word(merge.place.file),
                                    shell_word(merge.name), shell_word(fmt::to_string(fmt::join(patterns, ","))),
                                    options));
}

std::string move_remedy(const config::Merge& merge, const GroupNames& groups) {
  return move_command(merge, groups, "--accept members,has_offsets") +
         " lets a group follow again. It then skips other writers' earlier records, and its own commits at the "
         "destination are replaced";
}

std::string foreign_commit_remedy(const config::Merge& merge, const GroupNames& groups) {
  return fmt::format(
      "Leave that while the application uses the destination. If it has read there, first keep that progress with {}. "
      "Then {}",
      move_command(merge, groups, "--back"), move_remedy(merge, groups));
}

constexpr const char* foreign_commit_reason =
    "a commit there was made by an application or a tool, or for another source or an earlier topic";

}  // namespace

std::string reason_of(const Lag& lag) {
  switch (lag.cause) {
    case Cause::unreleased:
      if (lag.is_for_transaction) return "offsets follow when an open transaction at the source has ended";
      if (!lag.detail.empty()) return "offsets follow when the merge has caught up with " + lag.detail;
      return "no instance has committed the present offsets";
    case Cause::uncommitted:
      if (!lag.detail.empty()) return "the commits fail: " + lag.detail;
      return "a commit is missing, lies before the log start, or has not followed a rewind, so records can be skipped";
    case Cause::before_import: return "offsets follow once they have passed the imported position at the source";
    case Cause::shared_log:
      return "a commit stays before records that are not known to be this merge's copies, such as those of another "
             "source or writer, of a batch that is stored twice, or of an earlier release";
    case Cause::foreign_commit: return foreign_commit_reason;
    case Cause::unreadable:
    case Cause::none: break;
  }
  return lag.detail;
}

Finding behind_finding(const config::Merge& merge, const Lag& lag, const GroupNames& groups) {
  Finding finding{&merge_found::group_behind,
                  lag.is_for_transaction ? Severity::warning : Severity::problem,
                  {},
                  fmt::format("{} behind at the destination: {}", groups_text(groups, "is", "are"), reason_of(lag))};
  if (!lag.topic.empty()) finding.subjects.insert(lag.topic);
  if (lag.cause == Cause::shared_log)
    finding.remedy =
        "If the topic keeps getting records of other sources or writers, give this source a topic of its own. "
        "Otherwise, once it has read past the last such record at the source, " +
        move_remedy(merge, groups);
  if (lag.cause == Cause::foreign_commit) finding.remedy = foreign_commit_remedy(merge, groups);
  if (lag.cause == Cause::before_import)
    finding.remedy = "Let it read on. If no application uses the group, delete it at the source";
  if (lag.detail == members_refusal)
    finding.remedy =
        "A group cannot follow while it runs there. Leave it out of `groups`, as the pattern '(?!NAME$).*' does, or "
        "give the application at the destination another group";
  if (lag.cause <= Cause::uncommitted && lag.detail.empty() && !lag.is_for_transaction)
    finding.remedy = "Run the merge with this `groups`, and read its log";
  return finding;
}

Finding foreign_commit_finding(const config::Merge& merge, const std::string& topic, const GroupNames& groups) {
  return {&merge_found::group_not_followed,
          Severity::warning,
          {topic},
          fmt::format("{} not follow to the destination: {}", groups_text(groups, "does", "do"), foreign_commit_reason),
          foreign_commit_remedy(merge, groups)};
}

Finding other_topics_finding(const std::set<std::string>& topics, const GroupNames& groups) {
  return {&merge_found::group_not_followed,
          Severity::warning,
          {},
          fmt::format("{} {}, which this merge does not copy. An application that starts at the destination can skip "
                      "those records",
                      groups_text(groups, "also reads", "also read"), list_of(topics)),
          "Set those offsets yourself before it starts, unless another merge makes them follow"};
}

Finding no_groups_finding(const std::string& pattern) {
  return {&merge_found::no_groups,
          Severity::warning,
          {},
          fmt::format("no group that matches {} has offsets for a merged topic at the source", pattern),
          "Correct `groups`, or grant Describe on the groups there, because brokers list no others"};
}

}  // namespace proxy::following
