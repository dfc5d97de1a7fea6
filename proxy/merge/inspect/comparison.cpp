#include "proxy/merge/inspect/comparison.hpp"

#include "proxy/merge/inspect/superseded.hpp"
#include "proxy/merge/sending/return_filter.hpp"

namespace proxy::inspect {
namespace {

Excuses excuses_of(const SurveyedPartition& partition, config::Start::Kind start, const StoredRange& stored,
                   Rivals rivals) {
  const auto marks = partition.details() ? partition.details()->marks : Marks();
  const auto position = partition.position().value_or(INT64_MAX);
  Excuses excuses{.expired_max = static_cast<std::uint64_t>(stored.from),

                  .position = partition.position()};
  if (start == config::Start::Kind::time) excuses.skipped_to = partition.first_offset;
  if (start == config::Start::Kind::latest) excuses.skipped_to = marks.empty() ? position : marks.front().position;
  const auto kept = std::ranges::find_if(marks, [&](const Mark& mark) { return mark.offset >= stored.from; });
  if (stored.from > 0) excuses.expired_to = kept == marks.end() ? position : kept->position;
  if (!marks.empty()) excuses.merged_from = marks.front().position;
  excuses.has_rivals = rivals.has_sources || rivals.has_partitions;
  return excuses;
}

}  // namespace

Async<Comparison::Result> Comparison::run() {
  for (const auto& partition : partitions_)
    capacity_ += static_cast<std::size_t>(partition.stable_end - partition.log_start);
  capacity_ = std::min(capacity_, resources_.sought_max);
  const auto turn = co_await resources_.comparisons.acquire(1);
  const auto memory = co_await resources_.sought.acquire(capacity_);
  auto& home = search_of(home_);
  if (partitions_.front().has_destination) co_await home.open();
  sought_.emplace(natural_source(resources_.clusters.source.metadata().cluster_id).region, rivals_, capacity_);
  Result result;
  for (const auto& partition : partitions_) {
    result.verdicts.push_back({partition.from, partition.to, partition.log_start, partition.stable_end});
    tallies_.emplace_back(excuses_of(partition, resources_.clusters.config.start.kind, home.range(), rivals_), home_,
                          home.range().from);
    co_await read_source(partition, result.verdicts.back());
    ends_.push_back(sought_->sightings().size());
  }
  co_await search();
  sought_.reset();
  for (std::size_t index = 0; index < partitions_.size(); ++index)
    result.verdicts[index].counts = tallies_[index].finish(home.holes());
  const bool has_undecided =
      std::ranges::any_of(result.verdicts, [](const auto& one) { return one.counts.undecided > 0; });
  for (auto& verdict : result.verdicts) {
    verdict.is_ambiguous = (has_undecided || (has_twins_ && rivals_.has_partitions)) && verdict.counts.has_rival;
    verdict.is_compacted = home.is_compacted() && home.holes() > 0;
  }
  result.needs_repeat = has_unsure_surplus_ && search_count_ > 1;
  co_return result;
}

Async<> Comparison::read_source(const SurveyedPartition& partition, PartitionVerdict& verdict) {
  const auto route = partition.route(resources_.clusters);
  ReturnFilter filter(route);
  const verification::Log log{route.clusters.source, partition.from, "source", route.settings.is_source_compacted};
  const auto position = partition.position().value_or(INT64_MAX);
  verification::LogScanner scanner(log, share_, verdict.from, verdict.to);
  for (std::vector<HashedRecord> records; !scanner.is_at_end(); scanner.skip_batch()) {
    if (!scanner.advance()) co_await scanner.fetch();
    if (scanner.batch().empty()) continue;
    const auto header = scanner.header();
    if (!hash_records(scanner.batch(), records))
      throw verification::UnreadableLog(log, header.base_offset, "the batch is corrupt");
    std::erase_if(records,
                  [&](const HashedRecord& one) { return one.offset < scanner.start() || one.offset >= verdict.to; });
    bool is_left_out = false;
    if (filter.concerns(header.producer_id)) is_left_out = co_await filter.is_returning(header.producer_id);
    if (is_left_out) verdict.left_out += records.size();
    if (is_left_out || records.empty()) continue;
    if (sought_->sightings().size() + records.size() > capacity_) {
      co_await search();
      sought_->clear();
    }
    sought_->add(partition.from, header, records, position);
  }
  verdict.from = scanner.start();
}

// Passes the sightings to their partitions' tallies, which makes room for the next records.
Async<> Comparison::search() {
  const auto sightings = sought_->sightings();
  if (sightings.empty()) co_return;
  ++search_count_;
  co_await search_of(home_).search(*sought_, DestinationSearch::Scope::all, share_);
  for (const auto& other : elsewhere_) co_await search_of(other.first).search(*sought_, other.second, share_);
  sought_->find_twins();
  has_twins_ = has_twins_ || std::ranges::any_of(sightings, &Sighting::has_twin);
  has_unsure_surplus_ = has_unsure_surplus_ || sought_->has_unsure_surplus();
  for (std::size_t partition = 0, begin = 0; partition < tallies_.size(); ++partition) {
    const auto end = partition < ends_.size() ? std::exchange(ends_[partition], 0) : sightings.size();
    const auto own = sightings.subspan(begin, end - begin);
    begin = end;
    if (search_of(home_).is_compacted()) co_await find_superseded(partition, own);
    for (const auto& sighting : own) {
      if (sighting.is_found()) search_of(sighting.copy.partition).take(sighting.copy);
      tallies_[partition].add(sighting);
    }
  }
}

Async<> Comparison::find_superseded(std::size_t partition, std::span<Sighting> sightings) {
  SupersededRecords superseded(sightings, tallies_[partition].last_copy(),
                               partitions_[partition].position().value_or(INT64_MAX));
  if (superseded.mark()) co_return;
  auto places = superseded.partitions();
  places.insert(home_);
  for (const auto place : places) {
    const std::function see = [&](const HashedRecord& record) { superseded.see(record.key, place, record.offset); };
    co_await search_of(place).visit(see, share_);
    if (superseded.mark()) co_return;
  }
  superseded.mark_deleted_keys();
}

}  // namespace proxy::inspect
