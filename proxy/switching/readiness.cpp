#include "proxy/switching/readiness.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/cluster_identity.hpp"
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
  refuse(report, found::promoted, promoted, "promoted by another command",
         "Exclude it, or delete it at the standby if nobody needs its records there");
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

void judge_groups(const SwitchSurvey& survey, std::size_t replicas, const SwitchOptions& options,
                  cutover::Report& report) {
  Names share, occupied, new_protocol, streams_protocol, outsiders, hosts;
  for (const auto& group : survey.source.groups) {
    if (group.type == kafka::GroupType::share) share.insert(group.id);
    const auto there = std::ranges::find(survey.target.groups, group.id, &kafka::Group::id);
    if (there != survey.target.groups.end() && !there->is_empty) occupied.insert(group.id);
  }
  // The mirror's members are the replicas, so they show from which addresses proxied clients come.
  for (const auto& member : survey.mirror_members) hosts.insert(member.host);
  const bool are_hosts_known = survey.mirror_members.size() >= replicas && !options.do_brokers_see_clients;
  for (const auto& [group, members] : survey.active_groups) {
    if (group.type == kafka::GroupType::consumer && level_of(survey.target_features, "group.version") < 1)
      new_protocol.insert(group.id);
    if (group.type == kafka::GroupType::streams && level_of(survey.target_features, "streams.version") < 1)
      streams_protocol.insert(group.id);
    for (const auto& member : members)
      if (are_hosts_known && !hosts.contains(member.host))
        outsiders.insert(fmt::format("{} at {} in group {}", member.client_id, member.host, group.id));
  }
  if (!are_hosts_known && !survey.active_groups.empty())
    report.warn(found::bypass_unchecked, {}, "cannot tell whether all group members connect through the proxy");
  refuse(report, found::share_group, share, "its state cannot be moved", "Stop its consumers and delete it");
  refuse(report, found::group_active, occupied, "has members at the destination",
         "Stop them; after a switch, wait for their sessions to expire");
  refuse(report, found::group_protocol, new_protocol, "the destination lacks its protocol",
         "Set group.protocol=classic, or raise group.version there");
  refuse(report, found::group_protocol, streams_protocol, "the destination lacks its protocol",
         "Set group.protocol=classic, or raise streams.version there");
  refuse(report, found::bypass, outsiders, "does not connect through the proxy", "Change its bootstrap.servers");
}

void judge_positions(const SwitchSurvey& survey, const SwitchOptions& options, cutover::Report& report) {
  Names uncommitted;
  for (const auto& one : survey.uncommitted)
    if (!one.is_empty()) uncommitted.insert(fmt::format("{} in {}", one.group.id, to_string(one.partition)));
  const std::string risk =
      "has no committed offset, so auto.offset.reset would make it skip records or read them again";
  if (!options.accepts_uncommitted)
    refuse(report, found::uncommitted, uncommitted, risk,
           "Let it consume a record there and commit, or use --accept-uncommitted");
  else if (!uncommitted.empty())
    report.warn(found::uncommitted, uncommitted, risk);
  refuse(report, found::group_ahead, survey.stale_groups,
         "has offsets at the destination that are ahead of the source's, or deleted there", "Delete it at the standby");
}

void judge_transactions(const State& state, const SwitchSurvey& survey, const std::vector<Member>& replicas,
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
  refuse(report, found::transaction_hangs, hanging, "its last transaction at the destination is not complete",
         "If that lasts, the fence has refused its marker: "
         "restart its coordinator, and then delete its topics there, so that they are copied again");

  const auto offered = level_of(survey.target_features, codec::transaction_version_feature);
  const bool is_shown = state.transaction_version.value_or(INT16_MAX) >= 2;
  if (offered < 2 && (is_shown || std::ranges::any_of(replicas, &Member::uses_transaction_version_2)))
    report.refuse(found::transaction_version, {},
                  "clients may be using transaction.version 2, which the destination lacks",
                  "Upgrade it, or stop the "
                  "transactional producers of Kafka 4 for ten minutes");
}

void judge_logins(const SwitchSurvey& survey, const std::vector<Member>& replicas, const SwitchOptions& options,
                  cutover::Report& report) {
  Names mechanisms, missing, untested;
  for (const auto& replica : replicas) mechanisms.insert(replica.mechanisms.begin(), replica.mechanisms.end());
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
  if (!options.accepts_untested_logins)
    refuse(report, found::login_untested, untested, "not tested at the destination, where a refused login can be fatal",
           "Give its --client-config, or use "
           "--accept-untested-logins");
  else if (!untested.empty())
    report.warn(found::login_untested, untested, "not tested at the destination");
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

void judge_replicas(const std::vector<Member>& replicas, const std::string& target, const SwitchOptions& options,
                    cutover::Report& report) {
  Names names;  // a process has several members while it reloads
  for (const auto& replica : replicas) {
    names.insert(replica.name);
    for (const auto& problem : replica.problems) report.refuse(found::replica_problem, {replica.name}, problem);
    if (replica.problems.empty() && replica.standby != target)
      report.refuse(found::other_standby, {replica.name}, "its standby is another cluster",
                    "Give all replicas the same file");
  }
  if (names.empty())
    report.refuse(found::no_replicas, {}, "no replica is running", "Start `mirrorpid serve` with this file");
  else if (options.replicas && *options.replicas != names.size())
    report.refuse(found::replica_count, {},
                  fmt::format("--replicas is {}, but these report: {}", *options.replicas, list_of(names)));
}

void judge_clusters(const State& state, const assessment::Facts& facts, const SwitchSurvey& survey,
                    const std::vector<Member>& replicas, const SwitchOptions& options, cutover::Report& report) {
  judge_topics(facts, survey, report);
  judge_groups(survey, replicas.size(), options, report);
  judge_positions(survey, options, report);
  judge_transactions(state, survey, replicas, options, report);
  judge_logins(survey, replicas, options, report);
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
