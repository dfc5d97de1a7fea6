// `verify` for merges.
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using proxy::inspect::Difference;
using Differences = std::vector<Difference>;

// Writes both logs by hand, so that no merge has any bookkeeping.
struct Planted : Merging {
  Planted() {
    for (auto* cluster : {&a, &b}) cluster->create_topic("orders", 1, 1);
  }

  // The record at offset n has the sequence n.
  void write(Cluster& cluster, std::int32_t from, std::int32_t to) {
    const auto id = &cluster == &a ? 5 : mapping::layout::pack(proxy::natural_source(a.id()).region, {5}).value;
    for (; from < to; from += 1000) {
      std::vector<codec::Record> records;
      for (auto index = from; index < std::min(to, from + 1000); ++index)
        records.push_back({began_at + index / 100, "k", "v"});
      REQUIRE(cluster.produce("User:admin", orders, records, memory::Acks::all, {id, 0, from}));
    }
  }

  std::int64_t began_at = clock.timestamp();
};

}  // namespace

TEST_CASE("verify finds a missing, a doubled and a swapped record in a million") {
  Planted pair;
  pair.write(pair.a, 0, 1'000'000);
  for (const auto& [from, to] : std::vector<std::pair<int, int>>{
           {0, 123'456}, {123'457, 700'000}, {700'001, 700'002}, {700'000, 700'001}, {700'002, 1'000'000}, {42, 43}}) {
    pair.write(pair.b, from, to);
    pair.fill(pair.b, orders, 1);
  }
  const auto verdict = pair.verify_merge(300'000).at(0);
  using enum Difference::Kind;
  CHECK(verdict.counts.examples == Differences{{doubled, 42, 42, 1, 1'000'004},
                                               {missing, 123'456, 123'456, 1},
                                               {out_of_order, 700'001, 700'001, 1, 700'001}});
  CHECK(verdict.counts.records == 999'997);
  CHECK_FALSE(verdict.reset_to);  // any offset would pass the missing record, or repeat others
}

TEST_CASE("verify's remedy begins at the first missing record, also behind more duplicates than it lists") {
  Planted pair;
  pair.write(pair.a, 0, 1000);
  pair.write(pair.b, 0, 900);
  for (int offset = 0; offset < 60; offset += 2) pair.write(pair.b, offset, offset + 1);
  CHECK_THAT(pair.verify_merge().at(0).remedies.back(), mentions("orders:0@900"));
}

TEST_CASE("verify passes for folded partitions with equal records, among other writers' records") {
  Merging pair;
  pair.a.create_topic("orders", 3, 1);
  pair.b.create_topic("orders", 1, 1,
                      GENERATE(kafka::Configs{}, kafka::Configs{{"compression.type", "gzip"}},
                               kafka::Configs{{"message.timestamp.type", "LogAppendTime"}}));
  pair.options().partitions = 1;
  pair.start_merge();
  pair.run_for(5s);  // a partition without a position would ask about the equal records
  for (int round = 0; round < 20; ++round) {
    const std::vector<codec::Record> records(3, {pair.clock.timestamp(), "same", "v"});
    for (TopicPartition partition{"orders"}; partition.partition < 3; ++partition.partition) {
      REQUIRE(pair.a.produce("User:admin", partition, records));
      pair.a.append_aborted(partition, 2);
    }
    REQUIRE(pair.b.produce("User:admin", orders, {{pair.clock.timestamp() + 1, "same", "v"}}));
    pair.run_for(300ms);
  }
  const auto verdicts = pair.verify_merge(GENERATE(7U, 1000U));
  REQUIRE(verdicts.size() == 3);
  for (const auto& verdict : verdicts) {
    CHECK(verdict.counts.records == 60);
    CHECK(verdict.counts.examples.empty());
  }
}

TEST_CASE("verify does not believe the merge's position") {
  Merging pair;
  pair.options().accepted = {"topics_differ"};
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1, {{"cleanup.policy", GENERATE("delete", "compact")}});
  CHECK(pair.verify_merge().at(0).counts.missing == 10);
  pair.a.commit(pair.group(), orders, 4);
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, orders, 5);
  using enum Difference::Kind;
  CHECK(pair.verify_merge().at(0).counts.examples == Differences{{missing, 0, 3, 4}, {missing, 10, 14, 5}});
}

TEST_CASE("retention excuses no more records than it has deleted") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  pair.fill(pair.b, orders, 5);
  pair.b.delete_records(orders, 3);
  pair.a.commit(pair.group(), orders, 10);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verify_merge().at(0).counts.missing == 7);
}

TEST_CASE("verify says what the start, retention or compaction keep it from judging") {
  Merging pair;
  pair.create_orders();
  SECTION("a late start") {
    pair.options().start.kind = config::Start::Kind::latest;
    CHECK(pair.verify_merge().at(0).counts.missing == 10);
    REQUIRE(pair.merge_once() == 0);
    pair.fill(pair.a, orders, 10);
    CHECK(pair.verify_merge().at(0).counts.missing == 10);
    REQUIRE(pair.merge_once() == 0);
    CHECK(pair.verify_merge().at(0).counts.skipped == 10);
  }
  SECTION("retention at both clusters") {
    REQUIRE(pair.merge_once() == 0);
    pair.a.delete_records(orders, 2);
    pair.b.delete_records(orders, 5);
    const auto verdict = pair.verify_merge().at(0);
    CHECK(verdict.from == 2);
    CHECK(verdict.counts.expired == 3);
  }
  SECTION("compaction at the destination") {
    pair.options().accepted = {"topics_differ"};
    pair.b.create_topic("orders", 1, 1,
                        {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
    REQUIRE(pair.merge_once() == 0);
    for (const auto* key : {"3", "4", "last"}) {
      pair.run_for(2s);
      REQUIRE(pair.b.produce("User:admin", orders, {{pair.clock.timestamp(), key, "other"}}));
    }
    pair.run_for(10s);
    CHECK(pair.verify_merge().at(0).counts.compacted == 2);
  }
  CHECK(pair.verify_merge().at(0).counts.differences() == 0);
}

TEST_CASE("verify goes on when retention overtakes it, and still finds what is missing later") {
  int overtaken = 0;
  for (int fetches = 1; fetches < 20; ++fetches) {
    CAPTURE(fetches);
    Planted pair;
    pair.write(pair.a, 0, 30'000);
    pair.write(pair.b, 0, 29'000);
    pair.write(pair.b, 29'001, 30'000);
    const auto faults = std::make_shared<memory::Faults>();
    faults->decide = [&, left = fetches](const config::HostPort& to, std::string_view api) mutable {
      if (api == "Fetch" && to.host.starts_with('b') && --left == 0) pair.b.delete_records(orders, 22'500);
      return memory::Fault::none;
    };
    Clients clients(pair, pair.forth, faults);
    const auto counts =
        pair.clock.run(proxy::inspect::verify_merge(pair.options(), clients.source, clients.destination, 10'000))
            .partitions.at(0)
            .counts;
    CHECK(counts.examples == Differences{{Difference::Kind::missing, 29'000, 29'000, 1}});
    CHECK(counts.records + counts.expired == 29'999);
    CHECK(counts.expired <= 22'500);
    overtaken += counts.expired > 0 ? 1 : 0;
  }
  CHECK(overtaken > 3);
}

TEST_CASE("verify waits for a transaction at the destination that hides merged records") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  REQUIRE(pair.b.produce_in_transaction("User:admin", "slow", orders, {{pair.clock.timestamp(), "k", "v"}}));
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verifies());
  CHECK(pair.has_logged("for a transaction at the destination"));
}

TEST_CASE("verify leaves out what the merge leaves out") {
  Merging pair;
  pair.create_orders();
  pair.write_batches(pair.a, orders, 3, mapping::layout::pack({99}, {5}).value);
  const bool skips = GENERATE(true, false);
  if (skips) pair.options().chained = config::Chained::skip;
  REQUIRE(pair.merge_once() == 0);
  const auto verdict = pair.verify_merge(5).at(0);
  CHECK(verdict.left_out == (skips ? 3 : 0));
  CHECK(verdict.counts.records + verdict.left_out == 13);
}

}  // namespace standby
