#pragma once
#include "config/types/state_topic.hpp"
#include "proxy/kafka/client/client.hpp"

// The steps of the trial that create an internal topic under a scratch name. Each is a trial::Experiment.
namespace proxy::merge_trial {

Async<std::string> try_state_topic(kafka::Client& destination, std::string name, config::StateTopic config);
Async<std::string> try_positions_topic(kafka::Client& destination, std::string name);

}  // namespace proxy::merge_trial
