#include "proxy/jobs/merge/inspect/verify/verify.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/merge/inspect/verify/remedies.hpp"
#include "proxy/jobs/merge/inspect/verify/schema_verification.hpp"
#include "proxy/jobs/merge/inspect/verify/topic_verification.hpp"
#include "proxy/jobs/merge/model/partition_findings.hpp"
#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"
#include "proxy/jobs/merge/topics/mirror_copies.hpp"
#include "proxy/jobs/merge/topics/source_claim.hpp"

namespace proxy::inspect {
namespace {

using namespace std::chrono_literals;

// The source's end is fixed by then, so a merge that keeps up passes it within its next commit.
Async<> await_merge(MergeClusters& clusters, SurveyedPartition& partition, TopicList& list) {
  const auto route = partition.route(clusters);
  const auto deadline = clusters.scheduler.now() + patience;
  try {
    const auto held = find_long_transaction(clusters, partition);
    if (held) list.findings.add(of_topic(*held, partition.from));
    while (partition.is_being_merged && partition.has_destination && partition.position() < partition.stable_end &&
           clusters.scheduler.now() < deadline) {
      co_await clusters.scheduler.sleep_until(clusters.scheduler.next_tick(500ms));
      partition.choice = co_await find_position(route);
    }
  } catch (const std::runtime_error& error) {
    list.add_failure(partition.from.topic, error.what());
  }
}

Async<> add_verdicts(Resources& resources, const Partitions& partitions, MergeVerification& result) {
  try {
    auto verdicts = co_await verify_topic(resources, partitions);
    if (resources.clusters.translator) co_await verify_schemas(resources.clusters, partitions, verdicts);
    for (auto& verdict : verdicts) {
      if (verdict.failure.empty())
        result.partitions.push_back(std::move(verdict));
      else
        result.add_failure(verdict.source.topic, verdict.failure);
    }
  } catch (const std::runtime_error& error) {
    for (const auto& partition : partitions)
      if (partition.from.partition == 0) result.add_failure(partition.from.topic, error.what());
  }
}

}  // namespace

Async<> require_own_source_id(MergeClusters& clusters, const Selection& selection) {
  co_await clusters.positions.refresh();
  co_await clusters.source_moves.refresh();
  const auto finding = co_await claim_source_id(clusters, selection, kafka::AdminMode::validate_only);
  if (finding && finding->severity == Severity::problem) throw BlockedError(finding->text());
}

Async<MergeVerification> verify_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                                      std::size_t sought_max) {
  const auto clusters = co_await open_clusters(config, source, destination);
  auto selection = select_topics(config, "", source.metadata(), {});
  co_await require_own_source_id(*clusters, selection);
  UnlistedTopics unlisted(*clusters, kafka::AdminMode::validate_only);
  co_await unlisted.review(selection);
  MergeVerification result{{.unlisted = unlisted.names()}};
  if (auto refused = clusters->positions.problem()) result.findings.add(std::move(*refused));
  co_await clusters->admission.judge_selection({}, selection);
  for (const auto& problem : clusters->admission.selection_problems()) result.findings.add(problem);
  auto partitions = co_await survey(*clusters, selection, result, NewTopics::awaited);
  for (const auto& topic : selection.topics) {
    if (!result.left_out.contains(topic.name)) continue;
    const auto copy = co_await judge_mirror_copy(*clusters, topic);
    if (copy && copy->severity == Severity::problem) result.add_failure(topic.name, copy->message);
  }
  std::erase_if(partitions, [&](const SurveyedPartition& one) {
    if (one.settings->translated == schemas::translated_parts(config, one.from.topic)) return false;
    result.add_failure(one.from.topic, "it was merged with translated schema ids, so this command needs " +
                                           (clusters->translator ? "the merge's " + clusters->setting("ignore_schemas")
                                                                 : registry_settings(*clusters)));
    return true;
  });
  std::list<Async<>> waiting;
  for (auto& partition : partitions) waiting.push_back(await_merge(*clusters, partition, result));
  for (auto& one : waiting) co_await one;

  const auto has_rest = [](const SurveyedPartition& one) { return one.stable_end < one.end; };
  if (const auto first = std::ranges::find_if(partitions, has_rest); first != partitions.end())
    log::warn("the source's last offsets are not compared, because they follow an open transaction",
              {{"partitions", std::to_string(std::ranges::count_if(partitions, has_rest))},
               {"first", to_string(first->from)},
               {"offset", std::to_string(first->stable_end)}});

  std::map<std::string, Partitions> by_destination;
  for (const auto& partition : partitions) by_destination[partition.to.topic].push_back(partition);
  Resources resources(*clusters, sought_max, Resources::Purpose::verify, Resources::readers_max);
  std::list<Async<>> pending;
  for (const auto& entry : by_destination) pending.push_back(add_verdicts(resources, entry.second, result));
  for (auto& one : pending) co_await one;
  co_await complete_list(*clusters, unlisted, selection, result);
  std::ranges::sort(result.partitions, {}, &PartitionVerdict::source);
  result.reset_command = reset_all_command(*clusters, result.partitions);
  co_return result;
}

}  // namespace proxy::inspect
