#include "proxy/merge/inspect/sought_records.hpp"

#include <algorithm>
#include <ranges>

namespace proxy::inspect {

std::uint32_t kept_number(std::int16_t epoch, std::int32_t sequence, std::int64_t index) {
  constexpr std::uint32_t spread = 0x9e3779b1;  // keeps the sequences of different epochs far apart
  return static_cast<std::uint32_t>((sequence + index) & INT32_MAX) + static_cast<std::uint32_t>(epoch) * spread;
}

std::uint64_t SoughtRecords::key_of(std::uint64_t content, std::int64_t timestamp) const {
  return basis_.has_timestamp ? hash_pair(content, static_cast<std::uint64_t>(timestamp)) : content;
}

void SoughtRecords::add(const HashedRecord& record, const Numbers& numbers) {
  sightings_.push_back({record.offset});
  identities_.push_back(
      {key_of(record.content, record.timestamp),
       {basis_.has_sequence ? numbers.kept : 0, static_cast<std::uint32_t>(numbers.joined.value_or(0))}});
  constexpr std::uint32_t gap_max = 1 << 16;  // more than a joined batch has
  if (const auto number = identities_.back().numbers.back();
      !stretches_.empty() && number - stretches_.back().second <= gap_max)
    stretches_.back().second = number;
  else
    stretches_.emplace_back(number, number);
  earliest_ = std::min(earliest_, record.timestamp);
  latest_ = std::max(latest_, record.timestamp);
}

const std::vector<SoughtRecords::Entry>& SoughtRecords::sorted(Form form) {
  auto& entries = sorted_.at(static_cast<std::size_t>(form));
  if (!entries.empty()) return entries;
  entries.reserve(identities_.size());
  for (std::uint32_t index = 0; index < identities_.size(); ++index)
    entries.push_back({identities_[index].key, identities_[index].numbers.at(static_cast<std::size_t>(form)), index});
  std::ranges::sort(entries);
  for (std::size_t i = 1; i < entries.size(); ++i)
    if (entries[i].key == entries[i - 1].key && entries[i].number == entries[i - 1].number)
      sightings_[entries[i].index].has_twin = sightings_[entries[i - 1].index].has_twin = true;
  return entries;
}

// A stored joined batch was either joined by this merge, or joined by an earlier merge of a chain and copied unchanged.
// So its records are looked up both by source offset and by producer epoch and sequence.
SoughtRecords::Claims SoughtRecords::claims_of(const HashedRecord& stored, const Numbers& numbers) const {
  constexpr std::uint32_t sequence_max = INT32_MAX;
  Claims claims;
  for (const auto content : {std::optional(stored.content), stored.bare}) {
    if (!content) continue;
    const auto key = key_of(*content, stored.timestamp);
    if (basis_.has_sequence && numbers.joined) {
      const auto first = static_cast<std::uint32_t>(*numbers.joined);
      const auto last = first + static_cast<std::uint32_t>(numbers.gaps);
      claims.push_back({Form::joined, key, first, last});
      if (last > sequence_max) claims.push_back({Form::joined, key, 0, last & sequence_max});
    }
    const auto kept = basis_.has_sequence ? numbers.kept : 0;
    claims.push_back({Form::kept, key, kept, kept});
  }
  return claims;
}

bool SoughtRecords::is_in_turn(const Claim& claim) const {
  if (next_ >= identities_.size() || sightings_[next_].stored >= 0) return false;
  const auto number = identities_[next_].numbers.at(static_cast<std::size_t>(claim.form));
  return identities_[next_].key == claim.key && number >= claim.first && number <= claim.last;
}

// Whether the stored record can just as well be an equal one that is not sought, such as one that the source has
// deleted.
bool SoughtRecords::is_at_edge(const Claim& claim) const {
  return claim.first != claim.last && std::ranges::none_of(stretches_, [&](const auto& stretch) {
           return claim.first >= stretch.first && claim.last <= stretch.second;
         });
}

// A record that fits and was not seen yet. If all that fit were seen, `taken` gets one of them unless it has one.
std::optional<std::size_t> SoughtRecords::find_free(const Claim& claim, Sighting*& taken) {
  const auto& entries = sorted(claim.form);
  const std::ranges::subrange equal(std::ranges::lower_bound(entries, Entry{claim.key, claim.first, 0}),
                                    std::ranges::upper_bound(entries, Entry{claim.key, claim.last, UINT32_MAX}));
  if (equal.empty()) return std::nullopt;
  auto& last = sightings_[equal.back().index];
  if (taken == nullptr) taken = &last;
  if (last.surplus > 0) return std::nullopt;
  const auto is_free = [this](const Entry& entry) { return sightings_[entry.index].stored < 0; };
  auto found = equal.end();
  if (claim.first == claim.last)
    found = std::find_if(std::ranges::lower_bound(equal, next_, {}, &Entry::index), equal.end(), is_free);
  if (found == equal.end()) found = std::ranges::find_if(equal, is_free);
  return found == equal.end() ? std::nullopt : std::optional<std::size_t>(found->index);
}

void SoughtRecords::see(const HashedRecord& stored, const Numbers& numbers, std::int64_t holes) {
  const auto claims = claims_of(stored, numbers);
  std::optional<std::size_t> index;
  if (std::ranges::any_of(claims, [this](const Claim& claim) { return is_in_turn(claim); })) index = next_;
  Sighting* taken = nullptr;
  for (const auto& claim : claims)
    if (!index) index = find_free(claim, taken);
  const auto& first = claims.front();
  if (index) {
    if (is_at_edge(first)) ++uncertain_[first.key];
    sightings_[*index].stored = stored.offset;
    sightings_[*index].holes = holes;
    next_ = *index + 1;
    return;
  }
  if (taken == nullptr || is_at_edge(first)) return;
  if (const auto excuse = uncertain_.find(first.key); excuse != uncertain_.end() && excuse->second > 0)
    --excuse->second;
  else if (taken->surplus++ == 0)
    taken->again = stored.offset;
}

}  // namespace proxy::inspect
