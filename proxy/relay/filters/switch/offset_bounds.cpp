#include "proxy/relay/filters/switch/offset_bounds.hpp"

#include <algorithm>

namespace proxy {

void OffsetBounds::raise(const std::string& topic, std::int32_t partition, std::int64_t bound) {
  if (bound <= 0) return;
  auto& known = by_topic[topic][partition];
  known = std::max(known, bound);
}

void OffsetBounds::merge(const OffsetBounds& other) {
  for (const auto& [topic, partitions] : other.by_topic)
    for (const auto& [partition, bound] : partitions) raise(topic, partition, bound);
}

std::shared_ptr<SharedBounds::Block> SharedBounds::block(std::string topic, std::int32_t first_partition) {
  const std::scoped_lock lock(mutex_);
  auto& block = blocks_[{std::move(topic), first_partition}];
  if (!block) block = std::make_shared<Block>();
  return block;
}

// A block stays while a connection has it, because that connection may go on with the new topic.
void SharedBounds::forget(const std::string& topic) {
  const std::scoped_lock lock(mutex_);
  for (auto at = blocks_.lower_bound({topic, 0}); at != blocks_.end() && at->first.first == topic;) {
    for (auto& bound : *at->second) bound.store(0, std::memory_order_relaxed);
    at = at->second.use_count() == 1 ? blocks_.erase(at) : std::next(at);
  }
}

OffsetBounds SharedBounds::snapshot() const {
  const std::scoped_lock lock(mutex_);
  OffsetBounds bounds;
  for (const auto& [key, block] : blocks_)
    for (std::int32_t index = 0; const auto& bound : *block)
      bounds.raise(key.first, key.second + index++, bound.load(std::memory_order_relaxed));
  return bounds;
}

void ConnectionBounds::enter(Key key, const BatchPlace& place) {
  constexpr std::size_t blocks_max = 10'000;
  if (blocks_.size() >= blocks_max) blocks_.clear();
  auto& block = blocks_[key];
  if (!block)
    block =
        shared_.block(place.topic_id ? translation_.to_client(*place.topic_id).text() : place.topic_name, key.second);
  last_key_ = key;
  last_ = block.get();
}

}  // namespace proxy
