#include "proxy/jobs/merge/sending/direct_regions.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy {

Async<> DirectRegions::refresh() {
  auto& clusters = route_.clusters;
  auto& own = clusters.destination_origins.of(clusters.source_id);
  co_await own.refresh();
  auto writers = clusters.positions.source_ids(route_.to.topic);
  writers.push_back(clusters.source_id);
  writers.append_range(clusters.config.other_source_ids);  // listeners have no positions
  source_ids_.clear();
  for (const auto& id : writers)
    if (const auto registered = own.table().regions().find(id); registered != own.table().regions().end())
      source_ids_[registered->second] = id;
  next_read_ = clusters.scheduler.next_tick(std::chrono::seconds(30));
}

Async<> DirectRegions::require_distinct(mapping::ProducerId id, Scheduler::Time fetched_at) {
  auto& clusters = route_.clusters;
  if (route_.accepts(merge_found::shared_region)) co_return;
  if (clusters.scheduler.now() >= next_read_) co_await refresh();
  const auto region = mapping::layout::region_of(id);
  const auto direct = source_ids_.find(region);
  if (direct == source_ids_.end()) co_return;
  auto& origin = clusters.source_origins.of(direct->second);
  if (co_await origin.has(route_.settings.source_id, route_.from.partition, id, fetched_at)) co_return;
  throw FindingError(
      merge_found::shared_region,
      fmt::format("it has records that were merged into the source with the region {}, which the source {} has at the "
                  "destination. Their producers could get the same IDs, and lose records after a failure",
                  region.value, direct->second),
      fmt::format("Merge into another topic with {}, or give {} another `region` and source ID. If their batches can "
                  "never be equal, add {}",
                  clusters.setting("into"), direct->second, route_.accepting(merge_found::shared_region)));
}

}  // namespace proxy
