#include "proxy/relay/preflight/destination_checks.hpp"

#include <fmt/format.h>

#include "proxy/checks/permissions.hpp"
#include "proxy/state/topic/advice.hpp"
#include "proxy/state/topic/creation.hpp"
#include "proxy/state/topic/survey.hpp"

namespace proxy::preflight {
namespace {

// Errors that are no refusal of this topic belong to other checks, or to brokers that only librdkafka supports.
Async<> check_creation(kafka::Client& destination, const std::string& topic, const config::StateTopic& state,
                       const state_topic::Advice& advice, Report& report) {
  using kafka::Code;
  try {
    co_await state_topic::create(destination, topic, state, kafka::AdminMode::validate_only);
  } catch (const kafka::Error& error) {
    const auto code = error.code();
    if (code == Code::no_response) throw;
    if (state_topic::may_refuse_settings(code) || code == Code::invalid_partitions ||
        code == Code::invalid_replication_factor)
      report.add(found::own_topic_refused, Severity::problem, {},
                 fmt::format("the destination refuses the state topic {}: {}", topic, error.what()),
                 advice.creation(topic, state_topic::replicas_for(state, destination.metadata().brokers.size())));
  }
}

Async<> check_state_topic(kafka::Client& destination, const config::StateTopic& state,
                          const state_topic::Advice& advice, StateCreation creation, ProxyReport& report) {
  using kafka::Permission;
  using state_topic::Obstacle;
  const auto location = co_await state_topic::locate(destination, state.topic);
  const auto& topic = location.name;
  // A start waits for an upgrade, and a region's owner works on a reserved topic.
  const bool can_work = location.obstacle == Obstacle::none || location.obstacle == Obstacle::upgrading;
  if (const auto text = advice.about(location); !text.empty())
    report.add(found::own_topic_refused, can_work ? Severity::warning : Severity::problem, {}, text);
  MissingAcls acls;
  const auto permissions = co_await permissions_to_own(destination, acls, topic);
  acls.require({Severity::problem,
                "for the state topic",
                {Permission::create, Permission::read, Permission::write, Permission::describe_configs}},
               topic_resource(topic), permissions);
  acls.report(destination, report);
  if (creation == StateCreation::checked && location.obstacle == Obstacle::none && !permissions.exists) {
    report.missing_state_topic = topic;
    co_await check_creation(destination, topic, state, advice, report);
  }
}

}  // namespace

Async<ProxyReport> check_proxy(const config::Config& config, kafka::Client& destination, StateCreation creation) {
  ProxyReport report;
  report.names_admin_file = destination.cluster().advises_admin_file();
  auto brokers = destination.metadata().brokers;
  for (const auto& source : config.sources)  // `check` reports these brokers itself
    std::erase_if(brokers, [&](const auto& broker) { return config::is_listener(source, broker.second); });
  report.unusable_brokers = co_await check_brokers(destination, brokers, report);
  if (report.unusable_brokers.size() < brokers.size() && config.state) {
    const state_topic::Advice advice(config.destination, *config.state);
    co_await report_failure(check_state_topic(destination, *config.state, advice, creation, report), report);
  }
  co_return report;
}

}  // namespace proxy::preflight
