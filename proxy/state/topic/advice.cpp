#include "proxy/state/topic/advice.hpp"

#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/state/topic/creation.hpp"
#include "proxy/state/topic/settings.hpp"

namespace proxy::state_topic {

Advice::Advice(const config::Cluster& destination, const config::StateTopic& config) : config_(config) {
  std::string servers;
  for (const auto& server : destination.bootstrap_servers) servers += (servers.empty() ? "" : ",") + to_string(server);
  options_ = config.is_assumed ? "--to " + shell_word(servers) : "--config " + shell_word(config.file);
  if (config.is_assumed && !destination.client_file.empty())
    options_ += " --destination-config " + shell_word(destination.client_file);
  tool_options_ = "--bootstrap-server " + shell_word(servers);
  if (!destination.client.empty() || destination.tls) tool_options_ += " --command-config admin.properties";
}

std::string Advice::restore_command() const {
  return fmt::format("`mirrorpid state restore FILE {}`", options_);
}

std::string Advice::creation(const std::string& topic, int replicas) const {
  const auto choices = setting_choices(config_.producer_id_expiration, replicas);
  std::string needed;
  for (const auto& [key, value] : choices.back()) needed += fmt::format(" --config {}={}", key, value);
  return fmt::format(
      "Create it yourself, with `kafka-topics.sh {} --create --topic {} --partitions {} --replication-factor {}{}`. "
      "If the destination does not allow these numbers, choose others with the keys of `state` in a file",
      tool_options_, topic, config_.partitions, replicas, needed);
}

std::string Advice::delete_command(const std::string& topic) const {
  return fmt::format("`kafka-topics.sh {} --delete --topic {}`", tool_options_, topic);
}

std::string Advice::move() const {
  return fmt::format(
      "the destination's brokers reserve '{0}', so no source can be added and no salt written. Once all brokers are "
      "upgraded, move the state to '{1}' with `mirrorpid state backup state.backup {2}` and `mirrorpid state restore "
      "state.backup {2}`, and then restart every merge and proxy",
      usual_name, fallback_name, options_);
}

std::string Advice::about(const Location& location) const {
  switch (location.obstacle) {
    case Obstacle::none: break;
    case Obstacle::upgrading:
      return fmt::format(
          "only some of the destination's brokers say that they reserve '{}': finish their upgrade or rollback, and "
          "start those that are down",
          usual_name);
    case Obstacle::restoring:
      return fmt::format("the restore of the state topic '{}' has not finished: if it no longer runs, repeat {}",
                         location.name, restore_command());
    case Obstacle::lost:
      return fmt::format("the state has moved to '{}', which is missing or empty: restore its backup with {}",
                         fallback_name, restore_command());
    case Obstacle::two_topics:
      return fmt::format(
          "both '{0}' and '{1}' have registrations, so producers may share IDs. Stop every merge and proxy, and keep "
          "the one that was used first. To keep '{0}', run {2}. To keep '{1}', run `kafka-configs.sh {3} --alter "
          "--topic {0} --add-config 'cleanup.policy=[compact,delete],retention.bytes=-1,retention.ms={4}'`",
          usual_name, fallback_name, delete_command(fallback_name), tool_options_, moved_retention);
  }
  return location.must_move() ? move() : "";
}

}  // namespace proxy::state_topic
