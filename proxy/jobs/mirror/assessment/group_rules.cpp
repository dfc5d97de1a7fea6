// The findings about consumer groups.
#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"

namespace proxy::assessment {
namespace {

constexpr const char* no_offset =
    "the group has no offset for a partition at the destination, so auto.offset.reset decides where it begins there";

constexpr const char* rewind_all =
    "Before the applications start, move each group back to the input of its last output, or further.";

// The reports say which groups have no offset, if the source is lost or does not have their offsets either.
void assess_reported_groups(const Facts& facts, Collector& findings) {
  const auto* remedy = facts.uses_source() ? "See `mirrorpid status` of the mirror that writes to the source."
                                           : "After a failover, set its offsets before it starts.";
  for (const auto& topic : facts.topics) {
    const auto& record = topic.destination.record;
    if (!record || (facts.uses_source() && !record->is_chained)) continue;
    for (const auto& partition : topic.partitions)
      for (const auto& group : partition.report.missing_groups)
        findings.add(kinds::group_missing, group, no_offset, remedy);
  }
}

// Only the mirror knows why it has not synced an offset. Its report is renewed every minute, by a clock of its own.
bool waits_for_transaction(const Facts& facts, const GroupDifference& difference) {
  const auto* partition = find_partition(facts, difference.partition);
  return partition != nullptr && facts.instances > 0U && difference.destination >= 0 &&
         partition->report.held_groups.contains(log::printable(difference.group)) &&
         facts.timestamp - partition->report.timestamp < 3 * transaction_age_max.count();
}

void assess_differences(const Facts& facts, Collector& findings) {
  constexpr auto held_or_skipped =
      "Offsets wait until every topic of the mirror is copied, and so for its open transactions to end. Check all of "
      "those topics. The mirror also skips groups that it does not select, or that have members or commits of their "
      "own "
      "at the destination.";
  const auto remedy = facts.has_held_groups() ? held_or_skipped : facts.remedy(remedies::sync_groups);
  std::set<std::string> held;
  std::int64_t reread = 0;
  for (const auto& one : facts.groups.differences) {
    if (one.destination > one.source) {
      findings.add(kinds::group_ahead, one.group, "the group is ahead at the destination, and would skip records",
                   "Stop its consumers at the destination and delete the group there; a mirror then syncs it again.");
    } else if (facts.commits_past_end.contains({one.group, one.partition})) {
      findings.add(kinds::group_past_end, one.group,
                   "the group has committed past the end of the source's log, so its offset at the destination is the "
                   "end of the copy");
    } else if (waits_for_transaction(facts, one)) {
      held.insert(one.group);
      reread += std::min(one.source - one.destination, INT64_MAX - reread);
    } else {
      findings.add(one.destination < 0 ? kinds::group_missing : kinds::group_behind, one.group,
                   one.destination < 0 ? no_offset : "the group's latest offsets are not at the destination", remedy);
    }
  }
  for (const auto& group : held)
    findings.add(kinds::transaction_hold, group,
                 fmt::format("the latest commits wait for an open transaction to end, so after a failover {} offsets "
                             "would be read again",
                             reread));
}

void assess_journal(const Facts& facts, Collector& findings) {
  const auto& journal = facts.journal;
  for (const auto& [group, offsets] : journal.ahead)
    findings.add(
        kinds::group_ahead, group,
        "the group has committed at the destination, beyond its offsets at the source, so it would skip records",
        "Stop its consumers there. Before it starts again, run " + reset_command(facts, group, offsets));
  for (const auto& [group, offsets] : journal.missing)
    findings.add(kinds::group_missing, group, no_offset,
                 "Before it starts, run " + reset_command(facts, group, offsets));
  if (!journal.failure.empty())
    findings.add(kinds::may_skip, "", "the groups' offsets at the destination cannot be checked: " + journal.failure,
                 "Remove the cause. If the topics have failed over, check each group's offsets before it starts.");
}

void assess_selected_groups(const Facts& facts, Collector& findings) {
  for (const auto& objection : facts.missed_groups) findings.add(kinds::groups_hidden, objection);
  for (const auto& topic : facts.topics) {
    const auto& name = topic.topic.name;
    if (const auto& record = topic.destination.record; is_copy_for(facts.request.purpose, record)) {
      if (record->mirror.has_hidden_groups && facts.missed_groups.empty() &&
          facts.request.purpose != Purpose::preflight)
        for (const auto& pattern : record->mirror.groups)
          findings.add(kinds::groups_hidden, pattern,
                       "the mirror may not have found all groups that it is meant to sync",
                       facts.uses_source() ? "Its log has the remedy. If that has been followed, let it run."
                                           : "Check each group's offsets before it starts.");
      if (record->mirror.groups.empty() && !record->mirror.skips_groups && !topic.options.groups.empty())
        findings.add(
            kinds::groups_unsynced, name,
            "its mirror has not synced any group offsets, so consumers would begin where auto.offset.reset says",
            facts.uses_source() ? "Run the mirror of this release." : "Set each group's offsets before it starts.");
    }
    if (!topic.source.exists() || !is_copyable(standing_of(facts, topic))) continue;
    if (topic.options.groups.empty())
      findings.add(kinds::no_groups, name, "no group offsets are synced or compared, because `groups` is empty");
    else if (facts.groups.groups.empty())
      findings.add(kinds::no_groups, name, "no selected group has offsets for the copied topics");
  }
}

// The instances of a switch hand the members over.
void assess_members(const Facts& facts, Collector& findings) {
  if (facts.request.config.is_of_switch()) return;
  for (const auto& topic : facts.topics) {
    const auto active = facts.active_groups.by_topic.find(topic.topic.name);
    if (active == facts.active_groups.by_topic.end()) continue;
    for (const auto& group : active->second)
      if (matches(topic.options.groups, group))
        findings.add(kinds::group_active, group,
                     "the group has members at the source, and what they process after the promotion is processed "
                     "again at the destination",
                     "Stop them, and wait until the group is empty.", "To promote all the same");
  }
}

// Whether a failover would skip input, or repeat some.
void assess_holds(const Facts& facts, Collector& findings) {
  std::int64_t reread = 0;
  std::set<std::string> unheld, copies;
  bool has_reports = false;
  for (const auto& topic : facts.topics) {
    const auto& record = topic.destination.record;
    for (const auto& partition : topic.partitions) has_reports = has_reports || partition.report.timestamp > 0;
    if (!is_copy_for(facts.request.purpose, record)) continue;
    for (const auto& partition : topic.partitions) reread += std::min(partition.report.reread, INT64_MAX - reread);
    if (topic.has_divergence()) continue;
    if (!facts.uses_source() || standing_of(facts, topic) == Standing::copy) copies.insert(topic.topic.name);
    if (!record->mirror.groups.empty() && !record->mirror.holds_offsets) unheld.insert(topic.topic.name);
  }
  const bool has_gaps = std::ranges::any_of(facts.list, [](const auto& one) { return one.second.is_lacking(); });
  const bool lacks_reports = !copies.empty() && !has_reports && !has_gaps;  // the gaps are stored beside the reports
  if (!unheld.empty())
    for (const auto& name : unheld)
      findings.add(kinds::may_skip, name,
                   "the mirror does not hold offsets back, so after a failover a group can skip input whose output was "
                   "not copied",
                   facts.uses_source() ? "Run the mirror without `hold_offsets: off`." : rewind_all,
                   facts.uses_source() ? "If no group writes to these topics" : "");
  else if (lacks_reports && !facts.uses_source())
    for (const auto& name : copies)
      findings.add(kinds::may_skip, name,
                   "__mirrorpid_progress has no report, so it is unknown whether group offsets have overtaken records",
                   rewind_all);
  else if (lacks_reports)
    findings.add(kinds::outdated_list, "", "__mirrorpid_progress has no report, without which a failover fails",
                 facts.remedy(remedies::update_list));
  else if (!facts.uses_source() && facts.holds_offsets() && !has_gaps)
    findings.add(
        kinds::reread, "",
        reread == 0 ? "groups resume at the offsets that were last synced, and read a few seconds of input again"
                    : fmt::format("groups read at least {} offsets again, because their later commits were waiting for "
                                  "records that have not arrived",
                                  reread));
}

}  // namespace

std::string reset_command(const Facts& facts, const std::string& group, const OffsetsByGroup::mapped_type& offsets) {
  std::string lines;
  for (const auto& [partition, offset] : offsets)
    lines += fmt::format(" {},{},{}", partition.topic, partition.partition, offset);
  return fmt::format(
      "`printf '%s\\n'{} > rewind.csv && {} --group={} --reset-offsets --from-file rewind.csv --execute`", lines,
      facts.destination.groups_tool, shell_word(group));
}

void assess_groups(const Facts& facts, Collector& findings) {
  assess_reported_groups(facts, findings);
  assess_journal(facts, findings);
  const auto has_groups = [](const TopicFacts& topic) { return !topic.options.groups.empty(); };
  if (std::ranges::any_of(facts.topics, has_groups) && !unavailable_partitions(facts, facts.offsets_topic).empty())
    findings.add(kinds::unavailable, offsets_topic_name,
                 "a partition has no leader or too few replicas in sync at the destination, so groups cannot commit",
                 "Start its brokers.");
  assess_selected_groups(facts, findings);
  assess_members(facts, findings);
  assess_differences(facts, findings);
  assess_holds(facts, findings);
  // A switch has a refusal of its own for share groups.
  const bool is_refused = facts.request.purpose == Purpose::promote && !facts.request.config.is_of_switch();
  for (const auto& group : facts.groups.unchecked)
    findings.add(is_refused ? kinds::groups_unsyncable : kinds::groups_unchecked, group,
                 "a cluster has no API for the offsets of share groups", facts.remedy(remedies::avoid_share_group));
}

}  // namespace proxy::assessment
