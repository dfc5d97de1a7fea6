#include "proxy/merge/position/schema_change.hpp"

#include <fmt/format.h>

#include "proxy/merge/model/schema_findings.hpp"

namespace proxy {

bool was_translated(const PositionChoice& choice) {
  const auto& known = choice.replaced ? choice.replaced : choice.position;
  return known && known->commit.details && known->commit.details->is_translated;
}

bool will_be_translated(const MergeRoute& route, const PositionChoice& choice) {
  return route.clusters.config.translates_schemas() && (route.settings.translated.any() || was_translated(choice));
}

void require_same_schemas(const MergeRoute& route, const PositionChoice& choice) {
  const auto& position = choice.position;
  if (!position || !position->commit.pair || was_translated(choice) == will_be_translated(route, choice)) return;
  const auto& clusters = route.clusters;
  const auto keep = was_translated(choice)
                        ? "Set " + registry_settings(clusters) + " as before"
                        : fmt::format("If the topic has no schemas, add {0}-key and {0}-value to {1}", route.from.topic,
                                      clusters.setting("ignore_schemas"));
  throw FindingError(
      merge_found::schemas_changed,
      fmt::format("it was merged {} schema registries so far, so going on would mix the ids of two registries in {}",
                  was_translated(choice) ? "with" : "without", route.to.topic),
      fmt::format("{}, or merge into a new topic with {}. To go on in this topic, stop the merge and confirm its "
                  "position: {}",
                  keep, clusters.setting("into"),
                  route.reset_command(fmt::format("--to-offset {}", surviving_position(*position)))));
}

}  // namespace proxy
