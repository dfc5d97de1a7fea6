// `import offsets`, and `continue` and `verify` after a copier that changes records.
#include "tests/proxy/jobs/merge/foreign_copier.hpp"
#include "tests/proxy/jobs/merge/memory_registry.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using proxy::offset_import::ImportRequest;
namespace refused = proxy::offset_import::refused;

const TopicPartition second_orders{"orders", 1};

// The site `eu` has two partitions of `orders`, which another tool copies.
struct Replacing : Merging {
  explicit Replacing(const char* timestamps = "CreateTime") : Merging({}, secured) {
    a.create_topic("orders", 2, 1);
    b.create_topic("orders", 2, 1, {{"message.timestamp.type", timestamps}});
    forth = merge_route(*this, a, b, "eu");
    options().topics = {"orders"};
    options().earlier_copies = config::EarlierCopies::ask;
  }

  // Without a value, each record gets one of its own.
  void emit(int count, const TopicPartition& partition = orders, const std::string& value = "") {
    emit_at(a, count, partition, value);
  }
  void emit_at(Cluster& site, int count, const TopicPartition& partition, const std::string& value) {
    for (; count > 0; --count) {
      const auto id = std::to_string(++keys);
      write_traced(*this, site, partition, {clock.timestamp(), "k", value.empty() ? id : value, id, "app"});
      run_for(2ms);
    }
  }
  // Ten records are copied, and five more wait.
  void copy_ten(const std::string& value = "") {
    emit(10, orders, value);
    copier.copy(orders);
    copier.store_offsets();
    emit(5, orders, value);
  }
  void store(const std::string& key, std::optional<std::string> value, std::int32_t partition = 0) {
    write_traced(*this, b, {copier.offsets_topic(), partition}, {clock.timestamp(), key, std::move(value)});
  }

  // Returns what the command prints.
  std::string expect_import(int exit_code, const ImportRequest& request = {}) {
    const auto before = a.commits(group());
    OffsetImporter importer(*this, {forth}, request);
    const auto actual = importer.commit();
    INFO(importer.text());
    REQUIRE(actual == exit_code);
    if (exit_code != 0) CHECK(a.commits(group()).size() == before.size());
    return importer.text();
  }

  Keys ids_in(Cluster& cluster, const TopicPartition& partition = orders) {
    Keys ids;
    for (const auto& record : read_traced(*this, cluster, partition)) ids.push_back(record.id);
    return ids;
  }
  void expect_exact_merge() {
    REQUIRE(merge_once() == 0);
    for (const auto& partition : {orders, second_orders}) CHECK(ids_in(b, partition) == ids_in(a, partition));
    CHECK(verifies());
  }
  void expect_waiting(const std::string& words) {
    const auto end = b.log_end(orders);
    CHECK(merge_once() == 1);
    CHECK(has_logged(words));
    CHECK(has_logged("mirrorpid import offsets"));
    CHECK(has_logged("--earlier-copies to none"));
    CHECK(b.log_end(orders) == end);
  }

  ForeignCopier copier{*this, a, b, "eu"};
};

}  // namespace

TEST_CASE("a merge continues at imported offsets, and verify judges from there on") {
  Replacing pair(GENERATE("CreateTime", "LogAppendTime"));
  pair.copier.changes_values = GENERATE(false, true);
  pair.copy_ten(GENERATE("", "recurring"));
  CHECK_THAT(pair.expect_import(0), mentions("orders-0 continues at offset 10") &&
                                        mentions("orders-1 has no stored offset") &&
                                        mentions("If it still runs, records are duplicated"));
  pair.expect_exact_merge();
  CHECK_FALSE(pair.status_codes().contains("position_reset"));
  for (int run = 0; run < 2; ++run) {
    const auto verdict = pair.verify_merge().at(0);
    CHECK(verdict.left_to_copier() == 10);
    CHECK(verdict.counts.records == 5);
    pair.a.delete_group(pair.group());  // the destination's copy knows of the import too
  }
  CHECK_THAT(ask(pair, Question::verify, {pair.forth}).output, mentions("not judged: 10 offsets before the imported"));
}

