#include "proxy/relay/filters/topic_ids.hpp"

#include <algorithm>
#include <cstring>

namespace proxy {
namespace {

// As they lie in memory: they are compared, and not read.
std::pair<std::uint64_t, std::uint64_t> halves(const mapping::TopicId& id) {
  std::uint64_t high = 0, low = 0;
  std::memcpy(&high, id.bytes.data(), sizeof high);
  std::memcpy(&low, id.bytes.data() + sizeof high, sizeof low);
  return {high, low};
}

}  // namespace

std::optional<TopicIds::Known> TopicIds::find(std::string_view name, Clock::time_point now) const {
  const std::lock_guard lock(mutex_);
  const auto at = known_.find(std::string(name));
  if (at == known_.end() || now - at->second.since > fresh) return std::nullopt;
  return at->second;
}

void TopicIds::learn(std::string_view name, const mapping::TopicId& id, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (known_.size() >= full_at_) {
    std::erase_if(known_, [&](const auto& entry) { return now - entry.second.since > fresh; });
    full_at_ = std::max(size_max, 2 * known_.size());  // or a cluster of more topics had all looked at for each
  }
  auto& known = known_[std::string(name)];
  if (known.id != id) changes_.fetch_add(1, std::memory_order_release);
  known = {id, now};
}

void TopicIds::forget(std::string_view name) {
  const std::lock_guard lock(mutex_);
  if (known_.erase(std::string(name)) > 0) changes_.fetch_add(1, std::memory_order_release);
}

void TopicNames::learn(const mapping::TopicId& id, std::string_view name) {
  const std::lock_guard lock(mutex_);
  if (names_.size() >= TopicIds::size_max) names_.clear();
  names_.try_emplace(id, name);
}

std::optional<std::string> TopicNames::find(const mapping::TopicId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = names_.find(id);
  return found != names_.end() ? std::optional(found->second) : std::nullopt;
}

bool StateTopicName::is(const mapping::TopicId& id) const {
  const auto [high, low] = halves(id);
  return (high | low) != 0 && high == high_.load(std::memory_order_relaxed) &&
         low == low_.load(std::memory_order_relaxed);
}

void StateTopicName::learn(const mapping::TopicId& id) {
  const auto [high, low] = halves(id);
  high_.store(high, std::memory_order_relaxed);
  low_.store(low, std::memory_order_relaxed);
}

}  // namespace proxy
