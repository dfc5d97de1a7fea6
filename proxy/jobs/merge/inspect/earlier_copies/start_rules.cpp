#include "proxy/jobs/merge/inspect/earlier_copies/start_rules.hpp"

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

std::string writer_text(Author author, const std::string& other_source) {
  if (author == Author::source) return "an earlier merge of this source";
  if (author == Author::mirror) return "a mirror, when the topic moved";
  if (author == Author::client) return "another tool or producer";
  return other_source.empty() ? "a chain of merges" : "the merge or listener of the source " + other_source;
}

}  // namespace

Finding equal_records(const MergeRoute& route, const PartitionVerdict& found, const std::string& writer) {
  auto finding =
      without_position(fmt::format("but topic {} at the destination already holds records that equal its own: "
                                   "{}, up to its offset {}. The last was written by {}",
                                   route.to.topic, found.counts.found, found.counts.last_found,
                                   writer_text(found.last_copy->author, writer)),
                       earlier_copies_remedy(route.clusters));
  if (found.last_copy->author == Author::client) finding.type = &merge_found::copied_by_tool;
  return finding;
}

Findings with_one_import(const MergeClusters& clusters, const Findings& findings) {
  auto others = findings.all();
  const auto count = std::erase_if(others, [](const Finding& one) { return one.is(merge_found::copied_by_tool); });
  if (count < 2) return findings;
  Finding joined{&merge_found::copied_by_tool,
                 Severity::problem,
                 {},
                 fmt::format("{} partitions have no position, but the destination already holds records that equal "
                             "theirs, written by {}",
                             count, writer_text(Author::client, "")),
                 earlier_copies_remedy(clusters)};
  for (const auto& one : findings.all())
    if (one.is(merge_found::copied_by_tool)) joined.subjects.insert_range(one.subjects);
  others.push_back(std::move(joined));
  return Findings(std::move(others));
}

Beginning continue_at(const MergeRoute& route, const Proposal& proposal) {
  switch (proposal.basis) {
    case Proposal::Basis::proof: return {proposal.offset};
    case Proposal::Basis::deletion:
      return {proposal.offset, Finding{&merge_found::records_skipped, Severity::warning, {}, proposal.doubt}};
    case Proposal::Basis::open_transaction:
      throw RetriableError(
          "another tool may have copied a transaction that is still open at the source, so the partition begins when "
          "that has ended");
    case Proposal::Basis::guess: break;
  }
  return {{},
          without_position("and " + proposal.doubt,
                           fmt::format("{}. {}", none_remedy(route.clusters), choice_of_offsets(route, proposal)))};
}

// The imported offset loses nothing. So the partition skips records only for copies that have their own timestamps.
Beginning after_import(const MergeRoute& route, std::int64_t imported, const PartitionVerdict& found,
                       const Proposal& proposal) {
  const auto& clusters = route.clusters;
  const bool is_proved = proposal.basis == Proposal::Basis::proof && !found.last_copy->is_stamped;
  if (is_proved && clusters.config.earlier_copies == config::EarlierCopies::resume) return {proposal.offset};
  const Proposal choice{Proposal::Basis::guess, found.counts.last_found + 1, {}, imported, true};
  const auto way = is_proved
                       ? fmt::format("If the copier was killed, set {} to continue: the merge then begins after them",
                                     clusters.setting("earlier_copies"))
                       : choice_between(route, choice);
  return {{},
          Finding{&merge_found::position_missing,
                  Severity::problem,
                  {},
                  fmt::format("its imported position is {}, but topic {} at the destination has records that equal its "
                              "later ones, up to its offset {}",
                              imported, route.to.topic, found.counts.last_found),
                  fmt::format("If the copier has stopped cleanly, set {} to none. {}",
                              clusters.setting("earlier_copies"), way)}};
}

Finding foreign_table(const MergeClusters& clusters, const std::string& topic, const Finding::Subjects& sources) {
  return {
      &merge_found::foreign_keys,
      Severity::problem,
      {},
      fmt::format(
          "topic {} at the destination is compacted and has records of its own, whose values the merge would overwrite",
          topic),
      fmt::format("Merge into another topic with {}, or add the topic to {}. If the keys differ or are meant to "
                  "overwrite those, add {}",
                  clusters.setting("into"), clusters.setting("exclude"),
                  clusters.accepting(merge_found::foreign_keys, sources))};
}

}  // namespace proxy::inspect