TEST_CASE("a partition waits if a killed copier has copied beyond its imported offset") {
  const bool is_stamped = GENERATE(false, true);
  Replacing pair(is_stamped ? "LogAppendTime" : "CreateTime");
  pair.copy_ten();
  pair.copier.copy(orders, 3);
  pair.expect_import(0);
  CHECK(pair.status_codes().contains("position_missing"));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("its imported position is 10"));
  CHECK(pair.b.log_end(orders) == 13);

  pair.options().earlier_copies = config::EarlierCopies::resume;
  if (is_stamped) {
    CHECK(pair.merge_once() == 1);
    CHECK(pair.has_logged("Offset 13 "));
    pair.a.commit(pair.group(), orders, 13);
  }
  pair.expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "check names the import for a copied _schemas, and once for all other partitions") {
  const TopicPartition schemas{"_schemas", 0}, payments{"payments", 0};
  for (auto* cluster : {&a, &b}) {
    cluster->create_topic(schemas.topic, 1, 1, {{"cleanup.policy", "compact"}});
    cluster->create_topic(payments.topic, 1, 1);
  }
  options().topics = {".*"};
  for (const auto& partition : {orders, second_orders, payments, schemas}) {
    emit(3, partition);
    copier.copy(partition);
    emit(2, partition);
  }
  copier.store_offsets();
  const auto check = [&] {
    Clients clients(*this, forth);
    return clock.run(proxy::preflight::check_merge(options(), clients.source, clients.destination)).findings;
  };
  auto findings = check();
  const auto problems = findings.with(proxy::Severity::problem);
  REQUIRE(problems.size() == 2);
  CHECK_THAT(problems[0].text(), mentions("topic _schemas holds") && mentions("mirrorpid import offsets"));
  CHECK(problems[1].subjects == proxy::Finding::Subjects{"orders", "payments"});
  CHECK_THAT(problems[1].text(), mentions("3 partitions have no position") && mentions("mirrorpid import offsets"));

  expect_import(0);
  findings = check();
  CHECK_FALSE(findings.has(proxy::Severity::problem));
  expect_exact_merge();
  CHECK(ids_in(b, schemas) == ids_in(a, schemas));
}

TEST_CASE_METHOD(Replacing, "equal records on both sides of an imported offset are no duplicates") {
  const auto time = clock.timestamp();
  for (const auto* id : {"1", "2", "3"}) write_traced(*this, a, orders, {time, "k", "v", id, "app"});
  copier.copy(orders, 2);
  copier.store_offsets();
  expect_import(0);
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "verify finds what a killed copier had copied after its stored offsets") {
  copy_ten();
  copier.copy(orders, 2);
  expect_import(0);
  follow_verify();
  expect_exact_merge();
  CHECK(verify_merge().at(0).left_to_copier() == 0);  // an operator's commit has replaced the imported one
}

TEST_CASE_METHOD(Replacing, "verify judges the records again that an operator has set the position back to") {
  copy_ten();
  expect_import(0);
  expect_exact_merge();
  a.commit(group(), orders, 7);
  REQUIRE(merge_once() == 1);
  CHECK(verify_merge().at(0).counts.doubled == 8);
}

TEST_CASE_METHOD(Replacing, "an import never lowers a position, and can be repeated") {
  copy_ten();
  expect_import(0);
  CHECK_THAT(expect_import(0), mentions("orders-0 stays at offset 10"));
  expect_exact_merge();
  if (GENERATE(true, false)) a.delete_group(group());
  CHECK_THAT(expect_import(0), mentions("orders-0 stays at offset 15; the copier is at 10"));
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "after a return to the copier, one import raises the positions of all merges") {
  auto& us = add(named("us"));
  us.create_topic("orders", 2, 1);
  auto other = merge_route(*this, us, b, "us");
  other.merge->name = "us";
  other.merge->topics = {"orders"};
  ForeignCopier others_copier(*this, us, b, "us");
  for (int round = 0; round < 2; ++round) {
    for (auto* site : {&a, &us}) emit_at(*site, 10, orders, "");
    for (auto* one : {&copier, &others_copier}) {
      one->copy(orders);
      one->store_offsets();
    }
    REQUIRE(OffsetImporter(*this, {forth, other}).commit() == 0);
    for (const auto& route : {forth, other}) {
      CHECK(route.from->committed(group(), orders) == std::int64_t{10} * (round + 1));
      REQUIRE(copy_once(route) == 0);
      CHECK(verify(route) == 0);
    }
  }
  CHECK(b.log_end(orders) == 40);

  emit(1);
  copier.copy(orders);
  copier.store_offsets();
  us.stop();
  CHECK(OffsetImporter(*this, {other, forth}).commit() == 1);
  CHECK(a.committed(group(), orders) == 21);
}

