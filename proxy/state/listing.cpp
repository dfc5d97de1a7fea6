#include "proxy/state/listing.hpp"

#include <fmt/format.h>

#include <set>

#include "proxy/base/clock.hpp"
#include "proxy/base/log.hpp"
#include "proxy/state/reader.hpp"
#include "proxy/state/refusal.hpp"
#include "proxy/state/setup.hpp"

namespace proxy {

Result<> StateListing::read(const config::Destination& destination, const config::StateTopic& config,
                            const Warn& warn) {
  constexpr std::chrono::seconds silence_max{60};
  const std::atomic<bool> never = false;
  StateTopicSetup topic(destination, config, config.producer_id_expiration);
  if (const auto found = topic.prepare(StateTopicSetup::Use::read, never);
      found.kind != StateTopicSetup::Attempt::Kind::done)
    return failure("the state topic cannot be read: {}", found.reason);
  partitions_ = topic.partitions();
  topic_ = topic.location().name;
  mapping::StateSettings settings;
  settings.partitions = partitions_;
  settings.expiration = config.producer_id_expiration;
  state_.emplace(settings, std::vector<mapping::Source>{});

  Result<> result;
  auto last_read = std::chrono::steady_clock::now();
  std::set<std::int32_t> left;
  StateReader::Events events;
  events.record = [&](auto partition, auto offset, auto key, auto value) {
    last_read = std::chrono::steady_clock::now();
    const auto applied = state_->apply(partition, offset, key, value, now());
    if (applied.kind == mapping::Applied::Kind::undecodable || applied.kind == mapping::Applied::Kind::refused)
      warn(fmt::format("the record at offset {} of partition {} is left out: {}", offset, partition, applied.reason));
  };
  events.end = [&](auto partition) { left.erase(partition); };
  events.error = [&](auto partition, auto, auto error, const auto& text) {
    if (auto refused = partition < 0 ? std::nullopt : refusal_of(StateOperation::read, error, topic_))
      result = std::move(*refused);
    log::debug("consumer of the state topic", {{"reason", text}});
  };
  events.gone = [&] { result = failure("the state topic was deleted while it was read"); };
  events.deleted = [&](auto partition, auto first) {
    warn(fmt::format("partition {} begins at offset {}: records were deleted from it", partition, first));
  };
  events.lost = [&](auto) { result = failure("the state topic was recreated while it was read"); };
  Wake wake;
  const auto reader = StateReader::make(destination, {topic_, partitions_}, wake, std::move(events));
  if (!reader) return reader.error();
  for (std::int32_t partition = 0; partition < partitions_; ++partition) {
    left.insert(partition);
    (*reader)->read_to_end(partition);
  }
  while (!left.empty() && result) {
    constexpr int records_at_a_time = 1000;
    if (!(*reader)->poll(records_at_a_time)) wake.wait(std::chrono::seconds(1));
    if (std::chrono::steady_clock::now() - last_read > silence_max)
      result = failure("{} partitions of the state topic do not answer", left.size());
  }
  return result;
}

}  // namespace proxy
