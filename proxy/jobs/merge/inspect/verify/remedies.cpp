#include "proxy/jobs/merge/inspect/verify/remedies.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "proxy/base/shell.hpp"

namespace proxy::inspect {
namespace {

// Why the merge must not simply run on. Null: it may.
const char* fault_of_position(const SurveyedPartition& partition, const Counts& counts) {
  const auto position = partition.position();
  if (!position) return counts.last_found >= 0 ? "If they are copies, you can also set the position yourself" : nullptr;
  if (counts.next_missing >= 0 && counts.next_missing < *position)
    return "The position is past the last records that are missing";
  // A merge recognises its own records behind its own commit.
  const auto repeated = partition.details() != nullptr ? counts.last_foreign : counts.last_found;
  return repeated >= *position ? "The merge would repeat records that have arrived" : nullptr;
}

// The comparison cannot see a copy that a tool has changed, nor tell who has written a record without a label.
std::string cost_of(const Proposal& proposal, const SurveyedPartition& partition, const Counts& counts) {
  std::string cost = fmt::format("Offset {} repeats records only if a copier has changed them", proposal.offset);
  if (counts.by_content > 0 && proposal.offset > partition.position().value_or(0))
    cost +=
        ". It loses records only if somebody else has written the equal ones at the destination. If a copier has "
        "stored its offsets, `mirrorpid import offsets` avoids both";
  return cost;
}

std::string position_remedy(const MergeRoute& route, const SurveyedPartition& partition, const CopyEvidence& evidence,
                            PartitionVerdict& verdict) {
  if (partition.position() && partition.is_being_merged)
    return "Stop the merge, and repeat this command to get the right position";
  const auto proposal = propose_position(partition, verdict, evidence);
  if (proposal.basis == Proposal::Basis::open_transaction)
    return "Another tool may have copied a transaction that is still open at the source. Repeat this command when it "
           "has ended";
  if (proposal.basis != Proposal::Basis::proof)
    return fmt::format("No offset is proved to be right: {}. {}", proposal.doubt, choice_of_offsets(route, proposal));
  verdict.reset_to = proposal.offset;
  return fmt::format("{}. Stop the merge, set the position, and start it again: {}",
                     cost_of(proposal, partition, verdict.counts),
                     route.reset_command(std::to_string(proposal.offset)));
}

}  // namespace

void add_remedies(const MergeRoute& route, const SurveyedPartition& partition, const StoredRange& stored,
                  const CopyEvidence& evidence, PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
  const auto& clusters = route.clusters;
  auto& remedies = verdict.remedies;
  if (counts.doubled > 0 || counts.out_of_order > 0)
    remedies.push_back(fmt::format(
        "Kafka cannot remove or move single records. Let consumers pass over these, or merge into a new topic with {}",
        clusters.setting("into")));
  if (counts.undecided > 0)
    remedies.emplace_back(
        "No producer ID tells who has written the equal records. They are faults unless another source, partition "
        "or producer has had them too");
  if (counts.missing > 0 && stored.is_held) {
    remedies.push_back(fmt::format(
        "An open transaction hides the destination's records from offset {} on. Repeat the command when it has ended",
        stored.to));
    return;
  }
  const auto* details = partition.details();
  if (counts.missing > 0 && details != nullptr && !details->marks.empty() &&
      counts.first_missing < details->marks.oldest().position &&
      clusters.config.start.kind == config::Start::Kind::earliest)
    remedies.push_back(fmt::format("The merge may have begun at offset {} on purpose. Then give this command its {}",
                                   details->marks.oldest().position, clusters.setting("start")));
  if (verdict.is_compacted && counts.missing > 0 && counts.first_missing < partition.position()) {
    remedies.emplace_back(
        "Another writer may have deleted the missing records' keys, with tombstones that have expired since. Otherwise "
        "write those keys again");
    return;
  }
  if (counts.has_gap() && partition.position())
    remedies.push_back(
        fmt::format("Setting the position back to the missing records would repeat later ones that have arrived. Write "
                    "the missing ones again, or merge into a new topic with {}",
                    clusters.setting("into")));
  if (!partition.position() && counts.last_found >= 0)
    remedies.push_back("The partition has no position, and the destination has equal records. " +
                       earlier_copies_remedy(clusters));
  if (partition.choice.departure || (partition.choice.contradicted && !partition.position()))
    remedies.emplace_back("The partition cannot be merged from this source as it is. `mirrorpid status` says why");
  else if (const auto* fault = fault_of_position(partition, counts))
    remedies.push_back(fmt::format("{}. {}", fault, position_remedy(route, partition, evidence, verdict)));
  else if (counts.next_missing >= 0 && clusters.is_paused(partition.from.topic))
    remedies.emplace_back("The topic is paused. Take it out of the merge's `paused`");
  else if (counts.next_missing >= 0)
    remedies.emplace_back(
        "The merge has not got that far. Let it run, and see `mirrorpid status` if it does not advance");
}

std::string reset_all_command(const MergeClusters& clusters, const std::vector<PartitionVerdict>& verdicts) {
  std::vector<std::string> positions;
  for (const auto& one : verdicts)
    if (one.reset_to)
      positions.push_back(fmt::format("{}:{}@{}", one.source.topic, one.source.partition, *one.reset_to));
  return positions.size() < 2 ? "" : clusters.position_command(positions);
}

}  // namespace proxy::inspect
