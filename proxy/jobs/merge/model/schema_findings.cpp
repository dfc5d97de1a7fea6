#include "proxy/jobs/merge/model/schema_findings.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

namespace proxy {

namespace {

std::string ignoring(const MergeRoute& route, schemas::Part part) {
  return fmt::format(
      "add {0}-{1} to {2}. No id in its {1}s is translated then, so consumers of the destination's registry decode any "
      "that do have a schema wrongly",
      route.from.topic, name_of(part), route.clusters.setting("ignore_schemas"));
}

std::string remedy_for_unknown(const MergeRoute& route, std::int64_t offset, schemas::Use use,
                               schemas::Obstacle::Kind kind, Reach reach) {
  using Kind = schemas::Obstacle::Kind;
  const auto* part = name_of(use.part);
  const auto if_plain =
      fmt::format("If the topic's {}s are numbers, or have no schema otherwise, {}", part, ignoring(route, use.part));
  if (kind == Kind::record_subject || kind == Kind::other_topic)
    return fmt::format(
        "Check that this is the producers' registry. If the topic's {0}s have the schemas of other subjects, add "
        "{1}-{0} to {2}. That overwrites four bytes in "
        "each, and so corrupts any that have no schema. {3}",
        part, route.from.topic, route.clusters.setting("translate_schemas"), if_plain);
  const auto* if_long_ids =
      use.id != 0
          ? ""
          : "Apicurio's serializers and converters write ids of eight bytes by default, which begin like the id "
            "0, and are not translated. Give them apicurio.registry.as-confluent=true and "
            "apicurio.registry.use-id=contentId, which helps only later records. ";
  const auto* if_wrong_registry =
      "Check that this is the producers' registry, and that the schema is neither deleted nor hidden from this user. ";
  // A position past a record that the merge has not reached would skip the earlier records too.
  const auto skipping = reach == Reach::foreseen
                            ? "If only this record is faulty, let the merge run up to it. `mirrorpid status` then "
                              "prints the command that skips it, which loses that record"
                            : fmt::format(
                                  "If only this record is faulty, stop the merge and set the position past it. The "
                                  "record is then lost, and `verify` reports it as missing: {}",
                                  route.reset_command(std::to_string(offset + 1)));
  if (kind == Kind::no_subject) return fmt::format("{}. {}{}{}", if_plain, if_long_ids, if_wrong_registry, skipping);
  return fmt::format("{}{}{}. {}", if_long_ids, if_wrong_registry, if_plain, skipping);
}

}  // namespace

Finding untranslated_record(const MergeRoute& route, std::int64_t offset, schemas::Use use,
                            const schemas::Obstacle& obstacle, Reach reach) {
  using Kind = schemas::Obstacle::Kind;
  const auto* part = name_of(use.part);
  const auto id = static_cast<std::uint32_t>(use.id);
  if (obstacle.kind == Kind::refused || obstacle.kind == Kind::unavailable)
    return {&merge_found::schema_refused,
            Severity::problem,
            {},
            fmt::format("the {} at offset {} has the schema id {}, and {}", part, offset, id, obstacle.message),
            obstacle.remedy};
  return {&merge_found::schema_unknown,
          Severity::problem,
          {},
          fmt::format("the {} at offset {} begins like the schema id {}, but {}", part, offset, id, obstacle.message),
          remedy_for_unknown(route, offset, use, obstacle.kind, reach)};
}

Finding id_in_header(const MergeRoute& route, std::int64_t offset, schemas::Part part) {
  return {&merge_found::schema_unknown,
          Severity::problem,
          {},
          fmt::format("the {} at offset {} has its schema id in a header, where it cannot be translated", name_of(part),
                      offset),
          "If the topic's consumers at the destination use the source's registry, " + ignoring(route, part)};
}

Finding untranslated_copies(const MergeRoute& route, std::int64_t position) {
  return {&merge_found::schemas_changed,
          Severity::problem,
          {},
          fmt::format("the earlier copies of its records have the schema ids of another registry, so continuing would "
                      "mix the ids of two registries in {}",
                      route.to.topic),
          how_to_go_on_with_other_ids(route, std::to_string(position))};
}

Finding changed_id(const MergeRoute& route, const schemas::IdChange& change) {
  return {&merge_found::registry_changed,
          Severity::problem,
          {},
          fmt::format(
              "{} has lost the schema of the id {} after {:%Y-%m-%dT%H:%M:%SZ}. In all partitions, {}. Later records "
              "are translated anew",
              registry_name(change.side), change.id, fmt::gmtime(static_cast<std::time_t>(change.confirmed_at / 1000)),
              change.side == schemas::Side::source
                  ? "the records with that id that were merged since then can have a wrong schema"
                  : "consumers can since then decode the merged records with that id wrongly, also the earlier ones"),
          fmt::format("`mirrorpid verify` names the records. To get them with right ids, {}. This is reported for a "
                      "day. To end that sooner, stop the merge and confirm its position: {}",
                      new_topic_remedy(route.clusters), route.reset_command("current"))};
}

std::string new_topic_remedy(const MergeClusters& clusters) {
  return fmt::format(
      "merge into a new topic with {}, which gets only the records that the source still has, so that consumers who "
      "move there read those again",
      clusters.setting("into"));
}

std::string how_to_go_on_with_other_ids(const MergeRoute& route, const std::string& place) {
  return fmt::format(
      "You can {}. Or go on in this topic, whose consumers then decode either the earlier or the later records "
      "wrongly. "
      "For that, stop the merge and confirm its position: {}",
      new_topic_remedy(route.clusters), route.reset_command(place));
}

std::string registry_settings(const MergeClusters& clusters) {
  return clusters.config.is_from_file() ? "`schema_registry` at the source and the destination"
                                        : "--source-registry and --destination-registry";
}

}  // namespace proxy
