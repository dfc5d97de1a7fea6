#include "proxy/mirror/readiness/topic_check.hpp"

#include <fmt/format.h>

#include "proxy/mirror/replication/recovery.hpp"
#include "proxy/mirror/sync/topic_config.hpp"
#include "proxy/mirror/verify/comparison.hpp"
#include "proxy/mirror/verify/existing_copy.hpp"

namespace proxy::readiness {
namespace {

using namespace std::chrono_literals;
using kafka::OffsetSpec;
using State = TopicRecord::State;

constexpr std::chrono::milliseconds transaction_age_max = 5min;
constexpr const char* start_mirror =
    "Start `mirrorpid mirror`. A running one notices new topics and partitions within 30 s, or logs why it cannot.";

void add_state_reason(Findings& reasons, const std::string& topic, State state) {
  const auto unfinished = [&](const char* message, const char* remedy) {
    reasons.add("unfinished_command", topic, message, remedy);
  };
  switch (state) {
    case State::padding:
    case State::seeding:
    case State::rolling:
    case State::cleaning:
      return reasons.add("seeding", topic, "the first copy is unfinished, and has padding or temporary settings",
                         "Keep `mirrorpid mirror` running until the state is mirroring.");
    case State::promoting:
    case State::prepared:
      return unfinished("a promotion is unfinished, and the source may refuse writes",
                        "Unless it is still running, repeat `mirrorpid promote`, or undo it with --cancel.");
    case State::cancelling:
      return unfinished("a promotion is being cancelled, and the source may refuse writes",
                        "Unless it is still running, repeat `mirrorpid promote --cancel`.");
    case State::committed:
      return unfinished("the topic is promoted, but its settings and ACLs may not be restored",
                        "Unless it is still running, repeat `mirrorpid promote` or `mirrorpid failover`.");
    case State::reversing:
      return unfinished("a reversal is unfinished", "Unless it is still running, repeat `mirrorpid reverse`.");
    case State::recopying:
      return unfinished("a reversal is unfinished", "Unless it is still running, repeat `mirrorpid reverse --recopy`.");
    case State::mirroring:
    case State::promoted: return;
  }
}

}  // namespace

bool add_topic(Assessment& result, const SelectedTopic& topic, const CurrentRecords& records) {
  auto& assessed = result.topics[topic.name] = {topic.destination_name, "unrecorded"};
  assessed.partitions.resize(static_cast<std::size_t>(topic.partitions));
  if (const auto* record = record_of(records, topic.destination_name)) {
    assessed.state = to_string(record->state);
    add_state_reason(result.reasons, topic.name, record->state);
    return record->is_copied();
  }
  if (records.contains(topic.destination_name)) {
    result.reasons.add("unrecorded", topic.name, "the topic record is damaged or from a later release",
                       "Upgrade mirrorpid.");
    return false;
  }
  if (topic.destination_partitions == 0) {
    assessed.state = "missing";
    result.reasons.add("missing", topic.name, "the destination has no copy, or it may not be described", start_mirror);
  }
  return true;
}

void add_older_instances(Assessment& result, const std::vector<std::string>& instances) {
  for (const auto& instance : instances)
    result.reasons.add("older_instance", instance,
                       "an instance of an older release would keep writing after a failover", "Upgrade or stop it.");
}

TopicCheck::TopicCheck(Shared& shared, MirrorClusters& clusters, const SelectedTopic& topic, bool may_be_running)
    : shared_(shared),
      clusters_(clusters),
      topic_(topic),
      may_be_running_(may_be_running),
      assessed_(shared.result.topics.at(topic.name)),
      reasons_(shared.result.reasons) {}

Async<> TopicCheck::run() {
  try {
    co_await check_topic();
  } catch (const std::runtime_error& error) {
    reasons_.add("unchecked", topic_.name, error.what());
  }
}

Async<> TopicCheck::check_topic() {
  if (topic_.partitions == 0) throw std::runtime_error("the source does not list its partitions");
  auto described = clusters_.source.describe_config(topic_.name);
  kafka::TopicConfig destination;
  const bool exists = topic_.destination_partitions > 0;
  if (exists) destination = co_await clusters_.destination.describe_config(topic_.destination_name);
  const auto source = co_await described;
  const auto* record = record_of(shared_.records, topic_.destination_name);
  if (exists && is_fenced(destination)) {
    assessed_.state = "fenced";
    co_return reasons_.add("destination_fenced", topic_.name,
                           "the destination topic is the fenced source of an earlier promotion",
                           "Run `mirrorpid reverse` to make it a copy.");
  }
  if (is_fenced(source) && (record == nullptr || record->is_synced()))
    reasons_.add("source_fenced", topic_.name,
                 "the source refuses writes, but no promotion to this destination is in progress",
                 "If it was promoted to another cluster, mirror from there. Otherwise restore its max.message.bytes.");
  if (exists && record == nullptr)
    reasons_.add("unrecorded", topic_.name,
                 "no readable topic record says that the destination topic is a copy of this source",
                 "Run `mirrorpid mirror` of this release with access to __mirrorpid_topics, or `mirrorpid reverse` "
                 "after a failover.");
  if (exists && topic_.destination_partitions != topic_.partitions)
    reasons_.add("partition_count", topic_.name,
                 fmt::format("{} partitions at the source, {} at the destination", topic_.partitions,
                             topic_.destination_partitions),
                 topic_.destination_partitions < topic_.partitions
                     ? start_mirror
                     : "Delete the topic at the destination, or use a prefix.");
  settings_ = verification::inspection_settings(topic_, source, record);
  rules_ = verification::cleanup_rules(source, destination);
  std::list<Async<>> checks;
  for (std::int32_t index = 0; index < topic_.partitions; ++index)
    checks.push_back(check_partition({topic_.name, index}));
  for (auto& check : checks) co_await check;
}

Async<> TopicCheck::check_partition(TopicPartition partition) {
  try {
    if (partition.partition < topic_.destination_partitions) {
      auto inspection = clusters_.source.retry(
          [&](kafka::Freshness) { return verification::inspect_partition(clusters_, partition, settings_); });
      co_await inspection;
      co_await check_log_start(partition);
    }
    co_await measure_lag(partition);
  } catch (const DivergedError& error) {
    assessed_.state = "diverged";
    reasons_.add("diverged", to_string(partition), error.what());
  } catch (const std::runtime_error& error) {
    reasons_.add("unchecked", to_string(partition), error.what());
  }
}

// The copy may begin later than the source only because its own retention ran first.
Async<> TopicCheck::check_log_start(const TopicPartition& partition) {
  const auto copy = clusters_.at_destination(partition);
  const auto copy_start = co_await clusters_.destination.offset(copy, OffsetSpec::log_start);
  const auto start = co_await clusters_.source.offset(partition, OffsetSpec::log_start);
  if (copy_start <= start || rules_.retention_bytes >= 0) co_return;
  const bool expires = rules_.retention_ms >= 0;
  constexpr std::int64_t look_back = 10;  // the last offsets may be markers
  const auto from = expires ? std::max(start, copy_start - look_back) : start;
  const auto timestamp = co_await first_timestamp(partition, from, copy_start);
  if (timestamp && (!expires || *timestamp > clusters_.scheduler.timestamp() - rules_.retention_ms))
    reasons_.add("records_deleted", to_string(partition),
                 "the copy has lost records at its start that the source still has",
                 "Run `mirrorpid verify` for the offsets. To copy the topic again, delete it at the destination.");
}

Async<> TopicCheck::measure_lag(const TopicPartition& partition) {
  auto& scheduler = clusters_.scheduler;
  const auto copy = clusters_.at_destination(partition);
  const bool has_copy = partition.partition < topic_.destination_partitions;
  const auto began_at = scheduler.timestamp();
  auto pending = clusters_.source.offset(partition, OffsetSpec::log_start);
  const auto first_end = co_await clusters_.source.offset(partition, OffsetSpec::high_watermark);
  const auto target = co_await clusters_.source.offset(partition, OffsetSpec::last_stable);
  const auto start = co_await pending;
  auto end = std::max(first_end, target);
  auto position = start;
  for (const auto deadline = scheduler.now() + patience; has_copy;) {
    position = co_await clusters_.destination.offset(copy, OffsetSpec::high_watermark);
    if (position >= target || !may_be_running_ || scheduler.now() >= deadline) break;
    co_await scheduler.sleep_until(scheduler.next_tick(250ms));
    end = co_await clusters_.source.offset(partition, OffsetSpec::high_watermark);
  }
  auto& lag = assessed_.partitions.at(static_cast<std::size_t>(partition.partition));
  lag.source_end = end;
  lag.destination_end = position;
  if (position >= std::max(first_end, target)) {
    lag.behind_ms = position >= end ? 0 : scheduler.timestamp() - began_at;
    co_return;
  }
  if (has_copy && (position < target || !may_be_running_)) explain_backlog(partition);
  // Records in and after an open transaction cannot be fetched, so their age is taken from the mirror's report.
  const auto timestamp = co_await first_timestamp(partition, std::max(position, start), target);
  if (const auto since = timestamp.value_or(report_of(partition).reached_timestamp); since > 0)
    lag.behind_ms = std::max<std::int64_t>(scheduler.timestamp() - since, 0);
  if (position < target || !has_copy) co_return;
  if (lag.behind_ms > transaction_age_max.count())
    reasons_.add("open_transaction", to_string(partition),
                 "an open transaction at the source has held back the copy for over 5 minutes",
                 "Find it with kafka-transactions.sh, and let it commit or abort it.");
  else
    shared_.result.notes.add("open_transaction", to_string(partition),
                             "records in and after an open transaction are copied when it ends");
}

// Of the source's first committed record in the range.
Async<std::optional<std::int64_t>> TopicCheck::first_timestamp(const TopicPartition& partition, std::int64_t from,
                                                               std::int64_t to) {
  const auto permit = co_await shared_.readers.acquire(1);
  const verification::Log log{clusters_.source, partition, "source", rules_.is_compacted};
  verification::ReadShare share{shared_.budget};
  verification::LogScanner scanner(log, share, from, to);
  const auto record = co_await scanner.find_record();
  if (!record) co_return std::nullopt;
  co_return record->timestamp;
}

void TopicCheck::explain_backlog(const TopicPartition& partition) {
  const auto problem = report_of(partition).problem;
  if (!may_be_running_) {
    reasons_.add("not_running", topic_.name, "records are not copied, and no mirror is running for the topic",
                 start_mirror);
  } else if (!problem.empty()) {
    if (assessed_.state == "mirroring") assessed_.state = "blocked";
    reasons_.add("blocked", to_string(partition), problem);
  } else {
    reasons_.add("lagging", topic_.name, fmt::format("the copy did not catch up within {} s", patience.count()),
                 "Wait for the mirror. Its log and status page show what limits it.");
  }
}

LastKnown TopicCheck::report_of(const TopicPartition& partition) const {
  const auto found = shared_.reports.find(clusters_.at_destination(partition));
  return found == shared_.reports.end() ? LastKnown() : found->second;
}

}  // namespace proxy::readiness
