#pragma once
#include <string>

#include "config/types/cluster.hpp"
#include "config/types/state_topic.hpp"
#include "proxy/state/topic/location.hpp"

namespace proxy::state_topic {

// What operators are told about the state topic, with commands for their own deployment.
class Advice {
 public:
  Advice(const config::Cluster& destination, const config::StateTopic& config);

  std::string restore_command() const;
  // For a state topic that the destination does not let a start create. It names the settings that the topic needs.
  std::string creation(const std::string& topic, int replicas) const;
  std::string delete_command(const std::string& topic) const;
  // For a state whose name the brokers reserve.
  std::string move() const;
  // Empty if nothing is to be done.
  std::string about(const Location& location) const;

 private:
  config::StateTopic config_;
  std::string options_;       // of the `state` commands
  std::string tool_options_;  // of Kafka's tools
};

}  // namespace proxy::state_topic
