#include "proxy/jobs/copy/admission/survey.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/assessment/survey_pass.hpp"
#include "proxy/jobs/mirror/assessment/validation.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/sync/ownership.hpp"

namespace proxy::assessment {
namespace {

using namespace std::chrono_literals;

// The topics whose mirrors share a group and select the same consumer groups.
struct Cohort {
  config::Mirror config;
  std::vector<TopicFacts*> topics = {};
};

// The command's options win over those that the topic's mirror recorded.
std::vector<Cohort> form_cohorts(SurveyPass& pass) {
  std::vector<Cohort> cohorts;
  for (auto& topic : pass.facts.topics) {
    const auto standing = standing_of(pass.facts, topic);
    const bool is_compared =
        topic.source.exists() &&
        (is_copyable(standing) || (standing == Standing::original && pass.purpose == Purpose::preflight));
    if (!pass.described.contains(&topic) ||
        (!is_compared && pass.facts.uses_source() && standing != Standing::promoted))
      continue;
    auto& options = topic.options;
    if (topic.destination.record && standing != Standing::foreign_copy) options = topic.destination.record->mirror;
    if (!pass.config.group.empty()) options.group = pass.config.group;
    // The preflight is about the mirror that would start, and not about the one that has run.
    options.groups = pass.purpose == Purpose::preflight ? pass.config.groups : groups_for(pass.config, options);
    options.acls = standing != Standing::promoted && (options.acls || pass.config.acls);
    options.quotas = standing != Standing::promoted && (options.quotas || pass.config.quotas);
    auto cohort = std::ranges::find_if(cohorts, [&](const Cohort& one) {
      return one.config.group == options.group && one.config.groups == options.groups;
    });
    if (cohort == cohorts.end()) cohort = cohorts.insert(cohort, {pass.config});
    cohort->config.group = options.group;
    cohort->config.groups = options.groups;
    cohort->topics.push_back(&topic);
  }
  return cohorts;
}

Async<> find_instances(SurveyPass& pass, const Cohort& cohort, std::string group) {
  std::vector<kafka::GroupMember> members;
  pass.member_counts.try_emplace(group);
  if (pass.has_groups) members = co_await pass.source.members(group);
  pass.member_counts[group] = members.size();
  for (auto* topic : cohort.topics) {
    const auto may_read = [topic](const auto& one) { return !one.topics || one.topics->contains(topic->topic.name); };
    const auto is_foreign = [&](const auto& one) { return one.client_id != kafka::mirror_member_id && may_read(one); };
    topic->may_be_running = std::ranges::any_of(members, may_read);
    if (std::ranges::any_of(members, is_foreign)) topic->foreign_group = group;
  }
}

void count_instances(SurveyPass& pass) {
  if (pass.member_counts.empty() ||
      std::ranges::any_of(pass.member_counts, [](const auto& entry) { return !entry.second; }))
    return;
  pass.facts.instances = 0;
  for (const auto& entry : pass.member_counts) *pass.facts.instances += *entry.second;
}

// How long a running mirror gets to copy what the source had when the survey began.
Scheduler::Duration patience(const SurveyPass& pass, bool may_be_running) {
  return !may_be_running ? 0s : pass.purpose == Purpose::status ? 10s : pass.purpose == Purpose::reverse ? 1s : 0s;
}

// `promote` copies a backlog by itself, so it cannot leave this judgement to a mirror.
bool may_have_missed_tombstones(const SurveyPass& pass, const TopicFacts& topic, const PartitionFacts& partition,
                                const TopicSettings& settings) {
  const auto now = pass.source.scheduler().timestamp();
  const auto& report = partition.report;
  const auto reached = report.timestamp > 0 ? report.reached_timestamp : now - partition.behind_ms.value_or(0);
  return pass.purpose == Purpose::promote && !topic.may_be_running && settings.is_source_compacted &&
         partition.progress == PartitionFacts::Progress::behind &&
         now - std::max(reached, settings.complete_at) > settings.delete_retention_ms;
}

Async<> check_partition(SurveyPass& pass, MirrorClusters& clusters, TopicFacts& topic, Standing standing,
                        std::int32_t index, std::shared_ptr<const TopicSettings> settings) {
  auto& facts = topic.partitions[static_cast<std::size_t>(index)];
  const auto& record = topic.destination.record;
  if (!pass.facts.uses_source()) {
    if (record && (record->is_copied() || pass.purpose == Purpose::failover))
      co_await pass.meter.recall_lag(topic, index);
  } else if (standing == Standing::promoted) {
    const TopicPartition partition{topic.topic.name, index};
    if (pass.purpose == Purpose::promote || (pass.purpose == Purpose::status && topic.source.exists()))
      facts.source_end = co_await pass.source.offset(partition, kafka::OffsetSpec::high_watermark);
  } else if (pass.purpose != Purpose::reverse || standing == Standing::copy) {
    if (index < topic.topic.destination_partitions) co_await pass.meter.inspect(clusters, topic, index, settings);
    if (facts.divergence.empty() && pass.purpose != Purpose::preflight)
      co_await pass.meter.measure_lag(topic, index, patience(pass, topic.may_be_running));
    if (may_have_missed_tombstones(pass, topic, facts, *settings))
      facts.may_lack_tombstones = co_await pass.meter.has_gap_in_backlog(topic, index);
  }
}

Async<> check_takeover(SurveyPass& pass, MirrorClusters& clusters, TopicFacts& topic) {
  const auto& selected = topic.topic;
  const auto ends = co_await pass.destination.offsets(selected.destination_name, selected.destination_partitions,
                                                      kafka::OffsetSpec::high_watermark);
  if (std::ranges::any_of(ends, [](std::int64_t end) { return end > 0; })) co_return;
  const auto subscribers = co_await clusters.subscribers_of(selected.destination_name);
  topic.has_subscribers = subscribers == Subscribers::some;
}

Async<> check_topic(SurveyPass& pass, MirrorClusters& clusters, TopicFacts& topic) {
  const auto standing = standing_of(pass.facts, topic);
  const auto record = standing == Standing::foreign_copy ? std::nullopt : topic.destination.record;
  auto settings = topic_settings(topic.topic, record, real_config(topic.source.config, topic.source.record),
                                 topic.destination.config);
  const auto shared = std::make_shared<const TopicSettings>(std::move(settings));
  std::list<Async<>> checks;
  for (TopicPartition partition{topic.topic.name, 0}; partition.partition < std::ssize(topic.partitions);
       ++partition.partition)
    if (!is_offline(pass, topic.topic.destination_name, partition.partition))
      checks.push_back(attempt(pass, to_string(partition),
                               check_partition(pass, clusters, topic, standing, partition.partition, shared)));
  if (pass.facts.uses_source() && standing == Standing::unrecorded && pass.purpose != Purpose::reverse &&
      !clusters.accepts(kinds::topic_in_use, topic.topic.name) &&
      !has_been_copy(topic.stored, topic.topic, topic.destination.config))
    checks.push_back(attempt(pass, topic.topic.name, check_takeover(pass, clusters, topic)));
  if (pass.purpose == Purpose::preflight && standing != Standing::promoted)
    checks.push_back(attempt(pass, topic.topic.name, try_copy(pass.facts, pass.destination, topic)));
  if (pass.purpose == Purpose::promote && topic.destination.exists() && standing != Standing::promoted)
    checks.push_back(attempt(pass, topic.topic.name, try_restoration(pass.destination, topic)));
  for (auto& check : checks) co_await check;
}

Async<> check_groups(SurveyPass& pass, const config::Mirror& config, std::set<std::string> topics, StartOffsets starts,
                     bool may_be_running) {
  const auto found =
      co_await compare_groups(config, pass.source, pass.destination, topics, patience(pass, may_be_running), starts);
  pass.facts.groups.groups.append_range(found.groups);
  pass.facts.groups.differences.append_range(found.differences);
  pass.facts.groups.unchecked.append_range(found.unchecked);
  pass.facts.groups.before_start.append_range(found.before_start);
}

Async<> check_cohort(SurveyPass& pass, const Cohort& cohort) {
  MirrorClusters clusters(cohort.config, pass.source, pass.destination, nullptr);
  if (pass.facts.has_source() && pass.purpose != Purpose::preflight) {
    auto finding = attempt(pass, "the mirror's instances", find_instances(pass, cohort, clusters.group));
    const auto limit = pass.facts.uses_source() ? Scheduler::Duration(1h) : 3s;
    co_await finishes_within(pass.source.scheduler(), limit, std::move(finding));
  }
  std::list<Async<>> checks;
  std::set<std::string> copies;
  StartOffsets starts;
  bool may_be_running = false;
  for (auto* topic : cohort.topics) {
    checks.push_back(check_topic(pass, clusters, *topic));
    if (standing_of(pass.facts, *topic) != Standing::promoted) copies.insert(topic->topic.name);
    if (const auto& record = topic->destination.record)
      starts[topic->topic.name] = {record->start_offsets, record->upstream_starts};
    may_be_running = may_be_running || topic->may_be_running;
  }
  if (pass.facts.uses_source() && (pass.purpose == Purpose::status || pass.purpose == Purpose::promote))
    checks.push_back(attempt(pass, "group offsets", check_groups(pass, cohort.config, copies, starts, may_be_running)));
  for (auto& check : checks) co_await check;
}

Async<> check_access(SurveyPass& pass, const std::vector<Cohort>& cohorts) {
  auto config = pass.config;
  config.groups.clear();
  std::map<std::string, TopicRecord> copies;
  for (const auto& cohort : cohorts) config.groups.append_range(cohort.config.groups);
  for (const auto& topic : pass.facts.topics) {
    config.acls = config.acls || topic.options.acls;
    config.quotas = config.quotas || topic.options.quotas;
    if (const auto& record = topic.destination.record;
        record && (is_a_copy(record) || pass.purpose == Purpose::failover))
      copies.emplace(topic.topic.destination_name, *record);
  }
  if (is_offline(pass, ledger_topic_name)) co_return;
  try {
    if (pass.destination.metadata().topics.contains(ledger_topic_name))
      pass.facts.held_access = co_await preview_release(pass.destination, copies);
    else
      pass.facts.held_access.emplace();
  } catch (const BlockedError& error) {
    pass.facts.ledger_refusal = error.what();
  }
  const auto is_copy = [&pass](const TopicFacts& topic) { return is_copyable(standing_of(pass.facts, topic)); };
  if (!pass.facts.uses_source() || std::ranges::none_of(pass.facts.topics, is_copy)) co_return;
  MirrorClusters clusters(config, pass.source, pass.destination, nullptr);
  pass.facts.access = co_await compare_access(clusters);
}

Async<> check_admission(SurveyPass& pass) {
  pass.facts.read_accesses = co_await admission::survey_readers(pass.source, pass.destination);
  const auto hidden =
      co_await admission::survey_hidden_topics(pass.source, pass.config, pass.facts.read_accesses.source);
  pass.facts.hidden_topics = admission::judge_topic_patterns(hidden);
}

// A mirror records whether it sees all groups. The command may have another principal, so it probes only to explain
// that record, or where no mirror has made one.
Async<> check_group_choice(SurveyPass& pass, const Cohort& cohort) {
  std::set<std::string> topics;
  bool needs_probe = pass.purpose == Purpose::preflight;
  for (const auto* topic : cohort.topics) {
    if (standing_of(pass.facts, *topic) == Standing::promoted) continue;
    topics.insert(topic->topic.name);
    const auto& record = topic->destination.record;
    const bool is_recorded = record && !record->mirror.groups.empty();
    needs_probe = needs_probe || (is_recorded ? record->mirror.has_hidden_groups : pass.purpose == Purpose::promote);
  }
  if (topics.empty()) co_return;
  auto choice = group_choice(cohort.config);
  choice.is_default = choice.is_default && std::ranges::contains(choice.patterns, ".*");
  if (needs_probe) {
    const auto visibility = co_await admission::survey_group_visibility(pass.source, choice);
    pass.facts.missed_groups.append_range(admission::judge_group_visibility(choice, visibility));
  }
  const auto unmatched = co_await admission::survey_unmatched_groups(pass.source, choice, topics);
  pass.facts.missed_groups.append_range(admission::judge_group_patterns(unmatched));
}

}  // namespace

Async<> survey_copies(SurveyPass& pass) {
  std::list<Async<>> checks;
  const auto cohorts = form_cohorts(pass);
  for (const auto& cohort : cohorts) checks.push_back(check_cohort(pass, cohort));
  if (pass.facts.uses_source()) checks.push_back(attempt(pass, "ACLs", check_admission(pass)));
  if (pass.facts.uses_source() && pass.purpose != Purpose::reverse)
    for (const auto& cohort : cohorts) checks.push_back(attempt(pass, "groups", check_group_choice(pass, cohort)));
  if (pass.purpose != Purpose::preflight && pass.purpose != Purpose::reverse)
    checks.push_back(attempt(pass, "ACLs and quotas", check_access(pass, cohorts)));
  for (auto& check : checks) co_await check;
  count_instances(pass);
}

}  // namespace proxy::assessment
