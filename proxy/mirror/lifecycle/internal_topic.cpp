#include "proxy/mirror/lifecycle/internal_topic.hpp"

#include <fmt/format.h>

#include "codec/record_batch.hpp"
#include "proxy/mirror/replication/read.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy {

using kafka::Freshness;

InternalTopic::InternalTopic(MirrorClusters& clusters, std::string name, kafka::Configs configs,
                             std::string consequence)
    : clusters_(clusters),
      partition_{std::move(name), 0},
      configs_(std::move(configs)),
      consequence_(std::move(consequence)),
      flush_(clusters.scheduler, [this] { return unless_refused(flush()); }) {
  configs_["segment.bytes"] = std::to_string(16 << 20);  // the active segment is never compacted
}

Async<bool> InternalTopic::unless_refused(Async<bool> operation) {
  try {
    co_return co_await operation;
  } catch (const kafka::Error& error) {
    if (error.is_retriable() || error.code() == kafka::Code::offset_out_of_range) throw;
    if (std::exchange(refusal_, error.what()) != error.what())
      clusters_.warn(fmt::format("topic {} is unavailable, so {}. It needs Create, Read and Write. {}",
                                 partition_.topic, consequence_, refusal_));
    co_return false;
  }
}

Async<kafka::Leader> InternalTopic::find_or_create(Freshness freshness) {
  auto& client = clusters_.destination;
  try {
    co_return co_await client.leader(partition_, freshness);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
  }
  kafka::TopicShape shape{1};
  if (client.metadata().brokers.size() >= 3) shape.replication_factor = 3;  // every topic depends on it at a restart
  co_await apply_config(client, partition_.topic, shape, configs_, kafka::AdminMode::apply);
  co_return co_await client.leader(partition_, Freshness::refreshed);
}

Async<bool> InternalTopic::update(Table& table) {
  return unless_refused(
      clusters_.destination.retry([this, &table](Freshness freshness) { return read(table, freshness); }));
}

Async<bool> InternalTopic::read(Table& table, Freshness freshness) {
  const auto leader = co_await find_or_create(freshness);
  KafkaLog<> log(clusters_.destination, partition_);
  auto pending = log.list_offset(leader, kafka::OffsetSpec::log_start);
  const auto end = co_await log.list_offset(leader, kafka::OffsetSpec::last_stable);
  const auto start = co_await pending;
  if (table.topic_id != leader.topic_id || table.offset > end) table = {{}, leader.topic_id};
  const LogView view{clusters_.scheduler, log, leader, true, "destination"};
  for (table.offset = std::max(table.offset, start); table.offset < end;) {
    const kafka::FetchRequest request{table.offset};
    auto slice = co_await read_slice(view, request);
    if (slice.to == slice.from) throw RetriableError(partition_.topic + " became shorter while it was read");
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
      const auto records = codec::read_batch(batch);
      if (!records) throw BlockedError(fmt::format("{} is corrupt after offset {}", partition_.topic, slice.from));
      for (const auto& record : *records) {
        if (record.value.empty())
          table.values.erase(record.key.value_or(""));
        else
          table.values[record.key.value_or("")] = record.value;
      }
    }
    table.offset = slice.to;
  }
  co_return true;
}

Async<bool> InternalTopic::put(std::string key, std::string value) {
  unsent_.push_back({clusters_.scheduler.timestamp(), std::move(key), std::move(value)});
  return flush_();
}

Async<bool> InternalTopic::flush() {
  constexpr std::size_t batch_size = 256 << 10;
  const auto records = std::exchange(unsent_, {});
  for (std::span rest = records; !rest.empty();) {
    std::size_t count = 0;
    for (std::size_t size = 0; count < rest.size() && size < batch_size; ++count)
      size += rest[count].key->size() + rest[count].value.size();
    const auto batch = codec::build_batch(rest.first(count), {.compression = codec::Compression::gzip});
    auto pending = clusters_.destination.retry([&](Freshness freshness) { return produce(batch, freshness); });
    co_await pending;
    rest = rest.subspan(count);
  }
  co_return true;
}

Async<bool> InternalTopic::produce(std::span<const std::byte> batch, Freshness freshness) {
  const auto leader = co_await find_or_create(freshness);
  co_await clusters_.destination.produce(partition_, leader, batch, nullptr);
  co_return true;
}

}  // namespace proxy
