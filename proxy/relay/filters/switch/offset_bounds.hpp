#pragma once
#include <array>
#include <atomic>
#include <boost/container_hash/hash.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "mapping/translation.hpp"
#include "proxy/relay/filters/batch_place.hpp"

// No consumer's position is above the highest high watermark that the proxy has passed on: the partition's *bound*. A
// failover fills each partition up to its bound, so that no new record gets an offset below such a position.
namespace proxy {

struct OffsetBounds {
  // A topic is known as clients know it: by its name, or by the text of its id.
  std::map<std::string, std::map<std::int32_t, std::int64_t>> by_topic = {};

  void raise(const std::string& topic, std::int32_t partition, std::int64_t bound);
  void merge(const OffsetBounds& other);
  bool operator==(const OffsetBounds&) const = default;
};

// The bounds of one term, while the threads of a server raise them. They take at most 128 bytes for each partition of
// the active cluster and each way of naming it, and a sixteenth of that in large topics.
class SharedBounds {
 public:
  static constexpr std::int32_t block_size = 16;  // partitions
  using Block = std::array<std::atomic<std::int64_t>, block_size>;

  std::shared_ptr<Block> block(std::string topic, std::int32_t first_partition);
  // For a deleted topic, whose bounds must not count for a new one of its name.
  void forget(const std::string& topic);
  OffsetBounds snapshot() const;

 private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::int32_t>, std::shared_ptr<Block>> blocks_;
};

// Raises the shared bounds for one connection. It takes their lock only when it first meets a block.
class ConnectionBounds {
 public:
  // Both outlive it.
  ConnectionBounds(SharedBounds& shared, const mapping::Translation& translation)
      : shared_(shared), translation_(translation) {}

  void raise(const BatchPlace& place, std::int64_t high_watermark) {
    if (high_watermark <= 0 || place.key.partition < 0) return;
    const auto index = place.key.partition % SharedBounds::block_size;
    if (const Key key{place.key.topic, place.key.partition - index}; last_ == nullptr || key != last_key_)
      enter(key, place);
    auto& bound = (*last_)[static_cast<std::size_t>(index)];
    for (auto known = bound.load(std::memory_order_relaxed); known < high_watermark;)
      if (bound.compare_exchange_weak(known, high_watermark, std::memory_order_relaxed)) break;
  }

 private:
  using Key = std::pair<std::uint64_t, std::int32_t>;  // the topic's hash, and the block's first partition

  void enter(Key key, const BatchPlace& place);

  SharedBounds& shared_;
  const mapping::Translation& translation_;
  boost::unordered_flat_map<Key, std::shared_ptr<SharedBounds::Block>> blocks_;
  Key last_key_;
  SharedBounds::Block* last_ = nullptr;
};

}  // namespace proxy
