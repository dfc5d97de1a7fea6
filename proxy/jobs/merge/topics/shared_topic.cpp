#include "proxy/jobs/merge/topics/shared_topic.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/position/position.hpp"

namespace proxy {
namespace {

// Whether that is the route's own source, perhaps from before a move or a change of its ID. The topics of one source
// have one registry, but each has its own keys.
Async<bool> is_own(const MergeRoute& route, Exclusive what, TopicClaim other) {
  if (what == Exclusive::keys && other.topic != route.from.topic) {
    const auto former = former_source_of(route);
    if (!former || former->name != other.topic) co_return false;
  }
  if (other.source_id == route.clusters.source_id) co_return true;
  // Only a partition that was merged under a former ID remembers it, and the route's own can be newer.
  auto& clusters = route.clusters;
  const auto merged = clusters.positions.topics_of(clusters.source_id, route.to.topic);
  const auto is_claimed = [&](const PositionKey& key) { return key.source.topic == other.topic; };
  const auto& listed = clusters.source.metadata().topics;
  auto settings = route.settings;
  kafka::TopicPartition first{route.from.topic, 0};
  if (std::ranges::any_of(merged, is_claimed) && listed.contains(other.topic)) {
    first.topic = other.topic;
    settings.source_id = listed.at(other.topic).id;
  }
  const MergeRoute oldest{clusters, first, clusters.destination_of(first), settings};
  const auto choice = co_await find_position(oldest);
  co_return choice.own_ids.contains(other.source_id);
}

// The sources that have the topic without a claim. A source that translates gives the topic the destination's ids, and
// does not wait. Records without a claim are from before release 0.11, or of a source that has accepted the finding.
std::vector<TopicClaim> unclaimed_writers(const MergeRoute& route, Exclusive what, bool has_claim) {
  std::vector<TopicClaim> writers;
  for (const auto& [key, position] :
       route.clusters.positions.sources_of(route.to.topic, route.settings.destination_id)) {
    const auto details = parse_commit(position.commit).details.value_or(CommitDetails());
    const bool translates = what == Exclusive::schema_ids && details.translation && !details.translation->ignored.value;
    const bool may_have_records = details.marks.all().size() != 1 || details.imported > 0;
    if (translates || (!has_claim && (what == Exclusive::keys || may_have_records)))
      writers.push_back({key.source_id, key.source.topic});
  }
  return writers;
}

Async<std::optional<TopicClaim>> find_rival(const MergeRoute& route, Exclusive what, kafka::AdminMode mode) {
  auto& positions = route.clusters.positions;
  auto claim = positions.topic_claim(route.to.topic, route.settings.destination_id, what);
  const auto writers = unclaimed_writers(route, what, claim.has_value());
  for (const auto& writer : writers)
    if (!co_await is_own(route, what, writer)) co_return writer;
  const TopicClaim own{route.clusters.source_id, route.from.topic};
  if (!claim && mode == kafka::AdminMode::apply)
    claim = co_await positions.claim_topic(route.to.topic, route.settings.destination_id, what, own);
  const auto holder = claim.value_or(own);
  const bool is_own_claim = co_await is_own(route, what, holder);
  co_return is_own_claim ? std::nullopt : claim;
}

}  // namespace

Async<std::optional<Finding>> claim_exclusive(const MergeRoute& route, Exclusive what, kafka::AdminMode mode) {
  if (route.accepts(finding_type_of(what))) co_return std::nullopt;
  const auto rival = co_await find_rival(route, what, mode);
  if (!rival) co_return std::nullopt;
  co_return shared_topic(route.clusters, what, route.from.topic,
                         fmt::format("topic {} of the source {}", rival->topic, rival->source_id));
}

std::string own_topic_remedy(const MergeClusters& clusters) {
  const auto name = fmt::format("{}.{{topic}}", clusters.config.source_id.empty() ? "SITE" : clusters.source_id);
  return fmt::format(
      "Give this source topics of its own with {}, or, to leave its other topics where they are, do that in a separate "
      "merge for this one",
      clusters.config.is_from_file() ? fmt::format("`into: \"{}\"`", name) : fmt::format("--into '{}'", name));
}

Finding shared_topic(const MergeClusters& clusters, Exclusive what, const std::string& topic,
                     const std::string& other) {
  const auto destination = clusters.destination_of(topic);
  const auto& type = finding_type_of(what);
  if (what == Exclusive::keys)
    return {&type,
            Severity::problem,
            {},
            fmt::format("topic {} at the destination is compacted and also has {}, so equal keys would overwrite each "
                        "other's records",
                        destination, other),
            fmt::format("{}. If their keys differ or are meant to do that, add {}", own_topic_remedy(clusters),
                        clusters.accepting(type, {topic}))};
  return {&type,
          Severity::problem,
          {},
          fmt::format("its records have schema ids, which are not translated, and topic {} at the destination also has "
                      "{}. With the ids of two registries there, consumers would use wrong schemas",
                      destination, other),
          fmt::format("For ids of four bytes before the data, set {}. {}. If the sources share one registry, or these "
                      "are no ids, add {}",
                      registry_settings(clusters), own_topic_remedy(clusters), clusters.accepting(type, {topic}))};
}

}  // namespace proxy
