#include "proxy/jobs/merge/topics/destination_admin.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "proxy/base/shell.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"

namespace proxy {

using namespace std::chrono_literals;
using kafka::AdminMode;

namespace {

// A source that has changed its id leaves its last position under the old one.
PositionStore::Positions without_former_ids(const PositionStore::Positions& all) {
  auto positions = all;
  for (const auto& [key, position] : all) {
    const auto details = parse_commit(position.commit).details.value_or(CommitDetails());
    for (const auto& id : details.former_ids) {
      const auto former = positions.find({key.destination, id, key.source});
      if (id != key.source_id && positions.contains(key) && former != positions.end() &&
          former->second.source_topic_id() == position.source_topic_id() &&
          former->second.commit.offset <= details.id_changed_at)
        positions.erase(former);
    }
  }
  return positions;
}

// Whether the position is this topic's from before a change of its id or a move, which no commit shows yet.
bool is_same_topic(const MergeClusters& clusters, const SourceTopic& topic, const StoredPosition& position,
                   const CommitDetails& details) {
  const auto id = position.source_topic_id();
  const auto record = clusters.source_moves.record_of(topic.name, topic.id);
  return id != mapping::TopicId() &&
         ((record && record->source_topic_id == id) ||
          (id == topic.id && !is_from_other_brokers(details.broker, clusters.source.metadata())));
}

// Empty if the cluster does not tell, for example because its policy refuses a topic without settings.
Async<kafka::Configs> defaults_for(kafka::Client& cluster, std::string topic) {
  try {
    co_return co_await cluster.describe_new_topic(topic);
  } catch (const kafka::Error&) {
    co_return kafka::Configs();
  }
}

}  // namespace

std::int64_t needed_retention_bytes(const MergeClusters& clusters, const DestinationTopic& destination,
                                    const std::vector<SourceTopic>& sources) {
  std::map<std::int32_t, std::int64_t> sums;
  std::int64_t highest = -1, usual = -1;
  const auto add = [&](std::int32_t partition, std::int64_t bytes) {
    auto& sum = sums[partition];
    sum += std::clamp<std::int64_t>(bytes, 0, INT64_MAX - sum);
    highest = std::max(highest, sum);
  };
  for (const auto& source : sources) {
    const auto bytes = retention_limit(source.config, "retention.bytes");
    usual = std::max(usual, bytes);
    for (TopicPartition from{source.name}; bytes >= 0 && from.partition < source.partitions; ++from.partition)
      add(clusters.destination_of(from).partition, bytes);
  }
  if (usual < 0) return usual;
  const auto positions = without_former_ids(
      clusters.positions.sources_of(destination.name, destination.id, PositionStore::Detail::partitions));
  for (const auto& [key, position] : positions) {
    const auto details = parse_commit(position.commit).details;
    const auto departure = clusters.positions.departure(key);
    const auto own = std::ranges::find(sources, key.source.topic, &SourceTopic::name);
    const bool is_own = own != sources.end() && (key.source_id == clusters.source_id ||
                                                 (details && is_same_topic(clusters, *own, position, *details)));
    // Release 0.5 does not store its source's limit.
    if (details && !is_own && !position.deleted_at && !(departure && departure->serial > details->serial))
      add(details->partition, position.retention_bytes.value_or(usual));
  }
  return highest;
}

Finding missing_tiering(const MergeClusters& clusters, const SourceTopic& source) {
  const auto name = clusters.destination_of(source.name);
  std::string settings = "remote.storage.enable=true";
  for (const auto* key : {"local.retention.ms", "local.retention.bytes"})
    if (const auto limit = number_of(source.config, key, -1); limit >= 0) settings += fmt::format(",{}={}", key, limit);
  return {
      &merge_found::topics_differ,
      Severity::warning,
      {source.name},
      fmt::format("the source topic is tiered, but topic {} at the destination keeps all records on its brokers' disks",
                  name),
      fmt::format("Give those disks room for that. Or, if the destination has tiered storage, tier the topic: {} "
                  "--alter --entity-type topics --entity-name={} --add-config {}",
                  clusters.destination.cluster().tool_command("kafka-configs.sh"), shell_word(name), settings)};
}

// A pattern easily selects a compacted topic of the destination's own by accident, such as Kafka Connect's offsets,
// whose keys further partitions would move. The first start refuses such a topic, so it is altered only after that.
bool is_taken_over(const MergeClusters& clusters, const SourceTopic& source, const DestinationTopic& destination) {
  if (clusters.config.alter_topics != config::AlterTopics::all ||
      (destination.config && is_created_by_merge(*destination.config)))
    return false;
  const bool is_named = (!clusters.config.into.empty() && !clusters.renaming) || clusters.names_literally(source.name);
  return is_named || !is_compacted(destination.config ? *destination.config : source.config) ||
         !clusters.positions.sources_of(destination.name, destination.id).empty();
}

// Brokers list no topic that may not be described, so the topic may exist, and another merge may create it meanwhile.
Async<kafka::TopicMetadata> DestinationAdmin::create(std::string destination, std::vector<SourceTopic> sources) {
  const auto& model = *std::ranges::max_element(sources, {}, &SourceTopic::partitions);
  for (const auto& source : sources)
    if (!keeps_as_much(model.config, source.config) || !keeps_as_much(source.config, model.config))
      throw BlockedError(
          fmt::format("topics {} and {} differ in cleanup.policy, retention or compaction, so create {} with the "
                      "settings that it should have",
                      model.name, source.name, destination));
  auto& client = clusters_.destination;
  auto shape = co_await clusters_.source.topic(model.name, kafka::Freshness::cached);
  shape.leaders.resize(static_cast<std::size_t>(clusters_.config.partitions.value_or(shape.partitions())));
  const auto replicas = clusters_.config.replication_factor.value_or(replication_factor_of(shape));
  auto settings = own_settings(model.config, std::min<std::int64_t>(replicas, std::ssize(client.metadata().brokers)));
  if (is_compacted(model.config)) {
    const auto permissions = co_await client.topic_permissions(destination);
    if (!permissions.lacks(kafka::Permission::alter_configs)) settings.merge(history_settings());
  }
  const auto needs =
      with_retention_bytes(model.config, needed_retention_bytes(clusters_, {destination, {}, 0, {}}, sources));
  const ConfigPolicy policy{Retention::source};
  settings.merge(desired_config(needs, policy));
  const auto adjustments =
      co_await create_copy(clusters_.config, client, destination, shape, needs, policy, mode_, settings);
  for (const auto& line : describe_adjustments(adjustments))
    found_.add_difference(model.name, fmt::format("topic {}: {}", destination, line));
  shape.id = {};
  if (plan_ != nullptr) {
    for (const auto& adjustment : adjustments) adjustment.apply(settings);
    auto config = needs;
    for (const auto& [key, value] : settings) config.values[key] = value;
    planned_.insert_or_assign(destination, DestinationTopic{destination, {}, shape.partitions(), std::move(config)});
    // These two last only until the history is copied.
    kafka::Configs suspended;
    if (has_history_settings({settings})) suspended = history_settings();
    std::erase_if(settings, [&](const auto& one) { return suspended.contains(one.first); });
    if (!suspended.empty()) settings.merge(after_history(model.config).values);
    const auto defaults = co_await defaults_for(client, destination);
    plan_->push_back({.kind = TopicChange::Kind::create,
                      .topic = destination,
                      .partitions = shape.partitions(),
                      .settings = settings,
                      .settings_before = defaults});
    if (!suspended.empty())
      plan_->push_back({.kind = TopicChange::Kind::suspend, .topic = destination, .settings = suspended});
  }
  if (mode_ == AdminMode::validate_only) co_return shape;
  const auto created =
      co_await client.retry([&](kafka::Freshness freshness) { return client.topic(destination, freshness); });
  log::info("created a topic at the destination",
            {{"topic", destination}, {"partitions", std::to_string(created.partitions())}});
  co_return created;
}

bool DestinationAdmin::may_alter(const SourceTopic& source, const DestinationTopic& destination) const {
  return (destination.config && is_created_by_merge(*destination.config)) ||
         is_taken_over(clusters_, source, destination);
}

// Returns how many partitions the topic has now.
Async<std::int32_t> DestinationAdmin::grow(const SourceTopic& source, const DestinationTopic& destination,
                                           std::int32_t needed) {
  if (!may_alter(source, destination)) co_return destination.partitions;
  const auto permissions = co_await clusters_.destination.topic_permissions(destination.name);
  if (permissions.lacks(kafka::Permission::alter)) co_return destination.partitions;
  if (plan_ != nullptr) plan_->push_back({TopicChange::Kind::grow, destination.name, needed, destination.partitions});
  if (mode_ == AdminMode::validate_only) co_return needed;
  const kafka::SendGuard none;
  if (co_await clusters_.destination.create_partitions(destination.name, needed, none))
    log::info("added partitions at the destination",
              {{"topic", destination.name}, {"partitions", std::to_string(needed)}});
  co_return needed;
}

Async<bool> DestinationAdmin::is_fed_by_merges(const SourceTopic& source) {
  co_await clusters_.source_positions.refresh();
  co_return !clusters_.source_positions.sources_of(source.name, source.id).empty();
}

Async<> DestinationAdmin::keep_as_much(const SourceTopic& source, const kafka::TopicConfig& needs,
                                       DestinationTopic& destination) {
  // Once the source is being merged, a command reports the settings that the topic has, and not those that it will get.
  const PositionKey first{destination.name, clusters_.source_id, {source.name, 0}};
  const bool stays = mode_ != AdminMode::apply && destination.config && is_created_by_merge(*destination.config) &&
                     clusters_.positions.find(first);
  if (stays && plan_ == nullptr) co_return;
  if (stays) planned_.try_emplace(destination.name, destination);
  const auto planned = planned_.find(destination.name);
  co_await raise_limits(source, needs, planned != planned_.end() ? planned->second : destination);
}

// A topic that a merge has created or taken over follows its sources' limits upwards.
Async<> DestinationAdmin::raise_limits(const SourceTopic& source, const kafka::TopicConfig& needs,
                                       DestinationTopic& destination) {
  if (!destination.config || needs.values.empty() || !may_alter(source, destination)) co_return;
  const bool is_created = is_created_by_merge(*destination.config);
  auto retention = settings_to_keep(*destination.config, needs);
  // The needed retention.bytes is a sum, so topics that are merged into each other would raise it without end.
  const bool raises_size =
      !is_created && retention.contains("retention.bytes") && retention_limit(needs, "retention.bytes") >= 0;
  if (raises_size && co_await is_fed_by_merges(source)) retention.erase("retention.bytes");
  if (!retention.empty()) co_await alter(source.name, destination, retention);
  // That limit is not lowered for another owner's topic.
  const auto erasure = settings_to_erase(*destination.config, needs);
  if (is_created && !erasure.empty()) co_await alter(source.name, destination, erasure);
  // A request of its own, because a managed service that refuses the size must still get the retention.
  const std::string key = "max.message.bytes";
  const kafka::Configs size{{key, needs.value(key)}};
  if (number_of(*destination.config, key, INT64_MAX) < number_of(needs, key, 0))
    co_await alter(source.name, destination, size);
}

// Returns whether the topic has the settings now, or with `validate_only` whether it would get them.
Async<bool> DestinationAdmin::try_settings(const std::string& topic, const kafka::Configs& settings) {
  auto& client = clusters_.destination;
  if (mode_ == AdminMode::apply) {
    co_await alter_topic(client, topic, settings);
    const auto ignored = co_await await_settings(client, topic, settings);
    co_return ignored.empty();
  }
  if (plan_ != nullptr && client.metadata().topic(topic).partitions() == 0) co_return true;  // it is only planned
  // `check` names a missing ACL itself, and the user of `status` need not have the merge's.
  const auto permissions = co_await client.topic_permissions(topic);
  if (permissions.lacks(kafka::Permission::alter_configs)) co_return false;
  co_await client.alter_config(topic, kafka::ConfigChanges{settings}, mode_);
  co_return true;
}

Async<> DestinationAdmin::alter(const std::string& source, DestinationTopic& destination, kafka::Configs settings) {
  try {
    if (!co_await try_settings(destination.name, settings)) co_return;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    found_.add_difference(source, fmt::format("topic {} at the destination cannot get its source's limits: {}",
                                              destination.name, error.what()));
    co_return;
  }
  if (plan_ != nullptr) {
    TopicChange change{.kind = TopicChange::Kind::alter, .topic = destination.name, .settings = settings};
    for (const auto& entry : settings) change.settings_before[entry.first] = destination.config->value(entry.first);
    plan_->push_back(std::move(change));
  }
  std::vector<std::string> changes, opt_outs;
  for (const auto& [key, value] : settings) {
    destination.config->values[key] = value;
    changes.push_back(fmt::format("{}={}", key, value));
  }
  if (mode_ != AdminMode::apply) co_return;
  if (clusters_.config.alter_topics == config::AlterTopics::all)
    opt_outs.push_back(fmt::format("set {} to created", clusters_.setting("alter_topics")));
  if (is_created_by_merge(*destination.config))
    opt_outs.push_back(fmt::format("delete its setting {}, which marks it as a merge's", creator_key));
  log::warn(fmt::format("topic {} at the destination gets {}, so that it keeps what its source keeps. To manage it "
                        "yourself, {}",
                        destination.name, fmt::join(changes, ", "), fmt::join(opt_outs, ", and ")),
            {{"source_topic", source}});
}

Async<> DestinationAdmin::begin_history(const SourceTopic& source, const DestinationTopic& destination) {
  const auto is_suspended = [&](const TopicChange& one) {
    return one.kind == TopicChange::Kind::suspend && one.topic == destination.name;
  };
  if (destination.config && plan_ != nullptr) {
    if (co_await History::is_due(clusters_, source.name, source.config, *destination.config) &&
        std::ranges::none_of(*plan_, is_suspended))
      plan_->push_back({.kind = TopicChange::Kind::suspend, .topic = destination.name, .settings = history_settings()});
  }
  if (destination.config && mode_ == AdminMode::apply && !histories_.contains(destination.name)) {
    const auto history = co_await History::begin(clusters_, source.name, source.config, *destination.config);
    if (history) histories_[destination.name] = history;
  }
}

Async<> DestinationAdmin::follow_history(std::string destination, History::Partitions partitions) {
  const auto history = histories_.at(destination);
  if (!co_await history->has_caught_up(partitions)) co_return;
  // Another merge may still be copying old records into the topic, in bursts if its source has a rate limit. So the
  // topic gets its segment.ms only after 30 s without an old record.
  if (co_await history->end(30s)) histories_.erase(destination);
}

Async<> DestinationAdmin::end_histories() {
  const auto histories = std::exchange(histories_, {});
  if (histories.empty()) co_return;
  // History::end() looks for old records between two readings of the destination's high watermarks, so it can take two
  // calls. If old records still arrive then, they are another merge's, which will restore segment.ms itself.
  for (int round = 0; round < 2; ++round) {
    if (round > 0) co_await clusters_.scheduler.sleep(2s);
    std::vector<Async<bool>> ending;
    ending.reserve(histories.size());
    for (const auto& entry : histories) ending.push_back(entry.second->end(0s));
    const auto have_ended = co_await gather(std::move(ending));
    if (!std::ranges::contains(have_ended, false)) co_return;
  }
}

}  // namespace proxy
