#include "proxy/jobs/mirror/cutover/own_settings.hpp"

#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/mirror/cutover/run.hpp"

namespace proxy::cutover {
namespace {

class RedundantSettings {
 public:
  RedundantSettings(kafka::Client& cluster, kafka::SendGuard guard)
      : cluster_(cluster), guard_(std::move(guard)), in_progress_(cluster.scheduler(), 500) {}

  // A promoted topic hides the defaults of retention.ms and segment.ms under its own values, and the brokers' settings
  // need a permission on the cluster. The topic with the records of the promotion has neither obstacle.
  Async<> learn_defaults() {
    const std::string reference = records_topic_name;
    std::vector<Async<kafka::Configs>> pending;
    for (const auto& broker : cluster_.metadata().brokers) {
      brokers_.insert(broker.first);
      pending.push_back(cluster_.describe_defaults_at(broker.first, reference));
    }
    const auto by_broker = co_await gather(std::move(pending));
    defaults_ = by_broker.at(0);
    for (const auto& others : by_broker)
      std::erase_if(defaults_, [&](const auto& one) { return !is_among(others, one.first, one.second); });
    defaults_.erase("unclean.leader.election.enable");  // the controller's default counts, which no broker tells
  }

  Async<> drop(std::string topic) {
    // A change that somebody makes between reading and resetting a setting is lost, so few topics wait in between.
    const auto permit = co_await in_progress_.acquire(1);
    try {
      kafka::ConfigChanges changes;
      changes.resets = co_await find(topic);
      if (!changes.resets.empty()) co_await cluster_.alter_config(topic, changes, kafka::AdminMode::apply, guard_);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    }
  }

 private:
  static bool is_among(const kafka::Configs& configs, const std::string& key, const std::string& value) {
    const auto found = configs.find(key);
    return found != configs.end() && is_same_value(key, found->second, value);
  }

  Async<std::set<std::string>> find(const std::string& topic) {
    std::set<std::string> keys;
    const auto metadata = co_await cluster_.topic(topic, kafka::Freshness::cached);
    for (const auto& replicas : metadata.replicas)
      if (!std::ranges::all_of(replicas, [this](std::int32_t node) { return brokers_.contains(node); })) co_return keys;
    const auto by_leader = co_await cluster_.describe_config_at_leaders(topic);
    const auto& config = by_leader.begin()->second;
    for (const auto& key : config.overrides) {
      const auto has_default = [&](const auto& leader) { return is_among(defaults_, key, leader.second.value(key)); };
      if (std::ranges::all_of(by_leader, has_default)) keys.insert(key);
    }
    co_return keys;
  }

  kafka::Client& cluster_;
  kafka::SendGuard guard_;
  std::set<std::int32_t> brokers_;
  kafka::Configs defaults_;  // those that all of `brokers_` share
  Semaphore in_progress_;
};

}  // namespace

Async<> drop_redundant_settings(kafka::Client& cluster, std::set<std::string> topics, kafka::SendGuard guard) {
  co_await cluster.refresh_metadata();
  std::erase_if(topics, [&](const std::string& topic) { return !cluster.metadata().topics.contains(topic); });
  if (topics.empty()) co_return;
  RedundantSettings settings(cluster, std::move(guard));
  co_await settings.learn_defaults();
  co_await for_each(topics, [&](const std::string& topic) { return settings.drop(topic); });
}

}  // namespace proxy::cutover
