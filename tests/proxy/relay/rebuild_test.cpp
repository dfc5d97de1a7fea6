#include "proxy/base/finally.hpp"
#include "tests/proxy/relay/collisions.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/proxy/relay/frames.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_batch.hpp"

// A listener with `batches: rebuild`.
namespace proxy::rebuild_test {
namespace {

using Header = codec::RecordBatchHeader;
using support::Bytes;
using support::Connection;
using support::StoredBatch;
using Partitions = std::vector<std::pair<std::int32_t, Bytes>>;
using Defects = std::vector<BatchDefect>;

constexpr int zstd = 4;
constexpr std::int16_t not_authorized = 29, invalid_record = 87;
constexpr Connection::Options rebuilding{.rebuilds_batches = true};

codec::Writer& add_topic(codec::Writer& out, int version) {
  return version >= 13 ? out.raw(orders().bytes) : out.string("orders");
}

// From version 9 on, each partition has a tagged field.
Bytes request(int version, const Partitions& partitions, std::int16_t acks = -1) {
  auto out = support::request_head(0, static_cast<std::int16_t>(version), version >= 9);
  add_topic(out.null_string().integer(acks).integer(30'000).array(1), version).array(partitions.size());
  for (const auto& [index, records] : partitions) {
    out.integer(index).bytes(records);
    if (version >= 9) out.integer(0x01'07'01'ff);
  }
  return out.no_tags().no_tags().frame();
}

Bytes response(int version, const std::vector<std::int16_t>& errors) {
  codec::Writer out(version >= 9);
  add_topic(out.integer(support::correlation).no_tags().array(1), version).array(errors.size());
  for (std::int32_t index = 0; const auto error : errors) {
    out.integer(index++).integer(error).integer(std::int64_t{-1}).integer(std::int64_t{-1});
    if (version >= 5) out.integer(std::int64_t{-1});
    if (version >= 8) out.array(0).null_string();
    out.no_tags();
  }
  return out.no_tags().integer(0).no_tags().frame();
}

Bytes joined(const Bytes& first, const Bytes& second) {
  return codec::Writer(false).raw(first).raw(second).data();
}

// What a producer would have sent for the records that a consumer gets.
Bytes as_produced(const StoredBatch& stored) {
  codec::BatchWriter writer(static_cast<codec::Compression>(stored.attributes & 7), {}, codec::Effort::fast);
  for (const int delta : stored.deltas) {
    const auto alone = StoredBatch{.deltas = {delta}, .value_size = stored.value_size}.bytes();
    codec::RecordReader reader(alone);
    reader.next();
    const auto content = reader.read_content();
    const bool is_stamped = (stored.attributes & Header::append_time_bit) != 0;
    writer.begin_record(is_stamped ? StoredBatch::append_time : StoredBatch::first_timestamp + delta, content.size());
    writer.append_content(content);
  }
  return writer.finish({stored.producer_id, 2, 70});
}

Bytes send_cut(Connection& connection, const Bytes& frame, std::size_t cut) {
  const auto first = connection.send(std::span(frame).first(cut));
  return joined(first.bytes, connection.send(std::span(frame).subspan(cut - first.undecided)).bytes);
}

// Sends `records` between two other partitions, in each version and cut at each byte. The broker must get what `keep`
// makes of `forwarded`. If it then refuses all three, the client must get `error` for the one in the middle.
support::RecordingObserver expect(const Bytes& records, const Bytes& forwarded, std::int16_t error = invalid_record,
                                  const Connection::Options& options = rebuilding) {
  const auto plain = StoredBatch().bytes();
  const StoredBatch neighbour{{2}};
  support::RecordingObserver seen;
  for (int version = 3; version <= codec::produce::request.versions.last; ++version) {
    CAPTURE(version);
    const auto frame = request(version, {{0, plain}, {1, records}, {2, neighbour.bytes()}});
    const auto expected =
        Connection().send(request(version, {{0, plain}, {1, forwarded}, {2, as_produced(neighbour)}})).bytes;
    for (std::size_t cut = 0; cut < frame.size(); ++cut) {
      Connection connection(options);
      if (send_cut(connection, frame, cut) != expected) FAIL("cut at " << cut);
    }
    Connection connection(options);
    REQUIRE(connection.send(frame, 1).bytes == expected);
    CHECK(connection.receive(response(version, {invalid_record, invalid_record, invalid_record}), 1).bytes ==
          response(version, {invalid_record, error, invalid_record}));
    CHECK(MemoryBudget::shared().used() == 0);
    seen = connection.observer;
  }
  --seen.rebuilt;  // the neighbour
  return seen;
}

auto limit_memory(std::size_t size) {
  MemoryBudget::shared().set_max(size);
  return Finally([] { MemoryBudget::shared().set_max(UINT64_MAX); });
}

}  // namespace

TEST_CASE("rebuild does not read a batch that needs nothing or has a marked ID") {
  auto undecodable = StoredBatch().bytes();
  codec::overlay<Header>(std::span(undecodable)).attributes = zstd;
  const auto marked = mapping::mark::set({5}).value;
  for (const auto& batch : {StoredBatch().bytes(), undecodable, StoredBatch{{1}, zstd, marked}.bytes(),
                            StoredBatch{{}, 0, marked}.bytes()}) {
    CHECK(expect(batch, batch).rebuilt == 0);
    const auto frame = request(9, {{0, batch}});
    for (const auto piece : support::piece_sizes())
      CHECK(Connection(rebuilding).send(frame, piece).bytes == Connection().send(frame).bytes);
  }
}

TEST_CASE("a batch with holes or an append time is rebuilt with its codec, epoch and base sequence") {
  const int compression = GENERATE(range(0, 5));
  for (const auto& stored : {StoredBatch{{1, 3}, compression | Header::delete_horizon_bit | Header::transactional_bit},
                             StoredBatch{.attributes = compression | Header::append_time_bit, .producer_id = -77}}) {
    const auto seen = expect(stored.bytes(), as_produced(stored));
    CHECK(seen.rebuilt == 1);
    CHECK(seen.defects.empty());
  }
}

TEST_CASE("a rebuild that takes several steps keeps its records and the order of the requests") {
  const StoredBatch stored{{0, 2, 4}, GENERATE(range(0, 5)), 5, 500'000};
  const auto plain = request(9, {{0, StoredBatch().bytes()}}, 0);
  const auto between = [&](const Bytes& batch) { return joined(joined(plain, request(9, {{0, batch}}, 0)), plain); };
  CHECK((Connection(rebuilding).send(between(stored.bytes())).bytes ==
         Connection().send(between(as_produced(stored))).bytes));
}

TEST_CASE("rebuilding does not get a batch past the refusal of transactions") {
  Connection connection({.rebuilds_batches = true, .refuses_transactions = true});
  connection.send(request(9, {{0, StoredBatch{{1}, Header::transactional_bit}.bytes()}}));
  CHECK(connection.observer.batches.at(0).outcome == mapping::Outcome::transactional);
}

TEST_CASE("an empty batch is left out and acknowledged") {
  CHECK(expect(StoredBatch{{}, Header::transactional_bit}.bytes(), {}, 0).empty == 1);
}

TEST_CASE("an empty batch needs no salt and keeps other errors, whereas a rebuilt one awaits its salt") {
  Shared shared;
  Collisions collisions(shared.context, {1});
  Connection connection({.region = mapping::shared.value, .collisions = &collisions, .rebuilds_batches = true});
  const auto empty = StoredBatch{.deltas = {}}.bytes();
  connection.send(request(13, {{0, empty}, {1, empty}, {2, StoredBatch{{1}}.bytes()}}));
  CHECK(connection.receive(response(13, {invalid_record, not_authorized, invalid_record})).bytes ==
        response(13, {0, not_authorized, 19}));
  CHECK(connection.observer.errors == std::vector<std::pair<int, int>>{{1, not_authorized}});
  CHECK(shared.works == std::set<mapping::Identity>{{{1}, orders(), 2, {5}}});
}

TEST_CASE("the broker's errors are reported in every version, however the response is cut") {
  const int version = GENERATE(range(3, 14));
  for (const auto piece : support::piece_sizes()) {
    Connection connection;
    connection.send(request(version, {{0, StoredBatch().bytes()}, {1, StoredBatch().bytes()}}));
    CHECK(connection.receive(response(version, {0, 10}), piece).bytes == response(version, {0, 10}));
    CHECK(connection.observer.errors == std::vector<std::pair<int, int>>{{1, 10}});
  }
}

TEST_CASE("with acks=0 the partitions of empty batches are removed, so that the broker keeps the connection") {
  const int version = GENERATE(range(3, 14));
  Partitions partitions;
  partitions.reserve(200);
  for (int index = 0; index < 200; ++index) partitions.emplace_back(index, StoredBatch{.deltas = {}}.bytes());
  partitions[7].second = StoredBatch().bytes();
  CHECK(Connection(rebuilding).send(request(version, partitions, 0)).bytes ==
        Connection().send(request(version, {partitions[7]}, 0)).bytes);
}

TEST_CASE("an empty batch is not acknowledged if its request names the partition twice") {
  Connection connection(rebuilding);
  connection.send(request(9, {{0, StoredBatch{.deltas = {}}.bytes()}, {0, StoredBatch().bytes()}}));
  CHECK(connection.receive(response(9, {invalid_record})).bytes == response(9, {invalid_record}));
}

TEST_CASE("a corrupt batch is neither rebuilt nor acknowledged") {
  const auto refuses = [](const Bytes& batch) { return expect(batch, {}).defects == Defects{BatchDefect::corrupt}; };
  for (auto batch : {StoredBatch{{1}}.bytes(), StoredBatch{.deltas = {}}.bytes()}) {
    batch[offsetof(Header, crc)] ^= std::byte{1};
    CHECK(refuses(batch));
  }
  for (std::int16_t compression = 1; compression <= 5; ++compression) {
    auto batch = StoredBatch{{1}}.bytes();
    codec::overlay<Header>(std::span(batch)).attributes = compression;
    CHECK(refuses(support::with_right_crc(batch)));
  }
  for (const int count : {-1, 0, 1, 3, 6}) {
    auto batch = StoredBatch{{1, 3}}.bytes();
    codec::overlay<Header>(std::span(batch)).record_count = count;
    CHECK(refuses(support::with_right_crc(batch)));
  }
}

TEST_CASE("a batch that expands beyond the limit of a frame is refused") {
  const StoredBatch stored{.attributes = zstd | Header::append_time_bit, .value_size = 300};
  CHECK(expect(stored.bytes(), {}, invalid_record, {.frame_size_max = 1024, .rebuilds_batches = true}).defects ==
        Defects{BatchDefect::too_large});
}

TEST_CASE("rebuild leaves markers and second batches to be refused") {
  const auto holed = StoredBatch{{1}}.bytes(), empty = StoredBatch{.deltas = {}}.bytes();
  for (const auto& records :
       {StoredBatch{{0}, Header::control_bit}.bytes(), StoredBatch{{}, Header::control_bit}.bytes(),
        joined(holed, holed), joined(empty, holed)}) {
    const auto seen = expect(records, records);
    CHECK(seen.rebuilt + seen.empty == 0);
  }
}

TEST_CASE("a request or a batch that can never get its memory is refused") {
  const auto restore = limit_memory(8 << 20);
  Connection connection(rebuilding);
  connection.send(request(9, {{0, StoredBatch{{1}, 0, 5, 2 << 20}.bytes()}}));
  CHECK(connection.observer.defects == Defects{BatchDefect::exceeds_memory});
  connection.receive(response(9, {invalid_record}));
  CHECK(connection.send(request(9, {{0, StoredBatch().bytes()}, {1, Bytes(6 << 20)}}), 1000).status ==
        StreamStatus::fault);
  CHECK_THAT(connection.requests.fault().reason, mentions("raise `limits.memory_max`"));
}

TEST_CASE("large requests take turns in their order, and small ones pass them") {
  const auto restore = limit_memory(1600);
  auto first = std::make_unique<rebuild::MemoryShare>();
  rebuild::MemoryShare second, third, small;
  CHECK(first->resize(500));
  CHECK_FALSE(rebuild::MemoryShare::is_anybody_waiting());
  CHECK_FALSE(second.resize(500));
  CHECK_FALSE(third.resize(200));
  CHECK(small.resize(100));
  CHECK(third.place() == 2);
  first.reset();
  CHECK_FALSE(third.resize(200));
  CHECK(second.resize(500));
}

TEST_CASE("rebuilds that compete for memory all finish, within the budget") {
  const auto restore = limit_memory(128 << 20);
  const StoredBatch stored{{0, 2, 4}, zstd, 5, 500'000};
  struct Client {
    Connection connection{rebuilding};
    support::CollectingSink broker;
    Bytes unread;
  };
  std::vector<Client> clients(100);
  for (auto& client : clients) client.unread = request(9, {{0, stored.bytes()}});
  std::uint64_t peak = 0;
  for (int round = 0; round < 1000; ++round)
    for (auto& [connection, broker, unread] : clients) {
      if (connection.requests.take(unread, broker).consumed > 0) unread.clear();
      peak = std::max(peak, MemoryBudget::shared().used());
    }
  CHECK((peak > 4 << 20 && peak < 64 << 20));
  const auto expected = Connection().send(request(9, {{0, as_produced(stored)}})).bytes;
  for (const auto& client : clients) CHECK(client.broker.bytes == expected);
}

TEST_CASE("an ordinary batch is rebuilt at once while long rebuilds hold all their memory") {
  const auto restore = limit_memory(512 << 20);
  std::vector<rebuild::MemoryShare> others(100);
  for (auto& share : others) {
    REQUIRE(share.resize(1 << 20));
    share.resize(1 << 20, 2 << 20);
  }
  REQUIRE(rebuild::MemoryShare::is_anybody_waiting());
  Connection connection(rebuilding);
  support::CollectingSink broker;
  auto frame = request(9, {{0, StoredBatch{{0, 2, 4}, 0, 5, 300'000}.bytes()}});
  CHECK(connection.requests.take(frame, broker).status == StreamStatus::more);
  CHECK(connection.observer.rebuilt == 1);
}

TEST_CASE("a request takes no memory while its broker has not read the one before") {
  struct StalledBroker final : Sink {
    void add(std::span<const std::byte>) override {}
    void add_copy(std::span<const std::byte>) override {}
    bool try_flush() override { return false; }
  } broker;
  Connection connection(rebuilding);
  auto frame = request(9, {{0, StoredBatch{{1}}.bytes()}});
  CHECK(connection.requests.take(frame, broker).status == StreamStatus::busy);
  CHECK(connection.requests.held() == 0);
  CHECK(connection.send(frame).bytes == Connection(rebuilding).send(frame).bytes);
}

}  // namespace proxy::rebuild_test
