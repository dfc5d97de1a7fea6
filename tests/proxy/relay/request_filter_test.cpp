#include "proxy/relay/filters/pipeline.hpp"

#include <algorithm>

#include "codec/api_versions.hpp"
#include "codec/crc32c.hpp"
#include "codec/produce_partitions.hpp"
#include "codec/writer.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/proxy/relay/frames.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/vectors.hpp"

namespace proxy::request_filter_test {
namespace {

using codec::Writer;
using support::batch;
using support::BatchFields;
using support::Bytes;
using support::Connection;
using support::correlation;
using support::from_hex;
using support::piece_sizes;
using support::produce;
using support::produce_up_to_records;
using support::request_head;
using support::to_hex;
using Status = RequestStream::Status;

Bytes operator+(Bytes left, std::span<const std::byte> right) {
  left.insert(left.end(), right.begin(), right.end());
  return left;
}

Bytes repeated(const Bytes& bytes, int times) {
  Bytes all;
  while (times-- > 0) all = std::move(all) + bytes;
  return all;
}

// The records field of a Produce request that `produce` made.
Bytes records_of(const Bytes& frame, std::int16_t version, std::size_t size) {
  const auto end = frame.size() - (version >= 9 ? 3 : 0);
  return {frame.begin() + static_cast<std::ptrdiff_t>(end - size), frame.begin() + static_cast<std::ptrdiff_t>(end)};
}

// The same records to several partitions of a topic.
Bytes produce_to(std::size_t partitions, std::int16_t version, const Bytes& records) {
  auto out = request_head(0, version, version >= 9);
  out.null_string().integer(std::int16_t{1}).integer(std::int32_t{0}).array(1);
  if (version >= 13)
    out.integer(std::uint64_t{1}).integer(std::uint64_t{2});
  else
    out.string("orders");
  out.array(partitions);
  for (std::size_t i = 0; i < partitions; ++i) out.integer(static_cast<std::int32_t>(i)).bytes(records).no_tags();
  return out.no_tags().no_tags().frame();
}

// The vectors forward a negative producer ID's transactional batch in a request with a transactional ID.
void refuse_if_in_transaction(std::span<const std::byte> sent, std::span<std::byte> forwarded) {
  auto& batch = codec::overlay<codec::RecordBatchHeader>(forwarded);
  if (batch.magic != 2 || !batch.is_transactional() || batch.producer_id >= 0) return;
  auto refused = codec::load<codec::RecordBatchHeader>(sent);
  codec::make_refusable(refused);
  codec::rewrite_producer_id(refused, batch.producer_id);
  batch = refused;
}

Bytes without_transactions(const support::GoldenMessage& row) {
  auto frame = row.frame_after;
  const auto error = codec::for_each_partition(frame, [&](const codec::ProducePartition& partition) {
    auto rest = partition.records;
    for (auto one = codec::take_batch(rest); one.size() >= sizeof(codec::RecordBatchHeader);
         one = codec::take_batch(rest))
      refuse_if_in_transaction(std::span(row.frame).subspan(static_cast<std::size_t>(one.data() - frame.data())), one);
  });
  REQUIRE(!error);
  return frame;
}

Fault fault_of(Connection& connection, const Bytes& bytes) {
  const auto outcome = connection.send(bytes);
  REQUIRE(outcome.status == Status::fault);
  return connection.requests.fault();
}

}  // namespace

TEST_CASE("every golden request leaves as the vectors say, cut anywhere") {
  int rows = 0;
  for (const auto& row : support::golden_messages()) {
    if (!row.is_request) continue;
    if (row.api == "ApiVersions" && row.version > 5) continue;  // answered by the proxy: a test of its own
    ++rows;
    for (const auto piece : piece_sizes()) {
      INFO(row.title << ", pieces of " << piece);
      Connection connection;
      const auto outcome = connection.send(row.frame, piece);
      CHECK(outcome.status == Status::more);
      CHECK(outcome.undecided == 0);
      CHECK(connection.requests.is_at_frame_boundary());
      REQUIRE(to_hex(outcome.bytes) == to_hex(row.api == "Produce" ? without_transactions(row) : row.frame_after));
    }
  }
  CHECK(rows > 20);
}

TEST_CASE("every golden batch leaves as the vectors say in every form of a Produce request, cut anywhere") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9}, std::int16_t{13});
  for (const auto& row : support::golden_batches()) {
    const auto frame = support::produce_with_transactional_id(version, row.in);
    auto forwarded = row.out;
    // The vectors keep a source's base offsets. Another one than that stands for a refusal, without its wrong checksum.
    std::span rest(forwarded);
    for (auto one = codec::take_batch(rest); !one.empty(); one = codec::take_batch(rest)) {
      const auto sent = std::span(row.in).subspan(static_cast<std::size_t>(one.data() - forwarded.data()));
      if (std::ranges::equal(one.first(8), sent.first(8))) {
        std::ranges::fill(one.first(8), std::byte{0});
        if (one.size() >= sizeof(codec::RecordBatchHeader)) refuse_if_in_transaction(sent, one);
        continue;
      }
      auto refused = codec::load<codec::RecordBatchHeader>(sent);
      codec::make_refusable(refused);
      codec::rewrite_producer_id(refused, codec::load<codec::RecordBatchHeader>(one).producer_id);
      codec::overlay<codec::RecordBatchHeader>(one).crc = refused.crc;
    }
    // They also keep a source's delete horizon, which the proxy clears.
    if (std::string_view(row.name).find("_horizon_") != std::string_view::npos)
      codec::clear_attributes(codec::overlay<codec::RecordBatchHeader>(forwarded),
                              codec::RecordBatchHeader::delete_horizon_bit);
    const auto expected = support::produce_with_transactional_id(version, forwarded);
    for (const auto piece : piece_sizes()) {
      INFO(row.name << " in version " << version << ", pieces of " << piece);
      Connection connection({.region = row.region});
      const auto outcome = connection.send(frame, piece);
      REQUIRE(outcome.status == Status::more);
      REQUIRE(to_hex(outcome.bytes) == to_hex(expected));
      CHECK(connection.in_flight.size() == 1);
    }
  }
}

