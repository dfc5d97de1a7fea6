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
    case Difference::Kind::undecided: return "undecided";
    case Difference::Kind::out_of_order: break;
  }
  return "out_of_order";
}

void Tally::add_absent(const Sighting& sighting) {
  const auto offset = sighting.offset;
  if (!last_copy_) extend(all_, offset);
  if (!last_copy_ && offset < excuses_.skipped_to) {
    ++counts_.skipped;
  } else if (!last_copy_ && offset < excuses_.expired_to && counts_.expired < excuses_.expired_max) {
    ++counts_.expired;
    counts_.last_expired = offset;
  } else {
    extend(gap_.all, offset);
    if (!sighting.is_superseded) extend(gap_.if_followed, offset);
    if (!sighting.is_superseded || offset >= excuses_.position.value_or(0)) extend(gap_.if_last, offset);
  }
}

void Tally::add(const Sighting& sighting) {
  constexpr int lookalikes_min = 3;  // so many in a row suggest a copying tool
  const auto offset = sighting.offset;
  const auto& copy = sighting.copy;
  // A move has replaced the IDs of what was merged the other way.
  const bool can_be_original = sighting.is_mirrored && copy.author == Author::client;
  const bool is_merges = offset >= excuses_.merged_from && !can_be_original;
  const bool is_elsewhere = copy.is_by_content() && copy.partition != partition_ && copy.author != Author::client;
  if (!sighting.is_found() || (copy.is_lookalike() && is_merges) ||
      (is_elsewhere && (is_merges || offset >= excuses_.position.value_or(0))))
    return add_absent(sighting);
  if (gap_.all) close_gap(gap_.if_followed, holes_before(copy));
  last_copy_ = copy;
  counts_.last_found = offset;
  if (copy.author == Author::client) counts_.last_foreign = offset;
  if (copy.is_by_content()) ++counts_.by_content;
  const bool has_rival = excuses_.has_rivals && copy.is_by_content() && copy.author != Author::client;
  counts_.has_rival = counts_.has_rival || has_rival;
  lookalikes_ = sighting.has_lookalike ? std::min(lookalikes_ + 1, lookalikes_min) : 0;
  auto& highest = highest_[{copy.partition, can_be_original}];
  const bool is_early = copy.offset < highest.any && !sighting.has_twin;
  const bool is_open = lookalikes_ == lookalikes_min ||
                       (is_early && sighting.surplus == 0 && (has_rival || copy.offset > highest.certain));
  const auto undecided = std::max(sighting.undecided, is_open ? 1U : 0U);
  counts_.undecided += undecided;
  if (sighting.surplus > 0) {
    counts_.doubled += sighting.surplus;
    note({Difference::Kind::doubled, offset, offset, sighting.surplus, sighting.again});
  } else if (undecided > 0) {
    note({Difference::Kind::undecided, offset, offset, undecided, std::max(sighting.again, copy.offset)});
  } else if (is_early) {
    ++counts_.out_of_order;
    note({Difference::Kind::out_of_order, offset, offset, 1, copy.offset});
  } else {
    ++counts_.records;
    continues_example_ = false;
    if (!sighting.has_twin) highest = {copy.offset, has_rival ? highest.certain : copy.offset};
  }
}

Counts Tally::finish(std::int64_t holes) {
  if (!last_copy_ && !excuses_.position && all_)
    return {.missing = all_->records, .examples = {*all_}, .first_missing = all_->from, .next_missing = all_->from};
  const auto& unexplained = holes_before(last_copy_) == holes ? gap_.all : gap_.if_followed;
  if (unexplained) counts_.next_unexplained = unexplained->from;
  if (gap_.all) counts_.next_missing = close_gap(gap_.if_last, holes);
  return counts_;
}

// Nothing: it is in another partition.
std::optional<std::int64_t> Tally::holes_before(const std::optional<StoredCopy>& copy) const {
  if (!copy) return 0;
  return copy->partition == partition_ ? std::optional(copy->offset - log_start_ - copy->ordinal) : std::nullopt;
}

// A compacted record has left a hole between its neighbours. Returns the first missing offset, or -1.
std::int64_t Tally::close_gap(std::optional<Difference> missing, std::optional<std::int64_t> holes) {
  const auto all = *std::exchange(gap_, {}).all;
  auto compacted = all.records - (missing ? missing->records : 0);
  if (const auto before = holes_before(last_copy_);
      holes && before && std::cmp_greater(compacted, std::max<std::int64_t>(*holes - *before, 0))) {
    compacted = static_cast<std::uint64_t>(std::max<std::int64_t>(*holes - *before, 0));
    missing = Difference{all.kind, all.from, all.to, all.records - compacted};
  }
  counts_.compacted += compacted;
  if (!missing) return -1;
  if (counts_.missing == 0) counts_.first_missing = missing->from;
  counts_.missing += missing->records;
  note(*missing);
  return missing->from;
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
