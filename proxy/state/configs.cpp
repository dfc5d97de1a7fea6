#include "proxy/state/configs.hpp"

#include "proxy/base/shell.hpp"
#include "proxy/state/topic/settings.hpp"

namespace proxy {
namespace {

constexpr std::chrono::seconds question_interval{3};

}  // namespace

std::optional<Failure> refusal_of_policy(const std::string& policy, const std::string& topic,
                                         const config::HostPort& server) {
  if (policy == "compact") return {};
  return failure(
      "the state topic '{}' has cleanup.policy '{}', and must have 'compact' alone: what is deleted there is "
      "forgotten, and its producer ids given to others; change it (kafka-configs.sh --bootstrap-server {} "
      "--alter --topic {} --add-config cleanup.policy=compact)",
      topic, policy, shell_word(to_string(server)), topic);
}

std::optional<Failure> refusal_of_lock(const TopicConfigs& configs, const std::string& topic,
                                       const state_topic::Advice& advice) {
  const auto retention = configs.value("retention.ms");
  if (retention == state_topic::restoring_retention)
    return Failure{advice.about({topic, state_topic::Obstacle::restoring}), FailureCause::needs_restore};
  if (retention != state_topic::moved_retention) return {};
  return Failure{
      fmt::format("the state has moved from '{}' to '{}': restart mirrorpid", topic, state_topic::fallback_name),
      FailureCause::needs_restore};
}

std::optional<TopicConfigs> PolicyWatch::poll() {
  if (is_asking_) {
    const KafkaEvent answer(rd_kafka_queue_poll(queue_.get(), 0));
    if (!answer) return {};
    is_asking_ = false;
    next_question_ = Clock::now() + question_interval;
    return configs_in(answer.get());
  }
  if (Clock::now() >= next_question_) {
    is_asking_ = true;
    ask_for_configs(client_, topic_, queue_.get(), {"cleanup.policy", "retention.ms"});
  }
  return {};
}

}  // namespace proxy