TEST_CASE("a copied batch loses its base offset and its transactional bit, and a marked one keeps the bit") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9});
  constexpr auto bit = codec::RecordBatchHeader::transactional_bit;
  const auto mapped = mapping::layout::pack({42}, {5}).value, own = mapping::mark::set({5}).value;
  auto copied = batch({.attributes = bit});
  codec::overlay<codec::RecordBatchHeader>(copied).base_offset = 15;
  const auto sent = produce(version, copied, 0) + produce(version, batch({own, 0, 0, bit}));
  const auto expected = produce(version, batch({mapped}), 0) + produce(version, batch({5, 0, 0, bit}));
  for (const auto piece : piece_sizes()) CHECK(to_hex(Connection().send(sent, piece).bytes) == to_hex(expected));
}

TEST_CASE("a request with a transactional ID has only the transactions of marked producers stored") {
  constexpr auto bit = codec::RecordBatchHeader::transactional_bit;
  const bool refuses_transactions = GENERATE(false, true);
  const auto outcome_of = [&](const BatchFields& fields) {
    Connection connection({.refuses_transactions = refuses_transactions});
    connection.send(support::produce_with_transactional_id(9, batch(fields)));
    return connection.observer.batches.at(0).outcome;
  };
  CHECK(outcome_of({5, 0, 0, bit}) == mapping::Outcome::unmarked_transaction);
  CHECK(outcome_of({-77, 0, 0, bit}) == mapping::Outcome::unmarked_transaction);
  CHECK(outcome_of({mapping::mark::set({5}).value, 0, 0, bit}) == mapping::Outcome::unmarked);
  CHECK(outcome_of({5}) == mapping::Outcome::mapped);
}

TEST_CASE("frames that carry no producer id pass byte for byte") {
  const auto id = GENERATE("R6", "F2", "F8", "R1", "R5");
  const auto frame = support::frame(id);
  for (const auto piece : piece_sizes()) {
    INFO(id << ", pieces of " << piece);
    Connection connection;
    const auto outcome = connection.send(frame, piece);
    CHECK(outcome.bytes == frame);
    CHECK(outcome.status == Status::more);
    CHECK(connection.in_flight.size() == 1);
  }
}

