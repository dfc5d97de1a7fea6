#include "proxy/jobs/mirror/trial/experiments.hpp"

#include <fmt/ranges.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/mirror/cutover/seal.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/sync/seeding.hpp"

namespace proxy::trial {
namespace {

using namespace std::chrono_literals;
using kafka::AdminMode;
using kafka::Configs;
using kafka::Freshness;

constexpr std::int32_t partitions = 4;
constexpr std::chrono::milliseconds record_age = 10min;  // a mirror's records are older than its requests
constexpr auto cleaner_patience = 60s;                   // Apache Kafka's cleaner looks for work every 15 s

constexpr const char* short_retention = "3600000";

// "the destination refuses KEY, ..." and what it ignores.
std::string describe_restrictions(const std::vector<std::string>& refused, const Configs& ignored) {
  std::vector<std::string> parts;
  if (!refused.empty()) parts.push_back(fmt::format("the destination refuses {}", fmt::join(refused, ", ")));
  if (!ignored.empty()) parts.push_back(describe_ignored(ignored));
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace

Experiments::Experiments(const config::Mirror& config, kafka::Client& destination, const std::string& topic)
    : config_(config),
      client_(destination),
      topic_(topic),
      timestamp_(destination.scheduler().timestamp() - record_age.count()),
      plain_(destination, {topic, 0}),
      holes_(destination, {topic, 1}),
      padded_(destination, {topic, 2}),
      seeded_(destination, {topic, 3}) {}

ScratchLog::Batch Experiments::records() const {
  const std::vector<codec::Record> some{{timestamp_, "a", "first"}, {timestamp_ + 1, "b", "second"}};
  return codec::build_batch(some, {});
}

Async<> Experiments::repeat(std::function<Async<>()> attempt) {
  auto& scheduler = client_.scheduler();
  for (const auto deadline = scheduler.now() + 10s;;) {
    try {
      co_return co_await attempt();
    } catch (const RetriableError&) {
      if (scheduler.now() > deadline) throw;
    } catch (const kafka::Error& error) {
      if (!error.is_retriable() || scheduler.now() > deadline) throw;
    }
    co_await scheduler.sleep(200ms);
  }
}

Async<> Experiments::set(Configs values) {
  co_await repeat([&] { return alter_topic(client_, topic_, values); });
  const auto ignored = co_await await_settings(client_, topic_, values);
  if (!ignored.empty()) throw FatalError(describe_ignored(ignored));
}

Experiments::Restriction Experiments::create() {
  auto source = stock_config();
  const auto features = co_await client_.platform_features();
  const ConfigPolicy policy{retention_for(config_.follow_log_start.value_or(true), features, {}, {})};
  kafka::TopicMetadata shape;
  shape.leaders.resize(partitions);
  shape.replicas.assign(partitions, std::vector<std::int32_t>(3));
  // A policy that caps the retention admits topics that keep less.
  std::vector<ConfigAdjustment> all;
  for (const auto* retention : {"604800000", "86400000", short_retention}) {
    source.values["retention.ms"] = retention;
    try {
      all = co_await create_copy(config_, client_, topic_, shape, source, policy, AdminMode::apply);
      break;
    } catch (const kafka::Error& error) {
      if (error.is_retriable() || source.value("retention.ms") == short_retention) throw;
    }
  }
  Adjustments adjustments;
  for (const auto& one : all) adjustments.add(one);

  const auto desired = desired_config(source, policy);
  auto created = co_await client_.describe_config(topic_);
  const auto more = co_await apply_config(client_, topic_, std::nullopt, adjustments.changes(desired, created),
                                          AdminMode::apply, nullptr, second_choices(source));
  for (const auto& one : more) adjustments.add(all.emplace_back(one));
  const auto ignored = co_await await_settings(client_, topic_, adjustments.changes(desired, created));

  created = co_await client_.describe_config(topic_);
  if (const auto key = harmful_setting(adjustments.differences(desired, created), created))
    throw FatalError(
        fmt::format("{}={} would delete or change records, and cannot be altered", *key, created.value(*key)));
  std::vector<std::string> refused;
  refused.reserve(all.size());
  for (const auto& one : all)
    refused.push_back(one.replacement ? fmt::format("{}={} (it takes {})", one.key, one.value, *one.replacement)
                                      : one.key);
  co_return describe_restrictions(refused, ignored);
}

Experiments::Restriction Experiments::write_records() {
  co_await plain_.take_over();
  const auto offset = plain_.end();
  co_await plain_.append(records());
  const auto stored = co_await plain_.read(offset);
  const auto read = codec::read_batch(stored);
  if (!read || *read != *codec::read_batch(records())) throw FatalError("the records that are read back differ");
  if (!OwnId::is_one(codec::load<codec::RecordBatchHeader>(stored).producer_id))
    throw FatalError("the batch that is read back has another producer ID");
  co_return "";
}

Experiments::Restriction Experiments::resend() {
  const auto batch = plain_.signed_batch(records());
  co_await plain_.append(records());
  if (co_await plain_.is_appended(batch)) throw FatalError("the broker appended the batch twice");
  if (co_await plain_.is_appended(plain_.signed_batch(records(), 2)))
    throw FatalError("the broker appended a batch whose predecessor is missing");
  co_return "";
}

Experiments::Restriction Experiments::resume() {
  co_await plain_.take_over();
  co_await plain_.append(records());
  co_return "";
}

Experiments::Restriction Experiments::write_markers() {
  co_await holes_.take_over();
  co_await holes_.append(records());
  const auto late_batch = holes_.signed_batch(records());
  auto late_marker = co_await holes_.append_markers(3);
  late_marker.count = 1;
  const auto marker = co_await holes_.read(holes_.end() - 1);
  if (!codec::load<codec::RecordBatchHeader>(marker).is_control())
    throw FatalError("a marker is not read back as a control batch");
  bool takes_late_write = co_await holes_.is_appended(late_marker);
  if (!takes_late_write) takes_late_write = co_await holes_.is_appended(late_batch);
  co_await holes_.take_over();
  co_await holes_.append(records());
  co_return takes_late_write ? "the broker appends a delayed request after a marker, which would stop the partition"
                             : "";
}

Experiments::Restriction Experiments::pad() {
  const auto config = co_await client_.describe_config(topic_);
  const auto size_max = topic_settings({}, std::nullopt, config, config).batch_size_max;
  co_await padded_.take_over();
  co_await padded_.delete_before(padded_.end());
  co_await padded_.append(make_padding(padding_count_max(size_max)));
  const auto start = padded_.end();
  co_await repeat([&] { return padded_.delete_before(start); });
  co_await padded_.append(records());
  co_await padded_.read(start);
  co_return "";
}

Experiments::Restriction Experiments::add_partition() {
  co_await client_.retry([&](Freshness) { return client_.create_partitions(topic_, partitions + 1, nullptr); });
  const TopicPartition added{topic_, partitions};
  co_await client_.offset(added, kafka::OffsetSpec::high_watermark);
  co_return "";
}

Experiments::Restriction Experiments::change_policy() {
  const std::array steps{Configs{{"cleanup.policy", "compact,delete"}}, Configs{{"cleanup.policy", "compact"}},
                         keep_everything()};
  for (const auto& values : steps) co_await set(values);
  co_return "";
}

Experiments::Restriction Experiments::seed() {
  auto& scheduler = client_.scheduler();
  // This leaves the settings of the rolling phase, which do no harm to two batches.
  const auto obstacle = co_await seeding_obstacle(client_, topic_, AdminMode::apply);
  if (!obstacle.empty()) throw FatalError(obstacle);
  co_await scheduler.sleep(500ms);  // brokers report a setting a moment before their logs use it
  codec::BatchWriter padding(codec::Compression::none);
  append_null_records(padding, 100, timestamp_);
  co_await seeded_.take_over();
  co_await seeded_.append(records());
  co_await seeded_.append(padding.finish({}));
  const auto seed_end = seeded_.end();
  co_await seeded_.append_markers(1);
  const Configs compacting{{"cleanup.policy", "compact"}};
  co_await set(compacting);
  log::info("waiting for the log cleaner");
  for (const auto deadline = scheduler.now() + cleaner_patience;;) {
    co_await scheduler.sleep(500ms);
    const auto broker =
        co_await client_.retry([&](Freshness) { return replica_with_padding(client_, seeded_.partition(), seed_end); });
    if (!broker) co_return "";
    if (scheduler.now() > deadline)
      co_return fmt::format(
          "the log cleaner of broker {} has not removed the padding within {} s. A mirror would wait for it, unless "
          "seeding is set to never",
          *broker, cleaner_patience.count());
  }
}

Experiments::Restriction Experiments::fence() {
  const auto config = co_await client_.describe_config(topic_);
  const auto metadata = co_await client_.topic(topic_, Freshness::refreshed);
  // Without an owner, which needs no trial but a long wait, and without ACLs, which would outlive the topic.
  const cutover::Fence::Targets targets{{topic_, metadata.partitions(), "", fence_owner(pretended_source, topic_),
                                         cutover::unfenced_state(config, std::nullopt, false, false)}};
  cutover::Fence fence(client_, [](const std::string&) { return nullptr; });
  co_await plain_.take_over();
  std::exception_ptr error;
  try {
    co_await repeat([&] { return fence.refuse_records(targets); });
    co_await repeat([&] { return fence.refuse_markers(targets); });
    if (co_await plain_.is_appended(plain_.signed_batch(records())))
      throw FatalError(fmt::format("the broker reports {}=0, but appends records", fence_key));
  } catch (const std::runtime_error&) {
    error = std::current_exception();
  }
  // The later steps write to the topic.
  auto lifting = repeat([&]() -> Async<> {  // NOLINT(cppcoreguidelines-avoid-capturing-lambda-coroutines): awaited here
    co_await fence.lift(targets);
    co_await fence.require_open(targets);
  });
  try {
    co_await lifting;
  } catch (const std::runtime_error&) {
    if (!error) throw;
  }
  if (error) std::rethrow_exception(error);
  co_await plain_.append(records());
  co_return "";
}

Experiments::Restriction Experiments::seal() {
  co_await plain_.take_over();
  const auto late = plain_.signed_batch(records());
  TopicRecord record;
  record.source_cluster_id = pretended_source;
  cutover::Report report;
  co_await client_.retry(
      [&](Freshness) { return cutover::seal(client_, plain_.partition(), record, nullptr, report); });
  if (!report.findings.all().empty()) throw FatalError(report.findings.all().front().text());
  co_await plain_.take_over();
  if (co_await plain_.is_appended(late)) throw FatalError("the broker appended a batch with an older producer epoch");
  co_return "";
}

Experiments::Restriction Experiments::change_settings() {
  // Values that differ from the usual defaults, and that services allow if they allow the setting.
  Configs values{{"compression.type", "lz4"},
                 {"delete.retention.ms", "172800000"},
                 {"max.message.bytes", "1100000"},
                 {"message.timestamp.after.max.ms", "7200000"},
                 {"message.timestamp.type", "LogAppendTime"},
                 {"min.cleanable.dirty.ratio", "0.25"},
                 {"min.compaction.lag.ms", "60000"},
                 {"retention.bytes", "1073741824"},
                 {"retention.ms", "3000000"},
                 {"segment.bytes", "536870912"},
                 {"segment.ms", "86400000"}};
  std::vector<std::string> refused;
  for (const auto& setting : values) {
    const Configs one{setting};
    try {
      co_await repeat([&] { return alter_topic(client_, topic_, one); });
    } catch (const kafka::Error& error) {
      if (error.is_retriable() || error.is_authorization_failure()) throw;
      refused.push_back(setting.first);
    }
  }
  for (const auto& key : refused) values.erase(key);
  const auto ignored = co_await await_settings(client_, topic_, values);
  const auto restrictions = describe_restrictions(refused, ignored);
  if (!values.contains("retention.ms") || ignored.contains("retention.ms")) throw FatalError(restrictions);
  co_return restrictions;
}

Async<> Experiments::shrink(TopicRecord::Replicas replicas) {
  const auto metadata = co_await client_.topic(topic_, Freshness::refreshed);
  const auto config = co_await client_.describe_config(topic_);
  if (is_shrunk(replicas, metadata, config)) co_return;
  co_await shrink_replicas(client_, topic_, replicas, metadata, config, nullptr);
  throw RetriableError("the destination accepts the reassignment or min.insync.replicas=1, but does not apply it");
}

Async<> Experiments::restore(TopicRecord::Replicas replicas) {
  const auto missing = co_await restore_replicas(client_, topic_, replicas, nullptr);
  if (!missing.empty()) throw RetriableError(missing);
}

Experiments::Restriction Experiments::backfill() {
  const auto metadata = co_await client_.topic(topic_, Freshness::refreshed);
  const auto config = co_await client_.describe_config(topic_);
  const auto replicas = replicas_of(metadata, config, {holes_.partition().partition});
  co_await repeat([&] { return shrink(replicas); });
  co_await repeat([&] { return restore(replicas); });
  co_return "";
}

}  // namespace proxy::trial
