#include "proxy/jobs/merge/inspect/earlier_copies/overlap.hpp"

#include <ranges>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"

namespace proxy::inspect {
namespace {

// A Bloom filter that sets four bits in each of two words.
class ContentFilter {
 public:
  explicit ContentFilter(std::size_t words) : words_(words) {}

  void add(std::uint64_t content) {
    for (const auto hash : {content, hash_pair(content, 0)}) word_of(hash) |= bits_of(hash);
  }
  bool may_have(std::uint64_t content) {
    const auto has = [this](std::uint64_t hash) { return (~word_of(hash) & bits_of(hash)) == 0; };
    return has(content) && has(hash_pair(content, 0));
  }

 private:
  std::uint64_t& word_of(std::uint64_t hash) { return words_[(hash >> 24) % words_.size()]; }
  static std::uint64_t bits_of(std::uint64_t hash) {
    return 1ULL << (hash & 63) | 1ULL << (hash >> 6 & 63) | 1ULL << (hash >> 12 & 63) | 1ULL << (hash >> 18 & 63);
  }

  std::vector<std::uint64_t> words_;
};

struct Period {
  std::int64_t earliest = INT64_MAX, latest = INT64_MIN;

  void add(Period other) { *this = {std::min(earliest, other.earliest), std::max(latest, other.latest)}; }
  bool meets(Period other) const { return earliest <= other.latest && other.earliest <= latest; }
};

std::size_t offsets_of(const SurveyedPartition& partition) {
  return static_cast<std::size_t>(partition.stable_end - first_unsent(partition));
}

// Reads the source into a filter, and the destination against it. The filter also lets records pass that the source
// lacks. So those are collected, and looked for in the source's slices with fitting timestamps.
class OverlapSearch {
 public:
  // It seeks one in `sampling` of the source's contents.
  OverlapSearch(Resources& resources, const SearchedTopic& topic, const Authors& authors, std::size_t memory,
                std::size_t offsets, std::uint64_t sampling)
      : resources_(resources),
        topic_(topic),
        authors_(authors),
        sampling_(sampling),
        words_max_(words_for(memory)),
        slice_length_(std::max<std::int64_t>(static_cast<std::int64_t>(offsets / 1024), 1 << 16)),
        filter_(std::min(words_max_, 4 * offsets)),
        source_readers_(clusters_.scheduler, readers_for(memory)),
        destination_readers_(clusters_.scheduler, readers_for(memory)) {}

  // The filter, the candidates and the Fetch responses each get a third.
  static std::size_t words_for(std::size_t memory) { return memory / 3 / sizeof(std::uint64_t); }

  Async<bool> run(std::span<const SurveyedPartition> sources, std::set<std::int32_t> places) {
    translated_ = translated_in_any(sources);
    for (const auto& source : sources)
      for (auto from = first_unsent(source); from < source.stable_end; from += slice_length_)
        slices_.push_back({&source, from, std::min(from + slice_length_, source.stable_end)});
    const Visitor add = [this](Slice& slice, const HashedRecord& record) {
      if (is_sought(record)) filter_.add(record.key_and_value);
      for (auto* period : {&slice.period, &period_}) period->add({record.timestamp, record.timestamp});
    };
    std::list<Async<>> readings;
    for (auto& slice : slices_) readings.push_back(read_source(slice, add));
    for (auto& reading : readings) co_await reading;
    readings.clear();
    if (period_.earliest > period_.latest) co_return may_overlap_;
    for (const auto place : places) readings.push_back(read_destination(place));
    for (auto& reading : readings) co_await reading;
    co_await check_candidates(1);
    co_return may_overlap_;
  }

 private:
  struct Slice {
    const SurveyedPartition* partition;
    std::int64_t from, to;
    Period period = {};
  };
  using Visitor = std::function<void(Slice&, const HashedRecord&)>;

  static std::uint64_t dated(const HashedRecord& record) {
    return hash_pair(record.key_and_value, static_cast<std::uint64_t>(record.timestamp));
  }

  bool is_sought(const HashedRecord& record) const {
    return sampling_ == 1 || hash_pair(record.key_and_value, 1) % sampling_ == 0;
  }

  Async<> read_source(Slice& slice, const Visitor& visit) {
    const auto turn = co_await source_readers_.acquire(1);
    const verification::Log log{clusters_.source, slice.partition->from, "source",
                                slice.partition->settings->is_source_compacted};
    verification::ReadShare share{resources_.reads, turn};
    try {
      for (verification::LogScanner scanner(log, share, slice.from, slice.to); !may_overlap_ && !scanner.is_at_end();
           scanner.skip_batch()) {
        if (!scanner.advance()) co_await scanner.fetch();
        if (scanner.batch().empty()) continue;
        if (!hash_records(scanner.batch(), translated_, records_)) may_overlap_ = true;
        for (const auto& record : records_) visit(slice, record);
      }
    } catch (const std::runtime_error&) {
      may_overlap_ = true;  // the comparison tells which partition fails, and lets the others begin
    }
  }

  // A copy has its original's timestamp, or the later time of its append, by a clock that may be up to an hour behind.
  Async<std::int64_t> first_possible_copy(TopicPartition partition, Extent extent, kafka::Freshness freshness) {
    const auto margin = !topic_.config || is_stamped(*topic_.config) ? 3'600'000 : 0;
    if (period_.earliest <= margin || period_.earliest - 3'600'000 > clusters_.scheduler.timestamp())
      co_return extent.start;
    const auto leader = co_await clusters_.destination.leader(partition, freshness);
    const auto offset = co_await clusters_.destination.offset_at(partition, leader, period_.earliest - margin);
    co_return offset < 0 ? extent.stable : offset;
  }

