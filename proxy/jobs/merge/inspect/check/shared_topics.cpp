#include "proxy/jobs/merge/inspect/check/shared_topics.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/topics/shared_topic.hpp"

namespace proxy::preflight {

void note_exclusive(const MergeClusters& clusters, Exclusive what, const std::string& topic, MergeReach& reach) {
  const auto destination = clusters.destination_of(topic);
  const std::pair key(destination, what);
  auto& problem = reach.exclusives[key];
  if (clusters.positions.topic_claim(destination, clusters.destination.metadata().topic(destination).id, what))
    reach.claims.insert(key);
  if (clusters.accepts(finding_type_of(what), topic) || (what == Exclusive::schema_ids && clusters.translator)) return;
  problem = shared_topic(clusters, what, topic, "another merge's records");
  problem->subjects = {topic};
}

// Either merge can be the second to start, so both have to accept a conflict, unless one has its claim.
void check_exclusives(const MergeReach& earlier, MergeReport& report) {
  const auto& own = report.reach;
  for (const auto& [key, problem] : own.exclusives) {
    const auto other = earlier.exclusives.find(key);
    if (other == earlier.exclusives.end() || own.claims.contains(key) || earlier.claims.contains(key) ||
        (key.second == Exclusive::schema_ids && earlier.source_id == own.source_id))
      continue;
    if (problem) {
      report.findings.add(*problem);
    } else if (auto waiting = other->second) {
      waiting->message = fmt::format("merge {} can have to wait: {}", earlier.name, waiting->message);
      report.findings.add(std::move(*waiting));
    }
  }
}

}  // namespace proxy::preflight
