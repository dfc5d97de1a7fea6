#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "mapping/next_translation.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/switching/handover/client_watch.hpp"
#include "proxy/jobs/switching/journal/state.hpp"
#include "proxy/jobs/switching/preflight/options.hpp"
#include "proxy/jobs/switching/preflight/positions.hpp"

// What a switch needs beyond a promotion and service.hpp. survey.cpp gathers the facts, and readiness.cpp and
// client_readiness.cpp judge them without I/O.
namespace proxy::switching {

inline std::string promoted_remedy() {
  return "Exclude it. " + deletion_advice(config::Origin::switching) + " and run `mirrorpid switch cancel`";
}

struct ClusterSurvey {
  kafka::Metadata metadata = {};
  std::vector<kafka::Group> groups = {};
  std::vector<kafka::Transaction> transactions = {};
  std::optional<kafka::ScramUsers> scram_users = {};  // if clients use SCRAM, and they may be described
  std::string own_user = {};
};

struct SwitchSurvey {
  std::set<std::int64_t> proxied_producers = {};  // that the instances see
  std::set<std::string> tested_users = {};        // that have authenticated at the target
  Attempt last_attempt = {};
  std::optional<std::set<std::uint32_t>> standby_transactions = {};  // see Attempt
  bool may_list_transactions = true;                                 // at the source
  std::set<std::string> long_transactions = {};                      // open for longer than --timeout
  std::set<std::string> lagging = {};                                // partitions
  ClusterSurvey source = {}, target = {};
  GroupPositions positions = {};
  std::set<std::string> stale_groups = {};
  std::set<std::string> fenced_leftovers = {};  // topics of the target that were deleted while it was not a standby
  std::size_t writers = 0;                      // producers per partition, at the source
  std::vector<std::string> denials = {};        // of what the switch has to do
};

// Changes nothing.
Async<SwitchSurvey> survey(cutover::Context& context, const assessment::Facts& facts, const SwitchOptions& options,
                           PositionWatch& positions, bool has_scram);
// The topics with their ids and the producers that the source remembers.
Async<std::map<std::string, mapping::Handover::Topic>> describe_writers(kafka::Client& source, cutover::Topics topics);

// Each of these adds what it finds to the report's problems and warnings.
void judge_instances(const std::vector<Member>& instances, const config::Mirror& config, cutover::Report& report);
void judge_acknowledgements(const ClientReport& seen, Severity severity, cutover::Report& report);
void judge_clients(const ClientFacts& clients, const config::Mirror& config, const std::string& target,
                   const SwitchOptions& options, cutover::Report& report);
void judge_clusters(const assessment::Facts& facts, const SwitchSurvey& survey, const ClientFacts& clients,
                    cutover::Report& report);

// The source's transactional ids whose last producer has used the target directly. Moving one would fence that.
std::vector<kafka::Transaction> used_at_target(const SwitchSurvey& survey);

// The target's topics that were deleted at the source. If that is accepted, clients do not see them.
ObsoleteCopies deleted_topics(const assessment::Facts& facts, const SwitchSurvey& survey);

// The topics of the source that clients would lose: they neither move nor are excluded.
std::set<std::string> topics_left_behind(const config::Mirror& config, const kafka::Metadata& source,
                                         const cutover::Topics& moving);

}  // namespace proxy::switching
