#include "proxy/jobs/merge/import/import_rules.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace proxy::offset_import {
namespace {

// Nothing: there is an objection instead.
std::optional<std::int64_t> choose_offset(const inspect::SurveyedPartition& partition, const ConnectorOffsets& stored,
                                          ImportPlan& plan) {
  const auto name = to_string(partition.from);
  std::vector<std::string> choices;
  std::set<std::int64_t> offsets;
  for (const auto& [connector, one] : stored) {
    const auto& offset = one.next;
    choices.push_back(offset ? fmt::format("{} is at {}", connector, *offset) : connector + " cannot be read");
    offsets.insert(offset.value_or(-1));
  }
  const auto offset = *offsets.begin();
  if (offsets.size() > 1)
    plan.refuse(refused::several_connectors,
                fmt::format("connectors differ about {}: {}", name, fmt::join(choices, ", ")),
                "Choose the one that has run last with --connector");
  else if (offset < 0)
    plan.refuse_topic(refused::bad_offset, partition.from.topic,
                      fmt::format("the stored value for {} is not like {{\"offset\":1910}}", name),
                      "Correct it, or leave the topic out with --exclude");
  else if (offset > partition.end)
    plan.refuse_topic(
        refused::bad_offset, partition.from.topic,
        fmt::format("the copier is at offset {} of {}, which ends at {}. So the offsets are another cluster's, "
                    "or the topic was recreated or truncated",
                    offset, name, partition.end),
        "Name the right copier, or leave the topic out with --exclude");
  else
    return offset;
  return std::nullopt;
}

// An equal position that an operator has set by hand is committed again, so that `verify` knows it for an imported one.
bool is_improvement(const PositionChoice& choice, std::int64_t offset) {
  if (!choice.position) return true;
  const auto& commit = choice.position->commit;
  if (commit.position != offset) return commit.position < offset;
  const auto& details = commit.details;
  const bool has_merged = details && (details->marks.empty() || details->marks.oldest().position < offset);
  return !has_merged && (!details || details->is_clean) && imported_offset(choice) < offset;
}

}  // namespace

void plan_partition(const MergeRoute& route, const inspect::SurveyedPartition& partition,
                    const ConnectorOffsets& stored, CopyFacts facts, ImportPlan& plan) {
  const auto& choice = partition.choice;
  auto& result = plan.partitions.emplace_back(PartitionImport{partition.from});
  if (choice.position) result.before = choice.position->commit.position;
  if (!stored.empty()) result.copier_offset = choose_offset(partition, stored, plan);
  if (!result.copier_offset || !is_improvement(choice, *result.copier_offset)) return;

  // An operator's commit would override the stops of the merge that these two cases cause.
  if (choice.departure || (choice.contradicted && !choice.position))
    plan.refuse(refused::not_checked,
                fmt::format("{} cannot be merged from this source as it is. `mirrorpid status` says why",
                            partition.from.topic));
  if (choice.outdated)
    plan.refuse_topic(
        refused::recreated, partition.from.topic,
        fmt::format("{} or its destination topic was recreated since the merge last ran", partition.from.topic),
        "Unless the copier has copied the new topic, leave it out with --exclude");
  else if (facts.is_newer && partition.log_start < *result.copier_offset)
    plan.refuse_topic(
        refused::recreated, partition.from.topic,
        fmt::format("the copier has stored its offset of {} before that partition's oldest record was written",
                    to_string(partition.from)),
        "Unless its producers' clocks are ahead, the topic was recreated since, so leave it out with --exclude");
  if (!facts.has_copies && *result.copier_offset > 0)
    plan.refuse_topic(
        refused::no_copies, partition.from.topic,
        fmt::format("the destination has never had a record in {}, so the copier has written {} elsewhere",
                    partition.to.topic, partition.from.topic),
        fmt::format("Correct {}, or leave the topic out with --exclude", route.clusters.setting("into")));
  // The merge would report deleted offsets as its own loss, even if they were only a transaction's marker.
  result.position = std::max(*result.copier_offset, partition.log_start);
  result.deleted = *result.position - *result.copier_offset;
  // A copier's offset stays before the marker of the last transaction.
  if (result.deleted > 1)
    plan.refuse_topic(
        refused::records_deleted, partition.from.topic,
        fmt::format("the source has deleted the offsets {} to {} of {}, which the copier had not passed. Their "
                    "records are lost, unless they were aborted or the copier was killed after it had copied them",
                    *result.copier_offset, partition.log_start - 1, to_string(partition.from)));
}

}  // namespace proxy::offset_import
