#include <algorithm>

#include "codec/listener_query.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/proxy/relay/frames.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_batch.hpp"

// Which Produce requests stream, wait for a response, or are read whole.
namespace proxy::produce_flow_test {
namespace {

using Header = codec::RecordBatchHeader;
using mapping::Outcome;
using support::Bytes;
using support::Connection;

constexpr std::int16_t no_error = 0, unknown_topic = 3, too_large = 10, not_enough_replicas = 19, not_authorized = 29,
                       invalid_record = 87;
constexpr Connection::Options defaults{.rebuilds_batches = true, .refuses_transactions = true};

// Batch N is for partition N.
Bytes request(const std::vector<Bytes>& batches, std::int16_t acks = -1) {
  auto out = support::request_head(0, 9, true);
  out.null_string().integer(acks).integer(30'000).array(1).string("orders").array(batches.size());
  for (std::int32_t index = 0; const auto& batch : batches) out.integer(index++).bytes(batch).no_tags();
  return out.no_tags().no_tags().frame();
}

Bytes response(const std::vector<std::int16_t>& errors) {
  constexpr std::int64_t none = -1;
  codec::Writer out(true);
  out.integer(support::correlation).no_tags().array(1).string("orders").array(errors.size());
  for (std::int32_t index = 0; const auto error : errors)
    out.integer(index++).integer(error).integer(none).integer(none).integer(none).array(0).null_string().no_tags();
  return out.no_tags().integer(0).no_tags().frame();
}

// A batch of 5 KB, as a log has it or as a producer sends it.
Bytes batch(std::int64_t producer_id, std::int64_t base_offset = 0, std::int32_t leader_epoch = -1) {
  auto bytes = support::StoredBatch{.producer_id = producer_id, .value_size = 1000}.bytes();
  auto& header = codec::overlay<Header>(std::span(bytes));
  header.base_offset = base_offset;
  header.partition_leader_epoch = leader_epoch;
  return bytes;
}

Bytes compacted(std::int64_t base_offset) {
  auto bytes = support::StoredBatch{.deltas = {1, 3}, .producer_id = -1, .value_size = 1000}.bytes();
  codec::overlay<Header>(std::span(bytes)).base_offset = base_offset;
  return bytes;
}

// Whether the beginning of the request leaves before the rest has come.
bool streams(const Bytes& frame) {
  Connection connection(defaults);
  const auto forwarded = connection.send(std::span(frame).first(500)).bytes.size();
  REQUIRE((connection.requests.held() == 0) == (forwarded > 0));
  return forwarded > 0;
}

// The outcome of a request's last batch. An admitted one gets `error` from the broker.
Outcome outcome_of(Connection& connection, const Bytes& batch, std::int16_t error = no_error) {
  REQUIRE(connection.send(request({batch})).status == StreamStatus::more);
  const auto outcome = connection.observer.batches.back().outcome;
  const bool is_refusable = is_deferred(outcome);
  CHECK(connection.receive(response({is_refusable ? invalid_record : error})).bytes ==
        response({is_refusable ? not_enough_replicas : error}));
  return outcome;
}

std::vector<Bytes> ordinary_batches() {
  return {batch(mapping::mark::set({5}).value), batch(-1), batch(-1, 0, 0)};
}

std::vector<Bytes> copied_batches() {
  return {batch(5), batch(-77), batch(-1, 100, 0), batch(-1, 0, 3)};
}

}  // namespace

TEST_CASE("an ordinary producer's requests stream, and stay in flight together") {
  for (const auto& one : ordinary_batches()) {
    CHECK(streams(request({one, one})));
    Connection connection(defaults);
    for (int count = 0; count < 5; ++count) CHECK(connection.send(request({one})).status == StreamStatus::more);
    connection.receive(response({unknown_topic}));
    CHECK(connection.send(request({one})).status == StreamStatus::more);
    CHECK_FALSE(is_deferred(connection.observer.batches.back().outcome));
  }
}

TEST_CASE("a request with acks=0 that is read only once ends as if each of its batches had met every rule") {
  const auto one = batch(-1);
  std::uint32_t bare = 0;
  for (std::size_t bit = 0; bit < 8 * sizeof(Header); ++bit) {
    CAPTURE(bit);
    auto other = one;
    other[bit / 8] ^= std::byte{1} << (bit % 8);
    const auto frame = request({one, other}, 0);
    // A request that arrives in pieces is not plain. Nothing is rebuilt, because that depends on the pieces.
    Connection whole({.refuses_transactions = true}), cut({.refuses_transactions = true});
    const auto sent = whole.send(frame), expected = cut.send(frame, 3000);
    REQUIRE(cut.observer.bare == 0);
    if (whole.observer.bare == 0) continue;
    ++bare;
    CHECK((sent.bytes == expected.bytes && sent.status == expected.status && cut.observer.defects.empty()));
    CHECK(std::ranges::count(cut.observer.batches, Outcome::passed, &support::SeenBatch::outcome) == 2);
    CHECK((whole.observer.bare == 2 && whole.in_flight.empty() && whole.requests.has_sent_unanswered()));
  }
  CHECK(bare > 200);
}

TEST_CASE("a copied batch that needs nothing streams if no other can follow it") {
  for (const auto& one : copied_batches()) {
    CHECK(streams(request({one})));
    CHECK_FALSE(streams(request({one, one})));
  }
  CHECK_FALSE(streams(request({compacted(0)})));
}

TEST_CASE("a request with a copied batch waits until the whole response to the one before has come") {
  for (const auto& one : copied_batches()) {
    Connection connection(defaults);
    const auto frame = request({one}), reply = response({no_error});
    connection.send(frame);
    connection.receive(std::span(reply).first(20));
    const auto held = connection.send(frame);
    CHECK((held.status == StreamStatus::full && held.bytes.empty() && connection.requests.awaits_produce_response()));
    connection.receive(std::span(reply).subspan(20));
    CHECK_FALSE(connection.requests.awaits_produce_response());
    CHECK(connection.send(frame).bytes.size() == frame.size());
  }
}

TEST_CASE("a retriable error closes a partition until its batch is back, and a lasting one does not") {
  Connection connection(defaults);
  CHECK(outcome_of(connection, batch(5, 0), not_authorized) == Outcome::mapped);
  CHECK(outcome_of(connection, batch(5, 10), unknown_topic) == Outcome::mapped);
  CHECK(outcome_of(connection, batch(-1)) == Outcome::behind_another);
  CHECK(outcome_of(connection, batch(5, 20)) == Outcome::behind_another);
  CHECK(outcome_of(connection, batch(5, 10)) == Outcome::mapped);
  CHECK(outcome_of(connection, batch(5, 20)) == Outcome::behind_another);
  CHECK(outcome_of(connection, batch(-1)) == Outcome::passed);
  CHECK(outcome_of(connection, batch(5, 20)) == Outcome::mapped);
  CHECK(connection.observer.errors == std::vector<std::pair<int, int>>{{0, not_authorized}, {0, unknown_topic}});
  CHECK(MemoryBudget::shared().used() == 0);
}

TEST_CASE("the halves of a producer's batch that is too large precede the batch that was in flight behind it") {
  const auto at = [](std::int32_t sequence, std::uint32_t crc) {
    auto bytes = batch(5);
    auto& header = codec::overlay<Header>(std::span(bytes));
    header.base_sequence = sequence;
    header.crc = crc;
    return bytes;
  };
  Connection connection(defaults);
  CHECK(outcome_of(connection, at(0, 1), too_large) == Outcome::mapped);
  CHECK(outcome_of(connection, at(10, 2)) == Outcome::behind_another);
  CHECK(outcome_of(connection, at(0, 3)) == Outcome::mapped);
  CHECK(outcome_of(connection, at(5, 4)) == Outcome::mapped);
  CHECK(outcome_of(connection, at(10, 2)) == Outcome::mapped);
}

TEST_CASE("a log's first batch is not overtaken, although it looks like a producer's") {
  Connection connection(defaults);
  const auto first = batch(-1, 0, 0), second = batch(-1, 5, 0);
  connection.send(request({first}));
  CHECK(connection.send(request({second})).status == StreamStatus::full);
  connection.receive(response({unknown_topic}));
  CHECK(outcome_of(connection, second) == Outcome::behind_another);
  CHECK(outcome_of(connection, first) == Outcome::passed);
  CHECK(outcome_of(connection, second) == Outcome::passed);
}

TEST_CASE("a batch that needs rebuilding in a request that streams is deferred, and its retry is rebuilt") {
  Connection connection(defaults);
  connection.send(request({batch(-1), compacted(7)}), 500);
  CHECK(connection.observer.batches.back().outcome == Outcome::not_rebuilt);
  CHECK(connection.observer.defects.empty());
  CHECK(connection.receive(response({no_error, invalid_record})).bytes == response({no_error, not_enough_replicas}));
  connection.send(request({batch(-1), compacted(7)}), 500);
  CHECK(connection.observer.batches.back().outcome == Outcome::passed);
  CHECK(connection.observer.rebuilt == 1);
}

TEST_CASE("a client that has asked for the listener's source is a merge, whose requests stream and do not wait") {
  Connection connection(defaults);
  connection.send(support::request_head(18, codec::listener_query::version, true).frame());
  CHECK_FALSE(connection.answer_local().empty());
  const auto frame = request({batch(5), batch(5)});
  connection.send(frame);
  CHECK_FALSE(connection.send(std::span(frame).first(500)).bytes.empty());
}

}  // namespace proxy::produce_flow_test
