// The findings that come from the standby's topic list.
#include <fmt/ranges.h>

#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/base/time_text.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"

namespace proxy::assessment {
namespace {

using Listed = ListEntry::State;

constexpr std::chrono::milliseconds clock_margin = std::chrono::hours(1);  // between instances
constexpr const char* rewind_groups =
    "After a failover, move the groups that write to it back to the input of its last records, or further.";

ListedTopic listing_of(const Facts& facts, const TopicFacts& topic) {
  const auto found = facts.list.find(topic.topic.name);
  return found == facts.list.end() ? ListedTopic() : found->second;
}

// A source that responds shows all but an overtaken topic by itself, if the command selects the topic.
void assess_listed(const Facts& facts, const std::string& name, const ListedTopic& topic, Collector& findings) {
  const bool is_measured = facts.uses_source() && selects(facts.request.config, name);
  if (is_measured && facts.request.purpose == Purpose::promote) return;  // it copies all of the topic
  const bool is_promoted = topic.state == Listed::promoted || topic.state == Listed::outgrown;
  // The list still notes a divergence after the copy is deleted, and then the mirror only has to copy the topic.
  const bool is_diverged = topic.gap == Gap::overtaken && std::ranges::any_of(facts.topics, [&](const TopicFacts& one) {
                             return one.topic.name == name && one.has_divergence();
                           });
  const auto remedy = !facts.uses_source() ? rewind_groups
                      : is_promoted        ? facts.remedy(remedies::discard_trial)
                      : is_diverged
                          ? "Resolve its divergence. Exclude it from the mirror only if it has no output of a group."
                          : "Let the mirror copy it; in a chain, see `status` of the earlier mirrors "
                            "too. Exclude it from the mirror only if it has no output of a group.";
  if (topic.gap == Gap::overtaken && !(facts.uses_source() && topic.state == Listed::outgrown))
    findings.add(kinds::overtaken, name,
                 "group offsets have overtaken its records, so at the destination a group can skip input whose "
                 "output is missing there",
                 remedy);
  if (is_measured) return;
  if (topic.has_diverged && topic.gap != Gap::overtaken)
    findings.add(kinds::overtaken, name, "it has diverged, so group offsets may have overtaken its records", remedy);
  if (topic.gap == Gap::uncopied)
    findings.add(kinds::uncopied, name,
                 "the mirror could not copy it, so the source has records that are missing here");
  if (topic.state == Listed::hidden)
    findings.add(kinds::uncopied, name,
                 "the mirror has lost the permission to read it, so its later records are missing");
  if (topic.state == Listed::outgrown) findings.add(kinds::outgrown, name, outgrown_reason, remedy);
  if (!topic.gap && (topic.state == Listed::starting || topic.state == Listed::refused))
    findings.add(topic.state == Listed::starting ? kinds::not_begun : kinds::not_started, name,
                 "the mirror selects it, but was not copying it");
}

// Release 0.6 writes reports, and does not renew the list.
bool is_abandoned(const ListedTopic& listed, const TopicFacts& topic) {
  return std::ranges::any_of(topic.partitions, [&](const PartitionFacts& one) {
    return one.report.timestamp - clock_margin.count() > listed.timestamp;
  });
}

// A mirror that was removed as a whole deselects nothing, but its entries age beside those of the others.
void assess_deselected(const Facts& facts, const TopicFacts& topic, std::int64_t newest_entry, Collector& findings) {
  const auto listed = listing_of(facts, topic);
  const bool is_left = !facts.uses_source() && listed.state == Listed::mirrored && !is_abandoned(listed, topic) &&
                       listed.timestamp < newest_entry - clock_margin.count();
  if ((!listed.is_deselected() && !is_left) || !is_a_copy(topic.destination.record)) return;
  if (facts.request.purpose == Purpose::promote) return;  // it copies all of the topic
  auto selected_at = listed.timestamp;
  for (const auto& partition : topic.partitions) selected_at = std::max(selected_at, partition.report.timestamp);
  findings.add(kinds::deselected, topic.topic.name,
               "no running mirror selects it any more, so its copy lacks the records and commits since " +
                   past_time_text(selected_at, facts.timestamp),
               facts.uses_source()
                   ? "Select it again, or release or delete its copy."
                   : "Move the groups that write to it back to the input of its last records. If applications do not "
                     "need it, leave it out of this command.",
               facts.uses_source() ? "" : "To use it as it is");
}

// A group that writes to such a topic skips input, whichever topics the command selects.
void assess_left_behind(const Facts& facts, Collector& findings) {
  for (const auto& name : facts.deselected)
    if (!selects(facts.request.config, name))
      findings.add(kinds::deselected, name,
                   "it has left its mirror's selection, so group offsets no longer wait for its records",
                   facts.uses_source() ? "Select it again. If no group writes to it, add it to the mirror's `exclude`, "
                                         "or release or delete its copy."
                                       : "Move the groups that write to it back to the input of its last records.",
                   facts.uses_source() ? "" : "If there are none");
}

// kafka-topics.sh takes a regular expression.
std::string deletion_command(const ClusterFacts& cluster, const std::set<std::string>& topics,
                             const std::string& prefix = {}) {
  std::vector<std::string> patterns;
  patterns.reserve(topics.size());
  for (const auto& name : topics) patterns.push_back(config::escape_dots(prefix + name));
  return fmt::format("Only if nobody needs its records, delete it with `{} --delete --topic={}`", cluster.topics_tool,
                     shell_word(fmt::format("{}", fmt::join(patterns, "|"))));
}

void assess_leftovers(const Facts& facts, Collector& findings) {
  const auto add = [&](const std::set<std::string>& topics, const char* message, const std::string& remedy) {
    for (const auto& name : topics) findings.add(kinds::leftover, name, message, remedy);
  };
  const auto copies = leftover_copies(facts);
  add(copies, "it was deleted at the source, so its copy is not promoted",
      "To use the copy, repeat the failover for that topic alone. " +
          deletion_command(facts.destination, copies, facts.request.config.topic_prefix));
  if (facts.request.purpose != Purpose::reverse || facts.request.config.is_of_switch()) return;
  add(facts.deleted_since_promotion, "it was deleted after its promotion, but the old source still has it",
      deletion_command(facts.destination, facts.deleted_since_promotion));
  std::set<std::string> unpromoted;
  for (const auto& topic : facts.topics)
    if (const auto& record = topic.source.record; record && record->is_copied() && !topic.destination.exists() &&
                                                  !topic.destination.permissions.is_hidden &&
                                                  record->source_cluster_id == facts.destination.id)
      unpromoted.insert(topic.topic.name);
  add(unpromoted, "it was deleted at the old source, and is not copied back",
      deletion_command(facts.source, unpromoted));
}

void assess_rewinds(const Facts& facts, Collector& findings) {
  for (const auto& [group, offsets] : facts.rewinds)
    findings.add(kinds::rewind, group, "the group skips input if it writes to a topic that lacks records",
                 "In that case, run this before it starts, unless you have done so after an earlier command: " +
                     reset_command(facts, group, offsets));
}

bool is_outdated(const Facts& facts, const TopicFacts& topic, const std::set<std::string>& listing_mirrors) {
  const auto listed = listing_of(facts, topic);
  const auto standing = standing_of(facts, topic);
  if (!listed.state) return standing == Standing::copy && listing_mirrors.contains(listed.mirror);
  return listed.is_lacking() ||
         (standing == Standing::copy && (listed.state == Listed::deleted || is_abandoned(listed, topic)));
}

}  // namespace

void assess_list(const Facts& facts, Collector& findings) {
  std::int64_t newest_entry = 0;
  for (const auto& [name, topic] : facts.list) {
    assess_listed(facts, name, topic, findings);
    newest_entry = std::max(newest_entry, topic.timestamp);
  }
  assess_leftovers(facts, findings);
  assess_left_behind(facts, findings);
  assess_rewinds(facts, findings);
  for (const auto& topic : facts.topics) {
    assess_deselected(facts, topic, newest_entry, findings);
    if (const auto listed = listing_of(facts, topic);
        !facts.uses_source() && is_a_copy(topic.destination.record) && (!listed.state || is_abandoned(listed, topic)))
      findings.add(kinds::unlisted, topic.topic.name,
                   "the standby's topic list lacks it or is out of date, so it is not checked whether the source "
                   "has deleted it, or has written to a promoted topic of its mirror");
  }
}

void assess_list_age(const Facts& facts, Collector& findings) {
  if (!facts.uses_source() || findings.findings().has(Severity::problem)) return;
  // A mirror of release 0.6 lists none of its topics, which is no fault.
  std::set<std::string> listing_mirrors;
  for (const auto& topic : facts.topics)
    if (topic.destination.record && listing_of(facts, topic).state)
      listing_mirrors.insert(released_list_id(*topic.destination.record));
  for (const auto& topic : facts.topics)
    if (is_outdated(facts, topic, listing_mirrors))
      findings.add(kinds::outdated_list, topic.topic.name,
                   "the standby's topic list, which a failover goes by, is out of date for it",
                   facts.remedy(remedies::update_list));
}

bool may_settle(const Facts& facts, const Findings& findings) {
  if (facts.instances.value_or(0) == 0 && !(facts.request.is_served && facts.has_source())) return false;
  const bool syncs_acls = facts.read_accesses.are_listed() &&
                          std::ranges::any_of(facts.topics, [](const TopicFacts& topic) { return topic.options.acls; });
  const auto is_passing = [&](const Finding& problem) {
    const auto is = [&](const Kind& kind) { return problem.is(kind); };
    const auto is_failing = [&](const std::string& name) {
      return facts.list.contains(name) && (facts.list.at(name).gap || facts.list.at(name).state == Listed::refused);
    };
    // The mirror's report of a hold takes a few seconds.
    if (is(kinds::group_behind)) return findings.has(kinds::open_transaction);
    return is(kinds::outdated_list) || is(kinds::groups_unsynced) || is(kinds::unconfirmed_end) ||
           is(kinds::not_begun) || (is(kinds::open_copy) && syncs_acls) || is(kinds::retriable_error) ||
           ((is(kinds::missing) || is(kinds::unrecorded) || is(kinds::not_running) || is(kinds::incomplete) ||
             is(kinds::offsets_held)) &&
            std::ranges::none_of(problem.subjects, is_failing));
  };
  const auto problems = findings.with(Severity::problem);
  return !problems.empty() && std::ranges::all_of(problems, is_passing);
}

}  // namespace proxy::assessment
