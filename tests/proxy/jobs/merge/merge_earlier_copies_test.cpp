// The key `earlier_copies`, and the search before a first start.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using config::EarlierCopies;

// Both clusters have an empty `orders`.
struct Joining : Merging {
  explicit Joining(const char* timestamps = "CreateTime") : Merging({}, secured) {
    a.create_topic("orders", 1, 1);
    b.create_topic("orders", 1, 1, {{"message.timestamp.type", timestamps}});
  }

  void expect_wait(const std::string& words) {
    const auto end = b.log_end(orders);
    CHECK(merge_once() == 1);
    CHECK(has_logged(words));
    CHECK(status_codes().contains("position_missing"));
    CHECK(b.log_end(orders) == end);
  }

  // `verify` runs without the key, so it needs the stored choice.
  void expect_to_add(EarlierCopies choice, std::int64_t records) {
    const auto end = b.log_end(orders);
    options().earlier_copies = choice;
    REQUIRE(merge_once() == 0);
    CHECK(b.log_end(orders) == end + records);
    options().earlier_copies = EarlierCopies::ask;
    CHECK(verifies());
  }

  // Batches of a thousand records, each in a millisecond of its own.
  void fill_quickly(Cluster& cluster, int batches) {
    for (int batch = 0; batch < batches; ++batch) {
      std::vector<codec::Record> records(1000);
      for (auto& record : records) record = {clock.timestamp() - batches + batch, std::to_string(++keys), ""};
      REQUIRE(cluster.produce("User:admin", orders, records));
    }
  }
};

}  // namespace

