#pragma once
#include "codec/record_reader.hpp"
#include "proxy/mirror/record_digest.hpp"
#include "proxy/mirror/replication/committed_filter.hpp"
#include "proxy/mirror/replication/read.hpp"

namespace proxy {

// Iterates over what occupies the offsets of a log, from the batch that contains `from` up to `to`. It holds one Fetch
// response at a time. Offsets that compaction has freed have no entry.
class LogCursor {
 public:
  struct Entry {
    enum class Kind {
      record,
      uncommitted,  // an application's transaction marker or aborted batch: never was a committed record
      marker,       // a mirror's marker, which may stand for a record that compaction removed
      padding,
    };
    Kind kind;
    std::int64_t from;
    std::int64_t to;
    RecordDigest record = {};
  };

  LogCursor(LogView view, std::int64_t from, std::int64_t to) : view_(view), next_offset_(from), to_(to) {}

  // Moves to the next entry, at first to the first one.
  Async<> advance();
  // Empty at the end.
  const std::optional<Entry>& entry() const { return entry_; }
  // The header of the last batch read: that of the entry, if there is one.
  const std::optional<codec::RecordBatchHeader>& batch() const { return header_; }

 private:
  void enter(std::span<const std::byte> batch);
  void read_record();
  FatalError corrupt_batch() const;

  LogView view_;
  std::int64_t next_offset_;  // of the next fetch
  std::int64_t to_;
  std::int32_t fetch_size_ = 64 << 10;  // most comparisons need one batch
  kafka::Fetched unread_;
  CommittedFilter filter_{{}};
  std::optional<codec::RecordBatchHeader> header_;
  std::optional<codec::RecordReader> reader_;
  std::optional<Entry> entry_;
};

}  // namespace proxy
