#pragma once
#include <map>

#include "tests/memory/batch.hpp"
#include "tests/memory/settings.hpp"

namespace memory {

// One partition's log, which all of its replicas share. Times are milliseconds since 1970.
class Log {
 public:
  struct Appended {
    kafka::Code error = kafka::Code::none;
    kafka::Produced produced = {};
  };

  explicit Log(std::int64_t now);

  std::int64_t start() const { return start_; }
  std::int64_t end() const { return end_; }
  std::int64_t high_watermark() const { return high_watermark_; }
  std::int64_t last_stable() const;
  std::int64_t size() const;
  std::size_t segment_count() const { return segments_.size(); }

  // Validates a producer's batch as a leader does, and appends it unless it is a duplicate.
  Appended append(std::span<const std::byte> batch, const Settings& settings, std::int64_t now);
  kafka::Code append(const Marker& marker, const Settings& settings, std::int64_t now);
  // Appends a transactional batch and its abort marker without any check.
  void append_aborted(std::span<const std::byte> batch, const Settings& settings, std::int64_t now);
  // Moves the high watermark to the log end.
  void replicate() { high_watermark_ = end_; }

  // What a new leader does. It leaves the producers' state, so the tail must have no ID that a broker checks.
  void truncate_to(std::int64_t offset);
  // The first committed offset with this timestamp or a later one; -1: none.
  std::int64_t offset_at(std::int64_t timestamp) const;

  // Like a broker, it reads from one segment only. Throws OFFSET_OUT_OF_RANGE.
  kafka::Fetched fetch(const kafka::FetchRequest& request) const;
  std::vector<Stored> committed_records() const;
  std::vector<kafka::ProducerState> producers() const;
  bool knows(std::int64_t producer_id) const { return producers_.contains(producer_id); }
  bool has_open_transaction(kafka::ProducerEpoch producer) const {
    return open_transactions_.contains(producer.producer_id) &&
           producers_.at(producer.producer_id).epoch == producer.epoch;
  }

  std::int32_t epoch() const { return epoch_; }
  void begin_epoch();
  kafka::EpochEnd epoch_end(std::int32_t epoch) const;
  void forget_epoch() { has_forgotten_epoch_ = true; }
  bool has_forgotten_epoch() const { return has_forgotten_epoch_; }

  // ---- retention.cpp

  void delete_before(std::int64_t offset);
  void apply_retention(const Settings& settings, std::int64_t now);
  // Compacts the closed segments if enough of them is dirty.
  void clean(const Settings& settings, bool keeps_last_batch, std::int64_t now);

 private:
  struct Entry {
    std::int64_t last_offset;
    std::size_t position;
    std::int64_t cleaned_at = -1;  // for the first time; its tombstones expire from then on
  };
  struct Segment {
    std::int64_t base_offset;
    std::int64_t created, modified;
    std::int64_t max_timestamp = -1;
    Bytes bytes = {};
    std::vector<Entry> batches = {};

    std::span<const std::byte> batch(const Entry& entry) const;
    void add(std::span<const std::byte> batch, const Header& header, std::int64_t cleaned_at = -1);
    std::int64_t first_timestamp() const;
    std::int64_t largest_timestamp() const { return max_timestamp >= 0 ? max_timestamp : modified; }
  };
  struct Sequenced {
    std::int32_t first_sequence, last_sequence;
    std::int64_t base_offset, last_offset, timestamp;
  };
  struct Producer {
    std::int16_t epoch = -1;
    std::int32_t coordinator_epoch = -1;
    std::vector<Sequenced> recent = {};  // the last five batches of the epoch

    std::int32_t last_sequence() const { return recent.empty() ? -1 : recent.back().last_sequence; }
  };
  struct Aborted {
    std::int64_t producer_id, first_offset, marker_offset;
  };

  // Nothing if the batch is the producer's next.
  std::optional<Appended> check_sequence(const Header& header) const;
  void write(std::span<const std::byte> batch, Header header, const Settings& settings, std::int64_t now);
  void write(const Marker& marker, const Settings& settings, std::int64_t now);
  Producer& producer_of(const Header& header);
  void roll(std::int64_t now) { segments_.push_back({end_, now, now}); }
  bool is_aborted(const Header& header) const;
  std::int64_t end_of(std::size_t segment) const;

  template <typename Predicate>
  void delete_segments(std::int64_t now, Predicate is_expired);
  std::size_t cleanable_segments(const Settings& settings, std::int64_t now) const;
  void compact(std::size_t count, const Settings& settings, bool keeps_last_batch, std::int64_t now);

  std::vector<Segment> segments_;  // the last one is active
  std::int64_t start_ = 0, end_ = 0, high_watermark_ = 0, first_dirty_ = 0;
  std::int32_t epoch_ = 0;
  bool has_forgotten_epoch_ = false;
  std::map<std::int32_t, std::int64_t> epoch_starts_ = {{0, 0}};
  std::map<std::int64_t, Producer> producers_;
  std::map<std::int64_t, std::int64_t> open_transactions_;  // first offsets by producer id
  std::vector<Aborted> aborted_;                            // in the order of their markers
};

}  // namespace memory
