// What a merge does when it does not know whether its batches have arrived. simulation/ has the random faults.
#include "proxy/jobs/merge/model/commit.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// A merge that is killed with 20 batches stored behind its commit.
struct KilledMerge : Merging {
  using Merging::Merging;

  void kill() {
    start_merge();
    REQUIRE(has_merged());
    run_for(5s);
    const auto position = a.log_end(orders);
    write_batches(a, orders, 20);
    while (b.log_end(orders) < position + 20) run_for(1ms);
    mirror.reset();
    REQUIRE(a.committed(group(), orders) == position);
  }
  proxy::Copied take_over() {
    start_merge();
    REQUIRE(run_until([&] { return a.committed(group(), orders) == a.log_end(orders); }, 2min));
    return mirror->status().total;
  }
};

}  // namespace

TEST_CASE("the next owner recognises a killed merge's batches, between those of other writers") {
  KilledMerge pair;
  pair.forth.maps_ids = GENERATE(true, false);
  pair.create_orders();
  pair.kill();
  pair.fill(pair.b, orders, 3);
  pair.write_batches(pair.a, orders, 5);
  const auto total = pair.take_over();
  CHECK(total.recognized == 20);
  CHECK(total.doubts == 0);
  CHECK(pair.b.log_end(orders) == 38);
}

TEST_CASE("the next owner recognises batches that the destination has recompressed or stamped") {
  KilledMerge pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1,
                      GENERATE(kafka::Configs{{"compression.type", "gzip"}},
                               kafka::Configs{{"message.timestamp.type", "LogAppendTime"}}));
  pair.kill();
  CHECK(pair.take_over().doubts == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("the next owner recognises the parts of batches that were too large") {
  KilledMerge pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1, {{"max.message.bytes", "3000"}});
  pair.start_merge();
  pair.run_for(5s);
  pair.fill(pair.a, orders, 20, {}, 1000);
  while (pair.b.log_end(orders) < 25) pair.run_for(1ms);
  pair.mirror.reset();
  CHECK(pair.take_over().recognized > 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("a merge sends again what it cannot prove to be there, and says why") {
  KilledMerge pair;
  pair.create_orders();
  const char* reason = "";
  SECTION("deleted batches") {
    pair.kill();
    pair.b.delete_records(orders, 15);
    reason = "has deleted that part";
  }
  SECTION("a proxy that no longer has the salt") {
    pair.forth.ids->names_ids = false;
    pair.kill();
    reason = "its salt has expired";
  }
  CHECK(pair.take_over().doubts == 1);
  CHECK(pair.has_logged(reason));
  CHECK(pair.b.log_end(orders) == 50);
}

TEST_CASE("a merge does not take an unshifted batch of another merge for its own") {
  KilledMerge pair;
  pair.create_orders();
  pair.kill();
  pair.a.create_topic("web", 1, 1);
  pair.a.commit(pair.group() + "-orders", {"web", 0}, 0, proxy::topic_pair_id({}).text());  // as release 0.3 does
  const auto total = pair.take_over();
  CHECK(total.recognized == 0);
  CHECK(total.doubts == 1);
}

TEST_CASE("a merge continues at a commit of release 0.3") {
  KilledMerge pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  pair.fill(pair.a, orders, 10);
  pair.a.commit(pair.group(), orders, 10,
                proxy::topic_pair_id({pair.a.topic_id("orders"), pair.b.topic_id("orders")}).text());
  CHECK(pair.take_over().records == 10);
  CHECK(pair.b.log_end(orders) == 10);
}

TEST_CASE("a run is not confirmed by a leader that has lost its first batches meanwhile") {
  Merging pair;
  pair.send_runs();
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.write_batches(pair.a, orders, 100);
  while (pair.b.log_end(orders) < 25) pair.run_for(1ms);
  pair.b.are_followers_stalled = true;
  while (pair.b.log_end(orders) < pair.b.high_watermark(orders) + 5) pair.run_for(1ms);
  pair.b.lose_tail(orders);
  pair.b.resume_followers();
  pair.run_for(1min);
  const auto stored = merged_keys(pair.b, orders);
  CHECK(std::set(stored.begin(), stored.end()).size() == 110);
  CHECK(pair.mirror->status().total.doubts == 1);
}

TEST_CASE("small batches of interleaved producers share their round trips") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  for (int i = 0; i < 1000; ++i) pair.write_batches(pair.a, orders, 1, i % 20);
  pair.start_merge();
  int runs = 0;
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    runs += api == "Produce" ? 1 : 0;
    return memory::Fault::none;
  };
  REQUIRE(pair.has_merged());
  CHECK(runs < 15);
}

TEST_CASE("a commit's metadata keeps its format") {
  const proxy::CommitDetails details{3, 1200, true, false, 1'798'000'000'000, 6};
  const std::string pair_id = "dgBbuQQyQMieIszxSu7PrQ",
                    text = " partition=3 offset=1200 shifted=1 clean=0 complete=1798000000000 first=6";
  CHECK(text_of(details) == text);
  const auto read = [](const std::string& metadata) { return *proxy::find_commit({{orders, {7, metadata}}}, orders); };
  CHECK(read(pair_id + text + " later=1").details == details);
  CHECK(read(pair_id).pair == mapping::TopicId::parse(pair_id));
  CHECK_FALSE(read(pair_id).details);
  CHECK_FALSE(read("").pair);
  const auto newer = text + " serial=2 doubts=1 marks=0:0:-1,7:1200:2 watches=7:1200:1798000600000";
  const auto parsed = read(pair_id + newer).details.value_or(details);
  CHECK(parsed.marks.all() == std::vector<proxy::Mark>{{0, 0, -1}, {7, 1200, 2}});
  CHECK(text_of(parsed) == newer);
}

}  // namespace standby
