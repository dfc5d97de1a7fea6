#include "proxy/jobs/copy/topics/topic_admin.hpp"

#include <fmt/ranges.h>

#include <numeric>
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::AdminMode;
using kafka::Configs;

bool may_concern_settings(const kafka::Error& error) {
  return error.code() == kafka::Code::invalid_config || error.code() == kafka::Code::invalid_request ||
         error.code() == kafka::Code::policy_violation;
}

Async<std::optional<kafka::Error>> settings_refusal(Async<> request) {
  try {
    co_await request;
    co_return std::nullopt;
  } catch (const kafka::Error& error) {
    if (!may_concern_settings(error)) throw;
    co_return error;
  }
}

bool has_both_policies(const Configs& values) {
  const kafka::TopicConfig config{values};
  return is_compacted(config) && has_delete_policy(config);
}

Configs with_policy(Configs values, std::string policy) {
  values["cleanup.policy"] = std::move(policy);
  return values;
}

// Finds out which of a topic's settings the destination takes.
class Negotiation {
 public:
  Negotiation(kafka::Client& destination, std::string topic, std::optional<kafka::TopicShape> shape, AdminMode mode,
              Configs fallbacks)
      : destination_(destination),
        topic_(std::move(topic)),
        shape_(shape),
        mode_(mode),
        fallbacks_(std::move(fallbacks)) {}

  Async<> send(Configs configs, kafka::SendGuard guard) {
    if (mode_ == AdminMode::validate_only)
      co_await validate(configs);
    else if (shape_)
      co_await destination_.create_topic(topic_, *shape_, configs, mode_);
    else if (!configs.empty())
      co_await alter_topic(destination_, topic_, configs, guard);
  }

  // Empty if no setting is to blame.
  Async<std::vector<ConfigAdjustment>> adjust(Configs configs) {
    std::vector<ConfigAdjustment> adjustments;
    if (!co_await find_basis(configs)) co_return adjustments;
    Configs refused;
    for (const auto& setting : configs) {
      const auto refusal = co_await offer(setting.first, setting.second);
      if (refusal) refused.insert(setting);
    }
    for (const auto& setting : refused) {
      const auto refusal = co_await offer(setting.first, setting.second);  // it may have depended on a later one
      if (!refusal) continue;
      auto replacement = co_await replace(setting.first, setting.second, *refusal);
      adjustments.push_back({setting.first, setting.second, std::move(replacement)});
    }
    co_return adjustments;
  }

 private:
  Async<> validate(Configs configs) {
    // alter_topic() will find out whether the rest of its way is open.
    if (!shape_ && mode_ == AdminMode::apply && has_both_policies(configs)) configs = with_policy(configs, "compact");
    const kafka::ConfigChanges changes{configs};
    if (shape_)
      co_await destination_.create_topic(topic_, *shape_, configs, AdminMode::validate_only);
    else if (!configs.empty())
      co_await destination_.alter_config(topic_, changes, AdminMode::validate_only);
  }

  // A policy may demand some settings of a new topic, above all a retention.
  Async<bool> find_basis(Configs configs) {
    for (const auto& [key, value] : fallbacks_)
      if (!value.empty() && configs.contains(key)) configs[key] = value;
    auto retention = configs;
    std::erase_if(retention, [](const auto& one) {
      return one.first != "cleanup.policy" && !one.first.starts_with("retention.");
    });
    const std::array bases{Configs(), retention, configs};
    for (const auto& basis : bases) {
      const auto refusal = co_await settings_refusal(validate(basis));
      accepted_ = basis;
      if (!refusal) co_return true;
    }
    co_return false;
  }

  // Adds the setting to the accepted ones, or returns the refusal.
  Async<std::optional<kafka::Error>> offer(std::string key, std::string value) {
    auto configs = accepted_;
    configs[key] = value;
    auto refusal = co_await settings_refusal(validate(configs));
    if (!refusal) accepted_ = std::move(configs);
    co_return refusal;
  }