TEST_CASE("Produce frames keep their size and all but ids, checksums and null records") {
  const auto id = GENERATE("R2", "R3", "F3", "F4", "F5", "F6");
  const auto frame = support::frame(id);
  Connection whole;
  const auto expected = whole.send(frame).bytes;
  CHECK(expected.size() == frame.size());
  CHECK(expected != frame);
  for (const auto piece : piece_sizes()) {
    INFO(id << ", pieces of " << piece);
    Connection connection;
    const auto outcome = connection.send(frame, piece);
    CHECK(outcome.status == Status::more);
    REQUIRE(to_hex(outcome.bytes) == to_hex(expected));
  }
}

TEST_CASE("several batches in a partition are each decided upon, and null records become empty ones") {
  Connection connection;
  connection.send(support::frame("R2"));
  std::vector<std::int64_t> before;
  for (const auto& seen : connection.observer.batches) {
    before.push_back(seen.pid_before);
    CHECK(seen.topic == "t");
    CHECK(seen.partition == 0);
  }
  CHECK(before == std::vector<std::int64_t>{5, 5, 6, -1});
  CHECK(connection.observer.null_records == 1);
}

TEST_CASE("each of many partitions has its batches mapped, whatever stands between two") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9});
  const auto tags = from_hex("0163026162");
  const auto request = [&](const BatchFields& fields) {
    auto out = request_head(0, version, version >= 9);
    out.null_string().integer(std::int16_t{1}).integer(std::int32_t{0}).array(2);
    for (const auto* topic : {"orders", "payments"}) {
      out.string(topic).array(5);
      for (const auto partition : {0, 7, -1, 8, 9}) {
        out.integer(std::int32_t{partition});
        if (partition == 8)  // none
          out.bytes(Bytes{});
        else
          out.bytes(partition == 7 ? repeated(batch(fields), 2) : batch(fields));
        if (partition == 7 && version >= 9)
          out.raw(tags);
        else
          out.no_tags();
      }
      out.no_tags();
    }
    return out.no_tags().frame();
  };
  const auto mapped = mapping::PidMapper({42}).decide({{5}, 0, 0, false, false}).pid.value;
  for (const auto piece : piece_sizes()) {
    Connection connection;
    const auto outcome = connection.send(request({.pid = 5}), piece);
    REQUIRE(to_hex(outcome.bytes) == to_hex(request({.pid = mapped})));
    std::vector<std::pair<std::string, std::int32_t>> places;
    for (const auto& seen : connection.observer.batches) places.emplace_back(seen.topic, seen.partition);
    const std::vector<std::pair<std::string, std::int32_t>> expected{
        {"orders", 0},   {"orders", 7},   {"orders", 7},   {"orders", -1},   {"orders", 9},
        {"payments", 0}, {"payments", 7}, {"payments", 7}, {"payments", -1}, {"payments", 9}};
    REQUIRE(places == expected);
  }
}

TEST_CASE("a null records field becomes an empty one of the same size") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{8}, std::int16_t{9}, std::int16_t{13});
  auto null_field = produce_up_to_records(version);
  if (version >= 9) {
    null_field.unsigned_varint(0);
  } else {
    null_field.integer(std::int32_t{-1});
  }
  const auto frame = null_field.no_tags().no_tags().no_tags().frame();
  for (const auto piece : piece_sizes()) {
    Connection connection;
    CHECK(to_hex(connection.send(frame, piece).bytes) == to_hex(produce(version, Bytes{})));
    CHECK(connection.observer.null_records == 1);
    CHECK(connection.in_flight.size() == 1);
  }
}

TEST_CASE("a request with acks 0 is never in flight, in any form") {
  const auto id = GENERATE("F3", "F4", "F6");
  const auto frame = support::frame(id);
  Connection connection;
  for (int i = 0; i < 10'000; ++i) {
    REQUIRE(connection.send(frame).status == Status::more);
    REQUIRE(connection.in_flight.empty());
  }
  const auto acknowledged = produce(9, batch({}), 1);
  connection.send(acknowledged);
  CHECK(connection.in_flight.size() == 1);
}

