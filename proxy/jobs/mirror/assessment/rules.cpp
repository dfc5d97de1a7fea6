// The findings about the clusters, the selection and access.
#include <fmt/format.h>

#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy::assessment {
namespace {

using kafka::Permission;

void assess_selection(const Facts& facts, Collector& findings) {
  const auto& config = facts.request.config;
  if (!facts.has_source()) {
    findings.add(kinds::source_unreachable, "", "the source is unreachable: " + facts.source_failure,
                 facts.remedy(remedies::check_source));
    findings.add(kinds::last_known, "",
                 "the lag is the last one that a mirror reported. Later records, topics without a copy, group offsets "
                 "and ACLs are not checked, and copies that follow the log start do not expire");
  }
  const bool goes_by_source = facts.uses_source();
  for (const auto& pattern : facts.selection.unmatched)
    findings.add(
        kinds::unmatched, pattern,
        goes_by_source ? "the source has no topic that matches" : "the destination has no mirrored topic that matches",
        facts.remedy(goes_by_source ? remedies::check_source_pattern : remedies::check_copy_pattern));
  for (const auto& objection : facts.hidden_topics) findings.add(kinds::hidden_topics, objection);
  for (const auto& topic : facts.topics)
    if (const auto& record = topic.destination.record; !goes_by_source && is_copy_for(facts.request.purpose, record))
      for (const auto& pattern : record->mirror.blind_patterns)
        findings.add(kinds::hidden_topics, pattern,
                     "the source may have hidden topics from the mirror, which have no copy",
                     "Check that the applications' topics exist at the destination.", "If they do");
  for (const auto& name : facts.selection.reserved)
    findings.add(kinds::reserved, name, "its name at the destination is reserved", facts.remedy(remedies::avoid_name));
  for (const auto& name : facts.selection.left_out)
    findings.add(kinds::left_out, name, left_out_reason, "Name it, or exclude it.");
  for (const auto& name : facts.of_others)
    findings.add(kinds::left_out, name, returning_reason(config), "Name it in `topics`, or exclude it.");
  for (const auto& name : facts.merged_since)
    findings.add(kinds::merged_since, name,
                 "a merge has begun to write to it, and a reversed mirror does not send such records on",
                 "Name it in `topics`, or exclude it.");

  std::set<std::string> unconfirmed;
  for (const auto& topic : facts.topics) {
    const auto& record = topic.destination.record;
    if (!record || !(record->is_copied() || record->is_released)) continue;
    if (record->source_cluster_id == facts.source.id && record->source_topic_id == topic.topic.id &&
        topic.source.exists() && (!is_fenced(topic.source.config) || record->unfenced))
      findings.add(kinds::source_responds, "", "the source responds", facts.remedy(remedies::move_without_loss));
    if (!record->is_copied()) continue;
    if (record->source_cluster_id != facts.source.id && !topic.source.exists())
      unconfirmed.insert(record->source_cluster_id);
    if (record->source_cluster_id == facts.source.id || is_recorded_by(config, *record)) return;
  }
  if (unconfirmed.size() > 1)
    findings.add(config.source.bootstrap_servers.empty() ? kinds::unconfirmed_source : kinds::several_sources, "",
                 fmt::format("the topics are copies of several clusters: {}", fmt::join(unconfirmed, ", ")),
                 "Name or exclude topics to choose those of one.");
  else if (!unconfirmed.empty() && !config.source.bootstrap_servers.empty())
    findings.add(
        kinds::unconfirmed_source, "",
        "the topics are copies of cluster " + *unconfirmed.begin() + ", which cannot be confirmed as the source");
}

// What a failover needs at the destination, apart from the copies' partitions.
void assess_destination(const Facts& facts, Collector& findings) {
  for (const auto& line : describe_missing_apis(facts.features)) findings.add(kinds::missing_api, "", line);
  const bool changes_acls = facts.held_access && facts.held_access->changes_acls;
  std::vector<std::pair<std::string, const char*>> lacking;  // resources and operations
  for (const auto& own : facts.own_topics) {
    if (own.name == ledger_topic_name && !changes_acls && facts.held_access) continue;
    if (!unavailable_partitions(facts, own.side).empty())
      findings.add(kinds::own_topic_unavailable, own.name,
                   "it has no leader or too few replicas in sync, so the destination refuses writes to it "
                   "(NOT_ENOUGH_REPLICAS)",
                   "Start its brokers, or lower its min.insync.replicas.");
    if (!own.side.permissions.lacks(Permission::write)) continue;
    if (own.name == records_topic_name && facts.request.purpose == Purpose::status)
      return findings.add(kinds::read_only, "",
                          "this principal may not fail over, so the permissions for that are not checked");
    lacking.emplace_back(own.name, "Write");
  }
  if (changes_acls && facts.cluster_permissions.lacks(Permission::alter)) lacking.emplace_back("the cluster", "Alter");
  if (!facts.ledger_refusal.empty()) lacking.emplace_back(ledger_topic_name, "Read");
  for (const auto& topic : facts.topics) {
    if (!topic.destination.record || !topic.destination.record->is_copied()) continue;
    if (topic.destination.permissions.lacks(Permission::read))
      lacking.emplace_back(topic.topic.destination_name, "Read");
    if (topic.destination.permissions.lacks(Permission::alter_configs))
      lacking.emplace_back(topic.topic.destination_name, "AlterConfigs");
  }
  for (const auto& [resource, operation] : lacking)
    findings.add(kinds::not_permitted, resource, fmt::format("a promotion needs {} at the destination", operation),
                 "Grant it.");
}

// With `acls`, a new copy gets its own before its first record.
void assess_exposure(const Facts& facts, const TopicFacts& topic, Collector& findings) {
  const auto& [name, copy] = std::pair(topic.topic.name, topic.topic.destination_name);
  const auto& accesses = facts.read_accesses;
  const bool is_reversed = facts.request.purpose == Purpose::reverse;
  const auto& record = topic.destination.record;
  const bool is_written =
      is_reversed ? is_live_after_move(topic.source.record) : is_copyable(standing_of(facts, topic));
  const bool was_accepted =
      record && record->is_copied() && record->mirror.accepts_open_copy && facts.request.purpose != Purpose::preflight;
  const bool gets_acls = (facts.request.config.acls || topic.options.acls) &&
                         (!record || facts.request.purpose == Purpose::preflight) &&
                         would_acls_protect(accesses, name, copy);
  if (!topic.source.exists() || !is_written || was_accepted || gets_acls) return;
  if (const auto objection = judge_readers(accesses, facts.request.config, name, copy))
    findings.add(kinds::open_copy, *objection);
}

// Clusters whose access is managed separately may differ on purpose, so that counts only if it is synced.
void assess_access(const Facts& facts, Collector& findings) {
  bool acls = false, quotas = false;
  for (const auto& topic : facts.topics) {
    assess_exposure(facts, topic, findings);
    acls = acls || topic.options.acls;
    quotas = quotas || topic.options.quotas;
    const auto& record = topic.destination.record;
    if (!record || !record->is_copied() || !facts.held_access) continue;
    const bool is_chained = topic.source.exists() ? is_a_copy(topic.source.record) : record->is_chained;
    if (is_chained && record->mirror.acls)
      findings.add(kinds::acls_never_synced, topic.topic.name,
                   "its source is itself a copy, where applications may not write, and a failover releases only those "
                   "ACLs",
                   "Mirror from the live cluster. After a failover, grant write access and delete DENYs for it.");
    const bool has_entry = facts.held_access->topics.contains(topic.topic.destination_name);
    if (has_entry && !record->mirror.acls && !topic.options.acls)
      findings.add(
          kinds::acls_skipped, topic.topic.name,
          "its mirror last ran without `acls`, so the ACLs that a promotion releases may have been revoked since",
          "Check them.");
    if (!has_entry && record->mirror.acls)
      findings.add(kinds::acls_never_synced, topic.topic.name,
                   "its ACLs have never been synced, so the destination may refuse applications",
                   facts.remedy(remedies::create_acls));
  }
  const auto& access = facts.access;
  if (!access.obstacle.empty()) findings.add(kinds::acls_blocked, "", "ACLs cannot be synced: " + access.obstacle);
  if (!access.acls.empty())
    findings.add(acls ? kinds::acls_differ : kinds::acls_unsynced, "",
                 "ACLs differ between the clusters, so the destination may refuse applications",
                 facts.remedy(acls ? remedies::sync_acls : remedies::enable_acls));
  const auto skipped = facts.uses_source() || !facts.held_access ? access.skipped : facts.held_access->skipped;
  for (const auto& line : skipped.withheld)
    findings.add(kinds::acls_withheld, "", line,
                 "Replace the range by single hosts at the source, or upgrade the destination.");
  for (const auto& line : skipped.meaningless) findings.add(kinds::acls_skipped, "", line);
  if (!access.quotas.empty())
    findings.add(quotas ? kinds::quotas_differ : kinds::quotas_unsynced, "",
                 "client quotas differ between the clusters",
                 facts.remedy(quotas ? remedies::sync_quotas : remedies::enable_quotas));
  if (!access.scram_users.empty())
    findings.add(kinds::scram_users, "", "SCRAM users are missing at the destination",
                 "`mirrorpid status` lists them. Create them with kafka-configs.sh: passwords cannot be copied.");
  for (const auto& remark : access.unchecked) findings.add(kinds::access_unchecked, "", remark);
  if (quotas && !access.quota_refusal.empty()) findings.add(kinds::access_unchecked, "", access.quota_refusal);
}

void assess_reversal(const Facts& facts, const TopicFacts& topic, bool has_promoted, Collector& findings) {
  const auto& name = topic.topic.name;
  const auto& promoted = topic.source.record;
  if (!topic.source.exists()) return;
  const auto need = reversal_need(facts, topic);
  // The topic is mirrored in this direction already: it is new since the promotion, or this site's own. Without any
  // promoted topic, the direction is probably wrong.
  if (!promoted && topic.destination.record && topic.destination.record->is_copied() &&
      (facts.request.config.is_of_switch() || (has_promoted && standing_of(facts, topic) == Standing::copy)))
    return;
  if (const auto obstacle = reversal_obstacle(facts, topic))
    return findings.add(kinds::irreversible, name, obstacle->message, obstacle->remedy);
  if (promoted && promoted->is_copied() && promoted->source_cluster_id == facts.destination.id)
    findings.add(kinds::not_reversed, name, "it is the copy of a deleted topic");
  if (need == ReversalNeed::nothing) return;
  constexpr auto grant = "Grant the permissions of a mirror's destination there.";
  for (const auto& own : facts.own_topics)
    if (own.name == records_topic_name && own.side.permissions.lacks(Permission::write))
      findings.add(kinds::irreversible, own.name, "`reverse` needs Write at the destination", grant);
  if (is_fenced(topic.destination.config) && topic.destination.permissions.lacks(Permission::alter_configs))
    findings.add(kinds::irreversible, name, "`reverse` needs AlterConfigs at the destination", grant);
  if (promoted->source_cluster_id != facts.destination.id)
    findings.add(kinds::reversal_risk, name,
                 fmt::format("it was promoted from cluster {}. The destination is a new or another cluster, {}",
                             promoted->source_cluster_id, facts.destination.id));
  if (need != ReversalNeed::comparison) return;

  if (topic.is_merged)
    findings.add(kinds::reversal_risk, name, "a merge has written to it at the old source, and would damage the copy",
                 "Stop that merge first, or point it at the promoted cluster.");
  if (has_deleted_log(topic))
    findings.add(kinds::reversal_risk, name,
                 "it was deleted and created again since the promotion, and the old source has the deleted topic's "
                 "records, so it needs --recopy");
  if (topic.has_diverged_range() && facts.request.recopies) {
    const auto remedy = facts.remedy(remedies::stop_applications);
    if (topic.is_growing)
      findings.add(kinds::irreversible, name, "producers still write to it at the destination", remedy);
    if (const auto groups = facts.active_groups.by_topic.find(name); groups != facts.active_groups.by_topic.end())
      findings.add(kinds::irreversible, name,
                   fmt::format("these groups still read it at the destination: {}", fmt::join(groups->second, ", ")),
                   remedy);
  }
  if (std::ranges::any_of(topic.partitions, [](const PartitionFacts& one) { return one.lost_offset.has_value(); }))
    findings.add(kinds::reversal_risk, name,
                 "the old source has records that the promoted topic already lacked at the cutover",
                 topic.has_diverged_range() ? "--recopy deletes them, and --save-diverged does not save them."
                                            : "To keep them, the copy will not follow the log start.");
  if (std::ranges::any_of(topic.partitions, &PartitionFacts::lacks_beginning))
    findings.add(kinds::reversal_risk, name,
                 "the old source has deleted records that the promoted topic still has, so it needs --recopy");
  // Java clients before 4.x take MESSAGE_TOO_LARGE for a reason to split and resend a batch.
  constexpr std::chrono::milliseconds delivery_timeout = std::chrono::minutes(2);
  if (!facts.request.config.is_of_switch() && promoted->unfenced && !promoted->unfenced->has_acl &&
      is_fenced(topic.destination.config) && facts.timestamp < promoted->cutover.timestamp + delivery_timeout.count())
    findings.add(kinds::reversal_risk, name,
                 "producers at the old source may still be retrying records that the fence refused, and lifting it "
                 "would admit those",
                 "Stop them, or wait for their delivery.timeout.ms, two minutes by default.");
}

// A new cluster may take the place of a lost one. But one that has had some of the topics gets only its own back.
void assess_other_origins(const Facts& facts, Collector& findings) {
  const auto& config = facts.request.config;
  const auto is_from_destination = [&](const TopicFacts& topic) {
    return is_live_after_move(topic.source.record) && topic.source.record->source_cluster_id == facts.destination.id;
  };
  if (config.is_of_switch() || std::ranges::none_of(facts.topics, is_from_destination)) return;
  for (const auto& topic : facts.topics)
    if (is_live_after_move(topic.source.record) && !is_from_destination(topic) && !topic.destination.exists() &&
        !is_named(config, topic.topic))
      findings.add(kinds::irreversible, topic.topic.name,
                   "it was promoted from another cluster, " + topic.source.record->source_cluster_id,
                   "Exclude it, or name it to copy it all the same.");
}

void assess_reversals(const Facts& facts, Collector& findings) {
  const bool has_promoted = std::ranges::any_of(
      facts.topics, [](const TopicFacts& topic) { return topic.source.record && topic.source.record->is_promoted(); });
  for (const auto& topic : facts.topics) assess_reversal(facts, topic, has_promoted, findings);
  assess_other_origins(facts, findings);
}

}  // namespace

