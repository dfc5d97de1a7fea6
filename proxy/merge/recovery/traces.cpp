#include "proxy/merge/recovery/traces.hpp"

#include <ranges>

#include "codec/frame.hpp"
#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/copy/reading/own_id.hpp"
#include "proxy/merge/matching/matcher.hpp"
#include "proxy/merge/model/authors.hpp"
#include "proxy/merge/model/hashed_records.hpp"
#include "proxy/merge/sending/return_filter.hpp"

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
  // A few consecutive parts instead.
  Samples(LogView view, std::int64_t from) : view_(view), from_(from), left_(8) {}

  // Empty at the end, or if the log may not be read. Valid until the next call.
  Async<std::vector<std::span<const std::byte>>> next() {
    if (!range_) {
      const auto start = co_await view_.log.list_offset(view_.leader, kafka::OffsetSpec::log_start);
      const auto end = co_await view_.log.list_offset(view_.leader, kafka::OffsetSpec::high_watermark);
      range_ = OffsetRange{from_.value_or(start), end};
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
      range_->from =
          from_ ? read_to : std::max(read_to, range_->from + (last_sample - range_->from) / std::max(left_ - 1, 1));
      if (batches.empty()) continue;
      --left_;
      co_return batches;
    }
    co_return std::vector<std::span<const std::byte>>();
  }

  bool has_records() const { return has_records_; }

 private:
  LogView view_;
  std::optional<std::int64_t> from_;
  std::optional<OffsetRange> range_;  // that is still to be sampled
  int left_ = 32;
  bool has_records_ = false;
  kafka::Fetched fetched_;
};

// Records of the destination by timestamp and content, with their batches.
using SampledRecords = std::map<std::pair<std::int64_t, std::uint64_t>, std::vector<StoredHeader>>;
using SampledBatches = std::vector<std::span<const std::byte>>;

constexpr std::int64_t replaced_timestamp = INT64_MIN;

void add_sample(SampledRecords& samples, std::int64_t timestamp, const HashedRecord& record,
                const StoredHeader& header) {
  for (const auto content : {std::optional(record.content), record.bare}) {
    if (!content) continue;
    auto& headers = samples[{timestamp, *content}];
    if (headers.empty() || headers.back().base_offset != header.base_offset) headers.push_back(header);
  }
}

// Whether another partition of the former source's topic has a position in the same partition of the destination. That
// merge has stored each position before its first batch, so equal records are the other partition's.
bool has_merged_sibling(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  const auto record = clusters.source_moves.record_of(route.from.topic, route.settings.source_id);
  if (!record) return false;
  const auto positions =
      clusters.positions.sources_of(route.to.topic, route.settings.destination_id, PositionStore::Detail::partitions);
  return std::ranges::any_of(positions, [&](const auto& entry) {
    const auto details = parse_commit(entry.second.commit).details;
    return entry.first.source.partition != route.from.partition && details &&
           details->partition == route.to.partition && entry.second.source_topic_id() == record->source_topic_id;
  });
}

// Looks at the source for the sampled records of one partition of the destination.
class TraceSearch {
 public:
  TraceSearch(const MergeRoute& route, LogPair logs, const Authors& authors)
      : route_(route), logs_(logs), authors_(authors), matcher_(route, logs.destination.leader), filter_(route) {}

  Async<bool> run() {
    const auto peer = co_await find_unshifted_peer(route_);
    may_be_unshifted_ = route_.from == route_.to || (route_.from.partition == route_.to.partition && !peer);
    for (Samples samples(logs_.destination);;) {
      const auto batches = co_await samples.next();
      if (batches.empty()) break;
      const bool has_found = co_await find_by_timestamp(batches);
      if (has_found) co_return true;
    }
    if (stamped_.empty()) co_return co_await find_first_records();
    for (Samples samples(logs_.source);;) {
      const auto batches = co_await samples.next();
      if (batches.empty()) co_return false;
      const bool has_found = co_await has_original(stamped_, batches);
      if (has_found) co_return true;
    }
  }

 private:
  SampledRecords sample(const SampledBatches& batches) {
    constexpr std::size_t stamped_max = 50'000;
    SampledRecords stored;
    for (const auto batch : batches) {
      const auto header = codec::load<StoredHeader>(batch);
      const auto records = hash_records(batch);
      if (!header.has_append_time() && !(route_.settings.is_stamped && OwnId::is_one(header.producer_id)))
        for (const auto& record : records) add_sample(stored, record.timestamp, record, header);
      else if (stamped_.size() < stamped_max)
        for (const auto& record : records | std::views::take(lookalikes_min))
          add_sample(stamped_, replaced_timestamp, record, header);
    }
    return stored;
  }

