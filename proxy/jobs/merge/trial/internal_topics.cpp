#include "proxy/jobs/merge/trial/internal_topics.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/merge/model/positions_topic.hpp"
#include "proxy/state/topic/creation.hpp"

namespace proxy::merge_trial {
namespace {

// Some brokers accept a setting and ignore it.
Async<> require_compaction(kafka::Client& destination, std::string topic) {
  const auto config = co_await destination.describe_config(topic);
  if (const auto policy = config.value("cleanup.policy"); policy != "compact")
    throw FatalError(fmt::format("the topic has cleanup.policy={} instead of compact", policy));
}

}  // namespace

Async<std::string> try_state_topic(kafka::Client& destination, std::string name, config::StateTopic config) {
  const auto dropped = co_await state_topic::create(destination, name, config, kafka::AdminMode::apply);
  co_await require_compaction(destination, name);
  co_return dropped.empty() ? "" : "the destination refuses " + dropped;
}

Async<std::string> try_positions_topic(kafka::Client& destination, std::string name) {
  auto topic = positions_topic(destination, name);
  co_await topic.create(kafka::AdminMode::apply);
  co_await require_compaction(destination, name);
  co_return "";
}

}  // namespace proxy::merge_trial
