#pragma once
#include "proxy/mirror/lifecycle/gaps.hpp"

// The offsets that groups had at the standby before they overtook a topic. A group that goes back to them after a
// failover skips no input.
namespace proxy {

using OffsetsByGroup = std::map<std::string, std::map<TopicPartition, std::int64_t>>;  // by the names of the copies

// Of the consumer groups that match a pattern.
Async<OffsetsByGroup> read_group_offsets(kafka::Client& destination, std::vector<std::string> patterns);

// Call it before the first topic is recorded as overtaken. It stores nothing if another process has recorded one.
Async<> store_safe_offsets(MirrorClusters& clusters, GapStore& store);

// Zero if none is stored, which Kafka's tools raise to the log start offset.
std::int64_t safe_offset(const ReportValues& values, const std::string& group, mapping::TopicId copy,
                         std::int32_t partition);

}  // namespace proxy
