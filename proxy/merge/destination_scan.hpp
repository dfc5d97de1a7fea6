#pragma once
#include "proxy/copy/reading/read.hpp"

namespace proxy {

enum class Likeness {
  none,
  possible,  // it may hold these records or the next ones, but that cannot be proved
  same,
};

// Compares a batch in the destination's log with one that a merge sends. `stored_id` is what the proxy makes of the
// latter's producer ID, if that is known.
Likeness compare_batches(std::span<const std::byte> stored, std::span<const std::byte> sent,
                         std::optional<std::int64_t> stored_id);

// Looks for a merge's batches, in their order, between those of the partition's other writers.
class DestinationScan {
 public:
  static constexpr std::size_t size_max = 256 << 20;  // bytes that are read behind the last batch found
  static constexpr std::int32_t fetch_size = 256 << 10;

  DestinationScan(LogView destination, std::int64_t from) : view_(destination), offset_(from) {}

  // `end` must not be above the high watermark.
  void extend_to(std::int64_t end);
  // False: the scan has reached its end, or cannot go on.
  Async<bool> find(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id);
  // Frees the fetched records.
  void pause() { unread_ = {}; }

  bool is_at_end() const { return offset_ >= end_; }
  std::int64_t offset() const { return offset_; }  // behind the last batch that was looked at
  // Why the batch that was not found may be there all the same. Empty: it is not.
  const std::string& doubt() const { return doubt_; }

 private:
  Async<bool> fetch();

  LogView view_;
  std::int64_t offset_;
  std::int64_t end_ = 0;
  std::size_t size_ = 0;
  kafka::Fetched unread_;
  std::string doubt_;
};

}  // namespace proxy