TEST_CASE("entries of magic 0 and 1 pass, and batches behind them are mapped") {
  const auto old = support::frame("R4a") + support::frame("R4b");
  for (const auto piece : piece_sizes()) {
    Connection connection;
    const auto sent = old + batch({.pid = 5}) + old;
    const auto outcome = connection.send(produce(3, sent), piece);
    const auto records = records_of(outcome.bytes, 3, sent.size());
    CHECK(Bytes(records.begin(), records.begin() + static_cast<std::ptrdiff_t>(old.size())) == old);
    CHECK(Bytes(records.end() - static_cast<std::ptrdiff_t>(old.size()), records.end()) == old);
    REQUIRE(connection.observer.batches.size() == 1);
    CHECK(connection.observer.batches[0].outcome == mapping::Outcome::mapped);
  }
}

TEST_CASE("a batch that must not reach a log is made refusable, with a wrong checksum") {
  struct Case {
    BatchFields fields;
    mapping::Outcome refusal;
    std::int64_t pid_after;
  };
  constexpr auto control = codec::RecordBatchHeader::control_bit;
  constexpr auto transactional = codec::RecordBatchHeader::transactional_bit;
  constexpr std::int64_t mapped = -9223371946660462587;  // F(42, 5)
  constexpr auto marked = mapping::mark::bit | 5;
  const Case cases[] = {
      {{.pid = 5, .epoch = -1}, mapping::Outcome::negative_epoch, mapped},
      {{.pid = 5, .sequence = -1}, mapping::Outcome::negative_sequence, mapped},
      {{.pid = marked, .epoch = -1}, mapping::Outcome::negative_epoch, mapped},
      {{.pid = -7, .epoch = -1}, mapping::Outcome::negative_epoch, -7},
      {{.pid = -7, .sequence = -2}, mapping::Outcome::negative_sequence, -7},
      {{.pid = 5, .attributes = control}, mapping::Outcome::control_batch, mapped},
      {{.pid = -1, .epoch = -1, .sequence = -1, .attributes = transactional}, mapping::Outcome::no_producer, -1},
  };
  for (const auto version : {std::int16_t{3}, std::int16_t{9}}) {
    for (const auto& [fields, refusal, pid_after] : cases) {
      INFO("pid " << fields.pid << ", epoch " << fields.epoch << ", sequence " << fields.sequence << ", attributes "
                  << fields.attributes);
      const auto good = batch({.pid = 8});
      const auto bad = batch(fields);
      Connection connection;
      const auto outcome = connection.send(produce(version, bad + good));
      const auto records = records_of(outcome.bytes, version, bad.size() + good.size());
      const auto header = codec::load<codec::RecordBatchHeader>(records);
      CHECK(header.base_offset == 1);
      CHECK(header.producer_id == pid_after);
      const auto signed_part = std::span<const std::byte>(records).first(bad.size()).subspan(21);
      CHECK(header.crc != codec::crc32c(signed_part));
      CHECK(std::ranges::equal(signed_part.subspan(30), std::span<const std::byte>(bad).subspan(51)));
      REQUIRE(connection.observer.batches.size() == 2);
      CHECK(connection.observer.batches[0].outcome == refusal);
      CHECK(connection.observer.batches[0].topic == "orders");
      CHECK(connection.observer.batches[0].partition == 3);
      CHECK(connection.observer.batches[1].outcome == mapping::Outcome::mapped);
    }
  }
}

TEST_CASE("a producer id that would be mapped to -1 is refused") {
  Connection connection({.region = UINT32_MAX});
  const auto sent = batch({.pid = mapping::layout::producer_max});
  const auto records = records_of(connection.send(produce(9, sent)).bytes, 9, sent.size());
  const auto header = codec::load<codec::RecordBatchHeader>(records);
  CHECK(header.base_offset == 1);
  CHECK(connection.observer.batches.at(0).outcome == mapping::Outcome::is_no_producer_id);
}

TEST_CASE("a marked id becomes the destination's own again") {
  Connection connection;
  const auto sent = batch({.pid = mapping::mark::bit | 4711});
  CHECK(records_of(connection.send(produce(9, sent)).bytes, 9, sent.size()) == batch({.pid = 4711}));
  CHECK(connection.observer.batches.at(0).outcome == mapping::Outcome::unmarked);
}

