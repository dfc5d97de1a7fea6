// What a listener with `switch` learns from its clients' traffic, and which leader epochs it hides from them.
#include "codec/writer.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/support/batches.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_batch.hpp"

namespace proxy::offset_bounds_test {
namespace {

using codec::Writer;
using support::Bytes;

const mapping::TopicId client_id{{std::byte{1}}}, broker_id{{std::byte{2}}};

ClientView view_of(mapping::Term term) {
  mapping::Translation::Tables tables;
  if (term.value > 0) tables.topics = {{"orders", client_id, broker_id}};
  return {std::make_shared<const mapping::Translation>(term, std::move(tables)), "first"};
}

// The high watermark of partition N is 100 + N. Every fifth has an error, and every seventh an aborted transaction.
Bytes fetch_response(codec::Version version, std::int32_t partitions) {
  Writer out(version >= 12);
  out.integer(7).no_tags().integer(0);
  if (version >= 7) out.integer(std::int16_t{0}).integer(0);
  out.array(1);
  if (version >= 13)
    out.raw(broker_id.bytes);
  else
    out.string("orders");
  out.array(static_cast<std::size_t>(partitions));
  const auto batch = codec::build_batch(support::some_records(2), {});
  for (std::int32_t index = 0; index < partitions; ++index) {
    const bool has_error = index % 5 == 4;
    out.integer(index).integer<std::int16_t>(has_error ? 6 : 0).integer<std::int64_t>(has_error ? -1 : 100 + index);
    out.integer(std::int64_t{1});
    if (version >= 5) out.integer(std::int64_t{0});
    out.array(index % 7 == 6 ? 1 : 0);
    if (index % 7 == 6) out.integer(std::int64_t{9}).integer(std::int64_t{3}).no_tags();
    if (version >= 11) out.integer(-1);
    out.bytes(index % 2 == 0 ? batch : Bytes()).no_tags();
  }
  return out.no_tags().no_tags().frame();
}

Writer request_head(std::int16_t key, codec::Version version, std::string_view client, bool is_flexible) {
  Writer out(is_flexible);
  out.integer(key).integer(version).integer(7).classic_string(client).no_tags();
  return out;
}

}  // namespace

TEST_CASE("the bounds are the high watermarks of Fetch responses in every version, however they are cut") {
  const auto view = view_of({GENERATE(0, 1)});
  const auto version = GENERATE(range<codec::Version>(4, 19));
  const auto piece = GENERATE(support::in_one_piece, std::size_t{1}, std::size_t{97});
  CAPTURE(view.translation->term().value, version, piece);
  constexpr std::int32_t partitions = 40;
  support::Connection connection({.view = &view});
  connection.expect(7, 1, version);
  const auto response = fetch_response(version, partitions);
  CHECK(connection.receive(response, piece).bytes.size() == response.size());

  OffsetBounds expected;
  const auto topic = version >= 13 ? view.translation->to_client(broker_id).text() : "orders";
  for (std::int32_t index = 0; index < partitions; ++index)
    if (index % 5 != 4) expected.raise(topic, index, 100 + index);
  CHECK(view.bounds->snapshot() == expected);
}

TEST_CASE("a ListOffsets response raises a bound, and a lower one or a deleted topic's does not count") {
  const auto view = view_of({});
  support::Connection connection({.view = &view});
  const auto bound_after = [&](std::int64_t offset) {
    Writer out(false);
    out.integer(7).array(1).string("orders").array(1).integer(20).integer(std::int16_t{0}).integer(std::int64_t{-1});
    connection.expect(7, 2, 1);
    connection.receive(out.integer(offset).frame());
    return view.bounds->snapshot().by_topic["orders"][20];
  };
  CHECK(bound_after(50) == 50);
  CHECK(bound_after(40) == 50);
  view.bounds->forget("orders");
  CHECK(view.bounds->snapshot() == OffsetBounds());
  CHECK(bound_after(3) == 3);
}

TEST_CASE("only Java gets no leader epochs in Metadata, and only while groups are handed over") {
  const auto view = view_of({1});
  const std::string software = GENERATE("apache-kafka-java", "librdkafka");
  const bool is_handing_over = GENERATE(false, true);
  support::Connection connection({.view = &view});
  connection.groups.is_handing_over = is_handing_over;
  connection.send(request_head(18, 3, "app", true).string(software).string("1").no_tags().frame());
  connection.in_flight.pop();

  const auto metadata = [](std::int32_t epoch) {
    Writer out(false);
    out.integer(7).integer(0).array(0).string("first").integer(-1).array(1).integer(std::int16_t{0}).string("orders");
    out.integer(std::int8_t{0}).array(1).integer(std::int16_t{0}).integer(0).integer(1).integer(epoch);
    return out.array(0).array(0).array(0).frame();
  };
  connection.expect(7, 3, 7);
  CHECK(connection.receive(metadata(3)).bytes ==
        metadata(is_handing_over && software != "librdkafka" ? -1 : mapping::term::client_epoch(3, {1})));
}

TEST_CASE("an instance reports the clients that write with acks=0, and kafka-go's consumers") {
  const auto view = view_of({});
  support::Connection connection({.view = &view});
  const auto acks = GENERATE(std::int16_t{0}, std::int16_t{1});
  const std::string client = GENERATE("app", "app@host (github.com/segmentio/kafka-go)");
  auto produce = request_head(0, 3, client, false);
  produce.null_string().integer(acks).integer(1000).array(1).string("orders").array(1).integer(0);
  connection.send(produce.bytes(codec::build_batch(support::some_records(1), {})).frame());
  auto fetch = request_head(1, 4, client, false);
  connection.send(fetch.integer(-1).integer(0).integer(0).integer(0).integer(std::int8_t{0}).array(0).frame());

  const auto report = connection.usage.report();
  CHECK(report.unacknowledged.size() == (acks == 0 ? 1 : 0));
  CHECK(report.unacknowledged.contains({client, ClientUse::Kind::write_topic, "orders"}) == (acks == 0));
  CHECK(report.marker_readers.contains(client) == (client != "app"));
}

}  // namespace proxy::offset_bounds_test
