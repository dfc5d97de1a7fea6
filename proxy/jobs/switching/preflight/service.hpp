#pragma once
#include <optional>
#include <set>
#include <vector>

#include "proxy/jobs/switching/handover/client_watch.hpp"
#include "proxy/jobs/switching/preflight/client_access.hpp"

// Whether a cluster can serve the clients that the instances see. The preflight, a failover and `switch status` all ask
// this. service_survey.cpp gathers the facts, and service.cpp judges them without I/O.
namespace proxy::switching {

struct ClusterOffer {
  kafka::LowestVersions versions = {};
  kafka::FeatureLevels features = {};
  std::vector<kafka::TopicConfig> brokers = {};       // their configurations; none if they may not be described
  std::set<kafka::GroupType> refused_protocols = {};  // although their features are enabled
};

// What only the cluster that the clients leave can tell.
struct ServiceSource {
  ClusterOffer offer = {};
  std::vector<ActiveGroup> groups = {};
  std::vector<kafka::Transaction> transactions = {};
};

struct ServiceFacts {
  InstanceReports clients = {};
  std::optional<std::int16_t> transaction_version = {};  // see State
  std::optional<ServiceSource> source = {};              // none in a failover
  ClusterOffer target = {};
  AccessFacts access = {};
};

struct ServiceQuestion {
  const Site* source;  // null in a failover
  const Site& target;
  std::optional<std::int16_t> transaction_version;
  Principals principals;
};

// Changes nothing. In a failover, brokers that do not respond are left out.
Async<ServiceFacts> survey_service(ServiceQuestion question, const InstanceReports& clients);

// Adds problems, and warnings for what may matter. `doubt` is the severity of what cannot be checked.
void judge_service(const ServiceFacts& facts, Severity doubt, cutover::Report& report);
// The same for the active cluster, as far as the instances find it by themselves.
void judge_routes(const std::vector<Member>& instances, cutover::Report& report);

}  // namespace proxy::switching