  Async<bool> accepts(std::string key, std::int64_t number) {
    const auto refusal = co_await offer(key, std::to_string(number));
    co_return !refusal;
  }

  Async<std::optional<std::string>> replace(std::string key, std::string value, kafka::Error refusal) {
    const auto number = number_of({{{key, value}}}, key, -1);
    const auto candidates =
        std::to_string(number) == value ? candidates_for(key, number, refusal.what()) : std::vector<std::int64_t>();
    for (const auto candidate : candidates) {
      if (!co_await accepts(key, candidate)) continue;
      const auto nearest = co_await bisect(key, number, candidate);
      co_return std::to_string(nearest);
    }
    const auto fallback = fallbacks_.find(key);
    if (fallback == fallbacks_.end() ? !protects_records(key) : fallback->second.empty()) co_return std::nullopt;
    if (fallback != fallbacks_.end()) {
      const auto again = co_await offer(key, fallback->second);
      if (!again) co_return fallback->second;
    }
    throw kafka::Error(refusal.code(),
                       fmt::format("{}={} is refused, and records could be lost or changed without it: {}", key, value,
                                   refusal.what()));
  }

  // A refusal often names the limit, so the neighbour of the accepted number is tried first.
  Async<std::int64_t> bisect(std::string key, std::int64_t refused, std::int64_t accepted) {
    for (auto next = accepted + (refused < accepted ? -1 : 1); std::abs(accepted - refused) > 1;
         next = std::midpoint(refused, accepted)) {
      const bool is_accepted = co_await accepts(key, next);
      (is_accepted ? accepted : refused) = next;
    }
    co_return accepted;
  }

  kafka::Client& destination_;
  std::string topic_;
  std::optional<kafka::TopicShape> shape_;
  AdminMode mode_;
  Configs fallbacks_;
  Configs accepted_;
};

}  // namespace

Async<> alter_topic(kafka::Client& destination, std::string topic, Configs values, kafka::SendGuard guard) {
  const kafka::ConfigChanges changes{values};
  const auto refusal = co_await settings_refusal(destination.alter_config(topic, changes, AdminMode::apply, guard));
  if (!refusal) co_return;
  if (!has_both_policies(values)) throw kafka::Error(*refusal);
  const auto before = co_await destination.describe_config(topic);
  if (is_compacted(before)) throw kafka::Error(*refusal);
  const kafka::ConfigChanges all{with_policy(values, "compact")}, detour{with_policy({}, "compact")},
      way_back{with_policy({}, before.value("cleanup.policy"))};
  co_await destination.alter_config(topic, all, AdminMode::validate_only);
  co_await destination.alter_config(topic, detour, AdminMode::apply, guard);
  const auto again = co_await settings_refusal(destination.alter_config(topic, changes, AdminMode::apply, guard));
  if (!again) co_return;
  co_await destination.alter_config(topic, way_back, AdminMode::apply, guard);
  throw kafka::Error(*again);
}

Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, Configs configs,
                                                  AdminMode mode, kafka::SendGuard guard, Configs fallbacks) {
  Negotiation negotiation(destination, std::move(topic), shape, mode, std::move(fallbacks));
  const auto refusal = co_await settings_refusal(negotiation.send(configs, guard));
  if (!refusal) co_return std::vector<ConfigAdjustment>();
  const auto adjustments = co_await negotiation.adjust(configs);
  for (const auto& adjustment : adjustments) adjustment.apply(configs);
  // Also without adjustments: another instance may have created the topic, whose settings are then not validated.
  co_await negotiation.send(configs, guard);
  co_return adjustments;
}