TEST_CASE_METHOD(Replacing, "a partition without a stored offset begins as earlier_copies says") {
  copy_ten();
  emit(3, second_orders);
  expect_import(0);
  SECTION("it was never copied") {
    options().earlier_copies = GENERATE(config::EarlierCopies::ask, config::EarlierCopies::resume);
  }
  SECTION("its offset was never stored") {
    copier.copy(second_orders);
    CHECK(merge_once() == 1);
    options().earlier_copies = config::EarlierCopies::resume;
  }
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "Connect's keys are compared as JSON, and only the last committed value counts") {
  copy_ten();
  for (const auto* key : {R"(["MirrorHeartbeatConnector",{"sourceClusterAlias":"eu","targetClusterAlias":"hub"}])",
                          R"(["MirrorCheckpointConnector",{"group":"g","partition":0,"topic":"orders"}])", "no JSON",
                          R"(["files",{"cluster":"eu","partition":0,"topic":"orders","file":"f"}])", "[]"})
    store(key, R"({"offset":3})");
  std::int64_t expected = -1;
  SECTION("another spelling") {
    store(R"([ "MirrorSourceConnector", {"topic":"orders", "cluster":"\u0065u", "partition":0} ])",
          R"({ "offset": 7 })", GENERATE(0, 1));
    expected = 8;
  }
  SECTION("a tombstone") {
    store(offset_key("eu", orders), std::nullopt);
  }
  SECTION("a negative offset") {
    store(offset_key("eu", orders), R"({"offset":-1})");
  }
  SECTION("an aborted offset, whose transaction is still open") {
    REQUIRE(b.produce_in_transaction("User:admin", "task", {copier.offsets_topic(), 0},
                                     {{clock.timestamp(), offset_key("eu", orders), R"({"offset":14})"}}));
    store(offset_key("eu", orders), R"({"offset":11})");
    CHECK_THAT(expect_import(3, {.timeout = 1s}), mentions("an open transaction hides"));
    expected = 12;
  }
  emit(1, second_orders);
  store(offset_key("eu", second_orders), R"({"offset":0})");
  expect_import(0);
  CHECK(a.committed(group(), orders) == expected);
  CHECK(a.committed(group(), second_orders) == 1);
}

TEST_CASE_METHOD(Replacing, "an import without offsets names the topics, aliases and connectors that exist") {
  copy_ten();
  store(offset_key("us", orders, "us->hub.MirrorSourceConnector"), R"({"offset":1})");
  CHECK_THAT(expect_import(3, {.offsets_topic = copier.offsets_topic(), .alias = "eu-prod"}),
             mentions("refused: [no_offsets]") && mentions("eu (connector MirrorSourceConnector)") &&
                 mentions("us (connector us->hub.MirrorSourceConnector)"));
  CHECK_THAT(expect_import(3, {.alias = "eu-prod"}), mentions("The destination has mm2-offsets.eu.internal"));
  b.create_topic("__amazon_msk_connect_offsets_eu_1", 1, 1);
  b.propagate();
  CHECK_THAT(expect_import(3, {.alias = "eu-prod"}), mentions("has __amazon_msk_connect_offsets_eu_1, mm2-offsets"));
  CHECK_THAT(expect_import(3, {.copier_group = "typo"}), mentions("the group typo has no offsets"));
  b.add_acl(deny(mirror_user, Operation::read, copier.offsets_topic()));
  b.propagate();
  CHECK_THAT(expect_import(3), mentions("refused: [not_checked]") && mentions("--operation Read"));
}

TEST_CASE_METHOD(Replacing, "connectors that differ are refused until one is chosen") {
  copy_ten();
  store(offset_key("eu", orders, "old"), R"({"offset":9})");
  CHECK_THAT(OffsetImporter(*this, {forth}).text(), mentions("continues at offset 10"));
  store(offset_key("eu", orders, "old"), R"({"offset":4})");
  CHECK_THAT(expect_import(3), mentions("MirrorSourceConnector is at 10, old is at 5") && mentions("--connector"));
  expect_import(0, {.connector = "MirrorSourceConnector"});
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "an offset that is past the end or cannot be read stops the whole import") {
  copy_ten();
  store(offset_key("eu", second_orders),
        GENERATE(R"({"offset":0})", R"({"offset":"0"})", R"({"offset":0.5})", R"({"position":0})", "null", "",
                 R"({"offset":9223372036854775807})"));
  CHECK_THAT(expect_import(3), mentions("refused: [bad_offset]") && mentions("orders-1"));
  expect_import(0, {.accepted = {refused::bad_offset.code}});
  CHECK(a.committed(group(), second_orders) == -1);
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "a named topic that the source lacks refuses the import until it is excluded") {
  copy_ten();
  options().topics.emplace_back("retired");
  CHECK_THAT(expect_import(3), mentions("refused: [not_checked]") && mentions("the source lacks topic retired"));
  CHECK(a.committed(group(), orders) == -1);
  options().exclude.emplace_back("retired");
  expect_import(0);
  CHECK(a.committed(group(), orders) == 10);
}

