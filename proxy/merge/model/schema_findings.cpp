#include "proxy/merge/model/schema_findings.hpp"

#include <fmt/format.h>

namespace proxy {

Finding untranslated_record(const MergeClusters& clusters, const std::string& topic, std::int64_t offset,
                            schemas::Use use, const schemas::Obstacle& obstacle) {
  const auto* part = name_of(use.part);
  const auto id = static_cast<std::uint32_t>(use.id);
  if (obstacle.kind != schemas::Obstacle::Kind::unknown)
    return {&merge_found::schema_refused,
            Severity::problem,
            {},
            fmt::format("the {} at offset {} has the schema id {}, and {}", part, offset, id, obstacle.message),
            obstacle.remedy};
  return {&merge_found::schema_unknown,
          Severity::problem,
          {},
          fmt::format("the {} at offset {} begins like the schema id {}, but {}", part, offset, id, obstacle.message),
          fmt::format("If the topic's {0}s have no schema, add {1}-{0} to {2}, which copies them unchanged. If they "
                      "have the schemas of other subjects, add it to {3}. Otherwise check that this is the producers' "
                      "registry, and that the schema is not deleted or hidden",
                      part, topic, clusters.setting("ignore_schemas"), clusters.setting("translate_schemas"))};
}

Finding id_in_header(const MergeClusters& clusters, const std::string& topic, std::int64_t offset, schemas::Part part) {
  return {&merge_found::schema_unknown,
          Severity::problem,
          {},
          fmt::format("the {} at offset {} has its schema id in a header, where it cannot be translated", name_of(part),
                      offset),
          fmt::format("If the destination's consumers can resolve that id, add {}-{} to {}", topic, name_of(part),
                      clusters.setting("ignore_schemas"))};
}

Finding untranslated_copies(const MergeRoute& route, std::int64_t position) {
  return {&merge_found::schemas_changed,
          Severity::problem,
          {},
          fmt::format("the earlier copies of its records have the schema ids of another registry, so continuing would "
                      "mix the ids of two registries in {}",
                      route.to.topic),
          fmt::format("Merge into a new topic with {}. To go on in this topic, stop the merge and set the position: {}",
                      route.clusters.setting("into"), route.reset_command(fmt::format("--to-offset {}", position)))};
}

std::string registry_settings(const MergeClusters& clusters) {
  return clusters.config.is_from_file() ? "`schema_registry` at the source and the destination"
                                        : "--source-registry and --destination-registry";
}

}  // namespace proxy
