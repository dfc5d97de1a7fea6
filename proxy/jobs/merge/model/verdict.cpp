#include "proxy/jobs/merge/model/verdict.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/base/time_text.hpp"
#include "proxy/jobs/copy/model/transaction_age.hpp"

namespace proxy {
namespace {

std::string how_to_accept_loss(const MergeRoute& route) {
  return "This is reported for a day. To end that sooner, stop the merge and confirm its position: " +
         route.reset_command("current");
}

std::string how_to_avoid_loss(const MergeRoute& route, const Loss& loss) {
  if (loss.is_of_deleted_topic) return "Delete a topic only when its lag is 0";
  const auto retention = route.settings.source_retention;
  if (retention.ms >= 0 || retention.bytes >= 0) return "Raise its retention";
  return fmt::format(
      "The topic's retention is unlimited. If an application deletes its records, as Kafka Streams does in a "
      "repartition topic, add the topic to {}",
      route.clusters.setting("exclude"));
}

}  // namespace

std::int64_t reported_until(std::int64_t now) {
  constexpr std::int64_t hour = 3'600'000;
  return (now / hour + 25) * hour;
}

Finding paused_topic(const std::string& topic, RetentionLimits retention, std::chrono::milliseconds behind) {
  std::string message = "the topic is paused";
  const bool may_expire = retention.ms >= 0 && behind.count() > 0;
  if (may_expire)
    message += ", and the source's retention.ms can delete its oldest waiting record " +
               (behind.count() < retention.ms
                    ? "in " + duration_text(static_cast<double>(retention.ms - behind.count()) / 1000)
                    : "now");
  if (retention.bytes >= 0)
    message += fmt::format(". The source keeps only {} bytes of each partition", retention.bytes);
  return {&merge_found::paused,
          may_expire && behind.count() > retention.ms / 2 ? Severity::problem : Severity::warning,
          {topic},
          std::move(message),
          "Take it out of `paused` before the source deletes records, or raise its retention"};
}

Loss with_deletion(const MergeRoute& route, Loss loss, std::int64_t position, std::int64_t log_start) {
  if (position >= log_start) return loss;
  // A new copy begins with padding, which its mirror deletes.
  const auto record = route.clusters.source_moves.record_of(route.from.topic, route.settings.source_id);
  if (record && is_a_copy(record))
    position = std::max(position, offset_of(record->initial_offsets, route.from.partition));
  if (position >= log_start) return loss;
  const auto now = route.clusters.scheduler.timestamp();
  if (loss.until <= now || loss.is_of_deleted_topic) loss = {.from = position};
  const auto from = std::min(loss.from, position);
  return {std::min(loss.offsets + log_start - position, log_start - from), from, log_start, reported_until(now)};
}

std::optional<Finding> source_deletion(const MergeRoute& route, const Loss& loss, bool is_committed) {
  if (loss.until <= route.clusters.scheduler.timestamp()) return std::nullopt;
  return Finding{
      &merge_found::records_deleted,
      Severity::problem,
      {},
      loss.is_of_deleted_topic
          ? deleted_topic_text(loss.offsets)
          : fmt::format("the source deleted the offsets {} to {} before {} were merged, so up to {} records are lost",
                        loss.from, loss.to - 1, loss.offsets == loss.to - loss.from ? "they" : "all of them",
                        loss.offsets),
      how_to_avoid_loss(route, loss) + (is_committed ? ". " + how_to_accept_loss(route) : ", and let the merge go on")};
}

std::optional<Backlog> last_backlog(const MergeClusters& clusters, const TopicPartition& partition,
                                    const StoredPosition& stored) {
  const auto seen = clusters.backlogs.find(partition);
  if (!stored.backlog || seen == clusters.backlogs.end() || seen->second.first != stored.source_topic_id())
    return stored.backlog;
  return std::max(*stored.backlog, seen->second.second);
}

Loss loss_with_topic(const MergeClusters& clusters, const TopicPartition& partition, const StoredPosition& stored) {
  const auto backlog = last_backlog(clusters, partition, stored);
  if (!backlog) return {};
  const auto now = clusters.scheduler.timestamp(), until = reported_until(stored.deleted_at.value_or(now));
  // Deleting a topic does not end the report of its expired records.
  auto loss = parse_commit(stored.commit).details.value_or(CommitDetails()).loss;
  if (loss.until <= now) loss = {};
  if (backlog->from < backlog->to && now < until)
    loss = {loss.offsets + backlog->to - backlog->from, backlog->from, backlog->to, until};
  loss.is_of_deleted_topic = loss.offsets > 0;
  return loss;
}

Loss loss_with_predecessor(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  const auto stored = clusters.positions.find(route.key());
  // A topic that has moved has another id too, and still has its records.
  if (!stored || stored->source_topic_id() == route.settings.source_id || clusters.positions.departure(route.key()) ||
      clusters.source_moves.record_of(route.from.topic, route.settings.source_id))
    return {};
  auto loss = loss_with_topic(clusters, route.from, *stored);
  const auto& listed = clusters.source.metadata().topics;
  if (route.from.partition > 0 || !listed.contains(route.from.topic)) return loss;
  // Partition 0 also reports for the partitions that the new topic lacks.
  for (const auto& [key, other] : clusters.positions.of_topic(route.key())) {
    if (key.source.partition < listed.at(route.from.topic).partitions() ||
        other.source_topic_id() != stored->source_topic_id())
      continue;
    auto more = loss_with_topic(clusters, key.source, other);
    if (more.offsets == 0) continue;
    more.offsets += loss.offsets;
    loss = more;
  }
  return loss;
}

std::string deleted_topic_text(std::int64_t lost_offsets) {
  return fmt::format(
      "the topic was deleted or recreated at the source before it was merged whole. The {} offsets that were last "
      "known to be "
      "unmerged are lost, and so are any later records",
      lost_offsets);
}

Finding deletion_during_outage(const FindingType& type, std::int64_t unread_since) {
  return {&type,
          Severity::warning,
          {},
          fmt::format("the topic was deleted or recreated while the source was out of reach. No merge is known to have "
                      "read it since {:%Y-%m-%dT%H:%M:%SZ}, and any records that it has got since then are lost",
                      fmt::gmtime(static_cast<std::time_t>(unread_since / 1000))),
          "Ask its producers whether they have written to it since then. This is reported for a day"};
}

bool is_repartition_topic(std::string_view name) {
  return name.ends_with("-repartition") || name.ends_with("-subscription-registration-topic") ||
         name.ends_with("-subscription-response-topic");
}

std::optional<Finding> long_transaction(const MergeRoute& route, const OpenTransaction& open) {
  if (route.clusters.scheduler.timestamp() - open.since <= transaction_age_max.count()) return std::nullopt;
  return Finding{
      &merge_found::open_transaction,
      Severity::problem,
      {},
      fmt::format("an open transaction at the source has held back the records from offset {} on for over 5 minutes",
                  open.offset),
      fmt::format(
          "Let it commit, or abort it. This shows its producer: {} describe-producers --topic={} --partition {}",
          route.clusters.source.cluster().tool_command("kafka-transactions.sh"), shell_word(route.from.topic),
          route.from.partition)};
}

std::optional<Finding> withheld_records(const MergeRoute& route, std::uint64_t count) {
  if (count == 0) return std::nullopt;
  return Finding{&merge_found::records_left_out,
                 Severity::warning,
                 {},
                 fmt::format("{} records are left out. They came from another topic of the destination cluster, and "
                             "could circulate, because a further merge reads {} there",
                             count, route.to.topic),
                 fmt::format("If no merge leads from there back to their topic, set {} to copy for later records. To "
                             "get all records, also merge into a new topic",
                             route.clusters.setting("chained"))};
}

Finding missed_tombstones(const MergeRoute& route) {
  const auto& type = merge_found::missed_tombstones;
  const Finding problem{
      &type,
      Severity::problem,
      {},
      "the source may have removed tombstones before they were merged, so deleted keys may live on at the destination",
      fmt::format("{}. If deleted keys may stay, add {}. {}", tombstone_remedy, route.accepting(type),
                  how_to_accept_loss(route))};
  return route.accepts(type) ? as_accepted(problem) : problem;
}

Finding with_acceptance(const MergeRoute& route, const Finding& stored) {
  return stored.is(merge_found::missed_tombstones) && route.accepts(*stored.type) ? as_accepted(stored) : stored;
}

Finding source_truncation(std::int64_t offsets) {
  return {&merge_found::source_truncated,
          Severity::warning,
          {},
          fmt::format(
              "the source's log was truncated by {} offsets, so the destination keeps records that the source has lost",
              offsets),
          "If their producers write them again, the merged topic has them twice"};
}

Finding unrepaired_truncation(const MergeRoute& route) {
  return {&merge_found::destination_truncated,
          Severity::problem,
          {},
          "the destination's log was truncated, and may have lost merged records that it had acknowledged",
          "`mirrorpid verify` names them. " + how_to_accept_loss(route)};
}

Finding stall(const std::string& reason) {
  const auto message = fmt::format("the merge runs, but has made no progress for {} s or more", stall_limit.count());
  if (!reason.empty()) return {&merge_found::stalled, Severity::problem, {}, message + ": " + reason};
  return {&merge_found::stalled,
          Severity::problem,
          {},
          message,
          "Check that its instances reach both clusters. Their logs have the cause"};
}

std::optional<Finding> unmatched_topics(const Selection& selection) {
  if (selection.unmatched.empty()) return std::nullopt;
  return Finding{&merge_found::unmatched, Severity::problem, {}, selection.unmatched_message()};
}

std::optional<Finding> unmatched_pauses(const MergeClusters& clusters) {
  auto patterns = clusters.config.paused;
  for (const auto& entry : clusters.source.metadata().topics)
    if (entry.second.partitions() > 0)
      std::erase_if(patterns, [&](const std::string& pattern) { return matches({pattern}, entry.first); });
  if (patterns.empty()) return std::nullopt;
  return Finding{&merge_found::paused,
                 Severity::warning,
                 {},
                 fmt::format("`paused` has {}, which matches no topic of the source", fmt::join(patterns, ", ")),
                 "Use the topic's name at the source"};
}

std::string source_id_remedy(const MergeClusters& clusters) {
  return fmt::format("Give this source an id of its own with {}, such as its site's name{}",
                     clusters.setting("source_id"),
                     clusters.destination.cluster().is_listener() ? ", and a listener with that `cluster_id`" : "");
}

}  // namespace proxy
