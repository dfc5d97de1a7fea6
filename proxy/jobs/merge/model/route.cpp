#include "proxy/jobs/merge/model/route.hpp"

#include <fmt/format.h>

namespace proxy {

Async<std::optional<std::int64_t>> MergeRoute::stored_id(kafka::Leader leader, std::int64_t id) const {
  if (former_ids != nullptr) co_return former_ids->mapped(leader.topic_id, to.partition, {id}).value;
  if (!clusters.mapper) co_return co_await clusters.destination.stored_id(to, leader, id);
  const mapping::ProducerId producer{id};
  const auto mapped = co_await clusters.mapper->map(clusters.scheduler, leader.topic_id, to.partition, producer);
  co_return mapped.value;
}

std::string MergeRoute::reset_command(const std::string& where) const {
  return clusters.position_command({fmt::format("{}:{}@{}", from.topic, from.partition, where)});
}

FatalError beyond_log_end(const MergeRoute& route, std::int64_t position, std::int64_t log_end) {
  return FatalError(
      fmt::format("the source's log ends at offset {}, before the position {}, so it has lost records. Stop all "
                  "instances, and choose where to continue: {}",
                  log_end, position, route.reset_command("OFFSET")));
}

}  // namespace proxy
