// What the merges of 783954a (version 0.5) stored in real clusters. CHANGELOG.md promises that it stays readable, so
// never change these bytes. tests/proxy/released_formats_test.cpp has the other formats.
#include <boost/json/parse.hpp>

#include "codec/frame.hpp"
#include "proxy/merge/model/commit.hpp"
#include "proxy/merge/model/labels.hpp"
#include "proxy/merge/model/position_store.hpp"
#include "tests/merge/merging.hpp"
#include "tests/support/hex.hpp"

namespace standby {
namespace {

constexpr std::string_view released_key = "all:SxH5-1tTxE0Rvhq2QkOb3g:orders:0";
constexpr std::string_view released_position =
    R"({"version":1,"position":6,"leader_epoch":0,"metadata":"UQ6PmOoTBMo6ALp-X5Fe-A partition=0 offset=3 shifted=1 )"
    R"(clean=1 complete=0 first=1 marks=0:0:-1,5:3:0","destination_topic_id":"ekkNRF2YQaqn9GkVO4PZNQ",)"
    R"("group":"mirrorpid-merge-S86sggvtcjpdjb1ONovVkg-all","patterns":["orders.*"],"findings":[]})";
constexpr std::string_view released_reset_position =
    R"({"version":1,"position":0,"leader_epoch":0,"metadata":"d1V97YqODWAvZE-mb--jJA partition=0 offset=100 )"
    R"(shifted=0 clean=0 complete=0 first=1 serial=1 doubts=1 marks=0:100:-1",)"
    R"("destination_topic_id":"hmzPcn5RQcWj5RmytyN57Q","group":"mirror-case-007","patterns":[],)"
    R"("findings":[{"code":"position_reset","severity":"warning","message":"it goes on at offset 0 instead of 100, )"
    R"(which an operator or an application has committed in the group mirror-case-007","remedy":"`mirrorpid verify` )"
    R"(shows what that skips or repeats","until":1798797600000}]})";
// The records at the offsets 0, 2 and 4 of orders-0, between which are markers. They have an origin header.
constexpr std::string_view released_joined_batch =
    "0000000000000000000000c00000000002f8374d77000000000002000001a2cb59ee7a000001a2cb59ef188c882fc9fffffffd00027c2ac1"
    "be000000035c0000000a6b65792d300a76616c7565020c6f726967696e2c537848352d3174547845305276687132516b4f6233675e00be01"
    "020a6b65792d300a76616c7565020c6f726967696e2c537848352d3174547845305276687132516b4f6233675e00bc02040a6b65792d300a"
    "76616c7565020c6f726967696e2c537848352d3174547845305276687132516b4f623367";
// Not from a cluster: a departure, and a commit with every key.
constexpr std::string_view released_departure =
    R"({"version":1,"cluster_id":"S3jFyDDHlFeUSkkAMD7O0A","topic_id":"K0eC3LeLRWCd9NNrZBKHzQ","serial":2,)"
    R"("generation":1})";
constexpr std::string_view released_details =
    " partition=2147483647 offset=3 shifted=1 clean=0 complete=0 first=1 joining=4 serial=2 doubts=1 "
    "marks=0:0:-1,5:3:0 watches=5:3:1798707936143";

}  // namespace

TEST_CASE("a position and a departure of 0.5 are found under their keys, and read whole") {
  Merging pair;
  const TopicPartition stored{"__mirrorpid_merges", 0};
  pair.b.create_topic(stored.topic, 1, 1, {{"cleanup.policy", "compact"}});
  const std::vector<codec::Record> records{
      {pair.clock.timestamp(), std::string(released_key), std::string(released_position)},
      {pair.clock.timestamp(), std::string(released_key) + ":moved", std::string(released_departure)}};
  REQUIRE(pair.b.produce("User:admin", stored, records));
  Clients clients(pair, pair.forth);
  proxy::PositionStore store(clients.destination, "eu");
  pair.clock.run(store.refresh());

  const proxy::PositionKey key{"all", "SxH5-1tTxE0Rvhq2QkOb3g", {"orders", 0}};
  const auto position = store.find(key).value();
  const auto departure = store.departure(key).value();
  CHECK(position.commit.offset == 6);
  CHECK(position.commit.leader_epoch == 0);
  CHECK(position.group == "mirrorpid-merge-S86sggvtcjpdjb1ONovVkg-all");
  CHECK(position.patterns == std::vector<std::string>{"orders.*"});
  CHECK(proxy::parse_commit(position.commit).pair == proxy::topic_pair_id(departure.topic_id, position.destination_id));
  CHECK(departure.cluster_id == "S3jFyDDHlFeUSkkAMD7O0A");
  CHECK(departure.serial == 2);
  CHECK(departure.generation == 1);
}

TEST_CASE("a position of 0.5 keeps its values when it is written again") {
  const std::string text(GENERATE(released_position, released_reset_position));
  const auto released = boost::json::parse(text);
  const auto written = serialize(proxy::parse_position(std::string(released_key), text));
  CAPTURE(written);
  for (const auto& entry : released.as_object()) CHECK((boost::json::parse(written).at(entry.key()) == entry.value()));
}

TEST_CASE("a commit of 0.5 is read whole") {
  const proxy::CommitDetails details{.partition = 4,
                                     .offset = 3,
                                     .is_shifted = true,
                                     .first_partitions = 1,
                                     .serial = 2,
                                     .doubts = 1,
                                     .marks = {{0, 0, -1}, {5, 3, 0}},
                                     .watches = {{5, 3, 1798707936143}},
                                     .is_joining = true};
  CHECK(proxy::parse_commit({6, "UQ6PmOoTBMo6ALp-X5Fe-A" + std::string(released_details)}).details == details);
  // An instance of 0.5 in the same group must be able to read what this release commits.
  CHECK(text_of(details).starts_with(released_details));
}

TEST_CASE("a joined batch of 0.5 tells which offsets of the source it stands for") {
  const auto batch = support::from_hex(released_joined_batch);
  const auto span = proxy::JoinedSpan::of(codec::load<codec::RecordBatchHeader>(batch)).value();
  CHECK(span.sequence == proxy::sequence_of_offset({"orders", 0}, 0));
  CHECK(span.gaps == 2);
  CHECK(span.covers(proxy::sequence_of_offset({"orders", 0}, 4)));
  CHECK_FALSE(span.covers(proxy::sequence_of_offset({"orders", 0}, 5)));
}

}  // namespace standby
