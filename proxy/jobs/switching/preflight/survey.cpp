#include <ranges>
#include "codec/api_names.hpp"

#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/switching/handover/transaction_mover.hpp"
#include "proxy/jobs/switching/preflight/readiness.hpp"

namespace proxy::switching {
namespace {

Async<> add_writers(kafka::Client& source, TopicPartition partition, mapping::Handover::Topic& topic) {
  const auto producers = co_await describe_producers(source, partition);
  for (const auto& one : producers)
    topic.writers.push_back({partition.partition, {{one.producer_id}, one.producer_epoch}, one.last_sequence});
}

Async<ClusterSurvey> survey_cluster(kafka::Client& client, bool has_scram) {
  ClusterSurvey cluster;
  co_await client.refresh_metadata();
  cluster.metadata = client.metadata();
  cluster.groups = co_await list_application_groups(client);
  const kafka::TransactionFilter all{.is_unfinished = false};
  cluster.transactions = co_await client.transactions(all);
  cluster.own_user = client.cluster().principal().substr(std::string_view("User:").size());
  try {
    if (has_scram) cluster.scram_users = co_await client.describe_scram_users();
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  co_return cluster;
}

// Notes a missing ACL. A request that passes the authorizer may then fail for its invalid content.
template <typename T>
Async<> probe(Async<T> request, std::vector<std::string>& denials) {
  try {
    co_await request;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    if (error.is_authorization_failure()) denials.emplace_back(error.what());
  }
}

// Listings omit what may not be described. Only an ACL for all names covers the one that stands for them.
Async<> probe_permissions(cutover::Context& context, SwitchSurvey& survey) {
  const std::string any = "*", group = empty_transaction_group;
  std::list<Async<>> probes;
  probes.push_back(probe(context.source.probe_group(any, kafka::Permission::describe), survey.denials));
  probes.push_back(probe(context.source.transaction(any), survey.denials));
  if (!survey.source.transactions.empty())
    probes.push_back(probe(context.destination.probe_group(group, kafka::Permission::read), survey.denials));
  constexpr std::int32_t invalid_timeout = -1;
  for (const auto& transaction : survey.source.transactions)
    probes.push_back(
        probe(context.destination.init_producer_id(transaction.id, invalid_timeout, nullptr), survey.denials));
  for (auto& one : probes) co_await one;
}

Async<> note_if_leftover(kafka::Client& target, std::string topic, SwitchSurvey& survey) {
  if (survey.source.metadata.topics.contains(topic) || topic.starts_with("__")) co_return;
  const auto config = co_await target.describe_config(topic);
  if (is_fenced(config)) survey.fenced_leftovers.insert(topic);
}

Async<> note_if_lagging(cutover::Context& context, TopicPartition partition, std::set<std::string>& lagging) {
  using namespace std::chrono_literals;
  auto& scheduler = context.source.scheduler();
  const auto end = co_await context.source.offset(partition, kafka::OffsetSpec::last_stable);
  for (const auto deadline = scheduler.now() + 5s;; co_await scheduler.sleep_until(scheduler.next_tick(100ms))) {
    const bool is_last = scheduler.now() >= deadline;
    const auto copied = co_await context.destination.offset(partition, kafka::OffsetSpec::high_watermark);
    if (copied >= end) co_return;
    if (is_last) break;
  }
  lagging.insert(to_string(partition));
}

// The records' timestamps are from other hosts, so this waits for the copies instead.
Async<std::set<std::string>> find_lagging(cutover::Context& context, const assessment::Facts& facts) {
  std::vector<TopicPartition> behind;
  for (const auto& topic : facts.topics)
    for (const auto& [index, one] : std::views::enumerate(topic.partitions))
      if (one.progress == assessment::PartitionFacts::Progress::behind && one.lag() > 0 && !one.report.is_stopped &&
          topic.source.exists())
        behind.push_back({topic.topic.name, static_cast<std::int32_t>(index)});
  std::set<std::string> lagging;
  co_await cutover::for_each(behind, [&](const TopicPartition& one) { return note_if_lagging(context, one, lagging); });
  co_return lagging;
}

Async<> survey_transactions(kafka::Client& source, std::chrono::milliseconds timeout, SwitchSurvey& survey) {
  const auto versions = co_await source.lowest_versions();
  survey.may_list_transactions = versions.contains(codec::api("ListTransactions"));
  const kafka::TransactionFilter old{.older_than_ms = timeout.count()};
  const auto transactions = co_await source.transactions(old);
  for (const auto& one : transactions)
    if (one.is_ongoing) survey.long_transactions.insert(one.id);
}

}  // namespace

Async<std::map<std::string, mapping::Handover::Topic>> describe_writers(kafka::Client& source, cutover::Topics topics) {
  std::map<std::string, mapping::Handover::Topic> described;
  for (const auto& topic : topics) described[topic.name] = {topic.id, topic.destination_id};
  const auto partitions = cutover::partitions_of(topics);
  co_await cutover::for_each(partitions, [&](const TopicPartition& partition) {
    return add_writers(source, partition, described.at(partition.topic));
  });
  co_return described;
}

Async<SwitchSurvey> survey(cutover::Context& context, const assessment::Facts& facts, const SwitchOptions& options,
                           PositionWatch& positions, bool has_scram) {
  cutover::Topics topics;
  for (const auto& topic : facts.topics)
    if (topic.source.exists()) topics.push_back(topic.topic);
  SwitchSurvey survey;
  auto lagging = find_lagging(context, facts);
  auto target = survey_cluster(context.destination, has_scram);
  survey.source = co_await survey_cluster(context.source, has_scram);
  survey.target = co_await target;
  co_await survey_transactions(context.source, options.timeout, survey);
  co_await probe_permissions(context, survey);

  const auto described = co_await describe_writers(context.source, topics);
  survey.positions = co_await positions.look(survey.source.groups, topics);
  survey.stale_groups = co_await find_stale_groups(context, survey.target.groups, topics);
  co_await cutover::for_each(survey.target.metadata.topics, [&](const auto& entry) {
    return note_if_leftover(context.destination, entry.first, survey);
  });
  for (const auto& entry : described) survey.writers += entry.second.writers.size();
  survey.lagging = co_await lagging;
  co_return survey;
}

}  // namespace proxy::switching
