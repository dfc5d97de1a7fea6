#pragma once
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "mapping/topic_id.hpp"

namespace proxy {

// The ids of the destination's topics by their names, learnt from the Metadata responses that pass by. Old versions of
// Produce carry names, and what is remembered about a topic is keyed by its id. Shared by all threads; asked for
// batches of disputed sources and chained ids, and by a session once in a while for each topic. A source that has not
// needed one for a while has nothing to learn.
class TopicIds {
 public:
  using Clock = std::chrono::steady_clock;
  // A topic that is deleted and created again is another one, so an id is asked for again after half of this time and
  // unknown after all of it. So long a client that writes by name can be taken for the old topic's, if no client is
  // told that the topic is gone.
  static constexpr std::chrono::seconds fresh{5};
  static constexpr std::size_t size_max = 100'000;  // of topics
  static constexpr std::chrono::minutes needed_for{10};
  static constexpr std::size_t sources_max = 256;  // with a need of their own; beyond, some share one

  struct Known {
    mapping::TopicId id;
    Clock::time_point since;

    bool is_stale(Clock::time_point now) const { return now - since > fresh / 2; }  // to be asked for again
  };

  void need(std::size_t source, Clock::time_point now) {
    needed_until_[source % sources_max].store((now + needed_for).time_since_epoch().count());
  }
  bool are_needed(std::size_t source, Clock::time_point now) const {
    return now.time_since_epoch().count() < needed_until_[source % sources_max].load();
  }

  std::optional<Known> find(std::string_view name, Clock::time_point now) const;
  void learn(std::string_view name, const mapping::TopicId& id, Clock::time_point now);
  void forget(std::string_view name);
  // Another number after a topic was found to have another id or none: what was found before may be wrong.
  std::uint64_t changes() const { return changes_.load(std::memory_order_acquire); }

 private:
  mutable std::mutex mutex_;
  std::unordered_map<std::string, Known> known_;
  std::size_t full_at_ = size_max;  // of `known_`: then stale ones are looked for
  std::atomic<std::uint64_t> changes_ = 0;
  std::array<std::atomic<Clock::rep>, sources_max> needed_until_{};
};

// The names of the topics in the Metadata responses that pass by, for log lines about a request that has only an id.
// Shared by all threads.
class TopicNames {
 public:
  void learn(const mapping::TopicId& id, std::string_view name);
  std::optional<std::string> find(const mapping::TopicId& id) const;

 private:
  mutable std::mutex mutex_;
  std::map<mapping::TopicId, std::string> names_;  // at most TopicIds::size_max
};

// The state topic itself, which is not for clients: its name, and its id once a Metadata response has told it.
class StateTopicName {
 public:
  explicit StateTopicName(std::string name) : name_(std::move(name)) {}

  bool is(std::string_view name) const { return name == name_; }
  bool is(const mapping::TopicId& id) const;
  void learn(const mapping::TopicId& id);
  bool is_id_known() const {
    return (high_.load(std::memory_order_relaxed) | low_.load(std::memory_order_relaxed)) != 0;
  }
  const std::string& name() const { return name_; }

 private:
  std::string name_;
  std::atomic<std::uint64_t> high_ = 0, low_ = 0;  // of the id
};

}  // namespace proxy
