// The parts of the replication library that need no simulated cluster.
#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"
#include "proxy/jobs/mirror/replication/write_plan.hpp"
#include "tests/proxy/jobs/mirror/replication/world.hpp"
#include "tests/support/catch.hpp"

namespace simulation {
namespace {

using codec::Compression;
using proxy::Async;
using proxy::Write;
using Filler = proxy::WritePlan::Filler;

constexpr std::size_t large = 20'000;

// A log that responds to every Fetch with `bytes`.
struct FixedLog : proxy::PartitionLog {
  Async<kafka::Leader> leader(kafka::Freshness) override { throw std::logic_error("unexpected request"); }
  Async<Offset> list_offset(kafka::Leader, kafka::OffsetSpec) override { throw std::logic_error("unexpected request"); }
  Async<Offset> offset_at(kafka::Leader, std::int64_t) override { throw std::logic_error("unexpected request"); }
  Async<kafka::EpochEnd> epoch_end(kafka::Leader, std::int32_t) override {
    throw std::logic_error("unexpected request");
  }
  Async<kafka::Fetched> fetch(kafka::Leader, kafka::FetchRequest) override {
    co_return kafka::Fetched{10'000, 10'000, 0, aborted, bytes};
  }

  void add(Offset from, int count, std::size_t value_size, Batch batch = {}, int stride = 1) {
    batch.from = from;
    batch.to = from + Offset{count} * stride;
    batch.leader_epoch = 3;
    batch.max_timestamp = 1006;
    for (auto offset = from; offset < batch.to && !batch.is_marker(); offset += stride)
      batch.records.push_back({offset, batch.has_append_time ? 1006 : 1000 + offset % 7,
                               Record::content_of('k', std::string(value_size, 'x'), std::to_string(offset))});
    records.insert(records.end(), batch.records.begin(), batch.records.end());
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
  }

  std::vector<Write> plan(Offset from = 0, std::size_t size_max = 1 << 20, Filler filler = Filler::markers,
                          Offset limit = INT64_MAX) {
    const Time now;
    Clock clock(now);
    proxy::WritePlan planned(proxy::read_slice({clock, *this, {}, false, "source"}, {from}).result(), size_max, filler,
                             limit);
    obstacle = planned.obstacle();
    std::vector<Write> writes;
    while (const auto write = planned.next()) {
      REQUIRE(write->from == from);
      REQUIRE(write->to > from);
      REQUIRE(write->batch.size() <= size_max);
      from = write->to;
      writes.push_back(*write);
    }
    return writes;
  }

