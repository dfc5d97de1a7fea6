#include "proxy/jobs/merge/inspect/verify/topic_verification.hpp"

#include <ranges>

#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/inspect/verify/remedies.hpp"
#include "proxy/jobs/merge/inspect/verify/single_batches.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"

namespace proxy::inspect {
namespace {

using Scope = DestinationSearch::Scope;

// Judges the source's partitions that are merged into one topic. Each is first compared with the partition that it
// goes to now. What remains of the topic is then searched for records that other settings or tools have put there.
class TopicVerification {
 public:
  TopicVerification(Resources& resources, const Partitions& partitions, const Authors& authors)
      : resources_(resources),
        clusters_(resources.clusters),
        authors_(authors),
        first_(partitions.front()),
        translated_(translated_in_any(partitions)) {
    for (const auto& partition : partitions) {
      const auto index = static_cast<std::size_t>(partition.to.partition);
      groups_.resize(std::max(groups_.size(), index + 1));
      groups_[index].push_back(partition);
      offsets_ += partition.stable_end - partition.log_start;
    }
  }

  Async<Verdicts> run() {
    co_await prepare_searches();
    std::vector<Async<Comparison::Result>> pending;
    pending.reserve(groups_.size());
    for (const auto& group : groups_) pending.push_back(compare(group, {}));
    auto results = co_await gather(std::move(pending));
    for (auto index = groups_.size(); index < existing_; ++index) co_await searches_[index].open();

    Verdicts all;
    Partitions partitions;  // in the same order
    for (std::size_t home = 0; home < groups_.size(); ++home) {
      auto& result = results[home];
      const auto elsewhere = other_places(home, result.verdicts);
      if (result.needs_repeat || !elsewhere.empty()) {
        searches_[home].start_over();
        result = co_await compare(groups_[home], elsewhere);
      }
      all.append_range(result.verdicts | std::views::as_rvalue);
      partitions.append_range(groups_[home]);
    }
    if (resources_.purpose != Resources::Purpose::verify) co_return all;
    const auto topics = evidence_by_topic(partitions, all);
    const bool has_records =
        std::ranges::any_of(searches_, [](const auto& one) { return one.range().from < one.range().to; });
    for (std::size_t index = 0; index < all.size(); ++index) {
      const CopyEvidence evidence{topics.at(partitions[index].from.topic), has_records};
      co_await complete(all[index], partitions[index], evidence);
    }
    co_return all;
  }

 private:
  Async<> prepare_searches() {
    bool is_table = first_.settings->is_source_compacted;
    if (first_.has_destination) {
      const auto topic = co_await clusters_.destination.topic(first_.to.topic, kafka::Freshness::cached);
      const auto config = co_await config_of(clusters_.destination, first_.to.topic);
      existing_ = topic.leaders.size();
      if (config) is_table = is_compacted(*config);
    }
    for (TopicPartition partition{first_.to.topic}; searches_.size() < std::max(existing_, groups_.size());
         ++partition.partition)
      searches_.emplace_back(verification::Log{clusters_.destination, partition, "destination", is_table}, authors_,
                             first_.settings->is_stamped, translated_);
  }

  Async<Comparison::Result> compare(const Partitions& group, Comparison::Elsewhere elsewhere) {
    Comparison comparison(resources_, group, searches_,
                          {authors_.has_other_sources(), authors_.is_topic_shared(), group.size() > 1},
                          std::move(elsewhere));
    co_return co_await comparison.run();
  }

  // Searching every partition for every other one takes quadratic time, so a large topic needs a reason for it.
  Comparison::Elsewhere other_places(std::size_t home, const Verdicts& verdicts) {
    constexpr std::int64_t cheap = 1 << 20, partition_cost = 1000;
    const auto count = static_cast<std::int64_t>(existing_);
    bool lacks_records = false,
         may_have_repeated = offsets_ + count * partition_cost <= cheap / std::max<std::int64_t>(count, 1);
    Comparison::Elsewhere places;
    for (std::size_t index = 0; index < verdicts.size(); ++index) {
      const auto& partition = groups_[home][index];
      const auto& counts = verdicts[index].counts;
      const auto* details = partition.details();
      const auto expected_to = partition.position().value_or(counts.last_found < 0 ? INT64_MAX : 0);
      lacks_records = lacks_records || counts.has_gap() || (counts.missing > 0 && counts.first_missing < expected_to);
      may_have_repeated = may_have_repeated || details == nullptr || details->doubts > 0 ||
                          details->partition != partition.to.partition;
      if (partition.from.partition < count) places[partition.from.partition] = Scope::all;
    }
    // Duplicates do not change where a partition begins.
    if (resources_.purpose == Resources::Purpose::first_start) may_have_repeated = false;
    for (std::int32_t other = 0; other < count && (lacks_records || may_have_repeated); ++other)
      places.try_emplace(other, lacks_records ? Scope::absent : Scope::merged);
    places.erase(static_cast<std::int32_t>(home));
    std::erase_if(places, [this](const auto& place) {
      const auto [known, is_new] = has_untaken_.try_emplace(place);
      if (is_new) known->second = searches_[static_cast<std::size_t>(place.first)].has_untaken(place.second);
      return !known->second;
    });
    return places;
  }

  Async<> complete(PartitionVerdict& verdict, const SurveyedPartition& partition, CopyEvidence evidence) const {
    const auto& stored = searches_[static_cast<std::size_t>(partition.to.partition)].range();
    evidence.has_deleted = stored.from > 0;
    if (evidence.has_deleted && verdict.last_copy)
      evidence.first_undeleted = co_await first_undeleted_offset(clusters_, partition, verdict.counts);
    const auto route = partition.route(clusters_);
    const auto loss = loss_of(clusters_, partition);
    verdict.lost = static_cast<std::uint64_t>(loss.offsets);
    if (const auto lost = loss_finding(clusters_, partition)) verdict.findings.push_back(*lost);
    verdict.left_out += verdict.counts.withheld;
    if (const auto withheld = withheld_records(route, verdict.counts.withheld)) verdict.findings.push_back(*withheld);
    add_remedies(route, partition, stored, evidence, verdict);
  }

  Resources& resources_;
  MergeClusters& clusters_;
  const Authors& authors_;
  const SurveyedPartition& first_;
  const schemas::Parts translated_;
  std::vector<Partitions> groups_;  // by partition of the destination
  std::int64_t offsets_ = 0;
  std::size_t existing_ = 0;  // partitions of the destination
  std::deque<DestinationSearch> searches_;
  std::map<std::pair<std::int32_t, Scope>, bool> has_untaken_;
};

}  // namespace

Async<Authors> authors_of(MergeClusters& clusters, const Partitions& partitions) {
  std::set ids{clusters.source_id};
  for (const auto& partition : partitions) ids.insert_range(partition.choice.source_ids);
  const auto route = partitions.front().route(clusters);
  co_return co_await Authors::read(route, ids);
}

Async<Verdicts> verify_topic(Resources& resources, const Partitions& partitions) {
  const auto authors = co_await authors_of(resources.clusters, partitions);
  TopicVerification verification(resources, partitions, authors);
  co_return co_await verification.run();
}

}  // namespace proxy::inspect