TEST_CASE_METHOD(Replacing, "an imported position does not prove that another partition's copies would show") {
  copier.changes_values = true;
  copy_ten();
  emit(3, second_orders);
  copier.copy(second_orders);
  expect_import(0);
  options().earlier_copies = config::EarlierCopies::resume;
  CHECK(merge_once() == 1);
  CHECK(b.log_end(second_orders) == 3);
}

TEST_CASE_METHOD(Replacing, "a copier's consumer group is imported once it has no members") {
  copy_ten();
  a.commit("copier", orders, 10);
  a.set_members("copier", {{"mirror-maker", "/10.0.0.1", std::set{orders.topic}}});
  CHECK_THAT(expect_import(3, {.copier_group = "copier"}), mentions("refused: [members] the group copier"));
  a.set_members("copier", {});
  options().group = "own";
  expect_import(0, {.copier_group = "copier"});
  CHECK(check_merge().empty());
  expect_exact_merge();
}

TEST_CASE_METHOD(Replacing, "an import is refused while the merge runs") {
  copy_ten();
  a.create_topic("clicks", 1, 1);
  auto running = merge_route(*this, a, b, "eu");
  running.merge->topics = {GENERATE("orders", "clicks")};  // the latter only shares the group
  mirror = start_mirror(*this, running);
  run_for(10s);
  CHECK_THAT(OffsetImporter(*this, {forth}).text(), mentions("refused: [members] the merge is running"));
}

TEST_CASE_METHOD(Replacing, "an import commits nothing that has changed while the operator was asked") {
  copy_ten();
  OffsetImporter importer(*this, {forth});
  const bool has_merged = GENERATE(true, false);
  if (has_merged) {
    options().earlier_copies = config::EarlierCopies::resume;
    REQUIRE(merge_once() == 0);
  } else {
    copier.copy(orders);
    copier.store_offsets();
  }
  CHECK(importer.commit() == 3);
  CHECK_THAT(importer.json(), mentions(R"("committed":false)") && mentions(R"("code":"changed","severity":"problem")"));
  CHECK(a.committed(group(), orders) == (has_merged ? 15 : -1));
}

TEST_CASE_METHOD(Replacing, "an import for a topic that the copier cannot have written needs consent") {
  copy_ten();
  options().into = "other";
  if (GENERATE(true, false)) b.create_topic("other", 2, 1);
  CHECK_THAT(expect_import(3), mentions("refused: [no_copies]") && mentions("Correct --into"));
  expect_import(0, {.accepted = {refused::no_copies.code}});
  a.commit(group() + "-other", orders, 12);
  CHECK_THAT(expect_import(0), mentions("stays at offset 12"));
  REQUIRE(merge_once() == 0);
  CHECK(b.log_end({"other", 0}) == 3);
}

TEST_CASE_METHOD(Replacing, "the offsets of a deleted topic are not imported for its successor") {
  copy_ten();
  const int merge_runs = GENERATE(0, 1, 2);
  if (merge_runs > 0) {
    expect_import(0);
    expect_exact_merge();
  }
  a.delete_topic("orders");
  a.create_topic("orders", 2, 1);
  emit(2);
  if (merge_runs > 1) REQUIRE(merge_once() == 0);
  emit(20);
  CHECK_THAT(expect_import(3), mentions("refused: [recreated]"));
}

TEST_CASE_METHOD(Replacing, "an import tells of offsets that the source has deleted since") {
  copy_ten();
  a.delete_records(orders, 11);
  CHECK_THAT(OffsetImporter(*this, {forth}).text(), mentions("continues at offset 11; the source has deleted"));
  a.delete_records(orders, 12);
  CHECK_THAT(expect_import(3),
             mentions("refused: [records_deleted] orders: the source has deleted the offsets 10 to 11"));
  CHECK_THAT(expect_import(0, {.accepted = {refused::records_deleted.code}}), mentions("continues at offset 12"));
  CHECK(merge_once() == 0);
  CHECK(verifies());
}