  proxy::WritePlan::Obstacle obstacle = {};  // of the last plan
  Bytes bytes;
  std::vector<Record> records;
  std::vector<kafka::AbortedTransaction> aborted;
};

// What a broker would store.
std::vector<Record> written(const std::vector<Write>& writes) {
  std::vector<Record> records;
  for (const auto& write : writes) {
    if (write.kind == Write::Kind::markers) continue;
    std::ranges::fill(write.batch.first(sizeof(Offset)), std::byte{0});  // the base offset
    const auto batch = Batch::decode(write.batch);
    REQUIRE(batch.to == write.to - write.from);
    for (const auto& record : batch.records)
      records.push_back({write.from + record.offset, record.timestamp, record.content});
  }
  return records;
}

Async<> note_after(Clock& clock, Duration delay, std::string& notes, char note) {
  co_await clock.sleep(delay);
  notes += note;
}

Async<> await_signal(Clock& clock, proxy::Signal& signal, std::string& notes) {
  const proxy::Finally note([&notes] { notes += "ended"; });
  co_await clock.wait(signal, clock.now() + 1h);
  throw std::runtime_error("resumed");
}

}  // namespace

TEST_CASE("large batches are passed on in place, with markers where the source has none") {
  FixedLog log;
  const auto compression = GENERATE(Compression::none, Compression::zstd);
  log.add(10, 3, large, {.compression = compression});
  log.add(20, 2, large, {.delete_horizon = 9000, .compression = compression});
  const auto writes = log.plan(5);
  REQUIRE(writes.size() == 4);
  CHECK(writes[0].kind == Write::Kind::markers);
  CHECK((writes[1].batch.data() == log.bytes.data()));
  CHECK(writes[3].source_epoch == 3);
  CHECK(written(writes) == log.records);
}

TEST_CASE("small neighbours become one batch with the same records") {
  FixedLog log;
  const auto compression = GENERATE(Compression::none, Compression::gzip, Compression::lz4);
  for (int i = 0; i < 40; ++i) log.add(i, 1, 10, {.compression = compression});
  const auto writes = log.plan();
  REQUIRE(writes.size() == 1);
  CHECK(written(writes) == log.records);
  CHECK(Batch::decode(writes[0].batch).max_timestamp == 1006);
}

TEST_CASE("transaction markers and aborted records become markers") {
  using enum Batch::Type;
  FixedLog log;
  log.add(0, 2, large, {transactional, 7});
  log.add(2, 1, large, {transactional, 8});
  log.add(3, 1, 0, {abort, 7});
  log.add(4, 1, large, {transactional, 7});
  log.add(5, 1, 0, {commit, 7});
  log.add(6, 1, 0, {commit, 8});
  log.aborted = {{7, 0}};
  const auto writes = log.plan();
  CHECK(writes.back().to == 7);
  CHECK(written(writes) == std::vector{log.records[2], log.records[3]});
}

TEST_CASE("a batch that the destination would refuse or change is rewritten") {
  FixedLog log;
  Batch batch{.compression = GENERATE(Compression::none, Compression::snappy)};
  SECTION("partly compacted") {
    log.add(0, 4, large, batch, 3);
    CHECK(log.plan().back().to == 12);
    CHECK(written(log.plan()) == log.records);
  }
  SECTION("with LogAppendTime") {
    batch.has_append_time = true;
    log.add(0, 4, large, batch);
    CHECK(written(log.plan()) == log.records);
  }
  SECTION("partly copied") {
    log.add(0, 4, large, batch);
    CHECK(written(log.plan(2)) == std::vector{log.records[2], log.records[3]});
  }
  SECTION("too large") {
    log.add(0, 400, 100, batch);
    CHECK(written(log.plan(0, 1000)) == log.records);
  }
}

TEST_CASE("null records fill every hole up to the limit, and the records keep their offsets") {
  FixedLog log;
  const Batch batch{.compression = GENERATE(Compression::none, Compression::lz4)};
  log.add(2, 4, 10, batch, 3);
  log.add(14, 1, 0, {Batch::Type::commit, 7});
  log.add(1500, 4, 10, batch);
  log.add(1510, 1, 10, batch, 5);
  const Offset limit = GENERATE(1, 5, 6, 700, 1502, 1515);
  auto records = written(log.plan(0, GENERATE(300U, 1U << 20), Filler::null_records, limit));
  CHECK(std::ssize(records) == limit);
  std::erase_if(records, [](const Record& record) { return record.content == std::string{1, 1, 0}; });
  std::erase_if(log.records, [&](const Record& record) { return record.offset >= limit; });
  CHECK(records == log.records);
}

TEST_CASE("short holes share a batch with the records, and have the next record's timestamp") {
  FixedLog log;
  log.add(2, 3, 10, {}, 3);
  const auto writes = log.plan(0, 1 << 20, Filler::null_records, 9);
  REQUIRE(writes.size() == 1);
  CHECK(writes[0].null_records == 6);
  CHECK(written(writes)[3].timestamp == log.records[1].timestamp);
}

TEST_CASE("markers end at the limit") {
  FixedLog log;
  log.add(5, 1, 10);
  const auto writes = log.plan(2, 1 << 20, Filler::markers, 3);
  REQUIRE(writes.size() == 1);
  CHECK(writes[0].kind == Write::Kind::markers);
  CHECK(writes[0].to == 3);
  CHECK(log.plan(3, 1 << 20, Filler::markers, 3).empty());
}

TEST_CASE("the next mirror of a chain copies a seeded batch only if it has no padding") {
  FixedLog first, second;
  const bool has_holes = GENERATE(false, true);
  first.add(0, 1, 10);
  first.add(has_holes ? 5 : 1, 1, 10);
  const auto writes = first.plan(0, 1 << 20, Filler::null_records);
  REQUIRE(writes.size() == 1);
  second.bytes.assign(writes[0].batch.begin(), writes[0].batch.end());
  const auto original = codec::load<codec::RecordBatchHeader>(second.bytes);
  auto header = original;
  header.producer_id = (std::int64_t{1} << 61) + 7;
  codec::replace_header(original, header);
  codec::store(second.bytes, header);
  const auto chained = second.plan(0, 1 << 20, GENERATE(Filler::markers, Filler::null_records));
  CHECK((second.obstacle == proxy::WritePlan::Obstacle::padding) == has_holes);
  if (has_holes)
    CHECK(chained.empty());
  else
    CHECK(written(chained) == first.records);
}

TEST_CASE("a corrupt batch never gets a valid checksum") {
  FixedLog log;
  SECTION("passed on, the broker refuses it") {
    log.add(0, 1, large, {Batch::Type::transactional, 7});
    log.bytes.back() ^= std::byte{1};
    CHECK_THROWS_AS(written(log.plan()), kafka::Error);
  }
  SECTION("it is not merged, so the batches before it are copied") {
    for (int i = 0; i < 3; ++i) log.add(i, 1, 10);
    log.bytes.back() ^= std::byte{1};
    const auto writes = log.plan();
    CHECK(written({writes.front()}) == std::vector{log.records[0], log.records[1]});
    CHECK_THROWS_AS(written({writes.back()}), kafka::Error);
  }
  SECTION("it is not rewritten") {
    log.add(0, 2, 10, {.has_append_time = true});
    log.bytes.back() ^= std::byte{1};
    CHECK_THROWS_AS(log.plan(), proxy::FatalError);
  }
}

TEST_CASE("a plan ends before an incomplete batch, and before one of an old format") {
  FixedLog log;
  log.add(0, 1, large);
  log.add(1, 1, large);
  SECTION("incomplete") {
    log.bytes.pop_back();
  }
  SECTION("old") {
    log.bytes[log.bytes.size() / 2 + offsetof(codec::RecordBatchHeader, magic)] = std::byte{1};
    CHECK_THROWS_AS(log.plan(1), proxy::FatalError);
  }
  CHECK(log.plan().back().to == 1);
}

TEST_CASE("padding is told from a source's null records, also as 480e56f wrote it") {
  using namespace std::string_literals;
  const auto count = GENERATE(1, 1000);
  auto batch = Batch::decode(proxy::make_padding(count));
  CHECK(batch.to == count);
  CHECK_FALSE(proxy::is_padding(batch.bytes()));
  batch.producer_id = (std::int64_t{1} << 61) + 7;
  batch.encoded.clear();
  CHECK(proxy::is_padding(batch.bytes()));

  Batch released{.producer_id = batch.producer_id,
                 .to = count,
                 .max_timestamp = 1'700'000'000'000,
                 .compression = Compression::gzip};
  for (int i = 0; i < count; ++i) released.records.push_back({i, released.max_timestamp, "\1\1\0"s});
  CHECK_FALSE(proxy::is_padding(released.bytes()));
  released.records.back().content = "\1\1\2\40mirrorpid.filler\1";
  released.encoded.clear();
  CHECK(proxy::is_padding(released.bytes()));
}

TEST_CASE("padding fits the size limit") {
  for (const std::size_t limit : {150U, 204U, 300U, 500U, 1000U, 10'000U, 40'000U, 100'000U, 400'200U})
    CHECK(proxy::make_padding(proxy::padding_count_max(limit)).size() <= limit);
}

TEST_CASE("coroutines resume by deadline, then in the order in which they waited, unless cancelled") {
  Time now;
  Clock clock(now);
  std::string notes;
  std::array tasks{note_after(clock, 2s, notes, 'c'), note_after(clock, 1s, notes, 'a'),
                   note_after(clock, 1s, notes, 'x'), note_after(clock, 1s, notes, 'b')};
  tasks[2] = {};
  CHECK(clock.run_due() == now + 1s);
  now += 2s;
  CHECK(clock.run_due() == Time::max());
  CHECK(notes == "abc");
}

TEST_CASE("a nested coroutine ends by its exception, a timeout or its owner's cancellation") {
  Time now;
  Clock clock(now);
  proxy::Signal signal;
  std::string notes;
  auto task = proxy::finishes_within(clock, 1s, await_signal(clock, signal, notes));
  SECTION("exception") {
    signal.notify();
    CHECK(notes.empty());
    clock.run_due();
    CHECK_THROWS_AS(task.result(), std::runtime_error);
  }
  SECTION("timeout") {
    now += 1s;
    clock.run_due();
    CHECK_FALSE(task.result());
  }
  SECTION("cancellation after the notification") {
    signal.notify();
    task = {};
  }
  CHECK(notes == "ended");
  CHECK(clock.run_due() == Time::max());
}

TEST_CASE("a semaphore grants in order, skips cancelled waiters, and lets an oversized request run alone") {
  const Time now;
  Clock clock(now);
  proxy::Semaphore semaphore(clock, 10);
  auto permit = semaphore.acquire(8).result();
  auto cancelled = semaphore.acquire(5);
  auto oversized = semaphore.acquire(20);
  const auto last = semaphore.acquire(5);
  cancelled = {};
  permit.reset();
  clock.run_due();
  REQUIRE(oversized.is_done());
  CHECK_FALSE(last.is_done());
  oversized = {};
  clock.run_due();
  CHECK(last.is_done());
}

TEST_CASE("uncompressed batches of a lone partition are joined although they are not small") {
  FixedLog log;
  const int count = GENERATE(10, 49);
  for (int i = 0; i < count; ++i) log.add(i, 1, 100'000);
  const auto writes = log.plan();
  CHECK(writes.size() == (count == 10 ? 10 : 7));
  CHECK(written(writes) == log.records);
}

}  // namespace simulation
