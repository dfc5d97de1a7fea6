// What the commands make of the assessment.
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/survey.hpp"
#include "proxy/jobs/mirror/cutover/claim.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"

namespace proxy::cutover {
namespace {

namespace kinds = assessment::kinds;
using assessment::Purpose;

void report_topic(Report& report, const assessment::Facts& facts, const assessment::TopicFacts& topic) {
  const auto& record = topic.destination.record;
  auto& entry = report.topics[topic.topic.destination_name];
  entry.state = record ? to_string(record->state) : topic.destination.exists() ? "unrecorded" : "missing";
  entry.partitions.assign(static_cast<std::size_t>(topic.topic.destination_partitions), {});
  for (std::size_t i = 0; i < entry.partitions.size(); ++i) {
    auto& partition = entry.partitions[i];
    if (facts.request.purpose != Purpose::reverse && i < topic.partitions.size()) {
      const auto& measured = topic.partitions[i];
      partition = {measured.destination_end.value_or(-1), measured.lag()};
      if (measured.reported_at)
        partition.lag_age_ms = std::max<std::int64_t>(facts.timestamp - *measured.reported_at, 1);
    }
    if (record && record->is_promoted() && i < record->cutover.offsets.size())
      partition.end_offset = record->cutover.offsets[i];
  }
}

}  // namespace

Async<assessment::Facts> assess_for(Context& context, assessment::Request request) {
  auto& report = context.run.report;
  const bool is_failover = request.purpose == Purpose::failover;
  std::optional<assessment::Facts> facts;
  try {
    facts = co_await assessment::survey(std::move(request), context.source, context.destination);
  } catch (const std::invalid_argument& error) {
    throw FatalError(error.what());
  }
  const auto findings = assess(*facts);
  // Without the records, every copy would pass for unrecorded.
  if (!findings.has(kinds::own_topic_unavailable)) {
    TopicRecords records(context.destination);
    co_await read_records(records);
  }
  if (!is_failover && findings.has(kinds::unmatched) && !findings.has(kinds::replaced_source) &&
      facts->selection.left_out.empty())
    throw FatalError(facts->selection.unmatched_message());
  const auto is_passing = [](const Finding& one) { return one.is(kinds::retriable_error); };
  if (const auto stops = findings.with(Severity::problem); !stops.empty() && std::ranges::all_of(stops, is_passing))
    throw RetriableError(stops.front().text());

  report.findings.take(Severity::problem);  // of an earlier survey
  for (const auto& finding : findings.all()) report.findings.add(finding);
  report.topics.clear();
  for (const auto& topic : facts->topics)
    if (is_failover ? topic.destination.record.has_value() : topic.source.exists()) report_topic(report, *facts, topic);
  co_return std::move(*facts);
}

}  // namespace proxy::cutover
