#include "proxy/jobs/merge/model/origin.hpp"

#include "codec/records.hpp"
#include "mapping/state/salt.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "proxy/state/topic/settings.hpp"
#include "proxy/state/topic/snapshot.hpp"

namespace proxy {

OriginTable::OriginTable(const std::string& cluster_id) : cluster_id_(natural_source(cluster_id).cluster_id) {}

void OriginTable::apply(std::int32_t log_partition, const mapping::Decoded& record) {
  if (const auto* registration = std::get_if<mapping::RegistrationRecord>(&record);
      registration && registration->value) {
    const bool is_its = registration->key.source_cluster_id == cluster_id_;
    owners_.try_emplace({log_partition, registration->key.region}, registration->key.source_cluster_id);
    log_partitions_ = std::max(registration->value->partitions, 1);
    regions_[registration->key.source_cluster_id] = registration->key.region;
    if (is_its) region_ = registration->key.region;
  }
  // A salt is kept after its deletion, because the batches with its ID stay in the log.
  const auto* salt = std::get_if<mapping::SaltRecord>(&record);
  if (salt == nullptr || !salt->value) return;
  constexpr std::size_t entries_max = 100'000;
  const bool is_large = salt->key.original_pid.value > mapping::layout::producer_max;
  if (const auto region = regions_.find(salt->key.source_cluster_id);
      is_large && region != regions_.end() && large_ids_.size() < entries_max)
    large_ids_[mapping::layout::pack(mapping::salted(region->second, salt->value->salt), salt->key.original_pid)] = {
        region->first, salt->key.original_pid, salt->value->salt != 0};
  if (salt->key.source_cluster_id != cluster_id_) return;
  if (salted_topics_.size() < entries_max) salted_topics_.insert(salt->key.topic_id);
  if (is_large) {
    constexpr std::size_t salts_max = 10'000;  // of a partition
    auto& salts = salts_[{salt->key.topic_id, salt->key.partition}];
    if (salts.size() == salts_max) salts.erase(salts.begin());
    salts[salt->key.original_pid] = salt->value->salt;
  }
}

bool OriginTable::has(const mapping::TopicId& topic, std::int32_t partition, mapping::ProducerId mapped) const {
  const auto owner =
      owners_.find({mapping::log_partition_of(topic, partition, log_partitions_), mapping::layout::region_of(mapped)});
  if (owner != owners_.end()) return owner->second == cluster_id_;
  const auto region = region_.value_or(natural_source(cluster_id_).region);
  const auto is_slot = [&](mapping::ProducerId id, std::int64_t salt) {
    return mapping::layout::pack(mapping::salted(region, salt), id) == mapped;
  };
  // The first draw fails only for a slot that is taken, which is as unlikely as two equal regions.
  const auto id = mapping::layout::producer_of(mapped);
  if (is_slot(id, 0) || is_slot(id, mapping::draw_salt({topic, partition, cluster_id_, id}, 0))) return true;
  const auto salts = salts_.find({topic, partition});
  return salts != salts_.end() &&
         std::ranges::any_of(salts->second, [&](const auto& entry) { return is_slot(entry.first, entry.second); });
}

bool OriginTable::is_third_clusters(const mapping::TopicId& topic, std::int32_t partition,
                                    mapping::ProducerId mapped) const {
  const auto owner =
      owners_.find({mapping::log_partition_of(topic, partition, log_partitions_), mapping::layout::region_of(mapped)});
  return owner != owners_.end() && owner->second != cluster_id_;
}

std::optional<MappedProducer> OriginTable::producer_of(const mapping::TopicId& topic, std::int32_t partition,
                                                       mapping::ProducerId mapped) const {
  if (large_ids_.contains(mapped)) return large_ids_.at(mapped);
  const auto region = mapping::layout::region_of(mapped);
  const auto id = mapping::layout::producer_of(mapped);
  if (const auto owner = owners_.find({mapping::log_partition_of(topic, partition, log_partitions_), region});
      owner != owners_.end())
    return MappedProducer{owner->second, id};
  // A salt follows from the producer, so it is found although its record has expired. Each further draw is rarer.
  constexpr int draws_max = 3;
  for (int draw = 0; draw < draws_max; ++draw)
    for (const auto& [source_id, its_region] : regions_)
      if (mapping::salted(its_region, mapping::draw_salt({topic, partition, source_id, id}, draw)) == region)
        return MappedProducer{source_id, id, true};
  return std::nullopt;
}

mapping::ProducerId OriginTable::mapped(const mapping::TopicId& topic, std::int32_t partition,
                                        mapping::ProducerId id) const {
  if (id.value < 0) return id;
  const auto region = region_.value_or(natural_source(cluster_id_).region);
  const auto plain = mapping::layout::pack(region, id);
  if (id.value <= mapping::layout::producer_max && !is_third_clusters(topic, partition, plain)) return plain;
  return mapping::layout::pack(mapping::salted(region, mapping::draw_salt({topic, partition, cluster_id_, id}, 0)), id);
}

Origin::Origin(kafka::Client& cluster, const std::string& other_id, std::string state_topic)
    : cluster_(cluster),
      state_topic_(std::move(state_topic)),
      table_(other_id),
      read_(cluster.scheduler(), [this] { return update(); }) {}

// The proxy stores a salt or registration before the first batch that depends on it, so reading now finds it.
Async<bool> Origin::has(mapping::TopicId topic, std::int32_t partition, mapping::ProducerId id,
                        Scheduler::Time fetched_at) {
  if (read_at_ < fetched_at) co_await read_();
  const bool result = table_.has(topic, partition, id);
  // A third cluster may have the same region, and its records must be copied.
  if (result && denial_) throw kafka::Error(*denial_);
  co_return result;
}

Async<kafka::Nothing> Origin::update() {
  const auto began_at = cluster_.scheduler().now();
  try {
    co_await cluster_.retry([this](kafka::Freshness) { return read_state(); });
    denial_.reset();
  } catch (const kafka::Error& error) {
    if (!error.is_authorization_failure()) throw;
    denial_ = error;
  }
  read_at_ = began_at;
  co_return kafka::Nothing();
}

// A state that has moved keeps its owners, so reading both topics is right at each step of the move.
Async<> Origin::read_state() {
  const auto& topics = cluster_.metadata().topics;
  const std::string name = topics.contains(state_topic_) ? state_topic_ : state_topic::usual_name;
  co_await read_topic(name);
  if (name != state_topic::usual_name) co_return;
  const bool is_reserved = topics.contains(name) && topics.at(name).is_internal;
  if (is_reserved || topics.contains(state_topic::fallback_name)) co_await read_topic(state_topic::fallback_name);
}

Async<> Origin::read_topic(std::string name) {
  kafka::TopicMetadata state;
  try {
    state = co_await cluster_.topic(name, kafka::Freshness::refreshed);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
  }
  if (std::exchange(topic_ids_[name], state.id) != state.id) offsets_[name].clear();
  std::list<Async<>> reads;
  for (std::int32_t index = 0; index < state.partitions(); ++index) reads.push_back(read_partition({name, index}));
  for (auto& read : reads) co_await read;
}

Async<> Origin::read_partition(kafka::TopicPartition partition) {
  const auto index = partition.partition;
  KafkaLog<> log(cluster_, partition);
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const auto end = co_await log.list_offset(leader, kafka::OffsetSpec::last_stable);
  const LogView view{cluster_.scheduler(), log, leader, true, cluster_.cluster().role().c_str()};
  for (auto& offset = offsets_[partition.topic][index]; offset < end;) {
    auto slice = co_await read_slice(view, {offset, kafka::FetchMode::lookup, 128 << 10});
    if (slice.to == slice.from) throw RetriableError("the state topic became shorter while it was read");
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest))
      if (const auto records = codec::read_batch(batch))
        for (const auto& record : *records)
          table_.apply(index, state_topic::Record{record.key.value_or(""), record.value}.decode());
    offset = slice.to;
  }
}

}  // namespace proxy
