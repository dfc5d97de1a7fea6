#include "proxy/jobs/copy/records/internal_topic.hpp"

#include <fmt/format.h>

#include "codec/record_batch.hpp"
#include "codec/varint.hpp"
#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/copy/reading/own_id.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"

namespace proxy {

namespace {

using kafka::Freshness;

constexpr std::chrono::milliseconds retention = std::chrono::days(30);  // of reports and journal entries

// Readers read the whole topic, and the active segment is never compacted.
constexpr const char* segment_key = "segment.bytes";

std::span<const codec::Record> first_batch(std::span<const codec::Record> records) {
  std::size_t count = 0;
  for (std::size_t size = 0; count < records.size() && size < InternalTopic::batch_size; ++count)
    size += records[count].key->size() + records[count].value.size();
  return records.first(count);
}

// The cluster's default replication factor, or -1 if the cluster does not tell. Throws a retriable error while it has
// too few brokers for that default.
Async<std::int16_t> default_replication_factor(kafka::Client& client, std::string topic, kafka::Configs configs) {
  const kafka::TopicShape by_default{1};
  const std::array attempts{kafka::Configs(), std::move(configs)};  // a policy may demand settings, or refuse some
  for (const auto& settings : attempts) {
    try {
      co_return co_await client.create_topic(topic, by_default, settings, kafka::AdminMode::validate_only);
    } catch (const kafka::Error& error) {
      if (error.is_retriable() || error.is_authorization_failure()) throw;
    }
  }
  co_return -1;
}

}  // namespace

std::vector<std::byte> encode_entries(std::span<const codec::Record> records, const codec::BatchOptions& options) {
  codec::BatchWriter writer(options.compression);
  for (const auto& record : records) {
    std::vector<std::byte> content;
    for (const auto* text : {&*record.key, &record.value}) {
      std::array<std::byte, codec::varint_size_max> length{};
      const auto size = codec::write_varint(length.data(), text->empty() ? -1 : std::ssize(*text));
      std::ranges::copy(std::span(length).first(size), std::back_inserter(content));
      std::ranges::copy(std::as_bytes(std::span(*text)), std::back_inserter(content));
    }
    content.emplace_back();  // no headers
    writer.begin_record(record.timestamp, content.size());
    writer.append_content(content);
  }
  return writer.finish(options);
}

// An error names only the first missing permission. A source's topics are only read.
static std::string refusal_of(const kafka::Error& error, const kafka::Cluster& cluster, const std::string& topic) {
  if (!error.is_authorization_failure() || cluster.role() != "destination") return error.what();
  return "not authorized at the destination: " +
         cluster.grant_advice({{"Create", "Read", "Write"}, {preflight::topic_resource(topic)}});
}

InternalTopic::InternalTopic(kafka::Client& client, std::string name, kafka::Configs configs, std::string consequence)
    : client_(client),
      partition_{std::move(name), 0},
      configs_(std::move(configs)),
      consequence_(std::move(consequence)),
      flush_(client.scheduler(), [this] { return unless_refused(flush()); }) {
  configs_.try_emplace(segment_key, std::to_string(16 << 20));
}

Async<bool> InternalTopic::unless_refused(Async<bool> operation) {
  try {
    co_return co_await operation;
  } catch (const kafka::Error& error) {
    if (error.is_retriable() || error.code() == kafka::Code::offset_out_of_range) throw;
    const auto refusal = refusal_of(error, client_.cluster(), partition_.topic);
    if (std::exchange(refusal_, refusal) != refusal)
      log::warn(fmt::format("topic {} is unavailable, so {}. It needs Create, Read and Write. {}", partition_.topic,
                            consequence_, refusal_));
    co_return false;
  }
}

Async<std::optional<kafka::Leader>> InternalTopic::find(Freshness freshness) {
  try {
    co_return co_await client_.leader(partition_, freshness);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    co_return std::nullopt;
  }
}

// Every topic depends on this one at a restart, so it gets three replicas, or the cluster's default if that is higher
// or a policy insists on it. The controller is asked for them however many brokers are online, because KRaft also
// places replicas on brokers that are down.
Async<> InternalTopic::create(kafka::AdminMode mode) {
  const int usual = co_await default_replication_factor(client_, partition_.topic, configs_);
  for (int factor = std::max(usual, 3); factor >= std::max(usual, 2); --factor) {
    const kafka::TopicShape replicated{1, static_cast<std::int16_t>(factor)};
    try {
      co_return co_await create(replicated, mode);
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::invalid_replication_factor) continue;
      if (error.is_retriable() || error.is_authorization_failure()) throw;
      break;  // platforms differ in the error with which they insist on their default
    }
  }
  const kafka::TopicShape by_default{1};
  co_await create(by_default, mode);
}

// Where the size of segments cannot be set, a limit on their age has the same purpose.
Async<> InternalTopic::create(kafka::TopicShape shape, kafka::AdminMode mode) {
  auto configs = configs_;
  const auto adjustments =
      co_await apply_config(client_, partition_.topic, shape, configs, kafka::AdminMode::validate_only);
  if (mode == kafka::AdminMode::validate_only) co_return;
  for (const auto& adjustment : adjustments) adjustment.apply(configs);
  if (!configs.contains(segment_key)) configs["max.compaction.lag.ms"] = "3600000";
  co_await apply_config(client_, partition_.topic, shape, configs, mode);
}