  Async<> read_destination(std::int32_t place) {
    const auto extent = topic_.partitions.at(static_cast<std::size_t>(place));
    const verification::Log log{
        clusters_.destination, {topic_.name, place}, "destination", topic_.config && is_compacted(*topic_.config)};
    const auto from =
        co_await log.client.retry(std::bind_front(&OverlapSearch::first_possible_copy, this, log.partition, extent));
    const auto turn = co_await destination_readers_.acquire(1);
    verification::ReadShare share{resources_.reads, turn};
    for (verification::LogScanner scanner(log, share, from, extent.stable); !may_overlap_ && !scanner.is_at_end();
         scanner.skip_batch()) {
      if (!scanner.advance()) co_await scanner.fetch();
      if (!scanner.batch().empty()) co_await see(place, scanner.batch());
    }
    // An application's open transaction must not hold up a new topic.
    for (kafka::FetchRequest request{extent.stable, kafka::FetchMode::uncommitted};
         !may_overlap_ && request.offset < extent.end;) {
      auto fetched = co_await log.client.read(log.partition, request);
      const auto requested = request.offset;
      for (auto batch = codec::take_batch(fetched.records); !batch.empty();
           batch = codec::take_batch(fetched.records)) {
        request.offset = codec::load<codec::RecordBatchHeader>(batch).last_offset() + 1;
        co_await see(place, batch);
      }
      if (request.offset <= requested) may_overlap_ = true;
    }
  }

  Async<> see(std::int32_t place, std::span<const std::byte> batch) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    const auto author = authors_.of(place, header.producer_id);
    if (author == Author::named_source) co_return;
    if (candidates_.size() >= words_max_ / 2) co_await check_candidates(words_max_ / 2);
    const bool has_own_time =
        header.has_append_time() || (author == Author::mirror && topic_.config && is_stamped(*topic_.config));
    if (!hash_records(batch, translated_, records_)) may_overlap_ = true;
    for (const auto& record : records_) {
      const auto period = has_own_time ? period_ : Period{record.timestamp, record.timestamp};
      if (!period.meets(period_) || !is_sought(record) || !filter_.may_have(record.key_and_value)) continue;
      candidates_.push_back(has_own_time ? record.key_and_value : dated(record));
      candidates_period_.add(period);
    }
  }

  // The readers of the destination wait meanwhile, because the list stays full.
  Async<> check_candidates(std::size_t count_min) {
    const auto turn = co_await checking_.acquire(1);
    if (candidates_.size() < count_min) co_return;
    std::ranges::sort(candidates_);
    const Visitor look_up = [this](Slice&, const HashedRecord& record) {
      for (const auto key : {record.key_and_value, dated(record)})
        may_overlap_ = may_overlap_ || std::ranges::binary_search(candidates_, key);
    };
    std::list<Async<>> readings;
    for (auto& slice : slices_)
      if (slice.period.meets(candidates_period_)) readings.push_back(read_source(slice, look_up));
    for (auto& reading : readings) co_await reading;
    candidates_.clear();
    candidates_period_ = {};
  }

  Resources& resources_;
  MergeClusters& clusters_ = resources_.clusters;
  const SearchedTopic& topic_;
  const Authors& authors_;
  const std::uint64_t sampling_;
  const std::size_t words_max_;
  const std::int64_t slice_length_;
  ContentFilter filter_;
  Semaphore source_readers_, destination_readers_, checking_{clusters_.scheduler, 1};
  schemas::Parts translated_ = schemas::no_parts;
  std::vector<Slice> slices_;
  std::vector<HashedRecord> records_;
  std::vector<std::uint64_t> candidates_;
  Period period_, candidates_period_;
  bool may_overlap_ = false;
};

}  // namespace

// Partitions share a filter while it has room. A source that fits into one is looked for in all partitions. Otherwise
// each is looked for where it goes now and under its own number, and then a sample of all in every partition, because
// reading every partition for each filter would take quadratic time. Any find leads to the comparison of all.
Async<bool> may_overlap(Resources& resources, Partitions sources, const SearchedTopic& topic, std::size_t memory) {
  const auto authors = co_await authors_of(resources.clusters, sources);
  std::ranges::stable_sort(sources, {}, &SurveyedPartition::to);
  std::set<std::int32_t> filled;
  for (const auto& [place, extent] : std::views::enumerate(topic.partitions))
    if (extent.start < extent.end) filled.insert(static_cast<std::int32_t>(place));
  const auto capacity = 2 * OverlapSearch::words_for(memory);
  std::size_t all_offsets = 0;
  bool is_incomplete = false;
  for (std::span<const SurveyedPartition> rest = sources; !rest.empty();) {
    std::set<std::int32_t> places;
    std::size_t count = 0, offsets = 0;
    do {
      places.insert({rest[count].to.partition, rest[count].from.partition});
      offsets += offsets_of(rest[count++]);
    } while (count < rest.size() &&
             (rest[count].to == rest[count - 1].to || offsets + offsets_of(rest[count]) <= capacity));
    all_offsets += offsets;
    auto searched = filled;
    std::erase_if(searched, [&](std::int32_t place) { return count < sources.size() && !places.contains(place); });
    is_incomplete = is_incomplete || searched != filled;
    const auto round = std::exchange(rest, rest.subspan(count)).first(count);
    if (searched.empty()) continue;
    OverlapSearch search(resources, topic, authors, memory, offsets, 1);
    if (co_await search.run(round, searched)) co_return true;
  }
  if (!is_incomplete) co_return false;
  OverlapSearch search(resources, topic, authors, memory, all_offsets, all_offsets / capacity + 1);
  co_return co_await search.run(sources, filled);
}

}  // namespace proxy::inspect
