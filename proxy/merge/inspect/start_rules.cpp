#include "proxy/merge/inspect/start_rules.hpp"

#include <fmt/format.h>

namespace proxy::inspect {
namespace {

Finding without_position(const std::string& cause, std::string remedy) {
  return {&merge_found::position_missing,
          Severity::problem,
          {},
          "the partition has no position, " + cause,
          std::move(remedy)};
}

std::string choice_of_offsets(const MergeRoute& route, std::int64_t later, const std::string& earlier) {
  return fmt::format(
      "Offset {} repeats nothing but can lose records, and {} loses nothing but can repeat records. Stop the merge, "
      "and choose: {}",
      later, earlier, route.reset_command("--to-offset OFFSET"));
}

std::string writer_text(Author author, const std::string& other_source) {
  if (author == Author::source) return "an earlier merge of this source";
  if (author == Author::mirror) return "a mirror, when the topic moved";
  if (author == Author::client) return "another tool or producer";
  return other_source.empty() ? "a chain of merges" : "the merge or listener of the source " + other_source;
}

}  // namespace

Beginning after_equal_records(const MergeRoute& route, const SurveyedPartition& partition,
                              const PartitionVerdict& found, const std::string& writer) {
  const auto& counts = found.counts;
  const auto next = counts.last_found + 1;
  if (route.clusters.config.earlier_copies == config::EarlierCopies::ask)
    return {{},
            without_position(fmt::format("but topic {} at the destination already holds records that equal its own: "
                                         "{}, up to its offset {}. The last was written by {}",
                                         route.to.topic, counts.found, counts.last_found,
                                         writer_text(found.last_copy->author, writer)),
                             earlier_copies_remedy(route.clusters))};
  if (counts.has_gap())
    return {{},
            without_position(fmt::format("and continuing after the last copy, of offset {}, would skip records that "
                                         "the destination lacks, the first at offset {}",
                                         counts.last_found, counts.first_missing),
                             choice_of_offsets(route, next, std::to_string(counts.first_missing)))};
  if (counts.next_unexplained != counts.next_missing)
    return {{},
            without_position(
                "and compaction may have removed the last copies",
                choice_of_offsets(route, counts.next_unexplained < 0 ? partition.stable_end : counts.next_unexplained,
                                  std::to_string(next)))};
  // Another site's equal records would pass for what a tool has left uncopied.
  if (found.is_ambiguous || (found.last_copy->is_other_merges() && counts.last_foreign >= 0))
    return {{},
            without_position("and its copies cannot be told from equal records of other sources or partitions",
                             choice_of_offsets(route, next, std::to_string(partition.start())))};
  if (counts.next_missing < 0 && partition.stable_end < partition.end && counts.last_foreign >= 0)
    throw RetriableError(
        "another tool may have copied a transaction that is still open at the source, so the partition begins when "
        "that has ended");
  if (counts.last_expired < partition.aged_to) return {next};
  return {next, Finding{&merge_found::records_skipped,
                        Severity::warning,
                        {},
                        fmt::format("the {} records up to offset {} count as copied, because the destination has "
                                    "deleted its oldest records, and has the later copies",
                                    counts.expired, counts.last_expired)}};
}

Finding deleted_copies(const MergeRoute& route, std::int64_t offset) {
  return without_position(fmt::format("and no copy shows where to continue. Its records before offset {} are so old "
                                      "that the destination may have had and deleted them",
                                      offset),
                          choice_of_offsets(route, offset, "0"));
}

Finding uncopied_beginning(const MergeRoute& route, std::int64_t first, std::int64_t next) {
  return without_position(
      fmt::format("and continuing after the last copy would skip the records from offset {} on, which "
                  "the destination lacks although it still has older records",
                  first),
      choice_of_offsets(route, next, std::to_string(first)));
}

Finding no_copy_found(const MergeRoute& route) {
  return {&merge_found::position_missing,
          Severity::warning,
          {},
          fmt::format("{} is continue, but topic {} at the destination has no copy of the partition's records, so all "
                      "are copied",
                      route.clusters.setting("earlier_copies"), route.to.topic),
          "If another tool has copied and changed them, stop the merge and take the positions from that tool"};
}

Finding unreadable_destination(const MergeClusters& clusters, const std::string& topic, Severity severity) {
  const auto cause = fmt::format(
      "the merge may not read topic {} at the destination, so it cannot look there for earlier copies", topic);
  if (severity == Severity::warning)
    return {&merge_found::not_searched,
            severity,
            {},
            cause + ". Any such records are stored twice",
            "Grant Read on that topic, and run `mirrorpid verify`"};
  return without_position(
      "and " + cause, fmt::format("Grant Read on that topic. Or, if this source was never copied there, set {} to none",
                                  clusters.setting("earlier_copies")));
}

Finding foreign_table(const MergeClusters& clusters, const std::string& topic) {
  return {
      &merge_found::not_merged,
      Severity::problem,
      {},
      fmt::format(
          "topic {} at the destination is compacted and has records of its own, whose values the merge would overwrite",
          topic),
      fmt::format("Add it to {}, or name it literally to merge it all the same", clusters.setting("exclude"))};
}

std::string earlier_copies_remedy(const MergeClusters& clusters) {
  return fmt::format(
      "If another tool or merge has copied this source there, stop that, and set {0} to continue: the merge then "
      "begins after the last copy. If this source was never copied there, and others only write equal records, set {0} "
      "to none: the merge then copies all records",
      clusters.setting("earlier_copies"));
}

}  // namespace proxy::inspect
