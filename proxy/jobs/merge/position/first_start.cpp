#include "proxy/jobs/merge/position/first_start.hpp"

#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"

namespace proxy {
namespace {

FindingError would_expire(const MergeRoute& route, const char* key, std::int64_t limit, std::int64_t needed) {
  const auto by_merge = route.clusters.config.alter_topics == config::AlterTopics::all
                            ? std::string()
                            : fmt::format(" and {} is all", route.clusters.setting("alter_topics"));
  return {
      merge_found::records_would_expire,
      fmt::format(
          "topic {} at the destination has its brokers' default {}={}, which would delete the first records at once",
          route.to.topic, key, limit),
      fmt::format("Set {} to a later time, or give the topic a {} of its own. The merge then begins, even if that "
                  "deletes records too. The merge raises it if it has the AlterConfigs permission on the topic{}. "
                  "This sets the source's: "
                  "{} --alter --entity-type topics --entity-name={} --add-config {}={}",
                  route.clusters.setting("start"), key, by_merge,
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

void require_no_problem(const Beginning& beginning) {
  if (beginning.finding && beginning.finding->severity == Severity::problem) throw FindingError(*beginning.finding);
}

}  // namespace

Async<std::int64_t> position_after_import(const MergeRoute& route, std::int64_t imported,
                                          const FindBeginning& find_beginning) {
  const auto beginning = co_await find_beginning(route);
  require_no_problem(beginning);
  co_return beginning.position.value_or(imported);
}

Async<Beginning> first_position(const MergeRoute& route, LogView source, PositionChoice choice, config::Start start,
                                const FindBeginning& find_beginning) {
  if (choice.contradicted)
    throw FindingError(
        merge_found::position_unconfirmed,
        fmt::format("the destination has the position {} for the source {}, but this partition lacks the record before "
                    "it. So this is a clone of that source, or the topic was recreated",
                    *choice.contradicted, route.clusters.source_id),
        fmt::format("For a clone: {}. For a recreated topic, stop the merge and set the position: {}",
                    source_id_remedy(route.clusters), route.reset_command("earliest")));
  if (const auto& earlier = choice.outdated;
      earlier && !earlier->is_for(route.settings) && earlier->pair == topic_pair_id(route.settings.source_id, {}))
    throw FindingError(
        merge_found::position_unconfirmed,
        "the destination topic had no ID when the merge last wrote to it, so it was recreated, or its "
        "cluster was upgraded",
        fmt::format("Stop the merge. If the topic was recreated, run `{}`. Otherwise run `{}`",
                    route.reset_command("earliest"), route.reset_command(std::to_string(earlier->position))));
  auto beginning = co_await find_beginning(route);
  require_no_problem(beginning);
  if (!beginning.position) beginning.position = co_await start_offset(route, source, start);
  co_await require_lasting_copy(route, source, *beginning.position);
  co_return beginning;
}

}  // namespace proxy
