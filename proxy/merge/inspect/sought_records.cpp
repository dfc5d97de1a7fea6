#include "proxy/merge/inspect/sought_records.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "codec/frame.hpp"
#include "codec/record_reader.hpp"

namespace proxy::inspect {
namespace {

template <typename Bytes>
std::uint64_t hash_of(const Bytes& bytes) {
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(bytes.data()), bytes.size() * sizeof bytes[0]});
}

// The reader's pieces depend on the compression, so the content is hashed in blocks of a fixed size.
std::uint64_t hash_content(codec::RecordReader& reader, std::string& block) {
  constexpr std::size_t block_size = 16 << 10;
  std::array<std::uint64_t, 2> hashes{};
  block.clear();
  for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content()) {
    while (!piece.empty()) {
      if (block.size() == block_size) {
        hashes = {hash_of(hashes), hash_of(block)};
        block.clear();
      }
      const auto size = std::min(piece.size(), block_size - block.size());
      block.append(reinterpret_cast<const char*>(piece.data()), size);
      piece = piece.subspan(size);
    }
  }
  return hash_of(block) ^ hashes[0] ^ (hashes[1] << 1);
}

}  // namespace

bool read_keys(std::span<const std::byte> batch, std::int16_t epoch, std::int32_t sequence, Basis basis,
               std::vector<KeyedRecord>& records) {
  const std::int64_t base_offset = codec::load<codec::RecordBatchHeader>(batch).base_offset;
  records.clear();
  codec::RecordReader reader(batch);
  std::string block;
  for (auto record = reader.next(); record; record = reader.next()) {
    const auto number = std::int64_t{epoch} << 32 | ((sequence + record->offset - base_offset) & INT32_MAX);
    const std::array parts{static_cast<std::int64_t>(hash_content(reader, block)), basis.has_sequence ? number : 0,
                           basis.has_timestamp ? record->timestamp : 0};
    records.push_back({record->offset, record->timestamp, hash_of(parts)});
  }
  return !reader.failed();
}

void SoughtRecords::add(const KeyedRecord& record) {
  sightings_.push_back({record.offset});
  keys_.push_back(record.key);
  earliest_ = std::min(earliest_, record.timestamp);
  latest_ = std::max(latest_, record.timestamp);
}

void SoughtRecords::find_twins() {
  if (!sorted_.empty()) return;
  sorted_.reserve(keys_.size());
  for (std::size_t index = 0; index < keys_.size(); ++index) sorted_.emplace_back(keys_[index], index);
  std::ranges::sort(sorted_);
  for (std::size_t i = 1; i < sorted_.size(); ++i)
    if (sorted_[i].first == sorted_[i - 1].first)
      sightings_[sorted_[i].second].has_twin = sightings_[sorted_[i - 1].second].has_twin = true;
}

void SoughtRecords::see(const KeyedRecord& stored, std::int64_t holes) {
  if (next_ >= keys_.size() || keys_[next_] != stored.key || sightings_[next_].stored >= 0) {
    find_twins();
    const auto equal = std::ranges::equal_range(sorted_, stored.key, {}, &Entry::first);
    if (equal.empty()) return;
    auto& last = sightings_[equal.back().second];
    const auto is_free = [this](const Entry& entry) { return sightings_[entry.second].stored < 0; };
    auto found = equal.end();
    if (last.surplus == 0) {
      found = std::find_if(std::ranges::lower_bound(equal, next_, {}, &Entry::second), equal.end(), is_free);
      if (found == equal.end()) found = std::ranges::find_if(equal, is_free);
    }
    if (found == equal.end()) {
      if (last.surplus++ == 0) last.again = stored.offset;
      return;
    }
    next_ = found->second;
  }
  sightings_[next_].stored = stored.offset;
  sightings_[next_].holes = holes;
  ++next_;
}

}  // namespace proxy::inspect