TEST_CASE("a quiet site's copies are found in a busy topic whose older half has expired") {
  Joining pair(GENERATE("CreateTime", "LogAppendTime"));
  for (std::int64_t day = 0; day < 14; ++day) {
    pair.fill(pair.a, orders, 20);
    pair.fill(pair.b, orders, 100, {}, 10'000);
    pair.copy_as_client(orders, orders, 20 * day);
    pair.run_for(1s);
  }
  pair.b.delete_records(orders, pair.b.log_end(orders) / 2);
  pair.fill(pair.a, orders, 5);
  pair.expect_wait("equal its own: 140, up to its offset 279");
  pair.expect_to_add(EarlierCopies::resume, 5);
}

TEST_CASE_METHOD(Joining, "continue waits if it would skip a record, or if all copies may have expired") {
  options().earlier_copies = EarlierCopies::resume;
  fill(a, orders, 10);
  copy_as_client(orders, orders);
  run_for(1s);
  fill(a, orders, 10);
  SECTION("a gap") {
    copy_as_client(orders, orders, 11);
    expect_wait("would skip records that the destination lacks, the first at offset 10");
  }
  SECTION("no copy is left") {
    fill(b, orders, 1);
    b.delete_records(orders, 10);
    expect_wait("Offset 10 can lose or repeat records, and 0 loses nothing");
  }
  a.commit(group(), orders, 10);
  CHECK(merge_once() == 0);
}

TEST_CASE_METHOD(Joining, "after a return to another tool, verify names where the merge goes on") {
  fill(a, orders, 10);
  expect_to_add(EarlierCopies::ask, 10);
  fill(a, orders, 10);
  copy_as_client(orders, orders, 10);
  fill(a, orders, 3);
  follow_verify();
  expect_to_add(EarlierCopies::ask, 3);
}

TEST_CASE_METHOD(Joining, "a site that another tool has moved waits, and names the source that has its records") {
  fill(a, orders, 100);
  expect_to_add(EarlierCopies::ask, 100);
  auto& moved = add(named("moved"));
  moved.create_topic("orders", 1, 1);
  for (const auto& record : a.read(orders))
    REQUIRE(moved.produce("User:admin", orders, {{record.timestamp, record.key, *record.value}}));
  fill(moved, orders, 5);
  forth = merge_route(*this, moved, b);
  expect_wait("written by the merge or listener of the source a.");
  expect_to_add(EarlierCopies::resume, 5);
}

TEST_CASE_METHOD(Joining, "another producer's equal records get both choices, and are no copies after none") {
  for (std::int64_t second = 0; second < 100; ++second)
    for (auto* cluster : {&a, &b})
      REQUIRE(cluster->produce("User:admin", orders, {{clock.timestamp() + 1000 * second, "pump", "on"}}));
  expect_wait("set --earlier-copies to none");
  CHECK_THAT(verify_merge().at(0).remedies.at(0), mentions("to continue") && mentions("to none"));
  expect_to_add(EarlierCopies::none, 100);
  a.commit(group(), orders, 100);
  expect_to_add(EarlierCopies::ask, 0);
}

TEST_CASE("a single copy is found in a source that exceeds the memory") {
  Joining pair(GENERATE("CreateTime", "LogAppendTime"));
  pair.options().memory_max = 8 << 20;
  pair.fill_quickly(pair.a, 70);
  const codec::Record copied{pair.clock.timestamp() - 60'000, "copied", "v"};
  for (auto* cluster : {&pair.a, &pair.b}) {
    REQUIRE(cluster->produce("User:admin", orders, {copied}));
    pair.fill_quickly(*cluster, 10);
  }
  pair.expect_wait("equal its own: 1, up to its offset 70000");
}

TEST_CASE_METHOD(Joining, "a long search shows its progress, delays no other topic, and is no stall") {
  const TopicPartition web{"web", 0};
  a.create_topic("web", 1, 1);
  fill(a, web, 10);
  fill(a, orders, 1);
  fill(b, orders, 1200, {}, 55'000);
  network.latency_min = network.latency_max = 500ms;
  start_merge();
  REQUIRE(run_until([&] { return findings().contains("searching"); }));
  run_for(45s);
  CHECK(findings() == Codes{"searching"});
  CHECK(problem_metric(*this) == 0);
  CHECK(has_logged("set --earlier-copies to none, which starts without a search"));
  CHECK(b.log_end(web) == 10);
  CHECK_FALSE(status_codes().contains("stalled"));
  CHECK(run_until([&] { return b.log_end(orders) == 1201; }));
}

TEST_CASE_METHOD(Joining, "an open transaction at the destination hides no copy, and holds up no new source") {
  fill(a, orders, 10);
  REQUIRE(b.produce_in_transaction("User:admin", "slow", orders, {{clock.timestamp(), "k", "v"}}));
  if (GENERATE(true, false)) {
    copy_as_client(orders, orders);
    CHECK(merge_once() == 1);
    CHECK(has_logged("already holds records"));
    CHECK(b.read(orders).size() == 10);  // the transaction has timed out
  } else {
    CHECK(merge_once() == 0);
    CHECK(b.has_open_transaction("slow"));
  }
}

TEST_CASE_METHOD(Joining, "continue waits if the other tool began late, although the destination has expired records") {
  fill(b, orders, 30, clock.timestamp() - 10'000'000);
  b.delete_records(orders, 20);
  fill(a, orders, 10);
  const codec::Record copied{clock.timestamp(), "k", "v"};
  for (auto* cluster : {&a, &b}) REQUIRE(cluster->produce("User:admin", orders, {copied}));
  options().earlier_copies = EarlierCopies::resume;
  expect_wait("although it still has older records");
}

TEST_CASE("continue waits if the last copy is a steady value without its timestamp") {
  Joining pair("LogAppendTime");
  for (int count = 0; count < 10; ++count) {
    for (auto* cluster : {&pair.a, &pair.b})
      REQUIRE(cluster->produce("User:admin", orders, {{pair.clock.timestamp(), "k", "steady"}}));
    pair.run_for(1s);
  }
  pair.options().earlier_copies = EarlierCopies::resume;
  pair.expect_wait("cannot be told from equal records");
}

}  // namespace standby
