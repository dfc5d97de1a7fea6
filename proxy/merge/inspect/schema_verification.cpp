#include "proxy/merge/inspect/schema_verification.hpp"

#include <fmt/format.h>

#include "proxy/merge/model/schema_findings.hpp"
#include "proxy/merge/schemas/translator.hpp"

namespace proxy::inspect {
namespace {

void note_wrong_schema(const MergeClusters& clusters, const IdPair& pair, const IdPairs::Records& records,
                       PartitionVerdict& verdict) {
  constexpr std::size_t examples_max = 20;
  if (auto& examples = verdict.counts.examples; examples.size() < examples_max)
    examples.push_back(
        {Difference::Kind::wrong_schema, records.first, records.last, records.count, records.first_copy});
  if (verdict.wrong_schema == 0)
    verdict.remedies.push_back(fmt::format(
        "The {} at offset {} has the schema id {}, and its copy has {}, which does not mean that schema at the "
        "destination. Consumers cannot decode such records, or decode them wrongly. Merge into a new topic with {}, "
        "and with the right schema registries",
        name_of(pair.use.part), records.first, static_cast<std::uint32_t>(pair.use.id),
        static_cast<std::uint32_t>(pair.stored), clusters.setting("into")));
  verdict.wrong_schema += records.count;
}

// Each pair is checked once. The first one without a result ends the topic's check, and is returned as its failure.
Async<std::string> verify_topic_schemas(MergeClusters& clusters, schemas::Parts translated,
                                        std::vector<PartitionVerdict*> verdicts) {
  std::map<IdPair, bool> are_right;
  for (auto* verdict : verdicts) {
    const auto& topic = verdict->source.topic;
    for (const auto& entry : verdict->id_pairs.records) {
      const auto pair = entry.first;
      if (translated[pair.use.part] && !are_right.contains(pair)) {
        const auto result =
            co_await clusters.translator->verify(topic, verdict->destination.topic, pair.use, pair.stored);
        if (const auto* obstacle = std::get_if<schemas::Obstacle>(&result))
          co_return fmt::format(
              "the schemas are not checked: in partition {}, {}", verdict->source.partition,
              untranslated_record(clusters, topic, entry.second.first, pair.use, *obstacle).explanation());
        are_right[pair] = std::get<bool>(result);
      }
      if (!are_right[pair]) note_wrong_schema(clusters, pair, entry.second, *verdict);
    }
    if (!verdict->id_pairs.is_complete)
      co_return fmt::format("the schemas are not checked, because partition {} has over {} different ids",
                            verdict->source.partition, IdPairs::pairs_max);
  }
  co_return "";
}

}  // namespace

Async<> verify_schemas(MergeClusters& clusters, const std::vector<SurveyedPartition>& partitions,
                       std::vector<PartitionVerdict>& verdicts) {
  std::map<std::string, std::vector<PartitionVerdict*>> by_topic;
  for (auto& verdict : verdicts)
    if (verdict.failure.empty()) by_topic[verdict.source.topic].push_back(&verdict);
  std::map<std::string, Async<std::string>> failures;
  for (const auto& partition : partitions) {
    const auto& topic = partition.from.topic;
    if (partition.from.partition == 0 && by_topic.contains(topic))
      failures[topic] = verify_topic_schemas(clusters, partition.settings->translated, by_topic.at(topic));
  }
  for (auto& entry : failures) {
    const auto failure = co_await entry.second;
    for (auto* verdict : by_topic.at(entry.first)) verdict->failure = failure;
  }
}

}  // namespace proxy::inspect
