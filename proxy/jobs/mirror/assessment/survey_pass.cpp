#include "proxy/jobs/mirror/assessment/survey_pass.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"

namespace proxy::assessment {
namespace {

using namespace std::chrono_literals;

// Most transactions that were open at first have ended while the survey waited for the groups.
Async<> find_holds(SurveyPass& pass, Scheduler::Duration elapsed) {
  if (!pass.facts.has_held_groups()) co_return;
  std::vector<Async<>> measuring;
  for (auto& topic : pass.facts.topics)
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index)
      measuring.push_back(pass.meter.measure_hold(topic, index, elapsed));
  for (auto& one : measuring) co_await one;
}

void read_list(SurveyPass& pass, const ReportValues& values) {
  select_list(pass.facts, values, pass.records);
  if (!pass.facts.uses_source()) note_deleted_copies(pass.facts, pass.records, pass.destination.metadata());
  pass.facts.deselected =
      deselected_copies(pass.facts.list, pass.records, pass.destination.metadata(), pass.config.topic_prefix);
}

// The reason why a partition or a group is behind may have changed while the survey waited, and so may the list.
Async<> renew_reports(SurveyPass& pass) {
  if (!pass.facts.uses_source() || pass.facts.instances == 0U || is_offline(pass, "__mirrorpid_progress")) co_return;
  const auto values = co_await load_reports(pass.destination);
  const auto reports = parse_reports(values, pass.destination.metadata());
  read_list(pass, values);
  for (auto& topic : pass.facts.topics)
    for (TopicPartition copy{topic.topic.destination_name, 0}; auto& partition : topic.partitions) {
      if (const auto found = reports.find(copy); found != reports.end()) {
        const auto stable_at = std::max(partition.report.stable_at, found->second.stable_at);
        partition.report = found->second;
        partition.report.stable_at = stable_at;
      }
      ++copy.partition;
    }
}

Async<TopicSide> describe_internal_topic(SurveyPass& pass, const char* name) {
  TopicSide side{listed(pass.destination.metadata(), name)};
  if (!side.exists()) co_return side;
  side.permissions = co_await pass.destination.topic_permissions(name);
  if (!side.permissions.lacks(kafka::Permission::describe_configs))
    side.config = co_await pass.destination.describe_config(name);
  co_return side;
}

Async<> describe_own_topics(SurveyPass& pass) {
  auto offsets = describe_internal_topic(pass, offsets_topic_name);
  auto features = pass.destination.platform_features();
  for (const auto* name : {records_topic_name, ledger_topic_name}) {
    auto side = co_await describe_internal_topic(pass, name);
    if (side.exists()) pass.facts.own_topics.push_back({name, std::move(side)});
  }
  pass.facts.offsets_topic = co_await offsets;
  pass.facts.features = co_await features;
  pass.facts.cluster_permissions = co_await pass.destination.cluster_permissions();
}

Async<> describe_source(SurveyPass& pass, TopicFacts& topic) {
  topic.source.config = co_await pass.source.describe_config(topic.topic.name);
}

Async<> describe(SurveyPass& pass, TopicFacts& topic) {
  auto probing = pass.destination.topic_permissions(topic.topic.destination_name);
  Async<> original;
  if (pass.facts.uses_source() && topic.source.exists()) original = describe_source(pass, topic);
  topic.destination.permissions = co_await probing;
  if (topic.destination.exists())
    topic.destination.config = co_await pass.destination.describe_config(topic.topic.destination_name);
  if (pass.facts.uses_source() && topic.source.exists()) co_await original;
  if (!pass.facts.uses_source() && topic.source.exists())
    co_await finishes_within(pass.source.scheduler(), 3s,
                             attempt(pass, topic.topic.name, describe_source(pass, topic)));
  if (pass.facts.uses_source() && !topic.source.exists())
    topic.source.permissions = co_await pass.source.topic_permissions(topic.topic.name);
  if (pass.facts.uses_source() && !topic.source.exists() && topic.source.permissions.exists)
    throw RetriableError("the source does not list its partitions");
  if (pass.purpose == Purpose::reverse && !topic.source.record)
    topic.source.record = inherited_promotion(pass.facts, topic);
  pass.described.insert(&topic);
}

}  // namespace

ClusterFacts facts_of(const kafka::Client& client) {
  return {.id = client.metadata().cluster_id,
          .brokers = client.metadata().brokers,
          .client_file = client.cluster().client_file(),
          .topics_tool = client.cluster().tool_command("kafka-topics.sh"),
          .groups_tool = client.cluster().tool_command("kafka-consumer-groups.sh")};
}

bool is_offline(const SurveyPass& pass, const std::string& topic, std::int32_t index) {
  const auto found = pass.destination.metadata().topics.find(topic);
  return found != pass.destination.metadata().topics.end() && index < found->second.partitions() &&
         !pass.facts.destination.brokers.contains(found->second.leaders[static_cast<std::size_t>(index)].node);
}

