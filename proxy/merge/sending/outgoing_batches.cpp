#include "proxy/merge/sending/outgoing_batches.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/merge/model/groups.hpp"

namespace proxy {

MergePlan OutgoingBatches::plan(const LogSlice& slice) {
  planned_at_ = route_.clusters.scheduler.now();
  const auto& config = route_.clusters.config;
  // The command's merge has no name.
  const auto& origin = config.is_from_file() ? config.name : route_.clusters.source.metadata().cluster_id;
  return {slice,
          {std::min(batch_size_max_, route_.settings.batch_size_max), config.batches, isolated_until_,
           config.origin_header, origin}};
}

MergePlan OutgoingBatches::plan_whole(const LogSlice& slice) {
  planned_at_ = route_.clusters.scheduler.now();
  return {slice, {}};
}

bool OutgoingBatches::isolate(const Write& write) {
  if (route_.clusters.config.batches == config::Batches::keep || write.from < isolated_until_) return false;
  isolated_until_ = write.to;
  return true;
}

Async<std::optional<Write>> OutgoingBatches::next(MergePlan& plan) {
  for (auto write = plan.next(); write; write = plan.next()) {
    const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
    bool is_left_out = false;
    if (header.producer_id < mapping::no_producer_id.value) is_left_out = co_await is_returning(header.producer_id);
    if (!is_left_out) {
      label_batch(*write, route_.from, is_shifted_);
      co_return write;
    }
    if (write->to <= counted_to_) continue;
    if (returning_ == 0)
      log::info("leaving out records that were merged into the source",
                {{"mirror", route_.clusters.config.name}, {"partition", to_string(route_.from)}});
    returning_ += static_cast<std::uint64_t>(header.record_count);
    counted_to_ = write->to;
  }
  co_return std::nullopt;
}

Async<bool> OutgoingBatches::is_returning(std::int64_t producer_id) {
  auto& clusters = route_.clusters;
  if (clusters.config.chained != config::Chained::automatic) co_return clusters.config.chained == config::Chained::skip;
  const mapping::ProducerId id{producer_id};
  bool is_destinations = false;
  if (clusters.source.metadata().cluster_id != clusters.destination.metadata().cluster_id)
    is_destinations = co_await clusters.origin.has(route_.settings.source_id, route_.from.partition, id, planned_at_);
  if (is_destinations) co_return co_await may_circulate();
  if (clusters.scheduler.now() < one_way_until_) co_return false;
  const bool is_two_way = co_await has_opposite_merge(route_);
  if (is_two_way)
    throw BlockedError(fmt::format(
        "topic {} at the destination is merged back into this one, so the records that were merged here from elsewhere "
        "would circulate. Set {} to skip in both directions, and merge their source into each topic directly",
        route_.to.topic, clusters.setting("chained")));
  one_way_until_ = clusters.scheduler.now() + std::chrono::seconds(5);
  co_return false;
}

// Whether records that came from the destination cluster could loop if they were sent back to it. They cannot if the
// positions stored at the source show that they came from other topics, and no merge reads the destination topic. A
// merge stores its position before its first batch, so the position for a fetched batch is already there.
Async<bool> OutgoingBatches::may_circulate() {
  auto& clusters = route_.clusters;
  if (clusters.scheduler.now() < judged_until_) co_return may_circulate_;
  co_await clusters.source_positions.refresh();
  bool may = !clusters.source_positions.is_fed_without(route_.from.topic, clusters.destination.metadata().cluster_id,
                                                       route_.to.topic);
  if (!may) may = co_await is_merged_on(route_);
  may_circulate_ = may;
  judged_until_ = clusters.scheduler.now() + std::chrono::seconds(5);
  co_return may;
}

}  // namespace proxy
