#pragma once

#include <algorithm>

#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/mirror/cutover/run.hpp"

namespace proxy::cutover {

// What a command works on. It must outlive the operation.
struct Context {
  Run& run;
  config::Mirror config;
  kafka::Client& source;
  kafka::Client& destination;
  StartMirror start_mirror;
  // A client without credentials for a source's address that a topic record has. It lives as long as the context.
  std::function<kafka::Client&(const config::HostPort&)> connect_to = {};

  std::string destination_address() const { return to_string(destination.cluster().bootstrap_servers().front()); }
};

// Assesses the topics, and puts the findings and the topics into the report. Throws RetriableError if only errors that
// may pass stop the command.
Async<assessment::Facts> assess_for(Context& context, assessment::Request request);

// Fills in the options that the command was not given from those of a topic's mirror.
inline void inherit_options(config::Mirror& config, const std::vector<TopicRecord>& records) {
  std::vector<std::string> groups;
  for (const auto& record : records) {
    for (const auto& pattern : groups_for(config, record.mirror))
      if (!std::ranges::contains(groups, pattern)) groups.push_back(pattern);
    config.acls = config.acls || record.mirror.acls;
    config.quotas = config.quotas || record.mirror.quotas;
  }
  if (!records.empty()) config.groups = std::move(groups);
}

struct PromotionOptions {
  bool prepares = true;  // the reversible half
  bool commits = true;
  bool fences = true;
};
std::unique_ptr<Operation> make_promotion(Context& context, PromotionOptions options);

std::unique_ptr<Operation> make_cancellation(Context& context);

std::unique_ptr<Operation> make_failover(Context& context);

// A failover after which the source stays the live topic.
std::unique_ptr<Operation> make_release(Context& context);
// Deletes released topics, so that mirrors copy them again.
std::unique_ptr<Operation> make_discard(Context& context);

// The context's source is the promoted cluster.
struct ReversalOptions {
  bool recopies = false;
  std::string diverged_file;  // empty: none
};
std::unique_ptr<Operation> make_reversal(Context& context, ReversalOptions options);
// Whether the context's destination, rather than its source, has the latest promotion of the selected topics.
Async<bool> is_destination_promoted(Context& context);

}  // namespace proxy::cutover
