#include "proxy/jobs/merge/sending/outgoing_batches.hpp"

#include "codec/frame.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"

namespace proxy {

BatchForm batch_form(const MergeRoute& route, IdTranslation schema_ids) {
  const auto& config = route.clusters.config;
  // The command's merge has no name.
  const auto& origin = config.is_from_file() ? config.name : route.clusters.source_id;
  return {.size_max = route.settings.batch_size_max,
          .batches = config.batches,
          .header_name = config.origin_header,
          .header_value = origin,
          .destination_region = route.clusters.destination_region,
          .schema_ids = std::move(schema_ids)};
}

BatchForm OutgoingBatches::next_form(const RunPace& pace) {
  filter_.note_fetch();
  const auto find_id = [this](schemas::Use use) {
    const auto id = route_.clusters.translator->find(route_.from.topic, use);
    if (id) parts_with_ids_[use.part] = true;
    return id;
  };
  auto form = batch_form(route_, {route_.settings.translated, find_id});
  form.size_max = std::min(form.size_max, batch_size_max_);
  form.isolated_until = route_.settings.has_share_group ? INT64_MAX : isolated_until_;
  // The requests of several partitions are in flight together.
  form.request_time = pace.request_time() / std::max(route_.clusters.senders.use_count() - 1, 1L);
  constexpr std::size_t content_size_max = 8 << 20;  // which each consumer has to decompress
  if (route_.settings.keeps_codec) form.content_size_max = std::min(pace.limit().size, content_size_max);
  return form;
}

MergePlan OutgoingBatches::plan_whole(const LogSlice& slice) {
  filter_.note_fetch();
  return {slice, {}};
}

bool OutgoingBatches::isolate(const Write& write) {
  if (route_.clusters.config.batches == config::Batches::keep || write.from < isolated_until_) return false;
  isolated_until_ = write.to;
  return true;
}

std::uint64_t OutgoingBatches::take_withheld(std::int64_t position) {
  std::uint64_t count = 0;
  for (auto at = withheld_.begin(); at != withheld_.end() && at->first <= position; at = withheld_.erase(at))
    count += at->second;
  return count;
}

Async<std::optional<Write>> OutgoingBatches::next(MergePlan& plan) {
  for (;;) {
    const auto write = plan.next();
    if (!write) {
      if (!plan.untranslatable() || !filter_.concerns(plan.producer_id())) co_return std::nullopt;
      // Records that are left out need no schema at the destination.
      const auto passage = co_await filter_.passage_of(plan.producer_id());
      if (passage == Passage::copied) co_return std::nullopt;
      plan.skip_translation();
      continue;
    }
    const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
    auto passage = Passage::copied;
    if (filter_.concerns(header.producer_id)) passage = co_await filter_.passage_of(header.producer_id);
    if (passage == Passage::copied) {
      label_batch(*write, route_.from, is_shifted_);
      co_return write;
    }
    if (write->to <= counted_to_) continue;
    if (returning_ == 0)
      log::info("leaving out records that were merged into the source", {{"partition", to_string(route_.from)}});
    returning_ += static_cast<std::uint64_t>(header.record_count);
    if (passage == Passage::withheld) withheld_[write->to] = static_cast<std::uint64_t>(header.record_count);
    counted_to_ = write->to;
  }
}

}  // namespace proxy