TEST_CASE_METHOD(Replacing, "an imported position can lie within a transaction that is still open") {
  copy_ten();
  const codec::Record record{clock.timestamp(), "k", "v"};
  REQUIRE(a.produce_in_transaction("User:admin", "app", orders, {record, record, record}));
  store(offset_key("eu", orders), R"({"offset":16})");
  expect_import(0);
  CHECK(verifies());
  start_merge();
  run_for(10s);
  const bool commits = GENERATE(true, false);
  REQUIRE(a.end_transaction("app", commits));
  emit(1);
  run_for(10s);
  CHECK(b.log_end(orders) == 10 + (commits ? 2 : 1));
}

TEST_CASE_METHOD(Replacing, "an import says that earlier copies keep their schema ids") {
  copy_ten();
  options().source.schema_registry = "http://eu";
  forth.source_registry = std::make_shared<MemoryRegistry>(clock);
  forth.destination_registry = std::make_shared<MemoryRegistry>(clock);
  CHECK_THAT(expect_import(0), mentions("the earlier copies keep the schema ids that the copier gave them"));
}

// ---- Without the copier's offsets

TEST_CASE("copies with other headers make ask wait, and continue is exact") {
  Replacing pair(GENERATE("CreateTime", "LogAppendTime"));
  pair.copy_ten();
  pair.emit(3, second_orders);
  CHECK(pair.check_merge().contains("position_missing"));
  pair.expect_waiting("equal its own: 10, up to its offset 9");
  pair.options().earlier_copies = config::EarlierCopies::resume;
  pair.expect_exact_merge();
}

TEST_CASE("continue does not take the copy of an expired record for that of a new one") {
  Replacing pair("LogAppendTime");
  const bool is_out_of_order = GENERATE(true, false);
  pair.emit(1, orders, "open");
  if (is_out_of_order) pair.emit(1, orders, "closed");
  pair.copier.copy(orders);
  pair.a.delete_records(orders, 1);
  pair.emit(1, orders, "open");
  pair.options().earlier_copies = config::EarlierCopies::resume;
  pair.expect_waiting(is_out_of_order ? "are out of order" : "before the original's timestamp");
  CHECK_FALSE(pair.verify_merge().at(0).reset_to);
}

TEST_CASE_METHOD(Replacing, "continue does not take a crashed copier's repetition for the copy of an equal record") {
  const auto time = clock.timestamp();
  for (const auto* id : {"1", "2"}) write_traced(*this, a, orders, {time, "k", "v", id, "app"});
  for (int attempt = 0; attempt < 2; ++attempt) {
    copier.copy(orders, 1);
    copier.crash();
  }
  options().earlier_copies = config::EarlierCopies::resume;
  expect_waiting("cannot be told from equal records");
}

TEST_CASE_METHOD(Replacing, "continue waits if no partition of the topic has a recognised copy") {
  copier.changes_values = true;
  copy_ten();
  options().earlier_copies = config::EarlierCopies::resume;
  expect_waiting("Offset 15 repeats nothing but can lose records, and 0 loses nothing");
  emit(3, second_orders);  // that partition has begun while it was empty, and its records prove nothing
  for (int run = 0; run < 2; ++run) expect_waiting("none of the destination's records is recognised");
}

TEST_CASE_METHOD(Replacing,
                 "continue begins a partition without copies beside one that has begun, or was there first") {
  copy_ten();
  options().earlier_copies = config::EarlierCopies::resume;
  SECTION("another instance has begun the copied partition") {
    emit(3, second_orders);
    a.commit(group(), orders, 10);
    expect_exact_merge();
  }
  SECTION("the partition is added when the source has deleted all that was copied") {
    expect_exact_merge();
    a.delete_records(orders, 15);
    for (auto* cluster : {&a, &b}) cluster->add_partitions("orders", 3);
    emit(3, {"orders", 2});
    CHECK(merge_once() == 0);
    CHECK(b.log_end({"orders", 2}) == 3);
  }
}

TEST_CASE_METHOD(Replacing, "verify prints no command without its cost") {
  copier.changes_values = true;
  emit(10);
  copier.copy(orders);
  copier.store_offsets();
  a.commit(group(), orders, 10);
  if (GENERATE(true, false)) REQUIRE(merge_once() == 0);
  run_for(15s);
  const auto verdict = verify_merge().at(0);
  CHECK_FALSE(verdict.reset_to);
  CHECK_THAT(verdict.remedies.back(),
             mentions("import offsets") && mentions("and 0 loses nothing but can repeat records"));
  expect_import(0);
  CHECK(verifies());
}

}  // namespace standby
