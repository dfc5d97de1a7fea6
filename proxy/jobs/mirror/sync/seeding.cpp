#include "proxy/jobs/mirror/sync/seeding.hpp"

#include <fmt/format.h>

#include "codec/record_reader.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {
namespace {

using kafka::OffsetSpec;

// What one Fetch response shows of the offsets [from, to).
struct Sample : HoleSurvey {
  std::int64_t to = 0;
  bool has_padding = false;

  void skip_to(std::int64_t offset) {
    if (offset <= to) return;
    offsets += static_cast<double>(offset - to);
    ++runs;
    last_hole = offset - 1;
    to = offset;
  }
};

Async<Sample> take_sample(LogView view, std::int64_t from, std::int64_t end) {
  const kafka::FetchRequest request{from, kafka::FetchMode::lookup, 64 << 10};
  auto slice = co_await read_slice(view, request);
  if (slice.to == from) throw RetriableError(std::string("a replica at the ") + view.role + " lags");
  Sample sample;
  sample.to = from;
  auto& rest = slice.fetched.records;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    codec::RecordReader reader(batch);
    for (auto record = reader.next(); record && record->offset < end; record = reader.next()) {
      sample.has_padding = sample.has_padding || is_null_record(reader.read_content());
      if (record->offset < from) continue;
      sample.skip_to(record->offset);
      sample.to = record->offset + 1;
      sample.max_timestamp = std::max(sample.max_timestamp, record->timestamp);
    }
    if (reader.failed()) throw BlockedError(std::string("a batch at the ") + view.role + " is corrupt");
  }
  sample.skip_to(std::min(end, slice.to));
  co_return sample;
}

Async<HoleSurvey> survey_once(kafka::Client& source, const TopicPartition& partition, kafka::Freshness freshness) {
  constexpr std::int64_t samples = 6;
  KafkaLog<> log(source, partition);
  const auto leader = co_await log.leader(freshness);
  auto pending = log.list_offset(leader, OffsetSpec::log_start);
  const auto end = co_await log.list_offset(leader, OffsetSpec::last_stable);
  const auto start = co_await pending;
  const LogView view{source.scheduler(), log, leader, true, "source"};
  HoleSurvey survey;
  std::int64_t low = 0, high = 0;  // the offsets in which a later hole may lie
  const auto note_holes = [&](const Sample& sample) {
    survey.last_hole = sample.last_hole;
    survey.max_timestamp = std::max(survey.max_timestamp, sample.max_timestamp);
    low = sample.to;
  };
  for (auto from = start; from < end;) {
    const auto sample = co_await take_sample(view, from, end);
    const auto next = std::clamp(from + (end - start) / samples + 1, sample.to, end);
    const auto scale = static_cast<double>(next - from) / static_cast<double>(sample.to - from);
    survey.offsets += sample.offsets * scale;
    survey.runs += sample.runs * scale;
    if (sample.last_hole >= 0) {
      note_holes(sample);
      high = next;
    }
    from = next;
  }
  // The cleaned part of a log has holes and the rest has none, so bisection finds where it ends.
  while (low < high) {
    const auto middle = high - low < 100 ? low : low + (high - low) / 2;
    const auto sample = co_await take_sample(view, middle, end);
    if (sample.last_hole >= 0)
      note_holes(sample);
    else
      high = middle;
  }
  co_return survey;
}

// Consumers may fetch from any replica, so each is addressed as if it were the leader.
Async<std::vector<kafka::Leader>> replicas_of(kafka::Client& client, const TopicPartition& partition) {
  auto replica = co_await client.leader(partition, kafka::Freshness::refreshed);
  std::vector<kafka::Leader> replicas;
  for (const auto node :
       client.metadata().topics.at(partition.topic).replicas.at(static_cast<std::size_t>(partition.partition))) {
    replica.node = node;
    replicas.push_back(replica);
  }
  if (replicas.empty()) throw RetriableError("the replicas of " + to_string(partition) + " are unknown");
  co_return replicas;
}

// The cleaner works in offset order. So a hole, with no padding after it, proves that there is none before it.
Async<bool> has_padding(LogView view, std::int64_t start, std::int64_t end) {
  for (std::int64_t window = 1000; end > start; window *= 4) {
    const auto from = std::max(start, end - window);
    bool has_hole = false;
    for (auto next = from; next < end;) {
      const auto sample = co_await take_sample(view, next, end);
      if (sample.has_padding) co_return true;
      has_hole = has_hole || sample.last_hole >= 0;
      next = sample.to;
    }
    if (has_hole) break;
    end = from;
  }
  co_return false;
}

// None, too, if the brokers' configuration may not be read.
Async<std::optional<std::int32_t>> broker_without_cleaner(kafka::Client& destination) {
  std::map<std::int32_t, Async<kafka::TopicConfig>> pending;
  for (const auto& broker : destination.metadata().brokers)
    pending[broker.first] = destination.describe_broker_config(broker.first);
  for (auto& request : pending) {
    try {
      const auto config = co_await request.second;
      if (config.value("log.cleaner.enable") == "false" || config.value("log.cleaner.threads") == "0")
        co_return request.first;
    } catch (const kafka::Error&) {
      continue;  // a cleaner that does not work is reported later
    }
  }
  co_return std::nullopt;
}

