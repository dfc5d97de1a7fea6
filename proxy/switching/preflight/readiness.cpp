#include "proxy/switching/preflight/readiness.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/api_names.hpp"
#include "codec/cluster_identity.hpp"
#include "codec/crc32c.hpp"
#include "proxy/filters/switch/client_view.hpp"
#include "proxy/mirror/assessment/standing.hpp"

namespace proxy::switching {
namespace {

using Names = std::set<std::string>;

void refuse(cutover::Report& report, const FindingType& type, const Names& subjects, std::string message,
            std::string remedy = {}) {
  if (!subjects.empty()) report.refuse(type, subjects, std::move(message), std::move(remedy));
}

std::int16_t level_of(const kafka::FeatureLevels& levels, std::string_view feature) {
  const auto level = levels.find(std::string(feature));
  return level == levels.end() ? std::int16_t{0} : level->second;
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
  refuse(report, found::epoch_limit, old,
         fmt::format("the leader epoch at the {} is too high to be translated", where));
}

void judge_topics(const assessment::Facts& facts, const SwitchSurvey& survey, cutover::Report& report) {
  constexpr std::int64_t lag_max_ms = 5000;
  cutover::Topics selected;
  Names lagging, orphans, promoted;
  for (const auto& topic : facts.topics) {
    selected.push_back(topic.topic);
    const auto standing = standing_of(facts, topic);
    if (standing == assessment::Standing::orphan) orphans.insert(topic.topic.name);
    if (standing == assessment::Standing::promoted && topic.source.exists()) promoted.insert(topic.topic.name);
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      if (const auto& one = topic.partitions[i]; one.progress == assessment::PartitionFacts::Progress::behind &&
                                                 one.behind_ms > lag_max_ms && one.lag() > 0 && !one.report.is_stopped)
        lagging.insert(fmt::format("{}-{}", topic.topic.name, i));
  }
  refuse(report, found::unselected, topics_left_behind(facts.request.config, survey.source.metadata, selected),
         "neither mirrored nor excluded", "Name it in `switch.topics` or in `switch.exclude`");
  refuse(report, found::source_deleted, orphans, "deleted at the source, and would come back with its copy",
         "Delete the copy");
  refuse(report, found::source_deleted, survey.fenced_leftovers, "deleted at the source, and would come back fenced",
         "Delete it at the standby");
  refuse(report, found::promoted, promoted, "promoted by another command", promoted_remedy);
  refuse(report, found::lagging, lagging, "the copy is more than 5 s behind",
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
  Names share, occupied, new_protocol, streams_protocol;
  for (const auto& group : survey.source.groups) {
    if (group.type == kafka::GroupType::share) share.insert(group.id);
    const auto there = std::ranges::find(survey.target.groups, group.id, &kafka::Group::id);
    if (there != survey.target.groups.end() && !there->is_empty) occupied.insert(group.id);
    if (group.is_empty) continue;
    if (group.type == kafka::GroupType::consumer && level_of(survey.target_features, "group.version") < 1)
      new_protocol.insert(group.id);
    if (group.type == kafka::GroupType::streams && level_of(survey.target_features, "streams.version") < 1)
      streams_protocol.insert(group.id);
  }
  refuse(report, found::share_group, share, "its state cannot be moved", "Stop its consumers and delete it");
  refuse(
      report, found::group_active, occupied, "has members at the destination",
      "Stop them; after a switch, wait for their sessions to expire. If they do not, restart the group's coordinator");
  refuse(report, found::group_protocol, new_protocol, "the destination lacks its protocol",
         "Set group.protocol=classic, or raise group.version there");
  refuse(report, found::group_protocol, streams_protocol, "the destination lacks its protocol",
         "Set group.protocol=classic, or raise streams.version there");
}

void judge_positions(const SwitchSurvey& survey, cutover::Report& report) {
  refuse(report, found::uncommitted, survey.positions.at_risk(),
         "has no committed offset within the log, so auto.offset.reset would make it skip records or read them again",
         "Let it consume a record there and commit");
  refuse(report, found::subscription_unknown, survey.positions.unknown,
         "its coordinator does not tell its topics, so its offsets cannot be checked", "Wait for its rebalance to end");
  refuse(report, found::group_ahead, survey.stale_groups,
         "has offsets at the destination that are ahead of the source's, or deleted there",
         "Delete it at the standby, unless its consumers have moved there");
}

void judge_listing(const SwitchSurvey& survey, const ClientFacts& clients, cutover::Report& report) {
  if (clients.source_versions.contains(codec::api("ListTransactions"))) return;
  const auto is_transactional = [](const auto& entry) {
    return entry.first.first >= codec::api("AddPartitionsToTxn") && entry.first.first <= codec::api("EndTxn");
  };
  const auto log = survey.source.metadata.topics.find("__transaction_state");
  const bool has_log = log != survey.source.metadata.topics.end() && log->second.partitions() > 0;
  const std::string risk =
      "the source cannot list its transactional ids, so their producers would hang after the switch";
  if (has_log || std::ranges::any_of(clients.seen.versions, is_transactional))
    report.refuse(found::transactions_unlisted, {}, risk, "Upgrade it to Kafka 3.0, or stop them for the switch");
  else
    report.warn(found::transactions_unlisted, {}, risk + ". The instances see none");
}

void judge_transactions(const State& state, const SwitchSurvey& survey, const std::vector<Member>& instances,
                        const SwitchOptions& options, cutover::Report& report) {
  Names old, patient, in_use, hanging, ids;
  for (const auto& one : survey.source.transactions) {
    ids.insert(one.id);
    if (one.is_ongoing && survey.timestamp - one.start_time > options.timeout.count()) old.insert(one.id);
    if (one.timeout_ms > survey.target_timeout_max_ms.value_or(INT64_MAX)) patient.insert(one.id);
  }
  for (const auto& one : survey.target.transactions)
    if (!one.is_finished && ids.contains(one.id)) (one.is_ongoing ? in_use : hanging).insert(one.id);
  refuse(report, found::open_transaction, old, "its transaction has been open for longer than --timeout",
         "Stop its producer, or raise --timeout");
  refuse(report, found::transaction_timeout, patient,
         "its timeout is above the destination's transaction.max.timeout.ms", "Raise that");
  refuse(report, found::transaction_active, in_use, "has an open transaction at the destination",
         "Stop that producer, or wait for its timeout");
  Names used;
  for (const auto& one : used_at_target(survey)) used.insert(one.id);
  refuse(report, found::transaction_used, used,
         "was last used at the destination, whose producer a move of the id would fence",
         "If it is accepted, the id is moved only if the source sees it used again");
  refuse(report, found::transaction_hangs, hanging, "its last transaction at the destination is not complete",
         "If that lasts, the fence has refused its marker: "
         "restart its coordinator, and then delete its topics there, so that they are copied again");

  const auto offered = level_of(survey.target_features, codec::transaction_version_feature);
  const bool is_shown = state.transaction_version.value_or(INT16_MAX) >= 2;
  if (offered < 2 && (is_shown || std::ranges::any_of(instances, &Member::uses_transaction_version_2)))
    report.refuse(found::transaction_version, {},
                  "clients may be using transaction.version 2, which the destination lacks",
                  "Upgrade it, or stop the transactional producers of Kafka 4 for 15 minutes");
}

void judge_logins(const SwitchSurvey& survey, const std::vector<Member>& instances, const SwitchOptions& options,
                  cutover::Report& report) {
  Names mechanisms, missing, untested;
  for (const auto& instance : instances) mechanisms.insert(instance.mechanisms.begin(), instance.mechanisms.end());
  for (const auto& mechanism : mechanisms)
    if (!mechanism.starts_with("SCRAM-") || !survey.source.scram_users) untested.insert("any of " + mechanism);
  for (const auto& user : survey.source.scram_users.value_or(kafka::ScramUsers())) {
    if (!mechanisms.contains(user.second) || user.first == survey.source.own_user) continue;
    if (survey.target.scram_users && !survey.target.scram_users->contains(user))
      missing.insert(user.first);
    else if (!options.tested_users.contains(user.first))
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

std::uint32_t checksum_of(const kafka::Transaction& transaction) {
  return codec::crc32c(std::as_bytes(std::span(transaction.id)));
}

std::vector<kafka::Transaction> used_at_target(const SwitchSurvey& survey) {
  constexpr std::int64_t clock_difference_ms = 5000;
  std::map<std::string_view, const kafka::Transaction*> there;
  for (const auto& one : survey.target.transactions) there[one.id] = &one;
  std::vector<kafka::Transaction> used;
  std::ranges::copy_if(survey.source.transactions, std::back_inserter(used), [&](const kafka::Transaction& here) {
    const auto found = there.find(here.id);
    if (found == there.end() || !found->second->is_finished) return false;
    const auto began_at = found->second->start_time;  // of the last transaction; -1: none since InitProducerId
    const auto& last = survey.last_attempt;
    const bool was_left_alone =
        last.to == survey.target.metadata.cluster_id && last.unmoved.contains(checksum_of(here));
    if (last.id.empty() || (was_left_alone && here.start_time < last.began_at))
      return began_at < 0 || began_at > here.start_time;
    // The last attempt has given the id an empty transaction there, if it had had one here. If its first one came
    // later, only a producer that is still here shows that the switch has initialised the id.
    if (began_at < 0)
      return here.start_time >= 0 &&
             (here.start_time < last.began_at || !survey.proxied_producers.contains(here.producer.producer_id));
    return began_at > std::max(here.start_time, survey.last_attempt_end + clock_difference_ms);
  });
  return used;
}

void judge_clusters(const State& state, const assessment::Facts& facts, const SwitchSurvey& survey,
                    const ClientFacts& clients, const SwitchOptions& options, cutover::Report& report) {
  judge_topics(facts, survey, report);
  judge_own_topics(survey.source, "source", report);
  judge_own_topics(survey.target, "destination", report);
  judge_groups(survey, report);
  judge_positions(survey, report);
  judge_listing(survey, clients, report);
  judge_transactions(state, survey, clients.instances, options, report);
  judge_logins(survey, clients.instances, options, report);
  constexpr std::size_t denials_max = 5;
  for (std::size_t i = 0; i < std::min(survey.denials.size(), denials_max); ++i)
    report.refuse(found::not_permitted, {}, survey.denials[i]);
  if (const auto rows = facts.topics.size() + survey.source.transactions.size() + survey.writers;
      rows > mapping::Translation::rows_max)
    report.refuse(found::table_limit, {},
                  fmt::format("the source remembers {} producers and topics, and a switch carries {}", rows,
                              mapping::Translation::rows_max),
                  "Lower its producer.id.expiration.ms");
}

}  // namespace proxy::switching
