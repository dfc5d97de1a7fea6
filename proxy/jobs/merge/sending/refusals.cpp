#include "proxy/jobs/merge/sending/refusals.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

// The limit is unknown without DescribeConfigs, and a smaller batch can still exceed segment.bytes.
std::string remedy_for_size(const MergeRoute& route, std::size_t size) {
  const auto limit = route.settings.batch_size_max;
  return fmt::format(
      ". It takes {} bytes{}. Raise max.message.bytes{}", size,
      route.clusters.config.origin_header.empty() ? "" : " with the origin header",
      size > limit ? fmt::format(" of the topic there, which is {}", limit) : " or segment.bytes of the topic there");
}

}  // namespace

std::string remedy_for(const kafka::Error& refusal, const MergeRoute& route, std::size_t size) {
  if (is_too_large(refusal)) return remedy_for_size(route, size);
  switch (refusal.code()) {
    case kafka::Code::invalid_timestamp:
      return ". Raise message.timestamp.before.max.ms or message.timestamp.after.max.ms of the topic there";
    case kafka::Code::invalid_record:
      // With the policy alone, retention would delete the old records that compaction has kept.
      return fmt::format(
          ". A compacted topic refuses records without a key. Set cleanup.policy=delete, retention.ms=-1 and "
          "retention.bytes=-1 of the topic there in one change, and restore them when the batch is merged. Compaction "
          "then removes that record{}",
          route.clusters.destination.cluster().is_listener() ? ". For other causes, see the proxy's log" : "");
    case kafka::Code::corrupt_message: return ". Check the source's log with kafka-dump-log.sh";
    default: return "";
  }
}

}  // namespace proxy
