#pragma once
#include "config/types/state_topic.hpp"
#include "proxy/kafka/client/client.hpp"

// The creation of the state topic at a destination that may refuse some of its settings.
namespace proxy::state_topic {

// The replication factor of a new state topic in a cluster with so many brokers.
std::int16_t replicas_for(const config::StateTopic& config, std::size_t brokers);

// The settings to offer for a new state topic, in turn. The first choice has all of them, and the last one only those
// that the topic cannot do without. `overrides` are in every choice.
std::vector<kafka::Configs> setting_choices(std::chrono::milliseconds expiration, int replicas,
                                            const kafka::Configs& overrides = {});

// Whether the destination may accept a request with other settings. Platforms differ in the code.
bool may_refuse_settings(kafka::Code code);

// The keys of `wanted` that `accepted` lacks, as "a, b".
std::string dropped_settings(const kafka::Configs& wanted, const kafka::Configs& accepted);

// Creates the topic with the first choice that the destination accepts, and returns the dropped settings. Throws the
// kafka::Error of the last choice if it accepts none.
Async<std::string> create(kafka::Client& client, std::string name, kafka::TopicShape shape,
                          std::vector<kafka::Configs> choices, kafka::AdminMode mode);
// The same as a starting merge or proxy would.
Async<std::string> create(kafka::Client& client, std::string name, const config::StateTopic& config,
                          kafka::AdminMode mode);

}  // namespace proxy::state_topic
