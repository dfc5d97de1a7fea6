#pragma once
#include "config/types/copy.hpp"
#include "proxy/jobs/copy/topics/adjustments.hpp"

// Creates and alters topics at a destination that may refuse or ignore settings. The wording of a refusal differs
// between platforms, so validate-only requests decide what is refused.
namespace proxy {

// Sets the values. Some services let the delete policy become both policies only by way of compaction, so that is tried
// too. No validate-only request can prove that way.
Async<> alter_topic(kafka::Client& destination, std::string topic, kafka::Configs values,
                    kafka::SendGuard guard = nullptr);

// Creates the topic with `shape`, or alters it if that is empty. A setting that is refused gets the nearest number that
// is accepted, or else its value in `fallbacks`, or else is dropped. Throws kafka::Error if dropping it could lose
// records, and for any other refusal.
Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, kafka::Configs configs,
                                                  kafka::AdminMode mode, kafka::SendGuard guard = nullptr,
                                                  kafka::Configs fallbacks = {});

// A new topic's replication factor: the configured one, or else `wanted` or the destination's default, whichever is
// higher and possible.
struct Replicas {
  std::optional<std::int16_t> configured;
  std::int64_t wanted;
};

// Creates the topic, with its settings as in apply_config().
Async<std::vector<ConfigAdjustment>> create_replicated(kafka::Client& destination, std::string topic,
                                                       std::int32_t partitions, Replicas replicas,
                                                       kafka::Configs configs, kafka::AdminMode mode,
                                                       kafka::Configs fallbacks);

// Creates the copy of `topic`, by default with at least the source's replicas. `more` adds or replaces settings.
Async<std::vector<ConfigAdjustment>> create_copy(const config::Copy& config, kafka::Client& destination,
                                                 std::string topic, const kafka::TopicMetadata& source_metadata,
                                                 const kafka::TopicConfig& source, const ConfigPolicy& policy,
                                                 kafka::AdminMode mode, kafka::Configs more = {});

// How long after the controller has accepted a setting some broker reports it, unless the cluster ignores it.
inline constexpr std::chrono::seconds propagation_max{10};
// A setting is sent again meanwhile, because somebody else may have overwritten it.
inline constexpr std::chrono::seconds resend_interval{3};

// Those of `values` that no broker reports. Throws RetriableError if there are none: then a leader lags.
Async<kafka::Configs> ignored_settings(kafka::Client& destination, std::string topic, kafka::Configs values);

// Waits until the topic's leaders report `values`, which were just set. Returns those that the cluster ignores.
Async<kafka::Configs> await_settings(kafka::Client& destination, std::string topic, kafka::Configs values,
                                     kafka::SendGuard guard = nullptr);

// "the destination accepts but ignores KEY=VALUE, ..."
std::string describe_ignored(const kafka::Configs& values);

}  // namespace proxy