Async<> attempt(SurveyPass& pass, std::string subject, Async<> check) {
  try {
    co_await check;
  } catch (const kafka::Error& error) {
    // Retention or a client has moved the log start since it was listed.
    const bool has_moved = error.code() == kafka::Code::offset_out_of_range;
    const auto cause = error.is_retriable() || has_moved  ? CheckError::Cause::retriable
                       : error.is_authorization_failure() ? CheckError::Cause::denied
                                                          : CheckError::Cause::other;
    pass.facts.errors.push_back({subject, error.what(), cause});
  } catch (const RetriableError& error) {
    pass.facts.errors.push_back({subject, error.what(), CheckError::Cause::retriable});
  } catch (const std::runtime_error& error) {
    pass.facts.errors.push_back({subject, error.what(), CheckError::Cause::other});
  }
}

Async<> read_source(SurveyPass& pass) {
  if (const auto problem = same_cluster_problem(pass.config, pass.source.metadata(), pass.destination.metadata());
      !problem.empty() && pass.purpose != Purpose::failover)
    throw std::invalid_argument(problem);
  auto probing = pass.source.topic_permissions(records_topic_name);
  auto looking = may_have_groups(pass.source);
  pass.source_records = co_await load_records(pass.source);
  if (pass.config.is_reversed) pass.source_merges = co_await load_merges(pass.source);
  const auto permissions = co_await probing;
  pass.has_groups = co_await looking;
  pass.facts.source = facts_of(pass.source);
  pass.facts.source.are_records_denied = permissions.lacks(kafka::Permission::read);
}

Async<> run_pass(SurveyPass& pass) {
  pass.facts.destination = facts_of(pass.destination);
  co_await describe_own_topics(pass);
  ReportValues values;
  if (!is_offline(pass, records_topic_name)) {
    pass.records = co_await load_records(pass.destination);
    if (pass.purpose != Purpose::preflight && pass.purpose != Purpose::reverse &&
        !is_offline(pass, "__mirrorpid_progress"))
      values = co_await load_reports(pass.destination);
    const auto reports = parse_reports(values, pass.destination.metadata());
    MergePositions merges;
    if ((pass.purpose == Purpose::failover || pass.purpose == Purpose::reverse) &&
        !is_offline(pass, positions_topic_name))
      merges = co_await load_merges(pass.destination);
    select_scope(pass.facts, {pass.source.metadata(), pass.destination.metadata(), pass.source_records, pass.records,
                              reports, pass.source_merges, merges});
    read_list(pass, values);
  }
  std::list<Async<>> checks;
  for (auto& topic : pass.facts.topics) checks.push_back(attempt(pass, topic.topic.name, describe(pass, topic)));
  for (auto& check : checks) co_await check;

  const auto began_at = pass.source.scheduler().now();
  co_await survey_copies(pass);
  if (!pass.facts.uses_source())
    co_await finishes_within(pass.source.scheduler(), 5s,
                             attempt(pass, "group offsets", confirm_missing_groups(pass.facts, pass.destination)));
  if (!pass.facts.uses_source()) pass.facts.journal = co_await compare_with_journal(pass.facts, pass.destination);
  if (pass.purpose == Purpose::failover)
    co_await finishes_within(
        pass.source.scheduler(), 5s,
        attempt(pass, "group offsets", find_rewinds(pass.facts, pass.destination, pass.records, values)));
  if (pass.purpose == Purpose::reverse)
    co_await attempt(
        pass, "deleted topics",
        find_deleted_since_promotion(pass.facts, pass.source, pass.source_records, pass.destination.metadata()));
  if (pass.purpose == Purpose::status)
    co_await attempt(pass, "group offsets", find_commits_past_end(pass.facts, pass.source));
  if (pass.facts.holds_offsets() && (pass.purpose == Purpose::status || pass.purpose == Purpose::failover) &&
      is_offline(pass, "__mirrorpid_progress"))
    pass.facts.errors.push_back({"__mirrorpid_progress",
                                 "it has no leader, so offsets may have overtaken topics unnoticed. Start its brokers.",
                                 CheckError::Cause::other});
  if (pass.purpose == Purpose::status)
    co_await attempt(pass, "group offsets", find_holds(pass, pass.source.scheduler().now() - began_at));
  if (pass.purpose == Purpose::status) co_await attempt(pass, "progress reports", renew_reports(pass));
  const auto is_chained = [](const TopicFacts& topic) {
    return topic.destination.record && topic.destination.record->is_chained;
  };
  if (pass.purpose == Purpose::status && pass.facts.uses_source() && std::ranges::any_of(pass.facts.topics, is_chained))
    co_await attempt(pass, "group offsets", confirm_missing_groups(pass.facts, pass.destination));
  co_await attempt(pass, "groups and transactions", survey_applications(pass));
}

}  // namespace proxy::assessment
