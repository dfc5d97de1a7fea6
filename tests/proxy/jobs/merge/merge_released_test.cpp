// What the merges from 783954a (version 0.5) to 9017bb2 (0.11) stored in real clusters. CHANGELOG.md promises that it
// stays readable, so never change these bytes. tests/proxy/jobs/released_formats_test.cpp has the other formats.
#include <boost/json/parse.hpp>

#include "codec/frame.hpp"
#include "proxy/jobs/merge/following/stamp.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/labels.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"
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

// What 0.6 added.
constexpr std::string_view released_claim =
    R"({"version":1,"cluster_id":"S55xFGdzsYdCWavjedv1jw","offsets_topic_id":"3vjNFwhkSn246yyu8fl8sA",)"
    R"("topic_ids":["3vjNFwhkSn246yyu8fl8sA","KcKxzOapQ26Dl9XJoWRoTQ"],"brokers":["127.0.0.1:24622"],)"
    R"("group":"mirrorpid-merge-S7dJbXxpIXAZ9ZLsQCPTkQ-all"})";
constexpr std::string_view released_steps =
    R"({"version":1,"steps":[{"from":"KcKxzOapQ26Dl9XJoWRoTQ","to":"WqqHbpmwQX2vnFPJ3GND_g","source_id":"eu",)"
    R"("group":"mirrorpid-merge-S7dJbXxpIXAZ9ZLsQCPTkQ-all"}]})";
// With only the first sentence of its `remedy`.
constexpr std::string_view released_loss_position =
    R"({"version":1,"position":8,"leader_epoch":0,"metadata":"c2g2on8ZAhMsC4YAfQcrsw partition=0 offset=6 shifted=0 )"
    R"(clean=1 complete=0 first=1 marks=0:0:-1,1:1:0,3:3:0,6:4:0,8:6:0 source=eu broker=1188242423 last=7:45927925 )"
    R"(lost=2:3:5:1798920000000","destination_topic_id":"WqqHbpmwQX2vnFPJ3GND_g",)"
    R"("group":"mirrorpid-merge-S7dJbXxpIXAZ9ZLsQCPTkQ-all","patterns":[],"findings":[{"code":"records_deleted",)"
    R"("severity":"problem","message":"the source deleted the offsets 3 to 4 before they were merged, so up to 2 )"
    R"(records are lost","remedy":"Raise its retention.","until":0}],"retention_bytes":1000000000})";
// Not from a cluster: a departure to a copy, and every key that 0.6 added to a commit.
constexpr std::string_view released_copy_departure =
    R"({"version":1,"cluster_id":"S3jFyDDHlFeUSkkAMD7O0A","topic_id":"KcKxzOapQ26Dl9XJoWRoTQ","serial":1,)"
    R"("generation":0,"copy":{"source_id":"standby","topic":"eu.orders","topic_id":"K0eC3LeLRWCd9NNrZBKHzQ"}})";
constexpr std::string_view released_source_details =
    " source=eu former=paris,lyon changed=4 broker=1188242423 last=5:45927925 lost=2:3:5:1798920000000 stalled=1";

// What 0.7 added.
constexpr std::string_view released_translated_position =
    R"({"version":2,"position":3,"leader_epoch":0,"metadata":"0abNYAFQDygTw9VQMlEXUA partition=0 offset=3 shifted=0 )"
    R"(clean=0 complete=0 first=1 marks=0:0:-1,3:3:0 source=eu broker=3030442997 last=2:356113114 earlier=none )"
    R"(translated=1 ignored=key with_ids=value","destination_topic_id":"yT7In5hHRGKempRcThYdBw",)"
    R"("group":"mirrorpid-merge-Syd28ElFa74uvZDLFZNvzw","patterns":[],"findings":[],"retention_bytes":-1,)"
    R"("backlog":{"from":3,"to":4},"transaction":{"offset":3,"since":1798897766424},"merge":"eu"})";
