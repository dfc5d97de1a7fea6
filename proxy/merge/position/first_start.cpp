#include "proxy/merge/position/first_start.hpp"

#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/model/verdict.hpp"
#include "proxy/merge/recovery/traces.hpp"

namespace proxy {
namespace {

std::string verify_command(const MergeClusters& clusters) {
  const auto& config = clusters.config;
  if (config.is_from_file())
    return fmt::format("mirrorpid verify --config {} --merge={}", shell_word(config.place.file),
                       shell_word(config.name));
  auto command =
      fmt::format("mirrorpid verify {} {} --merged", clusters.source.cluster().as_options("--from", "--source-config"),
                  clusters.destination.cluster().as_options("--to", "--destination-config"));
  for (const auto& pattern : config.topics) command += " " + shell_word(pattern);
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty()) command += fmt::format(" {}={}", flag, shell_word(value));
  };
  add("--into", config.into);
  add("--source-id", config.source_id);
  add("--instance-group", config.group);
  if (config.partitions) add("--partitions", std::to_string(*config.partitions));
  if (config.chained != config::Chained::automatic)
    add("--chained", config.chained == config::Chained::skip ? "skip" : "copy");
  for (const auto& pattern : config.exclude) add("--exclude", pattern);
  return command;
}

// The command that would double the records is not spelled out, so that nobody pastes it by mistake.
std::string how_to_set_position(const MergeRoute& route) {
  return fmt::format(
      "Stop the merge and any other tool that copies the topic. Any offset that you then commit in the group {} lets "
      "it go on, "
      "and this prints the command for the right one: {}",
      route.clusters.group, verify_command(route.clusters));
}

// An earlier merge may have had a lower `partitions`. Looking for that in every partition is worth its cost only while
// the first one, which goes to partition 0 in any case, waits for its position.
Async<bool> was_folded(const MergeRoute& route, const std::set<std::string>& source_ids) {
  if (route.from.partition == 0) co_return false;
  const auto end = co_await route.clusters.source.offset(route.from, kafka::OffsetSpec::high_watermark);
  if (end == 0) co_return false;
  auto other = route;
  other.from.partition = other.to.partition = 0;
  const auto stored_end = co_await route.clusters.destination.offset(other.to, kafka::OffsetSpec::high_watermark);
  if (stored_end == 0) co_return false;
  auto choice = co_await find_position(other);
  if (choice.position) co_return false;
  const bool holds_first = co_await holds_records_of(other, source_ids);
  if (holds_first) choice = co_await find_position(other);  // it may have begun meanwhile
  if (!holds_first || choice.position) co_return false;
  const auto topic = co_await route.clusters.destination.topic(route.to.topic, kafka::Freshness::cached);
  for (other.from = route.from;
       2 * other.to.partition < route.from.partition && other.to.partition < topic.partitions(); ++other.to.partition) {
    const bool holds = co_await holds_records_of(other, source_ids);
    if (holds) co_return true;
  }
  co_return false;
}

Async<> require_no_earlier_copy(const MergeRoute& route, LogPair logs, std::set<std::string> source_ids,
                                config::Start start) {
  const char* sign = "already holds records that equal its own";
  bool was_copied = co_await holds_records_of(route, source_ids);
  if (!was_copied) was_copied = co_await was_folded(route, source_ids);
  // The search above finds nothing if the source has deleted all records that were merged, and a `start` other than
  // `earliest` would then skip the rest. A move of the destination can lose the position, so with such a `start` any
  // record in a moved topic counts as a sign of an earlier merge.
  const auto& moves = route.clusters.destination_moves;
  if (!was_copied && start.kind != config::Start::Kind::earliest &&
      moves.record_of(route.to.topic, route.settings.destination_id)) {
    sign = "has moved there with records that may be its own";
    const auto end =
        co_await logs.destination.log.list_offset(logs.destination.leader, kafka::OffsetSpec::high_watermark);
    was_copied = end > 0;
  }
  if (!was_copied) co_return;
  throw FindingError(merge_found::position_missing,
                     fmt::format("the partition has no position, but topic {} at the destination {}. Starting over "
                                 "would store records twice or skip some",
                                 route.to.topic, sign),
                     how_to_set_position(route));
}

FindingError would_expire(const MergeRoute& route, const char* key, std::int64_t limit, std::int64_t needed) {
  return {
      merge_found::records_would_expire,
      fmt::format(
          "topic {} at the destination has its brokers' default {}={}, which would delete the first records at once",
          route.to.topic, key, limit),
      fmt::format("Set {} to a later time, or give the topic a {} of its own. The merge then begins, even if that "
                  "deletes records too. This sets the source's: "
                  "{} --alter --entity-type topics --entity-name={} --add-config {}={}",
                  route.clusters.setting("start"), key,
                  route.clusters.destination.cluster().tool_command("kafka-configs.sh"), shell_word(route.to.topic),
                  key, needed)};
}

// Estimated from the size of the whole log. 0: the broker does not tell.
Async<std::int64_t> backlog_size(const MergeRoute& route, LogView source, OffsetRange backlog) {
  std::int64_t size = 0;
  try {
    size = co_await route.clusters.source.log_size(route.from, source.leader.node);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  const auto start = co_await source.log.list_offset(source.leader, kafka::OffsetSpec::log_start);
  const auto share =
      static_cast<double>(backlog.to - backlog.from) / static_cast<double>(backlog.to - std::min(start, backlog.from));
  co_return static_cast<std::int64_t>(static_cast<double>(size) * share);
}

// A retention that is set on the topic is somebody's intent. A default comes with a topic that a consumer has created.
Async<> require_lasting_copy(const MergeRoute& route, LogView source, std::int64_t position) {
  const auto limits = route.settings.default_retention;
  if (limits.ms < 0 && limits.bytes < 0) co_return;
  const auto end = co_await source.log.list_offset(source.leader, kafka::OffsetSpec::last_stable);
  if (position >= end) co_return;
  if (limits.bytes >= 0) {
    const OffsetRange backlog{position, end};
    const auto size = co_await backlog_size(route, source, backlog);
    if (size > limits.bytes)
      throw would_expire(route, "retention.bytes", limits.bytes, route.settings.source_retention.bytes);
  }
  if (limits.ms < 0 || route.settings.is_stamped) co_return;
  const auto memory = co_await route.clusters.context().comparisons.acquire(64 << 10);
  const auto first = co_await batch_from(source, position);
  const std::int64_t timestamp = first ? first->header.max_timestamp.value() : -1;
  if (timestamp >= 0 && route.clusters.scheduler.timestamp() - timestamp > limits.ms)
    throw would_expire(route, "retention.ms", limits.ms, route.settings.source_retention.ms);
}

}  // namespace

Async<std::int64_t> first_position(const MergeRoute& route, LogPair logs, PositionChoice choice, config::Start start) {
  if (choice.contradicted)
    throw FindingError(
        merge_found::position_unconfirmed,
        fmt::format("the destination has the position {} for the source {}, but this partition lacks the record before "
                    "it. So this is a clone of that source, or the topic was recreated",
                    *choice.contradicted, route.clusters.source_id),
        fmt::format("For a clone: {}. For a recreated topic, stop the merge and set the position: {}",
                    source_id_remedy(route.clusters), route.reset_command("--to-earliest")));
  co_await require_no_earlier_copy(route, logs, choice.source_ids, start);
  const auto position = co_await start_offset(route, logs.source, start);
  co_await require_lasting_copy(route, logs.source, position);
  co_return position;
}

}  // namespace proxy
