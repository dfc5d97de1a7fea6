#include "proxy/merge/recovery/traces.hpp"

#include "codec/frame.hpp"
#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/copy/reading/own_id.hpp"
#include "proxy/merge/matching/matcher.hpp"
#include "proxy/merge/model/hashed_records.hpp"
#include "proxy/merge/sending/outgoing_batches.hpp"

namespace proxy {
namespace {

using StoredHeader = codec::RecordBatchHeader;

constexpr std::int32_t sample_size = 128 << 10;

bool is_mapped(std::span<const std::byte> batch) {
  return codec::load<StoredHeader>(batch).producer_id < mapping::no_producer_id.value;
}

// Evenly spaced parts of a log, and its end. A small log is read whole.
class Samples {
 public:
  explicit Samples(LogView view) : view_(view) {}

  // Empty at the end, or if the log may not be read. Valid until the next call.
  Async<std::vector<std::span<const std::byte>>> next() {
    if (!range_) {
      const auto start = co_await view_.log.list_offset(view_.leader, kafka::OffsetSpec::log_start);
      const auto end = co_await view_.log.list_offset(view_.leader, kafka::OffsetSpec::high_watermark);
      range_ = OffsetRange{start, end};
      has_records_ = start < end;
    }
    for (; range_->from < range_->to && left_ > 0; --left_) {
      const kafka::FetchRequest request{range_->from, kafka::FetchMode::uncommitted, sample_size};
      try {
        fetched_ = co_await view_.log.fetch(view_.leader, request);
      } catch (const kafka::Error& error) {
        if (!error.is_authorization_failure()) throw;
        break;
      }
      auto batches = batches_with_records(fetched_.records);
      const auto read_to =
          batches.empty() ? range_->from + 1 : codec::load<StoredHeader>(batches.back()).last_offset() + 1;
      const auto last_sample = range_->to - (read_to - range_->from);
      range_->from = std::max(read_to, range_->from + (last_sample - range_->from) / std::max(left_ - 1, 1));
      if (batches.empty()) continue;
      --left_;
      co_return batches;
    }
    co_return std::vector<std::span<const std::byte>>();
  }

  bool has_records() const { return has_records_; }

