#include "proxy/jobs/switching/preflight/readiness.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "codec/api_names.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/switching/handover/transaction_listing.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"

namespace proxy::switching {
namespace {

using Names = std::set<std::string>;

void refuse(cutover::Report& report, const FindingType& type, const Names& subjects, std::string message,
            std::string remedy = {}) {
  if (!subjects.empty()) report.refuse(type, subjects, std::move(message), std::move(remedy));
}

void judge_partitions(const assessment::Facts& facts, const ClusterSurvey& cluster, const char* where,
                      cutover::Report& report) {
  Names under_replicated, old;
  for (const auto& one : facts.topics) {
    const auto topic = cluster.metadata.topics.find(one.topic.name);
    for (std::size_t i = 0; topic != cluster.metadata.topics.end() && i < topic->second.leaders.size(); ++i) {
      const auto name = fmt::format("{}-{}", topic->first, i);
      if (std::cmp_less(topic->second.in_sync_counts[i], topic->second.replicas[i].size()))
        under_replicated.insert(name);
      if (topic->second.leaders[i].epoch > mapping::term::epoch_max / 2) old.insert(name);
    }
  }
  refuse(report, found::under_replicated, under_replicated, fmt::format("under-replicated at the {}", where),
         "Wait for its replicas");
  refuse(report, found::epoch_limit, old, fmt::format("the leader epoch at the {} is too high to be translated", where),
         "Exclude its topic from the switch, or move its records to a new topic");
}

void judge_topics(const assessment::Facts& facts, const SwitchSurvey& survey, cutover::Report& report) {
  cutover::Topics selected;
  Names deleted, promoted;
  for (const auto& topic : facts.topics) {
    selected.push_back(topic.topic);
    if (standing_of(facts, topic) == assessment::Standing::promoted && topic.source.exists())
      promoted.insert(topic.topic.name);
  }
  deleted.insert_range(std::views::keys(deleted_topics(facts, survey)));
  refuse(report, found::unselected, topics_left_behind(facts.request.config, survey.source.metadata, selected),
         "neither mirrored nor excluded", "Name it in `switch.topics` or in `switch.exclude`");
  refuse(report, found::source_deleted, deleted, "deleted at the source, and the standby still has its records",
         text_of(remedies::release_orphan, config::Origin::switching));
  refuse(report, found::promoted, promoted, "promoted by another command", promoted_remedy());
  refuse(report, found::lagging, survey.lagging, "the copy is more than 5 s behind",
         "Wait for the mirror; `mirrorpid status` shows its lag");
  Names excluded;
  for (const auto& entry : survey.source.metadata.topics)
    if (matches(facts.request.config.exclude, entry.first) && !entry.first.starts_with("__"))
      excluded.insert(entry.first);
  if (!excluded.empty()) report.warn(found::excluded, excluded, "excluded, so the clients lose it");
  judge_partitions(facts, survey.source, "source", report);
  judge_partitions(facts, survey.target, "destination", report);
}

// Clients depend on the journal, and a failover on the topic records.
void judge_own_topics(const ClusterSurvey& cluster, const char* where, cutover::Report& report) {
  const auto wanted = std::min<std::int64_t>(3, std::ssize(cluster.metadata.brokers));
  Names weak;
  for (const auto& [name, topic] : cluster.metadata.topics)
    if (name.starts_with(own_topic_prefix) && topic.partitions() > 0 && replication_factor_of(topic) < wanted)
      weak.insert(name);
  refuse(report, found::weak_topic, weak, fmt::format("has fewer than {} replicas at the {}", wanted, where),
         "Add replicas with kafka-reassign-partitions.sh");
}

void judge_groups(const SwitchSurvey& survey, cutover::Report& report) {
  Names share, occupied;
  for (const auto& group : survey.source.groups) {
    if (group.type == kafka::GroupType::share) share.insert(group.id);
    const auto there = std::ranges::find(survey.target.groups, group.id, &kafka::Group::id);
    if (there != survey.target.groups.end() && !there->is_empty) occupied.insert(group.id);
  }
  refuse(report, found::share_group, share, "its state cannot be moved", "Stop its consumers and delete it");
  refuse(
      report, found::group_active, occupied, "has members at the destination",
      "Stop them; after a switch, wait for their sessions to expire. If they do not, restart the group's coordinator");
}

void judge_positions(const SwitchSurvey& survey, cutover::Report& report) {
  refuse(report, found::uncommitted, survey.positions.at_risk(),
         "has no committed offset within the log, so auto.offset.reset would make it skip records or read them again",
         "Let it consume a record there and commit");
  if (!survey.positions.unknown.empty())
    report.warn(found::subscription_unknown, survey.positions.unknown,
                "is in a rebalance, so its offsets are not checked yet. The switch waits for it to end");
  refuse(report, found::group_ahead, survey.stale_groups,
         "has offsets at the destination that are ahead of the source's, or deleted there",
         "Delete it at the standby, unless its consumers have moved there");
}

void judge_listing(const SwitchSurvey& survey, const ClientFacts& clients, cutover::Report& report) {
  if (survey.may_list_transactions) return;
  const auto is_transactional = [](const auto& entry) {
    return entry.first.first >= codec::api("AddPartitionsToTxn") && entry.first.first <= codec::api("EndTxn");
  };
  const bool has_log = survey.source.metadata.topic("__transaction_state").partitions() > 0;
  const std::string risk =
      "the source cannot list its transactional ids, so their producers would hang after the switch";
  if (has_log || std::ranges::any_of(clients.seen.versions, is_transactional))
    report.refuse(found::transactions_unlisted, {}, risk, "Upgrade it to Kafka 3.0, or stop them for the switch");
  else
    report.warn(found::transactions_unlisted, {}, risk + ". The instances see none");
}

void judge_transactions(const SwitchSurvey& survey, cutover::Report& report) {
  Names in_use, hanging, ids;
  for (const auto& one : survey.source.transactions) ids.insert(one.id);
  for (const auto& one : survey.target.transactions)
    if (!one.is_finished && ids.contains(one.id)) (one.is_ongoing ? in_use : hanging).insert(one.id);
  refuse(report, found::open_transaction, survey.long_transactions,
         "its transaction has been open for longer than --timeout", "Stop its producer, or raise --timeout");
  refuse(report, found::transaction_active, in_use, "has an open transaction at the destination",
         "Stop that producer, or wait for its timeout");
  Names used;
  for (const auto& one : used_at_target(survey)) used.insert(one.id);
  refuse(report, found::transaction_used, used,
         "has been used at the destination, whose producer a move of the id would fence",
         "If it is accepted, the id is moved only if the source sees it used again");
  refuse(report, found::transaction_hangs, hanging, "its last transaction at the destination is not complete",
         "If that lasts, the fence has refused its marker: "
         "restart its coordinator. Its topics must then be copied again. " +
             deletion_advice(config::Origin::switching));
}

void judge_logins(const SwitchSurvey& survey, const std::vector<Member>& instances, cutover::Report& report) {
  Names mechanisms, missing, untested;
  for (const auto& instance : instances) mechanisms.insert_range(instance.mechanisms);
  for (const auto& mechanism : mechanisms)
    if (!mechanism.starts_with("SCRAM-") || !survey.source.scram_users) untested.insert("any of " + mechanism);
  for (const auto& user : survey.source.scram_users.value_or(kafka::ScramUsers())) {
    if (!mechanisms.contains(user.second) || user.first == survey.source.own_user) continue;
    if (survey.target.scram_users && !survey.target.scram_users->contains(user))
      missing.insert(user.first);
    else if (!survey.tested_users.contains(user.first))
      untested.insert(user.first);
  }
  refuse(report, found::scram_users, missing, "has no SCRAM credential at the destination",
         "Create it with the same password, or delete it at the source");
  refuse(report, found::login_untested, untested, "not tested at the destination, where a refused login can be fatal",
         "Give its --client-config");
}

}  // namespace

std::set<std::string> topics_left_behind(const config::Mirror& config, const kafka::Metadata& source,
                                         const cutover::Topics& moving) {
  auto everything = config;
  everything.topics = {".*"};
  const auto selection = select_topics(everything, source, {});
  Names names(selection.left_out.begin(), selection.left_out.end());
  for (const auto& topic : selection.topics) names.insert(topic.name);
  for (const auto& topic : moving) names.erase(topic.name);
  return names;
}

ObsoleteCopies deleted_topics(const assessment::Facts& facts, const SwitchSurvey& survey) {
  auto names = survey.fenced_leftovers;
  for (const auto& topic : facts.topics)
    if (standing_of(facts, topic) == assessment::Standing::orphan) names.insert(topic.topic.name);
  const auto& target = survey.target.metadata;
  ObsoleteCopies deleted;
  for (const auto& name : names)
    if (const auto listed = target.topics.find(name); listed != target.topics.end())
      deleted[name] = {target.cluster_id, listed->second.id};
  return deleted;
}

// Switches leave ids at both clusters, so only a change since the last one counts. Which cluster has used an id last,
// only their clocks could tell.
std::vector<kafka::Transaction> used_at_target(const SwitchSurvey& survey) {
  const auto& last = survey.last_attempt;
  const auto& target = survey.target.metadata.cluster_id;
  const auto is_left_by_a_switch = [&](const kafka::Transaction& there) {
    if (last.to != target && last.from != target) return false;
    if (last.to == target && last.unmoved.contains(checksum_of(there))) return false;
    return !survey.standby_transactions || survey.standby_transactions->contains(usage_checksum_of(there));
  };
  std::set<std::string_view> suspects;
  for (const auto& there : survey.target.transactions)
    if (there.is_finished && !is_left_by_a_switch(there)) suspects.insert(there.id);
  const auto is_used = [&](const kafka::Transaction& here) {
    return suspects.contains(here.id) && !survey.proxied_producers.contains(here.producer.producer_id);
  };
  return survey.source.transactions | std::views::filter(is_used) | std::ranges::to<std::vector>();
}

void judge_clusters(const assessment::Facts& facts, const SwitchSurvey& survey, const ClientFacts& clients,
                    cutover::Report& report) {
  judge_topics(facts, survey, report);
  judge_own_topics(survey.source, "source", report);
  judge_own_topics(survey.target, "destination", report);
  judge_groups(survey, report);
  judge_positions(survey, report);
  judge_listing(survey, clients, report);
  judge_transactions(survey, report);
  judge_logins(survey, clients.instances, report);
  constexpr std::size_t denials_max = 5;
  for (const auto& denial : survey.denials | std::views::take(denials_max))
    report.refuse(found::not_permitted, {}, denial);
  if (const auto rows = facts.topics.size() + survey.source.transactions.size() + survey.writers;
      rows > mapping::Translation::rows_max)
    report.refuse(found::table_limit, {},
                  fmt::format("the source remembers {} producers and topics, and a switch carries {}", rows,
                              mapping::Translation::rows_max),
                  "Lower its producer.id.expiration.ms");
}

}  // namespace proxy::switching
