#include "proxy/jobs/merge/position/schema_change.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"

namespace proxy {
namespace {

// The last commit of a merge whose records went to the present destination topic. Null: there is none.
const MergeCommit* earlier_commit(const MergeRoute& route, const PositionChoice& choice) {
  if (const auto& known = choice.replaced ? choice.replaced : choice.position) return &known->commit;
  const auto stored = choice.outdated ? route.clusters.positions.find(route.key()) : std::nullopt;
  return stored && stored->destination_id == route.settings.destination_id ? &*choice.outdated : nullptr;
}

struct SchemaChange {
  std::string past;  // how the partition was merged
  std::string undo;
};

std::optional<SchemaChange> find_change(const MergeRoute& route, const PositionChoice& choice) {
  const auto before = last_translation(route, choice), next = next_translation(route, choice);
  const auto& topic = route.from.topic;
  const auto list = route.clusters.setting("ignore_schemas");
  if (!before && !next) return std::nullopt;
  if (!before)
    return SchemaChange{
        "without schema registries",
        fmt::format("If the topic has no schemas, add {0}-key and {0}-value to {1}. If it has, its records would keep "
                    "the source's ids, which consumers of the destination's registry decode wrongly",
                    topic, list)};
  if (!next)
    return SchemaChange{"with schema registries",
                        fmt::format("Give the merge and its commands {}", registry_settings(route.clusters))};
  const auto part = changed_part(*before, *next);
  if (!part) return std::nullopt;
  const auto name = fmt::format("{}-{}", topic, name_of(*part));
  if (before->ignored[*part])
    return SchemaChange{fmt::format("with {} ignored", name),
                        fmt::format("Add it to {} for the merge and its commands", list)};
  return SchemaChange{fmt::format("with translated ids in {}", name),
                      fmt::format("Make sure that {} does not match it", list)};
}

}  // namespace

std::optional<schemas::History> last_translation(const MergeRoute& route, const PositionChoice& choice) {
  const auto* commit = earlier_commit(route, choice);
  return commit != nullptr && commit->details ? commit->details->translation : std::nullopt;
}

std::optional<schemas::History> next_translation(const MergeRoute& route, const PositionChoice& choice) {
  const auto& config = route.clusters.config;
  if (!config.translates_schemas()) return std::nullopt;
  return continued(last_translation(route, choice), schemas::translated_parts(config, route.from.topic));
}

void require_same_schemas(const MergeRoute& route, const PositionChoice& choice) {
  const auto& position = choice.position;
  if ((position && !position->commit.pair) || earlier_commit(route, choice) == nullptr) return;
  const auto change = find_change(route, choice);
  if (!change) return;
  const auto place = position ? std::to_string(surviving_position(*position)) : "earliest";
  throw FindingError(merge_found::schemas_changed,
                     fmt::format("it was merged {} so far, so these settings would mix the ids of two registries in {}",
                                 change->past, route.to.topic),
                     fmt::format("{}. {}", change->undo, how_to_go_on_with_other_ids(route, place)));
}

}  // namespace proxy
