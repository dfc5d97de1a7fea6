#pragma once
#include <deque>
#include <unordered_map>
#include <unordered_set>

#include "proxy/jobs/merge/matching/matcher.hpp"

namespace proxy {

// What a merge's batch is known by at the destination.
enum class Evidence {
  ids,                   // its producer ID, epoch and sequence, and its records. That is proof
  content,               // its records alone, after a move: a mirror keeps no producer IDs and no batches
  content_without_time,  // the same if the destination replaces timestamps
};

// Where a batch is in its source, which tells its joined copies, and later batches that have overtaken it.
struct SourcePlace {
  Matcher& matcher;
  OffsetRange rest;  // from its first record to the last one that may have been sent
  const std::unordered_map<std::uint64_t, std::int64_t>& offsets;  // of the first batches of the search, by batch_key()
};

// Looks for a merge's batches, in their order, between those of the partition's other writers.
class DestinationScan {
 public:
  static constexpr std::int32_t usual_fetch_size = 256 << 10;

  DestinationScan(LogView destination, std::int64_t from, Evidence evidence, schemas::Parts translated,
                  std::int32_t fetch_size = usual_fetch_size)
      : view_(destination), evidence_(evidence), translated_(translated), fetch_size_(fetch_size), offset_(from) {}

  // A comparison by content passes over the batches whose producer ID this refuses.
  void restrict_to(std::function<bool(std::int64_t)> is_candidate) { is_candidate_ = std::move(is_candidate); }
  // `end` must not be above the high watermark.
  void extend_to(std::int64_t end);
  // Returns how many of the batch's first records it has found. 0: the scan has reached its end, or cannot go on.
  Async<std::int32_t> find(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id,
                           const SourcePlace* place = nullptr);
  // Frees the fetched records.
  void pause() { unread_ = {}; }

  bool is_at_end() const { return offset_ >= end_ && records_.empty(); }
  std::int64_t offset() const { return offset_; }            // behind the last batch that was looked at
  std::int64_t found_to() const { return found_to_; }        // behind the last record found
  std::int32_t found_epoch() const { return found_epoch_; }  // the leader epoch of its batch
  // Whether it has passed a batch with this key while it looked for another.
  bool has_passed(std::uint64_t key) const { return passed_.contains(key); }
  // Whether it has passed a later batch of the source while it looked for an earlier one.
  bool is_overtaken() const { return is_overtaken_; }
  // Why a part of the log could not be read since the last record found. Empty: all was.
  const std::string& obstacle() const { return obstacle_; }
  // Whether a comparison by content has met a record that could have been a copy, and was none.
  bool has_met_others() const { return has_met_others_; }
  // Why the batch that was not found may be there all the same. Empty: it is not.
  const std::string& doubt() const { return obstacle_.empty() ? doubt_ : obstacle_; }

 private:
  std::span<const std::byte> next_batch();
  Async<std::int32_t> find_batch(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id,
                                 const SourcePlace* place);
  Async<bool> holds_joined(std::span<const std::byte> stored, std::span<const std::byte> sent,
                           const SourcePlace& place);
  std::int32_t take_joined(std::span<const std::byte> sent, const SourcePlace& place);
  void open_records(std::span<const std::byte> stored, std::int64_t from);
  Async<std::int32_t> find_records(std::span<const std::byte> sent);
  void note_found(std::int64_t to);
  Async<bool> fetch();

  LogView view_;
  Evidence evidence_;
  schemas::Parts translated_;  // whose schema ids do not count
  std::function<bool(std::int64_t)> is_candidate_;
  std::int32_t fetch_size_;
  std::int64_t offset_;
  std::int64_t end_ = 0, found_to_ = -1;
  std::int32_t found_epoch_ = -1;
  std::size_t size_ = 0;  // bytes that were read behind the last batch found
  kafka::Fetched unread_;
  codec::RecordBatchHeader header_{};  // of the last batch that was looked at
  std::deque<HashedRecord> records_;   // its rest, if it is joined or the content is compared
  std::unordered_set<std::uint64_t> passed_;
  std::string obstacle_, doubt_;
  bool has_met_others_ = false, is_overtaken_ = false;
};

}  // namespace proxy
