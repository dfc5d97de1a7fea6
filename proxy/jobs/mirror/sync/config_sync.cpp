#include "proxy/jobs/mirror/sync/config_sync.hpp"

#include <fmt/format.h>

namespace proxy {

using namespace std::chrono_literals;

void ConfigSync::keep(const std::vector<ConfigAdjustment>& adjustments) {
  for (const auto& line : describe_adjustments(adjustments)) clusters_.warn("topic " + topic_.name + ": " + line);
  for (const auto& adjustment : adjustments) adjustments_.add(adjustment);
}

kafka::Configs ConfigSync::changes(const kafka::Configs& desired, const kafka::TopicConfig& destination) {
  adjustments_.review(destination);
  return adjustments_.changes(desired, destination);
}

Async<> ConfigSync::alter(kafka::Configs desired, kafka::Configs fallbacks, kafka::TopicConfig& destination,
                          kafka::SendGuard guard) {
  auto& scheduler = clusters_.scheduler;
  auto missing = changes(desired, destination);
  for (const auto& [key, value] : missing)
    if (retains_less(key, value, destination.value(key)))
      clusters_.warn(fmt::format("topic {}: lowering {} of the copy from {} to {}, as at the source", topic_.name, key,
                                 destination.value(key), value));
  keep(co_await apply_config(clusters_.destination, topic_.destination_name, std::nullopt, missing,
                             kafka::AdminMode::apply, guard, fallbacks));
  missing = changes(desired, destination);
  altered_at_ = scheduler.now();
  if (missing.empty()) co_return;
  for (auto sent_at = altered_at_; !missing.empty(); missing = changes(desired, destination)) {
    if (scheduler.now() < altered_at_ + propagation_max) {
      if (scheduler.now() > sent_at + resend_interval) {
        co_await alter_topic(clusters_.destination, topic_.destination_name, missing, guard);
        sent_at = scheduler.now();
      }
      co_await scheduler.sleep_until(scheduler.next_tick(100ms) + 100ms);
      destination = co_await describe_slowest_leader(desired);
      continue;
    }
    const auto ignored = co_await ignored_settings(clusters_.destination, topic_.destination_name, missing);
    clusters_.warn("topic " + topic_.name + ": " + describe_ignored(ignored));
    for (const auto& [key, value] : ignored) adjustments_.add({key, value, {}});
  }
  log::info("updated the topic's configuration at the destination", {{"topic", topic_.destination_name}});
}

void ConfigSync::reconsider() {
  if (clusters_.scheduler.now() > altered_at_ + 5min) adjustments_.forget_dropped();
}

// A leader that still has the old retention would delete what is written now. One that is down reads the new
// configuration when it starts.
Async<kafka::TopicConfig> ConfigSync::describe_slowest_leader(kafka::Configs desired) {
  try {
    const auto by_leader = co_await clusters_.destination.describe_config_at_leaders(topic_.destination_name);
    for (const auto& entry : by_leader)
      if (harmful_setting(adjustments_.differences(desired, entry.second), entry.second)) co_return entry.second;
    co_return kafka::merge_configs(by_leader);
  } catch (const kafka::Error& error) {
    if (!error.is_retriable()) throw;
  }
  co_return co_await clusters_.destination.describe_config(topic_.destination_name);
}

std::string ConfigSync::write_block(const kafka::Configs& desired, const kafka::TopicConfig& destination,
                                    SeedPhase phase) const {
  const auto differences = adjustments_.differences(desired, destination);
  if ((phase == SeedPhase::writing || phase == SeedPhase::cleaning) && differences.contains("segment.ms"))
    return "segment.ms at the destination is not what this phase of seeding needs";
  const auto key = harmful_setting(differences, destination);
  if (!key) return "";
  return fmt::format("{}={} at the destination would delete or change records; it must be {}", *key,
                     destination.value(*key), differences.at(*key));
}

}  // namespace proxy
