#pragma once
#include "proxy/jobs/merge/model/clusters.hpp"
#include "proxy/jobs/merge/schemas/framing.hpp"

namespace proxy {

// -1: unlimited.
struct RetentionLimits {
  std::int64_t ms = -1, bytes = -1;
};

// What the topic task tells the partitions of one topic. Its `write_block` holds all of them.
struct MergeSettings : TopicSettings {
  bool is_stamped = false;    // the destination has LogAppendTime
  bool keeps_codec = false;   // the destination is known to store batches as they are compressed
  std::string shortage = {};  // why the partitions wait that the destination lacks
  RetentionLimits source_retention = {}, destination_retention = {};
  RetentionLimits default_retention =
      {};  // those of the destination's that are its brokers' defaults, and below the source's
  schemas::Parts translated = schemas::no_parts;
};

// A partition of the source, and the one that it is merged into.
struct MergeRoute {
  MergeClusters& clusters;
  TopicPartition from, to;
  const MergeSettings& settings;
  const OriginTable* former_ids = nullptr;  // set to search for what was merged under another source id

  PositionKey key() const { return {to.topic, clusters.source_id, from}; }
  bool accepts(const FindingType& type) const { return clusters.accepts(type, from.topic); }
  std::string accepting(const FindingType& type) const { return clusters.accepting(type, {from.topic}); }
  // The command with which an operator sets the position to an offset, `earliest` or `current`.
  std::string reset_command(const std::string& where) const;

  // The ID that the destination stores for a batch that is sent with this one. Nothing: the listener cannot tell.
  Async<std::optional<std::int64_t>> stored_id(kafka::Leader leader, std::int64_t id) const;
};

FatalError beyond_log_end(const MergeRoute& route, std::int64_t position, std::int64_t log_end);

}  // namespace proxy
