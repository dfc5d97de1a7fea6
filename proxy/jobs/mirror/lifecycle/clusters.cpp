#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

#include <fmt/format.h>

#include "codec/crc32c.hpp"
#include "mapping/cluster_id.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/checkpoint.hpp"
#include "proxy/jobs/mirror/lifecycle/direction.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy {
namespace {

class KafkaSource final : public KafkaLog<SourceLog> {
 public:
  KafkaSource(MirrorClusters& clusters, const TopicPartition& partition)
      : KafkaLog(clusters.source, partition), group_(clusters.group) {}

  Async<std::optional<Checkpoint>> checkpoint() override {
    const kafka::Group group{group_};
    const auto offsets = co_await client_.group_offsets(group);
    const auto found = offsets->find(partition_);
    if (found == offsets->end()) co_return std::nullopt;
    co_return parse_checkpoint(found->second.offset, found->second.metadata);
  }

 private:
  const std::string& group_;
};

class KafkaDestination final : public KafkaLog<DestinationLog> {
 public:
  KafkaDestination(MirrorClusters& clusters, const TopicPartition& partition)
      : KafkaLog(clusters.destination, clusters.at_destination(partition)), clusters_(clusters) {}

  Async<std::vector<kafka::ProducerState>> producers(kafka::Leader at) override {
    return client_.describe_producers(partition_, at);
  }
  Async<kafka::Produced> produce(kafka::Leader at, std::span<const std::byte> batch, kafka::SendGuard guard) override {
    return client_.produce(partition_, at, batch, std::move(guard));
  }
  Async<kafka::Produced> produce_padding(kafka::Leader at, std::span<const std::byte> batch,
                                         kafka::SendGuard guard) override {
    return client_.produce(partition_, at, batch, std::move(guard), kafka::BatchKind::padding);
  }
  Async<> write_markers(kafka::Leader at, kafka::Markers markers, kafka::SendGuard guard) override {
    return client_.write_markers(partition_, at, markers, std::move(guard));
  }
  Async<> write_pipelined(kafka::Leader at, kafka::PipelinedWrite write, kafka::SendGuard guard) override {
    return client_.write_pipelined(partition_, at, std::move(write), std::move(guard));
  }
  Async<> delete_records(kafka::Leader at, std::int64_t before) override {
    return client_.delete_records(partition_, at, before, clusters_.records.guard(partition_.topic));
  }
  Async<Subscribers> subscribers() override { return clusters_.subscribers_of(partition_.topic); }
  Async<bool> is_still_mirrored() override {
    co_await clusters_.records.refresh();
    const auto record = clusters_.records.find(partition_.topic);
    co_return !record || record->is_copied();
  }

 private:
  MirrorClusters& clusters_;
};

void write_log(log::Level level, std::string_view message, log::Fields fields) {
  if (level == log::Level::info)
    log::milestone(message, fields);
  else
    log::write(level, message, fields);
}

}  // namespace

// Each destination and prefix is a copy of its own, whose instances need all partitions.
std::string group_of(const config::Mirror& config, const std::string& destination_id) {
  if (!config.group.empty()) return config.group;
  return std::string(mirror_group_prefix) + destination_id + (config.topic_prefix.empty() ? "" : "-") +
         config.topic_prefix;
}

// A cluster id that is not a UUID gets a region from its text.
mapping::Region region_of(const std::string& cluster_id) {
  if (const auto id = mapping::ClusterId::parse(cluster_id)) return id->region();
  return {codec::crc32c(std::as_bytes(std::span(cluster_id)))};
}

MirrorClusters::MirrorClusters(const config::Mirror& mirror, kafka::Client& source_client,
                               kafka::Client& destination_client, std::function<std::optional<std::uint64_t>()> lease,
                               std::string owner)
    : config(mirror),
      scheduler(source_client.scheduler()),
      source(source_client),
      destination(destination_client),
      group(group_of(mirror, destination.metadata().cluster_id)),
      records(destination, std::move(owner)),
      source_records_(source),
      comparisons_(scheduler, mirror.memory_max),
      context_{scheduler,
               region_of(source.metadata().cluster_id),
               comparisons_,
               std::move(lease),
               [this] { return scheduler.random(); },
               write_log,
               mirror.pipelining,
               mirror.origin},
      subscriptions_(scheduler, [this] { return fetch_subscriptions(); }, std::chrono::milliseconds(20)) {
  context_.before_missing_tombstones = [this](const std::string& topic) {
    return note_missed_tombstones(config.topic_prefix + topic);
  };
  context_.allows_pipelining = [this](const std::string& topic, kafka::Leader leader) {
    return gateways_.allows_pipelining(config.topic_prefix + topic, leader);
  };
}

// A command that has the topic has judged this before it took the topic over.
Async<> MirrorClusters::note_missed_tombstones(std::string copy) {
  co_await set_missed_tombstones(records, copy, true);
}

PartitionLink MirrorClusters::link(const TopicPartition& partition, std::shared_ptr<const TopicSettings> settings) {
  return {context_, partition, std::move(settings), std::make_unique<KafkaSource>(*this, partition),
          std::make_unique<KafkaDestination>(*this, partition)};
}

TopicRecord::MirrorOptions MirrorClusters::options(const std::string& topic) const {
  TopicRecord::MirrorOptions options{group, config.groups, config.acls, config.quotas};
  options.holds_offsets = holds_offsets();
  options.skips_groups = config.groups.empty();
  options.accepts_open_copy = accepts(admission::found::open_copy, topic);
  options.starts_latest = config.start.kind == config::Start::Kind::latest;
  if (config.is_from_file()) options.name = config.name;
  for (const auto& server : config.source.bootstrap_servers) options.source.push_back(to_string(server));
  return options;
}

