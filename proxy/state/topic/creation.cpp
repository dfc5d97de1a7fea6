#include "proxy/state/topic/creation.hpp"

#include <fmt/ranges.h>

#include "proxy/state/topic/settings.hpp"

namespace proxy::state_topic {

std::int16_t replicas_for(const config::StateTopic& config, std::size_t brokers) {
  return config.replication_factor.value_or(static_cast<std::int16_t>(std::min<std::size_t>(brokers, replicas_wanted)));
}

// A refusal does not say reliably which setting it means, so each combination is a choice.
std::vector<kafka::Configs> setting_choices(std::chrono::milliseconds expiration, int replicas,
                                            const kafka::Configs& overrides) {
  // The least important comes first. A start warns if the brokers' default for one of these is unsafe.
  std::vector<std::string> dispensable{"unclean.leader.election.enable", "min.insync.replicas"};
  // Commands without a file and backups learn of a longer expiration only from this setting.
  if (expiration <= config::StateTopic().producer_id_expiration) dispensable.emplace_back("delete.retention.ms");
  auto all = overrides;
  all.merge(settings(expiration, replicas));
  std::vector<kafka::Configs> choices{all};
  for (const auto& key : dispensable) {
    auto without = choices;
    for (auto& choice : without) choice.erase(key);
    choices.append_range(without);
  }
  return choices;
}

bool may_refuse_settings(kafka::Code code) {
  return code == kafka::Code::invalid_config || code == kafka::Code::invalid_request ||
         code == kafka::Code::policy_violation;
}

std::string dropped_settings(const kafka::Configs& wanted, const kafka::Configs& accepted) {
  std::vector<std::string> keys;
  for (const auto& setting : wanted)
    if (!accepted.contains(setting.first)) keys.push_back(setting.first);
  return fmt::to_string(fmt::join(keys, ", "));
}

Async<std::string> create(kafka::Client& client, std::string name, kafka::TopicShape shape,
                          std::vector<kafka::Configs> choices, kafka::AdminMode mode) {
  for (std::size_t index = 0;; ++index) {
    try {
      co_await client.create_topic(name, shape, choices[index], mode);
      co_return dropped_settings(choices.front(), choices[index]);
    } catch (const kafka::Error& error) {
      if (!may_refuse_settings(error.code()) || index + 1 == choices.size()) throw;
    }
  }
}

Async<std::string> create(kafka::Client& client, std::string name, const config::StateTopic& config,
                          kafka::AdminMode mode) {
  const auto replicas = replicas_for(config, client.metadata().brokers.size());
  return create(client, std::move(name), {config.partitions, replicas},
                setting_choices(config.producer_id_expiration, replicas), mode);
}

}  // namespace proxy::state_topic