// Not from a cluster: the position of a deleted topic, with the other keys that 0.7 added to a commit.
constexpr std::string_view released_deleted_position =
    R"({"version":1,"position":6,"leader_epoch":0,"metadata":"0abNYAFQDygTw9VQMlEXUA partition=0 offset=3 shifted=0 )"
    R"(clean=1 complete=0 first=1 marks=0:0:-1,6:3:0 lost=2:3:5:1798920000000 recreated=1 withheld=3 )"
    R"(earlier=continue","destination_topic_id":"yT7In5hHRGKempRcThYdBw","group":"hub","patterns":[],"findings":[],)"
    R"("backlog":{"from":6,"to":6},"deleted_at":1798897766424})";

// What 0.8 added.
constexpr std::string_view released_imported_position =
    R"({"version":1,"position":100,"leader_epoch":0,"metadata":"szY3BR0jA2IZKmksFbDf9Q partition=0 offset=110 )"
    R"(shifted=0 clean=1 complete=0 first=1 serial=1 marks=40:50:-1,100:110:0 broker=284705209 last=99:3901590697 )"
    R"(imported=40","destination_topic_id":"Pe_4PdJHR0CC_Ef_boqTLA","group":"mirror-case-004",)"
    R"("patterns":["case-004.*"],"findings":[],"retention_bytes":-1,"backlog":{"from":100,"to":100}})";
constexpr std::string_view released_unread_position =
    R"({"version":1,"position":100,"leader_epoch":0,"metadata":"szY3BR0jA2IZKmksFbDf9Q partition=0 offset=110 )"
    R"(shifted=0 clean=1 complete=0 first=1 serial=1 marks=40:50:-1,100:110:0 broker=365579489 last=99:3901590697 )"
    R"(imported=40","destination_topic_id":"Pe_4PdJHR0CC_Ef_boqTLA","group":"mirror-case-004",)"
    R"("patterns":["case-004.*"],"findings":[{"code":"same_cluster_id","severity":"warning","message":"the source )"
    R"(S4p7c9o8f_ocZbOapS5fGA was merged from 127.0.0.1:22538 before. If this is a clone of that cluster, and not )"
    R"(the same one, their producer IDs collide","remedy":"Give this source an id of its own with --source-id, such )"
    R"(as its site's name","until":1799038800000}],"retention_bytes":-1,"backlog":{"from":100,"to":100},)"
    R"("deleted_at":1798948987204,"unread_since":1798948947615})";

// What 0.9 added.
constexpr std::string_view released_followed_position =
    R"({"version":1,"position":10,"leader_epoch":0,"metadata":"STFiCgsgAq8Iwr2sQkHXIA partition=0 offset=12 shifted=0 )"
    R"(clean=1 complete=0 first=1 serial=1 marks=5:7:-1,6:8:0,10:12:0 source=eu broker=1412851520 last=9:2717010761 )"
    R"(imported=5 imported_at=1799091415968 alone=12","destination_topic_id":"RIdM8O0JSSamJ_2qLq143w","group":"hub",)"
    R"("patterns":[],"findings":[],"retention_bytes":-1,"backlog":{"from":10,"to":10},"merge":"eu"})";
// The metadata of a group's commit of offset 10 in that partition of the destination.
constexpr std::string_view released_stamp = "mirrorpid STFiCgsgAq8Iwr2sQkHXIA 8 10";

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
  proxy::PositionStore store(clients.destination);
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

TEST_CASE("a position of 0.5 to 0.9 keeps its values when it is written again") {
  const std::string text(GENERATE(released_position, released_reset_position, released_loss_position,
                                  released_translated_position, released_deleted_position, released_imported_position,
                                  released_unread_position, released_followed_position));
  auto released = boost::json::parse(text);
  released.at("version") = 2;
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
                                     .marks = proxy::Marks({{0, 0, -1}, {5, 3, 0}}),
                                     .watches = {{5, 3, 1798707936143}},
                                     .is_joining = true};
  CHECK(proxy::parse_commit({6, "UQ6PmOoTBMo6ALp-X5Fe-A" + std::string(released_details)}).details == details);
}

