#include "proxy/merge/model/verdict.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

std::string how_to_accept_loss(const MergeRoute& route) {
  return "This is reported for a day. To end that sooner, stop the merge and confirm its position: " +
         route.reset_command("--to-current");
}

}  // namespace

std::int64_t reported_until(std::int64_t now) {
  constexpr std::int64_t hour = 3'600'000;
  return (now / hour + 25) * hour;
}

Loss with_deletion(const MergeRoute& route, Loss loss, std::int64_t position, std::int64_t log_start) {
  if (position >= log_start) return loss;
  // A new copy begins with padding, which its mirror deletes.
  const auto record = route.clusters.source_moves.record_of(route.from.topic, route.settings.source_id);
  if (record && is_a_copy(record))
    position = std::max(position, offset_of(record->initial_offsets, route.from.partition));
  if (position >= log_start) return loss;
  const auto now = route.clusters.scheduler.timestamp();
  if (loss.until <= now) loss = {.from = position};
  const auto from = std::min(loss.from, position);
  return {std::min(loss.offsets + log_start - position, log_start - from), from, log_start, reported_until(now)};
}

std::optional<Finding> source_deletion(const MergeRoute& route, const Loss& loss, bool is_committed) {
  if (loss.until <= route.clusters.scheduler.timestamp()) return std::nullopt;
  return Finding{
      &merge_found::records_deleted,
      Severity::problem,
      {},
      fmt::format("the source deleted the offsets {} to {} before {} were merged, so up to {} records are lost",
                  loss.from, loss.to - 1, loss.offsets == loss.to - loss.from ? "they" : "all of them", loss.offsets),
      "Raise its retention" + (is_committed ? ". " + how_to_accept_loss(route) : ", and let the merge go on")};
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

std::string source_id_remedy(const MergeClusters& clusters) {
  return fmt::format("Give this source an id of its own with {}, such as its site's name{}",
                     clusters.setting("source_id"),
                     clusters.destination.cluster().is_listener() ? ", and a listener with that `cluster_id`" : "");
}

}  // namespace proxy