Async<bool> MirrorClusters::is_copy_empty(SelectedTopic topic) {
  try {
    const auto ends = co_await destination.offsets(topic.destination_name, topic.destination_partitions,
                                                   kafka::OffsetSpec::high_watermark);
    co_return std::ranges::all_of(ends, [](std::int64_t end) { return end == 0; });
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::leader_not_available) throw;
    co_return true;  // an offline partition must not keep the others from starting
  }
}

Async<std::optional<TopicRecord>> MirrorClusters::source_record(SelectedTopic topic, kafka::Freshness freshness) {
  try {
    if (freshness == kafka::Freshness::refreshed) co_await source.topic(records_topic_name, freshness);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) throw;
  }
  if (source.metadata().topic(records_topic_name).partitions() > 0) co_await source_records_.refresh();
  if (source.metadata().topics.contains(positions_topic_name)) co_await refresh_source_merges_();
  co_return record_about(source_records_.all(), topic.name, topic.id);
}

Async<bool> MirrorClusters::has_reversed_topics() {
  const auto is_current = [this](const kafka::Client& cluster, const auto& entry) {
    const auto& [name, record] = entry;
    return record && record->destination_topic_id == cluster.metadata().topic(name).id &&
           matches(config.topics, name) && !matches(config.exclude, name, true);
  };
  const auto lacks_copy = [&](const auto& entry) {
    return has_reversed_copy(entry.second, config, source.metadata().cluster_id) &&
           source.metadata().topic(entry.first).partitions() == 0 && is_current(destination, entry);
  };
  if (std::ranges::any_of(records.all(), lacks_copy)) co_return true;
  if (source.metadata().topic(records_topic_name).partitions() == 0) co_return false;
  co_await source_records_.refresh();
  co_return std::ranges::any_of(source_records_.all(), [&](const auto& entry) {
    return is_current(source, entry) && entry.second->is_copied() &&
           is_reversed_from(*entry.second, config, destination.metadata().cluster_id);
  });
}

Async<bool> MirrorClusters::is_of_others(SelectedTopic topic, std::optional<TopicRecord> record) {
  if (!record) {
    const auto failure = co_await refresh_source_merges_();
    if (!failure.empty())
      throw RetriableError("the mirror cannot tell whether a merge writes to it, because " + failure);
  }
  co_return belongs_to_others(config, topic, destination.metadata().cluster_id, record, source_merges_.values);
}

// Returns a failure, which must not keep a mirror from copying the topics that it has begun.
Async<std::string> MirrorClusters::read_source_merges() {
  try {
    const bool is_read =
        co_await finishes_within(scheduler, std::chrono::seconds(5), read_merges(source, source_merges_));
    co_return is_read ? "" : "the source does not respond";
  } catch (const std::runtime_error& error) {
    log::debug("the merges into the source are not known", {{"reason", error.what()}});
    co_return error.what();
  }
}

CopySteps MirrorClusters::source_steps(const SelectedTopic& topic) const {
  const auto record = record_about(source_records_.all(), topic.name, topic.id);
  return steps_before({topic.id, topic.destination_id},
                      steps_into(topic.id, source_merges_.values, record ? &*record : nullptr));
}

Async<Subscribers> MirrorClusters::subscribers_of(std::string destination_topic) {
  const auto all = co_await subscriptions_();
  if (all->topics.contains(destination_topic) || matches(all->patterns, destination_topic, true))
    co_return Subscribers::some;
  co_return all->is_complete ? Subscribers::none : Subscribers::unknown;
}

Async<std::shared_ptr<const kafka::Subscription>> MirrorClusters::fetch_subscriptions() {
  const auto listing = co_await destination.list_groups();
  std::vector<Async<kafka::Subscription>> pending;
  for (const auto& listed : listing.groups)  // the next mirror of a chain recognises padding
    if (!listed.id.starts_with(mirror_group_prefix)) pending.push_back(destination.subscription(listed));
  const auto all = std::make_shared<kafka::Subscription>();
  all->is_complete = listing.errors.empty();
  for (auto& request : pending) {
    try {
      auto one = co_await request;
      all->topics.merge(one.topics);
      all->patterns.append_range(one.patterns);
      all->is_complete = all->is_complete && one.is_complete;
    } catch (const kafka::Error&) {
      all->is_complete = false;
    }
  }
  co_return all;
}

Async<std::string> foreign_group_problem(kafka::Client& source, const config::Mirror& config) {
  if (config.group.empty() || config.group.starts_with(mirror_group_prefix)) co_return "";
  const kafka::Group group{config.group};
  std::shared_ptr<const kafka::GroupOffsets> commits;
  try {
    commits = co_await source.group_offsets(group);
  } catch (const kafka::Error& error) {
    if (!error.is_authorization_failure()) throw;
    co_return "";  // it cannot be joined either, and the membership says what to grant
  }
  const auto is_ours = [](const auto& entry) {
    return parse_checkpoint(entry.second.offset, entry.second.metadata).has_value();
  };
  if (commits->empty() || std::ranges::any_of(*commits, is_ours)) co_return "";
  const bool is_file = config.is_from_file();
  co_return fmt::format(
      "the group {} has an application's offsets at the source, which the mirror would overwrite. {} names the "
      "mirror's own group: leave it out, or choose an unused name. {} selects the groups whose offsets are synced",
      config.group, is_file ? "`group`" : "--group", is_file ? "`groups`" : "--groups");
}

}  // namespace proxy