TEST_CASE("a batch without a producer and one that was mapped before pass byte for byte") {
  const auto fields =
      GENERATE(BatchFields{.pid = -1, .epoch = -1, .sequence = -1}, BatchFields{.pid = -7},
               BatchFields{.pid = -9223371946660462587}, BatchFields{.pid = INT64_MIN, .epoch = 9, .sequence = 80});
  Connection connection;
  const auto frame = produce(9, batch(fields));
  CHECK(connection.send(frame).bytes == frame);
}

TEST_CASE("mapping twice is mapping once") {
  Connection first({.region = 42}), second({.region = 99});
  const auto once = first.send(produce(9, batch({.pid = 1000}))).bytes;
  CHECK(second.send(once).bytes == once);
}

TEST_CASE("an id past 31 bits is mapped by its low bits and told as a possible alias") {
  Connection connection;
  const auto sent = batch({.pid = (std::int64_t{1} << 31) + 5});
  const auto records = records_of(connection.send(produce(9, sent, 0)).bytes, 9, sent.size());
  CHECK(records == records_of(connection.send(produce(9, batch({.pid = 5}))).bytes, 9, sent.size()));
  CHECK(connection.observer.batches.at(0).is_possible_alias);
  CHECK_FALSE(connection.observer.batches.at(1).is_possible_alias);
}

TEST_CASE("a checksum that was wrong stays wrong by the same bits") {
  auto sent = batch({.pid = 5});
  sent.back() ^= std::byte{0x40};
  Connection connection;
  const auto records = records_of(connection.send(produce(9, sent)).bytes, 9, sent.size());
  const auto header = codec::load<codec::RecordBatchHeader>(records);
  CHECK(header.producer_id == -9223371946660462587);
  CHECK(header.crc != codec::crc32c(std::span<const std::byte>(records).subspan(21)));
}

TEST_CASE("a Produce request with any one byte changed is judged alike whole and byte by byte") {
  const auto version = static_cast<std::int16_t>(GENERATE(2, 3, 9, 13));
  const auto original = produce_to(2, version, batch({}));
  for (auto at = sizeof(codec::RequestHead); at < original.size(); ++at) {
    for (const int value : {0, 1, 2, 0x7f, 0x80, 0xff}) {
      auto frame = original;
      frame[at] = static_cast<std::byte>(value);
      Connection whole, cut;
      const auto expected = cut.send(frame, 1), outcome = whole.send(frame);
      CAPTURE(at, value);
      REQUIRE(outcome.status == expected.status);
      REQUIRE(whole.observer.batches.size() == cut.observer.batches.size());
      if (outcome.status == Status::fault) continue;
      REQUIRE(outcome.bytes == expected.bytes);
      REQUIRE(whole.in_flight.empty() == cut.in_flight.empty());
    }
  }
}

TEST_CASE("bytes behind a request's last field pass") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9});
  auto out = produce_up_to_records(version);
  const auto records = batch({.pid = -1, .epoch = -1, .sequence = -1});
  out.bytes(records).no_tags().no_tags().no_tags().raw(std::as_bytes(std::span(std::string_view("behind"))));
  const auto frame = out.frame();
  for (const auto piece : piece_sizes()) {
    Connection connection;
    CHECK(connection.send(frame + frame, piece).bytes == frame + frame);
    CHECK(connection.in_flight.size() == 2);
  }
}

TEST_CASE("unknown tagged fields survive at every level of a Produce request") {
  const auto tags = from_hex("02630261626401ff");  // two that no version knows
  auto out = Writer(true);
  out.integer(std::int16_t{0}).integer(std::int16_t{9}).integer(correlation).classic_string("mirror").raw(tags);
  out.null_string().integer(std::int16_t{1}).integer(std::int32_t{0}).array(1).string("orders").array(1);
  out.integer(std::int32_t{0}).bytes(batch({.pid = -1, .epoch = -1, .sequence = -1})).raw(tags).raw(tags).raw(tags);
  const auto frame = out.frame();
  for (const auto piece : piece_sizes()) {
    Connection connection;
    const auto outcome = connection.send(frame, piece);
    CHECK(outcome.status == Status::more);
    CHECK(to_hex(outcome.bytes) == to_hex(frame));
    CHECK(connection.in_flight.size() == 1);
  }
}