Async<kafka::Leader> InternalTopic::find_or_create(Freshness freshness) {
  const auto found = co_await find(freshness);
  if (found) co_return *found;
  co_await create(kafka::AdminMode::apply);
  co_return co_await client_.leader(partition_, Freshness::refreshed);
}

Async<bool> InternalTopic::update(Table& table) {
  return unless_refused(client_.retry([this, &table](Freshness freshness) { return read(table, freshness); }));
}

Async<bool> InternalTopic::read(Table& table, Freshness freshness) {
  auto found = co_await find(freshness);
  // One broker's metadata may lag, so a topic that was seen before is looked up at others too.
  for (int attempt = 0; !found && table.offset > 0 && attempt < 5; ++attempt)
    found = co_await find(Freshness::refreshed);
  if (!found) {
    table = {};
    co_return true;
  }
  const auto leader = *found;
  KafkaLog<> log(client_, partition_);
  auto pending = log.list_offset(leader, kafka::OffsetSpec::log_start);
  const auto end = co_await log.list_offset(leader, kafka::OffsetSpec::last_stable);
  const auto start = co_await pending;
  if (table.topic_id != leader.topic_id || table.offset > end) table = {{}, leader.topic_id};
  const LogView view{client_.scheduler(), log, leader, true, "destination"};
  for (table.offset = std::max(table.offset, start); table.offset < end;) {
    const kafka::FetchRequest request{table.offset};
    auto slice = co_await read_slice(view, request);
    if (slice.to == slice.from) throw RetriableError(partition_.topic + " became shorter while it was read");
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
      const auto records = codec::read_batch(batch);
      if (!records) throw BlockedError(fmt::format("{} is corrupt after offset {}", partition_.topic, slice.from));
      for (const auto& record : *records) {
        if (record.key && record.key->starts_with(ordered_prefix)) {
          std::erase(table.ordered_keys, *record.key);
          if (!record.value.empty()) table.ordered_keys.push_back(*record.key);
        }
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
  unsent_.push_back({client_.scheduler().timestamp(), std::move(key), std::move(value)});
  return flush_();
}

Async<bool> InternalTopic::flush() {
  const auto records = std::exchange(unsent_, {});
  for (std::span rest = records; !rest.empty();) {
    const auto count = first_batch(rest).size();
    const auto batch = encode_entries(rest.first(count), {.compression = codec::Compression::gzip});
    co_await client_.retry([&](Freshness freshness) { return produce(batch, freshness); });
    rest = rest.subspan(count);
  }
  co_return true;
}

Async<bool> InternalTopic::produce(std::span<const std::byte> batch, Freshness freshness) {
  const auto leader = co_await find_or_create(freshness);
  co_await client_.produce(partition_, leader, batch, nullptr);
  co_return true;
}

Async<bool> InternalTopic::append_at(std::int64_t end, std::vector<codec::Record> records) {
  auto pending = client_.retry([&](Freshness freshness) { return produce_at(end, first_batch(records), freshness); });
  co_return co_await unless_refused(std::move(pending));
}

// All writers share one producer id, so its sequence makes the broker take only the first of those that saw `end`.
Async<bool> InternalTopic::produce_at(std::int64_t end, std::span<const codec::Record> records, Freshness freshness) {
  const auto leader = co_await find_or_create(freshness);
  const auto producers = co_await client_.describe_producers(partition_, leader);
  const auto actual = co_await client_.epoch_end(partition_, leader, leader.epoch);
  if (actual.offset != end) co_return true;
  OwnId id({0});
  id.take_over(producers, end);
  codec::BatchOptions options{.compression = codec::Compression::gzip};
  options.producer_id = id.producer_id();
  options.producer_epoch = id.epoch();
  options.base_sequence = id.take_sequence(static_cast<std::int32_t>(records.size()));
  const auto batch = encode_entries(records, options);
  co_await client_.produce(partition_, leader, batch, nullptr);
  co_return true;
}

InternalTopic records_topic(kafka::Client& client) {
  return {client,
          records_topic_name,
          {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}},
          "topics cannot be promoted, a source topic that is recreated while no mirror runs may go unnoticed, and "
          "follow_log_start defaults to off"};
}

// Readers read the whole topic while an operator waits, so its segments are small and its size is limited.
InternalTopic report_topic(kafka::Client& client) {
  return {client,
          "__mirrorpid_progress",
          {{"cleanup.policy", "compact,delete"},
           {"retention.ms", std::to_string(retention.count())},
           {"retention.bytes", std::to_string(32 << 20)},
           {"segment.bytes", std::to_string(1 << 20)}},
          "`status` and `failover` cannot report the last known lag when the source is down"};
}

InternalTopic journal_topic(kafka::Client& client) {
  return {client,
          "__mirrorpid_group_offsets",
          {{"cleanup.policy", "compact,delete"},
           {"retention.ms", std::to_string(retention.count())},
           {"segment.bytes", std::to_string(1 << 20)}},
          "the mirror and `failover` cannot tell its commits from those that groups make at the destination"};
}

InternalTopic ledger_topic(kafka::Client& client) {
  return {client,
          ledger_topic_name,
          {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}},
          "ACLs and quotas cannot be synced"};
}

}  // namespace proxy
