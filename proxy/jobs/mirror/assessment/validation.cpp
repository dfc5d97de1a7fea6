#include "proxy/jobs/mirror/assessment/validation.hpp"

#include <ranges>

#include "proxy/jobs/copy/admission/survey.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/own_id.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/access/owned_topics.hpp"

namespace proxy::assessment {
namespace {

using kafka::AdminMode;
using kafka::Permission;

// The reason, or empty if the request is accepted.
Async<std::string> refusal_of(Async<> request) {
  try {
    co_await request;
    co_return "";
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return error.what();
  }
}

Async<> note_adjustments(Async<std::vector<ConfigAdjustment>> request, TopicFacts& topic) {
  topic.adjustments = co_await request;
}

Async<> try_settings(kafka::Client& source, kafka::Features features, TopicFacts& topic) {
  const auto& name = topic.topic.name;
  topic.fence.refusal = co_await refusal_of(source.alter_config(name, {{{fence_key, "0"}}}, AdminMode::validate_only));
  if (!features.followers_ignore_size_limit && replication_factor_of(topic.source.metadata) > 1)
    topic.fence.refusal = "before Kafka 2.6 followers apply max.message.bytes too, so the fence would stop replication";
  if (!topic.fence.refusal.empty()) co_return;
  topic.fence.has_owner = co_await accepts_owner(source, name);
}

// A topic's first ACL would close it to everybody under allow.everyone.if.no.acl.found, and an operator's own DENY must
// not be lifted with the fence.
Async<> try_acls(kafka::Client& source, const std::vector<TopicFacts*>& topics) {
  const auto permissions = co_await source.cluster_permissions();
  if (!permissions.allowed.contains(Permission::alter)) co_return;
  const auto access = co_await admission::survey_source(source);
  for (auto* topic : topics) {
    const auto deny = fence_acls(topic->topic.name).back();
    topic->fence.has_acl = access.has_acls_on(topic->topic.name) && !access.acls.contains(deny);
  }
}

Async<std::vector<kafka::ProducerState>> producers_of(kafka::Client& source, TopicPartition partition,
                                                      kafka::Freshness freshness) {
  const auto leader = co_await source.leader(partition, freshness);
  try {
    co_return co_await source.describe_producers(partition, leader);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unsupported_api) throw;
    co_return std::vector<kafka::ProducerState>();
  }
}

Async<> find_producers(const Facts& facts, kafka::Client& source, TopicFacts& topic) {
  constexpr std::size_t producers_max = 1000;
  std::vector<Async<std::vector<kafka::ProducerState>>> pending;
  for (TopicPartition partition{topic.topic.name, 0}; partition.partition < topic.topic.partitions;
       ++partition.partition)
    pending.push_back(source.retry(
        [&source, partition](kafka::Freshness freshness) { return producers_of(source, partition, freshness); }));
  const auto partitions = co_await gather(std::move(pending));
  kafka::TransactionFilter filter{false};
  for (const auto& producer : partitions | std::views::join) {
    if (OwnId::is_one(producer.producer_id))
      topic.fence.has_mirror_as_producer |= OwnId::region_of(producer.producer_id) != region_of(facts.destination.id);
    else if (producer.coordinator_epoch >= 0 && filter.producer_ids.size() < producers_max)
      filter.producer_ids.insert(producer.producer_id);  // it has ended a transaction here
  }
  if (filter.producer_ids.empty() || topic.fence.has_acl || !facts.request.fences) co_return;
  const auto transactions = co_await source.transactions(filter);
  for (const auto& transaction : transactions) topic.fence.transactional_ids.insert(transaction.id);
}

Async<> note_growth(kafka::Client& destination, TopicFacts& topic, std::int32_t index) {
  const TopicPartition partition{topic.topic.name, index};
  const auto end = co_await destination.offset(partition, kafka::OffsetSpec::high_watermark);
  topic.is_growing |= end != topic.partitions[static_cast<std::size_t>(index)].destination_end;
}

}  // namespace

Async<> try_copy(const Facts& facts, kafka::Client& destination, TopicFacts& topic) {
  const auto& config = facts.request.config;
  const auto& record = topic.destination.record;
  const auto& copy = topic.destination.config;
  const auto source = real_config(topic.source.config, topic.source.record);
  const auto& permissions = topic.destination.permissions;
  const bool follows = config.follow_log_start.value_or(!record || record->follows_log_start());
  const ConfigPolicy policy{retention_for(follows, facts.features, permissions, copy)};
  const auto& name = topic.topic.destination_name;
  if (permissions.is_hidden || (!topic.destination.exists() && permissions.lacks(Permission::describe_configs)))
    co_return;
  auto request =
      topic.destination.exists()
          ? apply_config(destination, name, std::nullopt, config_changes(desired_config(source, policy), copy),
                         AdminMode::validate_only, nullptr, second_choices(source))
          : create_copy(config, destination, name, topic.source.metadata, source, policy, AdminMode::validate_only);
  try {
    topic.adjustments = co_await request;
  } catch (const kafka::Error& error) {
    if (error.is_authorization_failure() && !topic.destination.exists()) throw;
    topic.config_refusal = error.what();
  } catch (const RetriableError& error) {
    topic.config_refusal = error.what();
  }
}

Async<> try_restoration(kafka::Client& destination, TopicFacts& topic) {
  auto record = topic.destination.record.value_or(TopicRecord());
  note_source_config(record, topic.source.config);
  auto configs = record.real_configs();
  configs.erase(min_in_sync_key);  // it is restored only as far as the replicas allow
  auto request =
      apply_config(destination, topic.topic.destination_name, std::nullopt, configs, AdminMode::validate_only);
  topic.config_refusal = co_await refusal_of(note_adjustments(std::move(request), topic));
}

Async<bool> accepts_owner(kafka::Client& client, std::string topic) {
  const auto refusal = co_await refusal_of(
      client.alter_config(topic, {{{fence_owner_key, fence_owner("", topic)}}}, AdminMode::validate_only));
  co_return refusal.empty();
}

Async<> try_fence(const Facts& facts, kafka::Client& source, std::vector<TopicFacts*> topics) {
  if (!facts.request.prepares) co_return;
  std::list<Async<>> pending;
  if (facts.request.fences) {
    const auto features = co_await source.features();
    co_await try_acls(source, topics);
    for (auto* topic : topics) pending.push_back(try_settings(source, features, *topic));
  }
  for (auto* topic : topics)
    if (!topic->fence.has_acl || facts.source.are_records_denied)
      pending.push_back(find_producers(facts, source, *topic));
  for (auto& request : pending) co_await request;
}

Async<> watch_growth(kafka::Client& destination, std::vector<TopicFacts*> topics) {
  co_await destination.scheduler().sleep(std::chrono::seconds(3));
  std::list<Async<>> pending;
  for (auto* topic : topics)
    for (std::int32_t index = 0; index < topic->topic.destination_partitions; ++index)
      pending.push_back(note_growth(destination, *topic, index));
  for (auto& request : pending) co_await request;
}

}  // namespace proxy::assessment