TEST_CASE("a frame size that cannot be is a fault as soon as it is there") {
  const auto [size, text] = GENERATE(Catch::Generators::table<std::string, std::string>({
      {"ffffffff", "frame size -1"},
      {"00000000", "frame size 0"},
      {"00000003", "frame size 3"},
      {"00000007", "frame size 7"},
      {"7fffffff", "frame size 2147483647"},
      {"06400001", "frame size 104857601"},
      {"80000000", "frame size -2147483648"},
  }));
  Connection connection;
  const auto bytes = from_hex(size);
  CHECK(connection.requests.check_first_head(bytes) == Status::fault);
  const auto fault = fault_of(connection, bytes);
  INFO(fault.reason);
  CHECK(fault.reason.find(text) != std::string::npos);
  CHECK(fault.api_key == -1);
  CHECK(connection.in_flight.empty());
}

TEST_CASE("a frame of exactly the limit passes") {
  Connection connection({.frame_size_max = 64});
  const auto head = from_hex(
      "00000040"
      "03e7"
      "0000"
      "00000007");
  const auto frame = head + Bytes(64 - 8);
  CHECK(connection.send(frame).bytes == frame);
  CHECK(connection.send(from_hex("00000041")).status == Status::fault);
}

TEST_CASE("protocols that are sent to a Kafka port by mistake are named") {
  const auto [bytes, name] = GENERATE(Catch::Generators::table<std::string, std::string>({
      {"1603010200", "a TLS handshake"},
      {"1503030002", "a TLS alert"},
      {"47455420", "an HTTP request"},
  }));
  Connection connection;
  const auto fault = fault_of(connection, from_hex(bytes));
  INFO(fault.reason);
  CHECK(fault.reason.find(name) != std::string::npos);
}

TEST_CASE("the first head of a connection is sane or not at its twelfth byte at the latest") {
  Connection connection;
  const auto frame = support::frame("F3");
  for (std::size_t size = 0; size <= sizeof(codec::RequestHead); ++size)
    CHECK(connection.requests.check_first_head(std::span(frame).first(size)) == Status::more);
  CHECK(connection.requests.check_first_head(from_hex("00000010"
                                                      "ffff"
                                                      "0000"
                                                      "00000007")) == Status::fault);
}

TEST_CASE("lengths and counts that cannot be true are faults and allocate nothing") {
  struct Case {
    const char* what;
    std::int16_t version;
    const char* body;  // behind the client id
  };
  const auto [what, version, body] =
      GENERATE(Case{"a count of 2^31 - 1 topics", 3,
                    "ffff"
                    "0001"
                    "00000000"
                    "7fffffff"},
               Case{"a count of -2 topics", 3,
                    "ffff"
                    "0001"
                    "00000000"
                    "fffffffe"},
               Case{"a count of 2^31 - 1 topics, compact", 9,
                    "00"
                    "00"
                    "0001"
                    "00000000"
                    "8080808008"},
               Case{"a string longer than the frame", 3, "7fff"}, Case{"a string of length -2", 3, "fffe"},
               Case{"a compact string longer than the frame", 9,
                    "00"
                    "ff7f"},
               Case{"a varint of six bytes", 9,
                    "00"
                    "808080808001"},
               Case{"a tag of 2^31 bytes", 9,
                    "01"
                    "00"
                    "8080808008"},
               Case{"records longer than the frame", 3,
                    "ffff"
                    "0001"
                    "00000000"
                    "00000001"
                    "000161"
                    "00000001"
                    "00000000"
                    "7fffffff"},
               Case{"records of length -2", 3,
                    "ffff"
                    "0001"
                    "00000000"
                    "00000001"
                    "000161"
                    "00000001"
                    "00000000"
                    "fffffffe"});
  Writer out(false);
  out.integer(std::int16_t{0}).integer(version).integer(correlation).classic_string("m").raw(from_hex(body));
  const auto frame = out.raw(Bytes(40)).frame();
  for (const auto piece : piece_sizes()) {
    INFO(what << ", pieces of " << piece);
    Connection connection;
    const auto outcome = connection.send(frame, piece);
    REQUIRE(outcome.status == Status::fault);
    CHECK(outcome.bytes.size() < frame.size());
    CHECK(connection.requests.fault().api_key == 0);
    CHECK(connection.requests.fault().api_version == version);
    CHECK(connection.requests.fault().correlation_id == correlation);
  }
}