Async<std::vector<ConfigAdjustment>> create_replicated(kafka::Client& destination, std::string topic,
                                                       std::int32_t partitions, Replicas replicas, Configs configs,
                                                       AdminMode mode, Configs fallbacks) {
  const auto brokers = std::ssize(destination.metadata().brokers);
  const kafka::TopicShape by_default{partitions, replicas.configured.value_or(-1)};
  const auto wanted = static_cast<std::int16_t>(std::min(replicas.wanted, brokers));
  if (replicas.configured > brokers)
    throw RetriableError(fmt::format("replication_factor is {}, but the destination has {} brokers online",
                                     *replicas.configured, brokers));
  if (!replicas.configured && wanted > 1) {
    const kafka::Configs none;
    std::int16_t default_factor = -1;
    try {
      default_factor = co_await destination.create_topic(topic, by_default, none, kafka::AdminMode::validate_only);
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::no_response)
        throw;  // a policy may refuse the default, or a topic without settings
    }
    try {
      const kafka::TopicShape shape{by_default.partitions, std::max(wanted, default_factor)};
      co_return co_await apply_config(destination, topic, shape, configs, mode, nullptr, fallbacks);
    } catch (const kafka::Error& error) {
      // It may insist on the default. The second code can also mean that brokers are down.
      const bool insists = error.code() == kafka::Code::policy_violation ||
                           (error.code() == kafka::Code::invalid_replication_factor && default_factor >= 3);
      if (!insists) throw;
    }
  }
  co_return co_await apply_config(destination, topic, by_default, configs, mode, nullptr, fallbacks);
}

Async<std::vector<ConfigAdjustment>> create_copy(const config::Copy& config, kafka::Client& destination,
                                                 std::string topic, const kafka::TopicMetadata& source_metadata,
                                                 const kafka::TopicConfig& source, const ConfigPolicy& policy,
                                                 kafka::AdminMode mode, kafka::Configs more) {
  more.merge(desired_config(source, policy));
  return create_replicated(destination, std::move(topic), source_metadata.partitions(),
                           {config.replication_factor, replication_factor_of(source_metadata)}, std::move(more), mode,
                           second_choices(source));
}

Async<Configs> ignored_settings(kafka::Client& destination, std::string topic, Configs values) {
  const auto first_key = values.begin()->first;
  std::vector<Async<kafka::TopicConfig>> pending;
  for (const auto& broker : destination.metadata().brokers)
    pending.push_back(destination.describe_config_at(broker.first, topic));
  const auto configs = co_await gather(std::move(pending));
  for (const auto& config : configs)
    std::erase_if(values, [&](const auto& one) { return has_setting(config, one.first, one.second); });
  if (values.empty()) throw RetriableError(fmt::format("a leader of {} does not report the new {}", topic, first_key));
  co_return values;
}

Async<Configs> await_settings(kafka::Client& destination, std::string topic, Configs values, kafka::SendGuard guard) {
  auto& scheduler = destination.scheduler();
  auto sent_at = scheduler.now();
  for (const auto deadline = scheduler.now() + propagation_max; !values.empty();) {
    if (scheduler.now() > deadline) {
      const auto ignored = co_await ignored_settings(destination, topic, values);
      if (ignored != values) throw RetriableError("a leader of " + topic + " does not report its new settings");
      break;
    }
    if (scheduler.now() > sent_at + resend_interval) {
      co_await alter_topic(destination, topic, values, guard);
      sent_at = scheduler.now();
    }
    co_await scheduler.sleep(100ms);
    const auto by_leader = co_await destination.describe_config_at_leaders(topic);
    std::erase_if(values, [&](const auto& one) {
      return std::ranges::all_of(by_leader,
                                 [&](const auto& entry) { return has_setting(entry.second, one.first, one.second); });
    });
  }
  co_return values;
}

std::string describe_ignored(const Configs& values) {
  std::vector<std::string> pairs;
  for (const auto& [key, value] : values) pairs.push_back(fmt::format("{}={}", key, value));
  return fmt::format("the destination accepts but ignores {}", fmt::join(pairs, ", "));
}

}  // namespace proxy
