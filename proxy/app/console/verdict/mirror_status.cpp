#include <fmt/ranges.h>

#include <boost/json/value_from.hpp>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/console/verdict/job.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/assessment/survey.hpp"

namespace proxy::verdict {
namespace {

using assessment::Facts;
using assessment::Standing;
using assessment::TopicFacts;
using Number = std::optional<std::int64_t>;

// The lag of a whole topic is unknown if that of a partition is.
struct TopicLag {
  Number offsets, behind_ms;
  Number report_age_ms;  // of the oldest report that was used

  TopicLag(const TopicFacts& topic, std::int64_t now) {
    if (!topic.partitions.empty()) offsets = behind_ms = 0;
    for (const auto& one : topic.partitions) {
      const auto lag = one.lag();
      offsets = offsets && lag ? Number(*offsets + std::min(*lag, INT64_MAX - *offsets)) : std::nullopt;
      behind_ms = behind_ms && one.behind_ms ? std::max(behind_ms, one.behind_ms) : std::nullopt;
      if (one.reported_at) report_age_ms = std::max(report_age_ms.value_or(0), now - *one.reported_at);
    }
  }
};

struct Verdict {
  std::vector<Finding> reasons, notes;

  explicit Verdict(const Findings& findings)
      : reasons(findings.with(Severity::problem)), notes(findings.with(Severity::warning)) {}
};

// Without those that the findings name as no copies of a source topic.
std::vector<const TopicFacts*> listed_topics(const Facts& facts) {
  std::vector<const TopicFacts*> topics;
  for (const auto& topic : facts.topics) {
    const auto standing = standing_of(facts, topic);
    if (standing != Standing::original && standing != Standing::returning && standing != Standing::orphan &&
        (topic.source.exists() || topic.destination.exists()))
      topics.push_back(&topic);
  }
  return topics;
}

// ---- Text

std::string topic_table(const Facts& result) {
  constexpr std::size_t name_width = 28;
  const auto row = [](const std::string& name, const auto&... cells) {
    const bool fits = name.size() <= name_width;
    return (fits ? "" : name + "\n") +
           fmt::format("{:<28} {:<10} {:>10} {:>10} {:>8} {:>9}\n", fits ? name : "", cells...);
  };
  auto text = row("topic", "state", "partitions", "lag", "behind", "data age");
  for (const auto* topic : listed_topics(result)) {
    const TopicLag lag(*topic, result.timestamp);
    const auto* unknown = topic->destination.record && topic->destination.record->is_promoted() ? "-" : "?";
    text += row(log::printable(topic->topic.name), state_name(result, *topic), topic->partitions.size(),
                lag.offsets ? count_text(static_cast<std::uint64_t>(*lag.offsets), 10) : unknown,
                age_text(lag.behind_ms, unknown), age_text(lag.report_age_ms, lag.offsets ? "live" : "-"));
  }
  return text;
}

std::string to_text(const Facts& result, const Verdict& verdict) {
  auto text = topic_table(result);
  const auto groups = differences_by_group(result.groups);
  std::vector<std::string> differing;
  for (const auto& [group, differences] : groups)
    if (!differences.empty())
      differing.push_back(group + ": " + describe(differences.front()) +
                          (differences.size() > 1 ? fmt::format(" ({} partitions differ)", differences.size()) : ""));
  if (result.instances) text += fmt::format("\nMirror instances: {}\n", *result.instances);
  if (!groups.empty())
    text += fmt::format("Groups in sync: {} of {}\n", groups.size() - differing.size(), groups.size());
  return text + list_text("Groups that differ", differing) + list_text("ACLs that differ", result.access.acls) +
         list_text("Client quotas that differ", result.access.quotas) +
         list_text("SCRAM users missing at the destination", result.access.scram_users) +
         list_text("Notes", coded_texts(verdict.notes)) +
         (verdict.reasons.empty() ? "\nReady for failover.\n"
                                  : list_text("Not ready for failover", coded_texts(verdict.reasons)));
}

// ---- JSON

boost::json::object to_json(const Facts& result, const Verdict& verdict) {
  boost::json::array topics;
  for (const auto* topic : listed_topics(result)) {
    boost::json::array partitions;
    const auto& record = topic->destination.record;
    for (const auto& one : topic->partitions) {
      const auto holes = one.hole_rates(result.timestamp);
      const auto rate = [&](double HoleRates::* side) {
        return holes ? boost::json::value(*holes.*side) : boost::json::value();
      };
      const auto index = static_cast<std::int32_t>(partitions.size());
      partitions.push_back({{"partition", partitions.size()},
                            {"source_end", or_null(one.source_end)},
                            {"destination_end", or_null(one.destination_end)},
                            {"lag_offsets", or_null(one.lag())},
                            {"held_offsets", or_null(one.held)},
                            {"start_offset", record ? offset_of(record->start_offsets, index) : 0},
                            {"behind_seconds", seconds_json(one.behind_ms)},
                            {"holes_per_second", rate(&HoleRates::source)},
                            {"holes_per_second_max", rate(&HoleRates::destination)}});
    }
    const TopicLag lag(*topic, result.timestamp);
    topics.push_back({{"topic", topic->topic.name},
                      {"destination_topic", topic->topic.destination_name},
                      {"state", state_name(result, *topic)},
                      {"lag_offsets", or_null(lag.offsets)},
                      {"behind_seconds", seconds_json(lag.behind_ms)},
                      {"report_age_seconds", seconds_json(lag.report_age_ms)},
                      {"partitions", std::move(partitions)}});
  }
  return {{"ready", verdict.reasons.empty()},
          {"source_reachable", result.has_source()},
          {"instances", or_null(result.instances)},
          {"reasons", findings_json(verdict.reasons)},
          {"notes", findings_json(verdict.notes)},
          {"topics", std::move(topics)},
          {"groups", groups_json(result.groups)},
          {"acls", boost::json::value_from(result.access.acls)},
          {"quotas", boost::json::value_from(result.access.quotas)},
          {"scram_users", boost::json::value_from(result.access.scram_users)}};
}

}  // namespace

Async<> report_status(const MirrorCommand& command, Connections& clusters, const Printer& print, JobReport& report) {
  const assessment::Probe probe = [&](const config::HostPort& server) { return clusters.probe(server); };
  const assessment::Request request{
      .config = command.mirror, .purpose = assessment::Purpose::status, .is_served = command.is_served};
  const auto result = co_await assessment::survey(request, clusters.source(), clusters.destination(), probe);
  auto findings = assess(result);
  const Verdict verdict(findings);
  if (!verdict.reasons.empty() && result.has_source()) co_await require_no_merged_topics(command, clusters);
  print(to_text(result, verdict));
  report.json = to_json(result, verdict);
  for (const auto& topic : result.topics) {
    report.checklist.expect(topic.topic.name);
    report.checklist.note(topic.topic.name, Outcome::good);
  }
  for (const auto& finding : findings.all()) report.checklist.note(finding);
  for (const auto& topic : result.topics)
    if (!result.has_source() && !verdict.reasons.empty())
      report.checklist.note(topic.topic.name, Outcome::not_checked, "the source is unreachable");
  report.exit_code = verdict.reasons.empty() ? exit_done : exit_findings;
  report.facts = std::move(findings);
}

}  // namespace proxy::verdict