std::vector<std::string> describe_missing_apis(const kafka::Features& features) {
  std::vector<std::string> lines;
  if (!features.has_markers)
    lines.emplace_back(
        "the destination does not offer WriteTxnMarkers, so a partition stops at the first hole that a transaction or "
        "compaction has left, and a failover cannot make brokers refuse a mirror's delayed write");
  if (!features.has_delete_records)
    lines.push_back(fmt::format(
        "the destination does not offer DeleteRecords, so copies have the source's retention instead of following its "
        "log start, and a partition that does not begin at offset 0 {}",
        features.has_markers ? "needs a marker for each earlier offset" : "cannot be copied"));
  return lines;
}

Findings assess(const Facts& facts) {
  const auto& [config, purpose] = std::tie(facts.request.config, facts.request.purpose);
  // What one command accepts should not stay in the file. But the options of `switch` take only its own codes.
  const bool is_lasting = purpose == Purpose::preflight || purpose == Purpose::status || config.is_of_switch();
  Collector findings(purpose, config.accepted, is_lasting ? admission::accept_place(config) : AcceptPlace::option);
  assess_selection(facts, findings);
  assess_topics(facts, findings);
  assess_history(facts, findings);
  if (facts.request.purpose == Purpose::reverse) assess_reversals(facts, findings);
  assess_destination(facts, findings);
  assess_list(facts, findings);
  assess_groups(facts, findings);
  assess_access(facts, findings);
  for (const auto& error : facts.errors) {
    constexpr std::array of_causes{&kinds::retriable_error, &kinds::denied, &kinds::failed_check};
    findings.add(*of_causes.at(static_cast<std::size_t>(error.cause)), error.subject, error.text);
  }
  assess_list_age(facts, findings);
  return findings.findings();
}

}  // namespace proxy::assessment
