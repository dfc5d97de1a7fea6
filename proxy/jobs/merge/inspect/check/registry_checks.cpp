#include "proxy/jobs/merge/inspect/check/registry_checks.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/reading/log_scanner.hpp"
#include "proxy/jobs/merge/inspect/check/shared_topics.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/schemas/id_detector.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"
#include "proxy/jobs/merge/topics/shared_topic.hpp"

namespace proxy::preflight {
namespace {

Async<> try_registries(MergeClusters& clusters, MergeReport& report) {
  for (const auto& topic : report.selection.topics)
    if (schemas::translated_parts(clusters.config, topic.name).value)
      note_exclusive(clusters, Exclusive::schema_ids, topic.name, report.reach);
  auto source = clusters.translator->check(schemas::Side::source);
  auto destination = clusters.translator->check(schemas::Side::destination);
  for (auto* pending : {&source, &destination}) {
    try {
      co_await *pending;
    } catch (const schemas::ObstacleError& error) {
      report.add(found::unreachable, Severity::failure, {}, error.obstacle.message, error.obstacle.remedy);
    }
  }
}

// Goes by the newest records of the first partition that has any.
Async<bool> has_schema_ids(kafka::Client& source, SelectedTopic topic, verification::ReadBudget& budget) {
  constexpr std::int64_t offsets_max = 10;
  try {
    for (TopicPartition partition{topic.name}; partition.partition < topic.partitions; ++partition.partition) {
      auto starting = source.offset(partition, kafka::OffsetSpec::log_start);
      const auto end = co_await source.offset(partition, kafka::OffsetSpec::last_stable);
      const auto start = co_await starting;
      const verification::Log log{source, partition, "source", true};
      verification::ReadShare share{budget};
      std::vector<std::byte> batches;
      for (verification::LogScanner scanner(log, share, std::max(start, end - offsets_max), end); !scanner.is_at_end();
           scanner.skip_batch()) {
        if (!scanner.advance()) co_await scanner.fetch(false);
        batches.append_range(scanner.batch());
      }
      if (batches.empty()) continue;
      schemas::IdDetector detector;
      detector.inspect(batches);
      co_return detector.has_found();
    }
  } catch (const std::runtime_error&) {
    co_return false;  // the other checks report a topic that cannot be read
  }
  co_return false;
}

Async<> find_shared_ids(MergeClusters& clusters, MergeReport& report) {
  co_await clusters.positions.refresh();
  std::vector<SelectedTopic> shared;
  std::ranges::copy_if(report.selection.topics, std::back_inserter(shared), [&](const SelectedTopic& topic) {
    const auto ids = clusters.positions.source_ids(clusters.destination_of(topic.name));
    return !clusters.config.other_merges.empty() || std::ssize(ids) > std::ranges::count(ids, clusters.source_id);
  });
  verification::ReadBudget budget(clusters.scheduler);
  const verification::JobPool<bool> samples(clusters.scheduler, shared.size(), [&](std::size_t index) {
    return has_schema_ids(clusters.source, shared[index], budget);
  });
  for (std::size_t index = 0; index < shared.size(); ++index) {
    if (!co_await samples.result(index)) continue;
    const auto& topic = shared[index];
    const TopicPartition to{clusters.destination_of(topic.name), 0};
    const MergeSettings settings{{topic.id, clusters.destination.metadata().topic(to.topic).id}};
    const MergeRoute route{clusters, {topic.name, 0}, to, settings};
    auto problem = co_await claim_exclusive(route, Exclusive::schema_ids, kafka::AdminMode::validate_only);
    if (problem) {
      problem->subjects = {topic.name};
      report.findings.add(std::move(*problem));
    } else {
      note_exclusive(clusters, Exclusive::schema_ids, topic.name, report.reach);
    }
  }
}

}  // namespace

Async<> check_registries(MergeClusters& clusters, MergeReport& report) {
  return clusters.translator ? try_registries(clusters, report) : find_shared_ids(clusters, report);
}

}  // namespace proxy::preflight