TEST_CASE("a batch head that makes no sense is a fault that names topic and partition") {
  const auto [what, records] = GENERATE(Catch::Generators::table<std::string, std::string>({
      {"a negative length",
       "0000000000000000"
       "ffffffff"
       "00000000"
       "02"},
      {"a batch shorter than its header",
       "0000000000000000"
       "00000010"
       "00000000"
       "02"},
      {"magic 3",
       "0000000000000000"
       "00000040"
       "00000000"
       "03"},
      {"magic -1",
       "0000000000000000"
       "00000040"
       "00000000"
       "ff"},
  }));
  Connection connection;
  INFO(what);
  const auto fault = fault_of(connection, produce(9, from_hex(records) + Bytes(80)));
  INFO(fault.reason);
  CHECK(fault.reason.find("topic orders, partition 3") != std::string::npos);
}

TEST_CASE("the tail of a records field that is no complete batch passes as it is") {
  const auto whole = batch({.pid = 5});
  for (std::size_t size = 1; size < whole.size(); ++size) {
    const auto tail = Bytes(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size));
    for (const std::size_t piece : {std::size_t{1}, std::size_t{16}, support::in_one_piece}) {
      Connection connection;
      const auto sent = whole + tail;
      const auto outcome = connection.send(produce(9, sent), piece);
      REQUIRE(outcome.status == Status::more);
      const auto records = records_of(outcome.bytes, 9, sent.size());
      CHECK(Bytes(records.end() - static_cast<std::ptrdiff_t>(size), records.end()) == tail);
      CHECK(connection.observer.batches.size() == 1);
    }
  }
}

TEST_CASE("a Produce request with fewer topics than it declares is a fault and does not go on whole") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9}, std::int16_t{13});
  const auto frame = produce_up_to_records(version, -1, 2).bytes(batch({})).no_tags().no_tags().no_tags().frame();
  for (const auto piece : piece_sizes()) {
    Connection connection;
    const auto outcome = connection.send(frame, piece);
    CHECK(outcome.status == Status::fault);
    CHECK(outcome.bytes.size() < frame.size());
  }
}

TEST_CASE("a Produce request that ends early is not forwarded whole, wherever it ends") {
  const auto version = GENERATE(std::int16_t{3}, std::int16_t{9}, std::int16_t{13});
  const auto partitions = GENERATE(std::size_t{1}, std::size_t{3});
  const auto whole = produce_to(partitions, version, batch({.pid = 5}));
  for (std::size_t size = sizeof(codec::RequestHead); size < whole.size(); ++size) {
    // The sender stops: nothing but a beginning has left.
    Connection stopped;
    const auto beginning = std::span(whole).first(size);
    const auto so_far = stopped.send(beginning);
    CHECK(so_far.status == Status::more);
    CHECK(so_far.bytes.size() <= size);
    CHECK_FALSE(stopped.requests.is_at_frame_boundary());

    // The frame claims to be complete.
    auto claimed = Bytes(beginning.begin(), beginning.end());
    codec::store(claimed, boost::endian::big_int32_t(static_cast<std::int32_t>(size - 4)));
    for (const std::size_t piece : {std::size_t{1}, std::size_t{16}, support::in_one_piece}) {
      INFO("version " << version << ", " << size << " of " << whole.size() << " bytes, pieces of " << piece);
      Connection connection;
      const auto outcome = connection.send(claimed, piece);
      CHECK(outcome.status == Status::fault);
      CHECK(outcome.bytes.size() < claimed.size());
    }
  }
}

TEST_CASE("an API that must be read is not forwarded in a version that no table describes") {
  const auto [api_key, version] = GENERATE(Catch::Generators::table<std::int16_t, std::int16_t>(
      {{0, 14}, {0, -1}, {1, 19}, {3, 14}, {10, 7}, {60, 3}, {78, 0}, {78, 3}, {79, 3}}));
  Connection connection;
  const auto outcome = connection.send(request_head(api_key, version, false).raw(Bytes(30)).frame());
  CHECK(outcome.status == Status::fault);
  CHECK(outcome.bytes.empty());
  CHECK(connection.in_flight.empty());
}