  // Timestamps lead to the records' place at the source. Where one writer's history is followed by another's, only one
  // end of the sample may be this source's.
  Async<bool> find_by_timestamp(SampledBatches batches) {
    const auto stored = sample(batches);
    if (stored.empty()) co_return false;
    const std::set timestamps{stored.begin()->first.first, stored.rbegin()->first.first};
    for (const auto timestamp : timestamps) {
      const auto offset = co_await route_.clusters.source.offset_at(route_.from, logs_.source.leader,
                                                                    std::max<std::int64_t>(timestamp, 0));
      if (offset < 0) continue;
      const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, sample_size};
      const auto slice = co_await read_slice(logs_.source, request);
      const bool has_found = co_await has_original(stored, batches_with_records(slice.fetched.records));
      if (has_found) co_return true;
    }
    co_return false;
  }

  // The samples can miss a small source among large ones. A tool that kept up has stored the source's first records
  // where the destination's log reaches their timestamp.
  Async<bool> find_first_records() {
    Samples originals(logs_.source);
    const auto first = co_await originals.next();
    if (first.empty()) co_return false;
    const auto timestamp = std::max<std::int64_t>(codec::load<StoredHeader>(first.front()).max_timestamp, 0);
    const auto offset = co_await route_.clusters.destination.offset_at(route_.to, logs_.destination.leader, timestamp);
    if (offset < 0) co_return false;
    for (Samples samples(logs_.destination, offset);;) {
      const auto batches = co_await samples.next();
      if (batches.empty()) co_return false;
      const auto stored = sample(batches);
      const bool has_found = co_await has_original(stored, first);
      if (has_found) co_return true;
    }
  }

  Async<bool> has_original(const SampledRecords& stored, SampledBatches originals) {
    filter_.note_fetch();
    for (const auto batch : originals) {
      const auto original = codec::load<StoredHeader>(batch);
      const auto records = hash_records(batch);
      for (const auto& record : records) {
        const auto found = stored.find({&stored == &stamped_ ? replaced_timestamp : record.timestamp, record.content});
        if (found == stored.end()) continue;
        // The destination's own records are there without any copy.
        auto passage = Passage::copied;
        if (filter_.concerns(original.producer_id)) passage = co_await filter_.passage_of(original.producer_id);
        if (passage != Passage::copied) break;
        for (const auto& header : found->second)
          if (is_copy_of(header, original, record)) co_return true;
      }
    }
    co_return false;
  }

  // Other partitions and sources can have equal records, so a merge's ID and sequence must fit too.
  bool is_copy_of(const StoredHeader& stored, const StoredHeader& original, const HashedRecord& record) {
    const auto author = authors_.of(route_.to.partition, stored.producer_id);
    if (author == Author::client && stored.has_append_time()) {
      lookalikes_.insert(record.content);
      return lookalikes_.size() >= lookalikes_min;
    }
    if (author == Author::client || author == Author::mirror) return true;
    const auto fits = [&](bool is_shifted) {
      const auto id = matcher_.sent_id(stored, original, record.offset, is_shifted);
      return id && (*id < 0 ? *id == stored.producer_id
                            : author == Author::source && mapping::layout::producer_of({*id}) ==
                                                              mapping::layout::producer_of({stored.producer_id}));
    };
    if (fits(true) || (may_be_unshifted_ && fits(false))) return true;
    // A mirror has replaced the source's label, so only one that was made from the new label rules the batch out.
    return OwnId::is_one(original.producer_id) && !has_merged_sibling_ && author != Author::other_source &&
           !JoinedSpan::of(stored) &&
           mapping::layout::producer_of({original.producer_id}) != mapping::layout::producer_of({stored.producer_id});
  }

  // Without timestamps, so many different records of a client must be equal.
  static constexpr std::size_t lookalikes_min = 3;

  const MergeRoute& route_;
  LogPair logs_;
  const Authors& authors_;
  Matcher matcher_;
  ReturnFilter filter_;
  bool may_be_unshifted_ = false;
  const bool has_merged_sibling_ = has_merged_sibling(route_);
  SampledRecords stamped_;  // the first records of each batch whose timestamps the destination has replaced
  std::set<std::uint64_t> lookalikes_;
};

Async<bool> holds_records_in_partition(const MergeRoute& route, const std::set<std::string>& source_ids) {
  auto& clusters = route.clusters;
  const auto end = co_await clusters.destination.offset(route.to, kafka::OffsetSpec::high_watermark);
  if (end == 0) co_return false;
  const auto authors = co_await Authors::read(route, source_ids);
  const auto memory = co_await clusters.reserve_for_search(std::size_t{8} * sample_size);
  KafkaLog<> source(clusters.source, route.from), destination(clusters.destination, route.to);
  const auto source_leader = co_await source.leader(kafka::Freshness::cached);
  const auto destination_leader = co_await destination.leader(kafka::Freshness::cached);
  const LogPair logs{{clusters.scheduler, source, source_leader, route.settings.is_source_compacted, "source"},
                     {clusters.scheduler, destination, destination_leader, false, "destination"}};
  TraceSearch search(route, logs, authors);
  co_return co_await search.run();
}

}  // namespace

// A merge with `partitions` follows one without, or a tool that keeps the partitions' numbers.
Async<bool> holds_records_of(const MergeRoute& route, std::set<std::string> source_ids) {
  const bool holds = co_await holds_records_in_partition(route, source_ids);
  const auto topic = co_await route.clusters.destination.topic(route.to.topic, kafka::Freshness::cached);
  if (holds || route.from.partition == route.to.partition || route.from.partition >= topic.partitions())
    co_return holds;
  auto unfolded = route;
  unfolded.to.partition = route.from.partition;
  co_return co_await holds_records_in_partition(unfolded, source_ids);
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
