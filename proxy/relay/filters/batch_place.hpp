#pragma once
#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "mapping/topic_id.hpp"
#include "proxy/relay/filters/partition_key.hpp"

namespace proxy {

// The partition that a message is about at some point, as the broker knows it: by the topic's name or by its id.
struct BatchPlace {
  static constexpr std::size_t name_size_max = 249;  // of topics that can exist

  std::string topic_name;  // of no meaning where there is an id; of one that is too long the beginning
  std::optional<mapping::TopicId> topic_id;
  PartitionKey key;
  std::uint32_t batch_index = 0;  // within the partition's records
  std::int64_t base_offset = 0;   // of a request's batch, as the client has sent it

  // For people: the name, or the id as Kafka prints it.
  std::string topic() const { return topic_id ? topic_id->text() : topic_name; }

  void enter_by_name(std::span<const std::byte> name) {
    // Successive requests mostly name the same topic.
    if (!topic_id && !name.empty() &&
        topic_name == std::string_view(reinterpret_cast<const char*>(name.data()), name.size()) &&
        name.size() <= name_size_max)
      return;
    // One byte more than topics have, so that it is not taken for another.
    topic_name.assign(reinterpret_cast<const char*>(name.data()), std::min(name.size(), name_size_max + 1));
    topic_id.reset();
    key.topic = PartitionKey::hash(name);
  }

  void enter_by_id(std::span<const std::byte> id) {
    std::ranges::copy(id, topic_id.emplace().bytes.begin());
    key.topic = PartitionKey::hash(id);
  }
};

}  // namespace proxy
