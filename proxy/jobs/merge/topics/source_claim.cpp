#include "proxy/jobs/merge/topics/source_claim.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/verdict.hpp"

namespace proxy {
namespace {

// A cluster to which the holder's topics have moved claims this id, which no source can have. The topic records that
// show the move last only as long as those topics.
std::string successor_id(const MergeClusters& clusters, const std::string& cluster_id) {
  return fmt::format("{}>{}", clusters.source_id, cluster_id);
}

bool is_successor(const MergeClusters& clusters, const SourceClaim& holder) {
  const auto& source = clusters.source.metadata();
  if (holder.cluster.cluster_id == source.cluster_id) return false;
  if (const auto claim = clusters.positions.claim(successor_id(clusters, source.cluster_id));
      claim && kinship(claim->cluster, source) == Kinship::same)
    return true;
  const auto has_held = [&](const std::string& id) {
    return id == holder.cluster.cluster_id || clusters.positions.claim(successor_id(clusters, id));
  };
  return std::ranges::any_of(source.topics, [&](const auto& topic) {
    const auto record = clusters.source_moves.record_of(topic.first, topic.second.id);
    return record && record->is_promoted() && !record->is_released &&
           std::ranges::any_of(former_clusters(record), has_held);
  });
}

ClaimFacts claim_facts(const MergeClusters& clusters, const Selection& selection, const kafka::GroupOffsets& commits) {
  ClaimFacts facts{.has_any_commit = !commits.empty()};
  const auto& source = clusters.source.metadata();
  const auto claim = clusters.positions.claim(clusters.source_id);
  if (claim) facts.holder = kinship(claim->cluster, source);
  facts.is_holders_group = claim && claim->group == clusters.group;
  facts.has_merged = std::ranges::any_of(commits, [&](const auto& entry) {
    const auto commit = parse_commit(entry.second);
    return commit.pair && (commit.details ? commit.details->source_id : "") == clusters.config.source_id;
  });
  facts.has_operator_commit =
      std::ranges::any_of(commits, [](const auto& entry) { return !parse_commit(entry.second).pair; });
  if (facts.holder == Kinship::same) return facts;
  facts.has_moved_from_holder = claim && is_successor(clusters, *claim);
  for (const auto& topic : selection.topics) {
    if (const auto stored =
            clusters.positions.find({clusters.destination_of(topic.name), clusters.source_id, {topic.name, 0}})) {
      if (topic.id == mapping::TopicId()) continue;
      const auto details = parse_commit(stored->commit).details;
      if (stored->source_topic_id() != topic.id)
        facts.has_other_position = true;
      else if (details && is_from_other_brokers(details->broker, source))
        facts.has_cloned_position = true;
      else
        facts.has_own_position = true;
    }
  }
  return facts;
}

Finding shared_id(const MergeClusters& clusters, ClaimOutcome outcome, const kafka::GroupOffsets& commits) {
  const auto claim = clusters.positions.claim(clusters.source_id);
  const auto* who = outcome == ClaimOutcome::possible_clone ? "a cluster with the same topics" : "another cluster";
  auto message =
      claim ? fmt::format("{} at {} is merged into the destination under the id {} too", who,
                          list_of(claim->cluster.brokers), clusters.source_id)
            : fmt::format(
                  "the destination has positions under the id {} for another cluster's topic, or for a deleted one",
                  clusters.source_id);
  message += ". Two sources with one id, as from one container image or a cloned disk, get the same producer IDs";
  auto remedy = source_id_remedy(clusters);
  if (outcome == ClaimOutcome::second_source && !clusters.config.source_id.empty())
    remedy = fmt::format(
        "If this is another site, or that site was rebuilt without its records, give it a new {0}, such as {1}-2. If "
        "another tool has moved that site here with its records, stop the merge from its old cluster, give it a new "
        "{0} too, and set {2} to continue",
        clusters.setting("source_id"), clusters.source_id, clusters.setting("earlier_copies"));
  if (outcome == ClaimOutcome::possible_clone)
    remedy += ". If it is that cluster at new addresses, it then continues at its positions";
  if (!claim)
    remedy += fmt::format(". If the topic was recreated, reset its offsets in the group {} to the earliest instead",
                          clusters.group);
  for (const auto& entry : commits)
    if (const auto details = parse_commit(entry.second).details;
        details && !details->source_id.empty() && details->source_id != clusters.source_id)
      remedy = fmt::format("This source was last merged as {0}, so set {1} to {0}", details->source_id,
                           clusters.setting("source_id"));
  return {&merge_found::same_cluster_id, Severity::problem, {}, message, remedy};
}

std::optional<Finding> unproved_claim(const MergeClusters& clusters) {
  const auto claim = clusters.positions.claim(clusters.source_id);
  if (!claim || !clusters.config.source_id.empty() ||
      !is_known_only_by_address(claim->cluster, clusters.source.metadata()))
    return std::nullopt;
  return Finding{
      &merge_found::same_cluster_id,
      Severity::warning,
      {},
      fmt::format("the merge cannot tell whether this is the cluster that was first merged under the id {}. It has the "
                  "same address, but none of that cluster's topics. Two clusters with one id get the same producer IDs",
                  clusters.source_id),
      source_id_remedy(clusters) +
          ". Or, if it is that cluster, grant Describe on its topic __consumer_offsets, and restart the merge"};
}

}  // namespace

ClaimOutcome judge_claim(const ClaimFacts& facts) {
  using enum ClaimOutcome;
  if (facts.holder == Kinship::same || facts.has_moved_from_holder) return holds;
  // The same cluster would have the commits of what was merged from it.
  if (facts.holder == Kinship::clone_or_readdressed)
    return !facts.has_any_commit && !facts.has_own_position && (facts.is_holders_group || facts.has_cloned_position)
               ? possible_clone
               : holds;
  if (facts.holder) return second_source;
  const bool has_begun = facts.has_merged || facts.has_own_position;
  return facts.has_other_position && !has_begun && !facts.has_operator_commit ? second_source
                                                                              : holds;  // release 0.5 claims nothing
}

Async<std::optional<Finding>> claim_source_id(MergeClusters& clusters, Selection selection, kafka::AdminMode mode) {
  const kafka::Group group{clusters.group};
  auto commits = std::make_shared<const kafka::GroupOffsets>();
  try {
    commits = co_await clusters.source.group_offsets(group);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  // That request has created __consumer_offsets in a new cluster.
  if (commits->empty() && traits_of(clusters.source.metadata()).offsets_topic_id.empty())
    co_await clusters.source.refresh_metadata();
  auto facts = claim_facts(clusters, selection, *commits);
  // Commands often use another listener than the merge, and harm nothing before that has a position.
  if (mode != kafka::AdminMode::apply) facts.is_holders_group = false;
  if (mode == kafka::AdminMode::apply && judge_claim(facts) == ClaimOutcome::holds) {
    const SourceClaim own{traits_of(clusters.source.metadata()), clusters.group};
    const auto claim = clusters.positions.claim(clusters.source_id);
    if (!claim) {
      co_await clusters.positions.add_claim(clusters.source_id, own);
      co_await clusters.positions.refresh();
      facts = claim_facts(clusters, selection, *commits);
    } else if (facts.has_moved_from_holder) {
      const auto id = successor_id(clusters, own.cluster.cluster_id);
      if (!clusters.positions.claim(id)) co_await clusters.positions.add_claim(id, own);
    } else if (facts.has_merged && facts.holder == Kinship::same &&
               (claim->cluster.brokers != own.cluster.brokers ||
                (claim->cluster.offsets_topic_id.empty() && !own.cluster.offsets_topic_id.empty()))) {
      co_await clusters.positions.renew_claim(clusters.source_id, own);
      co_await clusters.positions.refresh();
    }
  }
  const auto outcome = judge_claim(facts);
  co_return outcome == ClaimOutcome::holds ? unproved_claim(clusters)
                                           : std::optional(shared_id(clusters, outcome, *commits));
}

}  // namespace proxy
