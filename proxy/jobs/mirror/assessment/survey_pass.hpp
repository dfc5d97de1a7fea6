#pragma once
#include "proxy/jobs/mirror/assessment/measurement.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::assessment {

// One pass over the clusters, whose metadata is fresh.
struct SurveyPass {
  Facts& facts;
  kafka::Client &source, &destination;
  const config::Mirror& config = facts.request.config;
  Purpose purpose = facts.request.purpose;
  LogMeter meter{source, destination};
  StoredRecords source_records = {}, records = {};
  MergePositions source_merges = {};
  bool has_groups = true;                                                // the source
  std::map<std::string, std::optional<std::size_t>> member_counts = {};  // by group
  std::set<const TopicFacts*> described = {};
};

// Everything that `failover` wants from the source, apart from the mirror's members.
Async<> read_source(SurveyPass& pass);
// Describes the topics, and then surveys their copies, and the applications of a cluster to be fenced or recopied.
Async<> run_pass(SurveyPass& pass);
Async<> survey_copies(SurveyPass& pass);
Async<> survey_applications(SurveyPass& pass);

ClusterFacts facts_of(const kafka::Client& client);
bool is_offline(const SurveyPass& pass, const std::string& topic, std::int32_t index = 0);
// Adds the check's failure to the facts.
Async<> attempt(SurveyPass& pass, std::string subject, Async<> check);

}  // namespace proxy::assessment
