#include "proxy/merge/inspect/tally.hpp"

#include <algorithm>

namespace proxy::inspect {
namespace {

void extend(std::optional<Difference>& absent, std::int64_t offset) {
  if (!absent) absent = {Difference::Kind::missing, offset, offset, 0};
  absent->to = offset;
  ++absent->records;
}

}  // namespace

const char* name_of(Difference::Kind kind) {
  switch (kind) {
    case Difference::Kind::missing: return "missing";
    case Difference::Kind::doubled: return "doubled";
    case Difference::Kind::out_of_order: break;
  }
  return "out_of_order";
}

void Tally::add(const Sighting& sighting) {
  const auto offset = sighting.offset;
  if (sighting.stored < 0) {
    if (!found_) extend(all_, offset);
    if (!found_ && offset < excuses_.skipped_to) {
      ++counts_.skipped;
    } else if (!found_ && offset < excuses_.expired_to && counts_.expired < excuses_.expired_max) {
      ++counts_.expired;
    } else {
      extend(gap_, offset);
      if (offset >= excuses_.position.value_or(INT64_MAX)) ++unmerged_;
    }
    return;
  }
  // This record was merged, so the absent ones before it were too, even if the position lags behind them. Compaction at
  // the destination may therefore explain their absence.
  unmerged_ = 0;
  close_gap(sighting.holes);
  found_ = sighting;
  if (sighting.surplus > 0) {
    counts_.doubled += sighting.surplus;
    note({Difference::Kind::doubled, offset, offset, sighting.surplus, sighting.again});
  } else if (sighting.stored < highest_ && !sighting.has_twin) {
    ++counts_.out_of_order;
    note({Difference::Kind::out_of_order, offset, offset, 1, sighting.stored});
  } else {
    ++counts_.records;
    continues_example_ = false;
    if (!sighting.has_twin) highest_ = sighting.stored;
  }
}

Counts Tally::finish(std::int64_t holes) {
  if (!found_ && !excuses_.position && all_)
    return {.missing = all_->records, .examples = {*all_}, .first_missing = all_->from};
  close_gap(holes);
  return counts_;
}

void Tally::close_gap(std::int64_t holes) {
  if (!gap_) return;
  const auto room = excuses_.is_compacted ? std::max<std::int64_t>(holes - (found_ ? found_->holes : 0), 0) : 0;
  const auto compacted = std::min(gap_->records - unmerged_, static_cast<std::uint64_t>(room));
  counts_.compacted += compacted;
  gap_->records -= compacted;
  if (counts_.missing == 0 && gap_->records > 0) counts_.first_missing = gap_->from;
  counts_.missing += gap_->records;
  if (gap_->records > 0) note(*gap_);
  gap_.reset();
}

void Tally::note(const Difference& difference) {
  constexpr std::size_t examples_max = 20;
  auto& examples = counts_.examples;
  if (continues_example_ && examples.back().kind == difference.kind) {
    examples.back().to = difference.to;
    examples.back().records += difference.records;
    return;
  }
  continues_example_ = examples.size() < examples_max;
  if (continues_example_) examples.push_back(difference);
}

}  // namespace proxy::inspect