// A broker may offer markers, but not for this kind of topic. Partition -1 cannot exist, so nothing is written.
Async<std::string> marker_refusal(kafka::Client& destination, std::string topic) {
  const TopicPartition nowhere{topic, -1};
  const kafka::Leader anybody{destination.metadata().controller};
  const kafka::Markers marker{0, 0, 0, 0, 1};
  try {
    co_await destination.write_markers(nowhere, anybody, marker, nullptr);
  } catch (const kafka::Error& error) {
    if (error.is_unsupported()) co_return error.what();
  }
  co_return "";
}

// Seeding reads every replica. A follower of a new topic refuses that too, until it has created its log.
Async<std::string> replica_refusal(kafka::Client& destination, std::string topic) {
  auto& scheduler = destination.scheduler();
  const TopicPartition partition{topic, 0};
  const kafka::FetchRequest request{co_await destination.offset(partition, OffsetSpec::high_watermark)};
  for (const auto deadline = scheduler.now() + std::chrono::seconds(20);;) {
    try {
      const auto replicas = co_await replicas_of(destination, partition);
      for (const auto& replica : replicas) co_await destination.fetch(partition, replica, request);
      co_return "";
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::not_leader_or_follower)
        co_return "";  // the phases wait for a broker that is down
      if (scheduler.now() > deadline) co_return "the destination's followers cannot be read";
    }
    co_await scheduler.sleep(std::chrono::milliseconds(200));
  }
}

}  // namespace

Async<HoleSurvey> survey_holes(kafka::Client& source, TopicPartition partition) {
  try {
    co_return co_await source.retry(
        [&](kafka::Freshness freshness) { return survey_once(source, partition, freshness); });
  } catch (const std::runtime_error&) {
    co_return HoleSurvey();  // markers always work, and the partition's replicator reports the error
  }
}

bool is_worth_seeding(const std::vector<HoleSurvey>& partitions, config::Seeding setting, std::int64_t now) {
  // Rates of markers with the destination 2 ms away: runs in one partition, runs in many, offsets in one run.
  constexpr double serial_runs_per_second = 100, shared_runs_per_second = 4000, offsets_per_second = 25'000;
  double slowest = 0, shared = 0;
  for (const auto& partition : partitions) {
    if (partition.max_timestamp >= now) return false;  // a marker would not roll the segment
    slowest = std::max(slowest, partition.runs / serial_runs_per_second);
    shared += partition.runs / shared_runs_per_second + partition.offsets / offsets_per_second;
  }
  return setting != config::Seeding::never && slowest + shared > (setting == config::Seeding::always ? 0 : 60);
}

Async<std::string> seeding_obstacle(kafka::Client& destination, std::optional<std::string> topic, kafka::AdminMode mode,
                                    kafka::SendGuard guard) {
  const auto features = co_await destination.platform_features();
  if (!features.has_markers || !features.has_delete_records)
    co_return fmt::format("the destination does not offer {}",
                          features.has_markers ? "DeleteRecords" : "WriteTxnMarkers");
  const auto broker = co_await broker_without_cleaner(destination);
  if (broker) co_return fmt::format("the log cleaner of destination broker {} is off", *broker);
  if (!topic) co_return "";
  const auto refusal = co_await marker_refusal(destination, *topic);
  if (!refusal.empty()) co_return refusal;
  kafka::ConfigChanges writing{keep_everything()};
  writing.values["segment.ms"] = std::to_string(INT64_MAX);
  const kafka::ConfigChanges rolling{{{"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}}};
  try {
    co_await destination.alter_config(*topic, writing, kafka::AdminMode::validate_only);
    co_await destination.alter_config(*topic, rolling, mode, guard);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return fmt::format("its temporary settings are refused ({})", error.what());
  }
  if (mode == kafka::AdminMode::validate_only) co_return "";
  const auto ignored = co_await await_settings(destination, *topic, rolling.values, guard);
  if (!ignored.empty()) co_return describe_ignored(ignored);
  co_return co_await replica_refusal(destination, *topic);
}

Async<bool> is_fully_replicated(kafka::Client& destination, TopicPartition partition, std::int64_t end) {
  const auto committed = co_await destination.offset(partition, OffsetSpec::high_watermark);
  if (committed < end) co_return false;
  const auto start = co_await destination.offset(partition, OffsetSpec::log_start);
  if (start >= end) co_return true;
  const auto replicas = co_await replicas_of(destination, partition);
  const kafka::FetchRequest request{end - 1};
  for (const auto& replica : replicas) {
    try {
      const auto fetched = co_await destination.fetch(partition, replica, request);
      if (fetched.high_watermark < end) co_return false;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::offset_out_of_range) throw;
      co_return false;
    }
  }
  co_return true;
}

Async<std::optional<std::int32_t>> replica_with_padding(kafka::Client& destination, TopicPartition partition,
                                                        std::int64_t end) {
  const auto start = co_await destination.offset(partition, OffsetSpec::log_start);
  const auto replicas = co_await replicas_of(destination, partition);
  KafkaLog<> log(destination, partition);
  for (const auto& replica : replicas) {
    const LogView view{destination.scheduler(), log, replica, true, "destination"};
    if (co_await has_padding(view, start, end)) co_return replica.node;
  }
  co_return std::nullopt;
}

}  // namespace proxy