 private:
  LogView view_;
  std::optional<OffsetRange> range_;  // that is still to be sampled
  int left_ = 32;
  bool has_records_ = false;
  kafka::Fetched fetched_;
};

using RecordKey = std::pair<std::int64_t, std::uint64_t>;

// Other partitions and sources can have equal records, so the ID and the sequence must fit too. A mirror keeps neither.
Async<bool> is_copy_of(const MergeRoute& route, kafka::Leader leader, StoredHeader stored, StoredHeader original,
                       std::int64_t offset, Labelling labelling) {
  if (OwnId::is_one(stored.producer_id) || OwnId::is_one(original.producer_id)) co_return true;
  const auto id = Matcher(route, leader).sent_id(stored, original, offset, labelling.is_shifted);
  if (!id) co_return false;
  if (labelling.has_any_salt)
    co_return mapping::layout::producer_of({*id}) == mapping::layout::producer_of({stored.producer_id});
  co_return co_await route.is_stored_as(leader, *id, stored.producer_id);
}

using SampledRecords = std::map<RecordKey, std::vector<StoredHeader>>;
constexpr std::int64_t replaced_timestamp = INT64_MIN;

void add_sample(SampledRecords& samples, std::int64_t timestamp, const HashedRecord& record,
                const StoredHeader& header) {
  for (const auto content : {std::optional(record.content), record.bare}) {
    if (!content) continue;
    auto& headers = samples[{timestamp, *content}];
    if (headers.empty() || headers.back().base_offset != header.base_offset) headers.push_back(header);
  }
}

Async<bool> has_original(const MergeRoute& route, kafka::Leader leader, const SampledRecords& stored,
                         std::vector<std::span<const std::byte>> originals, Labelling labelling) {
  const bool is_stamped = stored.begin()->first.first == replaced_timestamp;
  OutgoingBatches batches(route, labelling.is_shifted);
  for (const auto batch : originals) {
    // This merge never sends the batches that `chained` leaves out, so their records at the destination are no sign
    // that it has run before.
    bool is_left_out = false;
    if (is_mapped(batch)) is_left_out = co_await batches.is_returning(codec::load<StoredHeader>(batch).producer_id);
    if (is_left_out) continue;
    const auto records = hash_records(batch);
    for (const auto& record : records) {
      const auto found = stored.find({is_stamped ? replaced_timestamp : record.timestamp, record.content});
      if (found == stored.end()) continue;
      for (const auto& header : found->second) {
        const bool is_copy =
            co_await is_copy_of(route, leader, header, codec::load<StoredHeader>(batch), record.offset, labelling);
        if (is_copy) co_return true;
      }
    }
  }
  co_return false;
}

// Timestamps lead to the records' place at the source. Where one writer's history is followed by another's, only one
// end of the sample may be this source's.
Async<bool> find_by_timestamp(const MergeRoute& route, LogPair logs, const SampledRecords& stored,
                              Labelling labelling) {
  if (stored.empty()) co_return false;
  const std::set timestamps{stored.begin()->first.first, stored.rbegin()->first.first};
  for (const auto timestamp : timestamps) {
    const auto offset =
        co_await route.clusters.source.offset_at(route.from, logs.source.leader, std::max<std::int64_t>(timestamp, 0));
    if (offset < 0) continue;
    const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, sample_size};
    const auto slice = co_await read_slice(logs.source, request);
    const bool has_found = co_await has_original(route, logs.destination.leader, stored,
                                                 batches_with_records(slice.fetched.records), labelling);
    if (has_found) co_return true;
  }
  co_return false;
}

// For records whose timestamps the destination has replaced.
Async<bool> find_in_samples(const MergeRoute& route, LogPair logs, const SampledRecords& stored, Labelling labelling) {
  for (Samples samples(logs.source); !stored.empty();) {
    const auto batches = co_await samples.next();
    if (batches.empty()) break;
    const bool has_found = co_await has_original(route, logs.destination.leader, stored, batches, labelling);
    if (has_found) co_return true;
  }
  co_return false;
}

}  // namespace

Async<bool> holds_records_of(const MergeRoute& route, LogPair logs, Labelling labelling) {
  const auto memory = co_await route.clusters.context().comparisons.acquire(std::size_t{8} * sample_size);
  SampledRecords stamped;  // the first record of each batch
  for (Samples samples(logs.destination);;) {
    const auto batches = co_await samples.next();
    if (batches.empty()) break;
    SampledRecords stored;
    for (const auto batch : batches) {
      const auto header = codec::load<StoredHeader>(batch);
      if (!is_mapped(batch) && !OwnId::is_one(header.producer_id)) continue;
      const auto records = hash_records(batch);
      if (!header.has_append_time() && !route.settings.is_stamped)
        for (const auto& record : records) add_sample(stored, record.timestamp, record, header);
      else if (!records.empty())
        add_sample(stamped, replaced_timestamp, records.front(), header);
    }
    const bool has_found = co_await find_by_timestamp(route, logs, stored, labelling);
    if (has_found) co_return true;
  }
  co_return co_await find_in_samples(route, logs, stamped, labelling);
}

Async<Contents> contents_of(kafka::Client& destination, TopicPartition partition) {
  KafkaLog<> log(destination, std::move(partition));
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  Samples samples({destination.scheduler(), log, leader, true, "destination"});
  const auto batches = co_await samples.next();
  if (std::ranges::any_of(batches, is_mapped)) co_return Contents::mapped;
  co_return samples.has_records() ? Contents::foreign : Contents::empty;
}

}  // namespace proxy
