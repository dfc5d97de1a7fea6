#pragma once
#include "proxy/mirror/model/selection.hpp"
#include "proxy/mirror/preflight/estimate.hpp"
#include "proxy/mirror/preflight/report.hpp"

// Finds out what would keep a mirror or the proxy from working, without changing either cluster. A check that fails is
// reported, and those that do not depend on it still run.
namespace proxy::preflight {

struct MirrorReport : Report {
  Selection selection;
  bool has_source = false;      // the source has responded
  std::string marker_obstacle;  // why no markers can be written, or empty
  verification::Abilities abilities;

  // The selected topic that the finding is about, as a whole or in one partition. Empty if there is none.
  std::string topic_of(const Finding& finding) const;
};

struct ProxyReport : Report {
  std::set<std::int32_t> unusable_brokers;
};

// Returns the brokers that are not usable.
Async<std::set<std::int32_t>> check_brokers(kafka::Client& client, std::map<std::int32_t, config::HostPort> brokers,
                                            Report& report);

Async<MirrorReport> check_mirror(const config::Mirror& config, kafka::Client& source, kafka::Client& destination);

// Checks the brokers and the state topic's ACLs. `destination` has its metadata already.
Async<ProxyReport> check_proxy(const config::Config& config, kafka::Client& destination);

}  // namespace proxy::preflight