TEST_CASE("a joined batch of 0.5 tells which offsets of the source it stands for") {
  const auto batch = support::from_hex(released_joined_batch);
  const auto span = proxy::JoinedSpan::of(codec::load<codec::RecordBatchHeader>(batch)).value();
  CHECK(span.sequence == proxy::sequence_of_offset({"orders", 0}, 0));
  CHECK(span.gaps == 2);
  CHECK(span.covers(proxy::sequence_of_offset({"orders", 0}, 4)));
  CHECK_FALSE(span.covers(proxy::sequence_of_offset({"orders", 0}, 5)));
}

TEST_CASE("a claim, a position, a departure and steps of 0.6 are found under their keys, and read whole") {
  Merging pair;
  const TopicPartition stored{"__mirrorpid_merges", 0};
  pair.b.create_topic(stored.topic, 1, 1, {{"cleanup.policy", "compact"}});
  const std::vector<codec::Record> records{
      {pair.clock.timestamp(), ":eu:236640966-3452416215790", std::string(released_claim)},
      {pair.clock.timestamp(), "all:eu:orders:0", std::string(released_loss_position)},
      {pair.clock.timestamp(), "all:eu:orders:0:moved", std::string(released_copy_departure)},
      {pair.clock.timestamp(), "/WqqHbpmwQX2vnFPJ3GND_g/eu/KcKxzOapQ26Dl9XJoWRoTQ", std::string(released_steps)}};
  REQUIRE(pair.b.produce("User:admin", stored, records));
  Clients clients(pair, pair.forth);
  proxy::PositionStore store(clients.destination);
  pair.clock.run(store.refresh());

  const auto claim = store.claim("eu").value();
  CHECK(claim.cluster.cluster_id == "S55xFGdzsYdCWavjedv1jw");
  CHECK(claim.cluster.offsets_topic_id == "3vjNFwhkSn246yyu8fl8sA");
  CHECK(claim.cluster.topic_ids == std::set<std::string>{"3vjNFwhkSn246yyu8fl8sA", "KcKxzOapQ26Dl9XJoWRoTQ"});
  CHECK(claim.cluster.brokers == std::set<std::string>{"127.0.0.1:24622"});
  CHECK(claim.group == "mirrorpid-merge-S7dJbXxpIXAZ9ZLsQCPTkQ-all");

  const proxy::PositionKey key{"all", "eu", {"orders", 0}};
  const auto position = store.find(key).value();
  CHECK(position.retention_bytes == 1'000'000'000);
  const proxy::CopyStep step{position.source_topic_id(), position.destination_id, "eu", claim.group};
  CHECK(store.steps_to(position.destination_id, std::nullopt) == proxy::CopySteps{step});

  const auto copy = store.departure(key).value().copy.value();
  CHECK(copy.source_id == "standby");
  CHECK(copy.topic == "eu.orders");
  CHECK(copy.id.text() == "K0eC3LeLRWCd9NNrZBKHzQ");
}

TEST_CASE("a commit of 0.6 is read whole") {
  const auto text = std::string(released_details).append(released_source_details);
  const auto details = proxy::parse_commit({6, "UQ6PmOoTBMo6ALp-X5Fe-A" + text}).details.value();
  CHECK(details.source_id == "eu");
  CHECK(details.former_ids == std::vector<std::string>{"paris", "lyon"});
  CHECK(details.id_changed_at == 4);
  CHECK(details.broker == 1188242423U);
  CHECK(details.last == proxy::LastBatch{.offset = 5, .crc = 45927925});
  CHECK(details.loss == proxy::Loss{.offsets = 2, .from = 3, .to = 5, .until = 1798920000000});
  CHECK(details.is_stalled);
}

TEST_CASE("the commits of 0.7 are read whole") {
  const auto details_of = [](std::string_view text) {
    const auto commit = proxy::parse_position("orders:eu:orders:0", std::string(text)).commit;
    return proxy::parse_commit(commit).details.value();
  };
  const auto translated = details_of(released_translated_position);
  CHECK(translated.earlier_copies == config::EarlierCopies::none);
  CHECK(translated.translation == proxy::schemas::History{.ignored = {{true, false}}, .with_ids = {{false, true}}});
  const auto deleted = details_of(released_deleted_position);
  CHECK(deleted.earlier_copies == config::EarlierCopies::resume);
  CHECK(deleted.withheld == 3);
  CHECK(deleted.loss.is_of_deleted_topic);
}

TEST_CASE("an import of 0.8 is recognised before and after the merge has continued at it") {
  CHECK(proxy::parse_commit({40, "imported=40"}).is_imported);
  const auto commit = proxy::parse_position(std::string(released_key), std::string(released_imported_position)).commit;
  const auto details = proxy::parse_commit(commit).details.value();
  CHECK(details.imported == 40);
}

TEST_CASE("a commit of 0.9 is read whole") {
  const auto commit = proxy::parse_position("orders:eu:orders:0", std::string(released_followed_position)).commit;
  const auto details = proxy::parse_commit(commit).details.value();
  CHECK(details.imported_at == 1799091415968);
  CHECK(details.marks.alone() == 12);
  // An instance of the last release in the same group must be able to read what this release commits.
  CHECK(text_of(details).starts_with(commit.metadata.substr(commit.metadata.find(' '))));
}

TEST_CASE("a commit of 0.10 is read whole, and written so that the last release reads it") {
  const std::string text =
      " partition=0 offset=3 shifted=0 clean=0 complete=0 first=1 slow=1 former_pair=dgBbuQQyQMieIszxSu7PrQ";  // not
                                                                                                               // from a
                                                                                                               // cluster
  const auto details = proxy::parse_commit({6, "UQ6PmOoTBMo6ALp-X5Fe-A" + text}).details.value();
  CHECK(details.is_slow);
  CHECK(details.former_pair == mapping::TopicId::parse("dgBbuQQyQMieIszxSu7PrQ"));
  CHECK(text_of(details) == text);
}

TEST_CASE("a group's stamp of 0.9 is read whole, and names its two topics") {
  const auto position = proxy::parse_position("orders:eu:orders:0", std::string(released_followed_position));
  const auto source = mapping::TopicId::parse("DbYu-uYpS4mu5UAGbOyv_w").value();
  const auto stamp = proxy::following::parse_stamp({10, std::string(released_stamp)}).value();
  CHECK(stamp.pair == proxy::topic_pair_id(source, position.destination_id));
  CHECK(stamp.followed == 8);
  CHECK(stamp.offset == 10);
  // An instance of the last release must not take this release's stamp for the group's own commit.
  CHECK(proxy::following::commit_of(stamp).metadata.starts_with(released_stamp));
}

TEST_CASE("a topic's claim and a group's announcement of 0.11 are found under their keys, and read whole") {
  Merging pair;
  const TopicPartition stored{"__mirrorpid_merges", 0};
  pair.b.create_topic(stored.topic, 1, 1, {{"cleanup.policy", "compact"}});
  const std::string group = "mirrorpid-merge-S08SIEnoBnTI10MGL3-Aug-all";
  const std::vector<codec::Record> records{
      {pair.clock.timestamp(), "/groups/eu/" + group, R"({"version":1,"into":"all"})"},
      {pair.clock.timestamp(), ":/all/QU2Yq19sRByCru3NpewOZA/keys/4194254314-1677666803402",
       R"({"version":1,"source_id":"eu","topic":"users"})"}};
  REQUIRE(pair.b.produce("User:admin", stored, records));
  Clients clients(pair, pair.forth);
  proxy::PositionStore store(clients.destination);
  pair.clock.run(store.refresh());

  const auto id = mapping::TopicId::parse("QU2Yq19sRByCru3NpewOZA").value();
  const auto claim = store.topic_claim("all", id, proxy::Exclusive::keys).value();
  CHECK(claim.source_id == "eu");
  CHECK(claim.topic == "users");
  CHECK(store.groups_of("eu").at(group) == "all");
}

}  // namespace standby
