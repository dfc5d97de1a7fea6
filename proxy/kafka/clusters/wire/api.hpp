#pragma once
#include <algorithm>
#include <map>
#include <variant>

#include "codec/message_reader.hpp"
#include "codec/writer.hpp"
#include "proxy/kafka/client/broker.hpp"
#include "proxy/kafka/clusters/broker_connection.hpp"

// What the definitions of the individual APIs have in common.
namespace proxy::kafka {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

// A broker handles one request of a connection at a time, so requests that can be slow have their own connections.
enum class Lane { metadata, offsets, groups, admin, deletes, produce, padding, markers, pipelined, runs };

// Not every response has these two fields.
inline std::string_view error_message_of(const codec::MessageValue& fields) {
  return fields.declares("ErrorMessage") ? fields["ErrorMessage"].text() : "";
}

inline std::chrono::milliseconds throttle_time_of(const codec::MessageValue& response) {
  constexpr std::int64_t ms_max = 300'000;
  const auto ms = response.declares("ThrottleTimeMs") ? response["ThrottleTimeMs"].number : 0;
  return std::chrono::milliseconds(std::min(ms, ms_max));
}

// The base of an API whose request carries many items: partitions, topics or groups. Each API adds
//   static constexpr Call call;
//   static void write(codec::Writer&, codec::Version, const Items&);
//   static Results read(const codec::MessageValue&, const Items&);
template <Lane on_lane, typename KeyType, typename ItemType, typename ValueType>
struct Api {
  using Key = KeyType;
  using Item = ItemType;
  using Value = ValueType;
  using Items = std::map<Key, Item>;
  using Results = std::map<Key, std::variant<Value, Error>>;

  static constexpr Lane lane = on_lane;
  static constexpr std::size_t in_flight_max = 1;
  // A request takes items until their weights reach the capacity, and always at least one.
  static std::size_t capacity(codec::Version) { return 10'000; }
  static std::size_t weight(const Item&) { return 1; }

  // `value`, unless `fields` has an error code.
  static std::variant<Value, Error> result(const codec::MessageValue& fields, Value value = {}) {
    const auto code = static_cast<Code>(fields["ErrorCode"].number);
    if (code != Code::none) return broker_error(code, error_message_of(fields));
    return value;
  }
};

inline std::int32_t int32_of(const codec::MessageValue& field) {
  return static_cast<std::int32_t>(field.number);
}
inline std::string string_of(const codec::MessageValue& field) {
  return std::string(field.text());
}
inline Code code_of(const codec::MessageValue& fields) {
  return static_cast<Code>(fields["ErrorCode"].number);
}
inline mapping::TopicId topic_id_of(const codec::MessageValue& fields) {
  mapping::TopicId id;
  std::ranges::copy(fields["TopicId"].bytes, id.bytes.begin());
  return id;
}

// Writes an array of topics, each with an array of partitions, from a map keyed by TopicPartition.
// `write_partition(item)` adds what follows the partition index.
template <typename Items, typename WritePartition, typename WriteTopic>
void write_topics(codec::Writer& body, const Items& items, WritePartition write_partition, WriteTopic write_topic) {
  std::map<std::string_view, std::size_t> counts;
  for (const auto& [partition, item] : items) ++counts[partition.topic];
  body.array(counts.size());
  auto next = items.begin();
  for (const auto& [topic, count] : counts) {
    write_topic(topic, next->second);
    body.array(count);
    for (std::size_t i = 0; i < count; ++i, ++next) {
      body.integer(next->first.partition);
      write_partition(next->second);
    }
    body.no_tags();
  }
}
template <typename Items, typename WritePartition>
void write_topics(codec::Writer& body, const Items& items, WritePartition write_partition) {
  write_topics(body, items, write_partition, [&](std::string_view topic, const auto&) { body.string(topic); });
}

// Calls `read(partition, fields)` for each partition in an array of topics.
template <typename Read>
void read_topics(const codec::MessageValue& topics, Read read, std::string_view name = "Name",
                 std::string_view index = "PartitionIndex") {
  for (const auto& topic : topics.elements)
    for (const auto& fields : topic["Partitions"].elements)
      read(TopicPartition{string_of(topic[name]), int32_of(fields[index])}, fields);
}

}  // namespace proxy::kafka