TEST_CASE("an ApiVersions request newer than ours goes nowhere and is answered in its turn") {
  for (const auto piece : piece_sizes()) {
    Connection connection;
    const auto opaque = support::frame("F8");
    const auto unknown = support::frame("F1");
    const auto outcome = connection.send(opaque + unknown + opaque, piece);
    CHECK(outcome.bytes == opaque + opaque);
    CHECK(connection.in_flight.size() == 3);
    CHECK(connection.answer_local().empty());
    const auto response = from_hex(
        "00000006"
        "00000001"
        "abcd");
    CHECK(connection.receive(response).bytes == response + support::frame("S1"));
    CHECK(connection.receive(response).bytes == response);
    CHECK(connection.in_flight.empty());
    CHECK(connection.observer.requests == 3);
    CHECK(connection.observer.responses == 3);
  }
}

TEST_CASE("at the in-flight limit a request stays with the caller until a response has left") {
  Connection connection({.in_flight_max = 3});
  const auto frame = support::frame("F8");
  const auto frames = repeated(frame, 5);
  const auto outcome = connection.send(frames);
  CHECK(outcome.status == Status::full);
  CHECK(outcome.bytes == repeated(frame, 3));
  CHECK(outcome.undecided == 2 * frame.size());
  CHECK(connection.send(repeated(frame, 2)).bytes.empty());
  connection.receive(
      from_hex("00000004"
               "00000001"));
  CHECK(connection.send(repeated(frame, 2)).undecided == frame.size());
}

TEST_CASE("after end_after_frame the frame that was begun is the last") {
  const auto frame = produce(9, batch({}));
  for (std::size_t cut = 0; cut <= frame.size(); ++cut) {
    Connection connection;
    const auto first = connection.send(std::span(frame).first(cut));
    connection.requests.end_after_frame();
    const auto undecided = std::span(frame).subspan(cut - first.undecided);
    const auto rest = connection.send(Bytes(undecided.begin(), undecided.end()) + frame);
    CHECK(rest.status == Status::ended);
    const bool was_begun = cut > 0 && cut >= sizeof(codec::RequestHead) && cut < frame.size();
    CHECK(first.bytes.size() + rest.bytes.size() == (was_begun || cut == frame.size() ? frame.size() : 0));
  }
}

TEST_CASE("a request that the client broke off is not waited for") {
  const auto frame = produce(9, batch({}));
  for (std::size_t cut = 0; cut < frame.size(); ++cut) {
    Connection connection;
    connection.send(support::frame("F8"));
    connection.send(std::span(frame).first(cut));
    connection.requests.forget_incomplete();
    CHECK(connection.in_flight.size() == 1);
    CHECK(connection.in_flight.front().api_key == 999);
  }
}

TEST_CASE("a broken-off request that was answered already takes nothing else out of flight") {
  SECTION("by the proxy, whose answer needs the head alone") {
    Connection connection;
    const auto unknown = support::frame("F1");
    connection.send(std::span(unknown).first(unknown.size() - 1));
    CHECK(connection.answer_local() == support::frame("S1"));
    connection.requests.forget_incomplete();
    CHECK(connection.in_flight.empty());
  }
  SECTION("by a broker that did not wait for the end") {
    Connection connection;
    const auto frame = produce(3, batch({}));
    connection.send(std::span(frame).first(frame.size() - 1));
    connection.receive(
        from_hex("00000006"
                 "00000007"
                 "abcd"));
    connection.requests.forget_incomplete();
    CHECK(connection.in_flight.empty());
  }
  SECTION("by a broker whose response is on its way") {
    Connection connection;
    const auto frame = produce(3, batch({}));
    connection.send(std::span(frame).first(frame.size() - 1));
    const auto response = from_hex(
        "00000008"
        "00000007"
        "abcdef00");
    CHECK(connection.receive(std::span(response).first(9)).status == Status::more);
    connection.requests.forget_incomplete();
    CHECK(connection.receive(std::span(response).subspan(9)).status == Status::more);
    CHECK(connection.in_flight.empty());
  }
}

}  // namespace proxy::request_filter_test
