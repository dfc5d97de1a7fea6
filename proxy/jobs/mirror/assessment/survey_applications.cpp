#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/assessment/survey_pass.hpp"
#include "proxy/jobs/mirror/assessment/validation.hpp"

namespace proxy::assessment {
namespace {

Async<> compare_former_source(SurveyPass& pass, TopicFacts& topic) {
  // Retention, or an application such as Streams, can delete the records that are being compared.
  for (int attempts_left = 3;;) {
    try {
      co_await pass.meter.compare_with_cutover(topic);
      break;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::offset_out_of_range || --attempts_left == 0) throw;
    }
  }
  topic.fence.has_owner = co_await accepts_owner(pass.destination, topic.topic.name);
}

Async<> compare_former_sources(SurveyPass& pass) {
  std::list<Async<>> checks;
  for (auto& topic : pass.facts.topics) {
    if (!pass.described.contains(&topic) || !topic.source.exists()) continue;
    for (auto& partition : topic.partitions) partition.lost_offset.reset();
    // Until the log of a topic in a new cluster is measured, it counts as empty.
    if (!topic.destination.record)
      for (auto& partition : topic.partitions) partition.destination_end = 0;
    if (reversal_need(pass.facts, topic) == ReversalNeed::comparison)
      checks.push_back(attempt(pass, topic.topic.name, compare_former_source(pass, topic)));
  }
  for (auto& check : checks) co_await check;
}

}  // namespace

Async<> survey_applications(SurveyPass& pass) {
  std::vector<TopicFacts*> topics;
  std::set<std::string> names;
  if (pass.purpose == Purpose::reverse) co_await compare_former_sources(pass);
  if (pass.purpose == Purpose::reverse && listed(pass.destination.metadata(), records_topic_name).partitions() == 0) {
    auto records = records_topic(pass.destination);
    co_await attempt(pass, records_topic_name, records.create(kafka::AdminMode::validate_only));
  }
  for (auto& topic : pass.facts.topics) {
    const bool is_moving = pass.purpose == Purpose::promote && topic.source.exists() && topic.destination.exists() &&
                           is_copyable(standing_of(pass.facts, topic));
    if (!is_moving && !(pass.facts.request.recopies && topic.has_diverged_range())) continue;
    topics.push_back(&topic);
    names.insert(topic.topic.name);
  }
  if (topics.empty()) co_return;
  auto& client = pass.purpose == Purpose::promote ? pass.source : pass.destination;
  auto finding = find_active_groups(client, names, pass.config.group);
  if (pass.purpose == Purpose::promote) co_await try_fence(pass.facts, pass.source, topics);
  if (pass.purpose == Purpose::reverse) co_await watch_growth(pass.destination, topics);
  pass.facts.active_groups = co_await finding;
}

}  // namespace proxy::assessment
