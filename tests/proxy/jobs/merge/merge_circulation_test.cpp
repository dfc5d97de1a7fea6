// Merges beside mirrors.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("a mirror's copy of the merge's own destination is left out") {
  Merging pair;
  pair.create_orders();
  pair.options().topics = {"orders.*"};
  pair.options().into = "orders-all";
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  pair.start_merge();
  const auto standby = start_mirror(pair, Merging::mirror_route(pair.b, pair.a, "orders-all"));
  pair.run_for(2min);
  CHECK(pair.a.log_end({"orders-all", 0}) == 10);
  CHECK(pair.b.topic_config("orders-all").value("retention.ms") == "604800000");
  CHECK(pair.findings() == Codes{"topic_left_out"});
  CHECK(pair.verifies());
}

TEST_CASE("no ring of merges and mirrors circulates records") {
  Merging pair;
  pair.create_orders();
  const std::array ring{&pair.a, &pair.b, &pair.add(named("c")), &pair.a};
  const auto mirrors = GENERATE(0U, 1U, 2U, 3U);  // a bit for each of the first two steps
  std::vector<std::unique_ptr<MirrorProcess>> steps;
  for (std::size_t step = 0; step < 3; ++step) {
    auto &from = *ring.at(step), &to = *ring.at(step + 1);
    steps.push_back(start_mirror(pair, (mirrors >> step & 1U) != 0 ? Merging::mirror_route(from, to)
                                                                   : merge_route(pair, from, to, "site-" + from.id())));
  }
  pair.run_for(2min);
  pair.fill(pair.a, orders, 10);
  pair.run_for(1min);
  CAPTURE(mirrors);
  for (const auto* cluster : ring) CHECK(merged_keys(*cluster, orders).size() == 20);
}

namespace {

// Four clusters, each of which copies `orders` to the next.
struct RingOfFour {
  void start(std::size_t step, bool is_mirror) {
    auto &from = *clusters.at(step), &to = *clusters.at((step + 1) % clusters.size());
    auto route = is_mirror ? Merging::mirror_route(from, to) : merge_route(pair, from, to, "site-" + from.id());
    if (route.merge) {
      route.merge->batches = batches;
      route.merge->group = "own-group";
    }
    steps.push_back(start_mirror(pair, route));
  }
  std::size_t records(std::size_t cluster) const { return merged_keys(*clusters.at(cluster), orders).size(); }

  Merging pair;
  std::array<decltype(&pair.a), 4> clusters{&pair.a, &pair.b, &pair.add(named("c")), &pair.add(named("d"))};
  config::Batches batches = config::Batches::keep;
  std::vector<std::unique_ptr<MirrorProcess>> steps;
};

}  // namespace

TEST_CASE("a ring that hides the records' origin does not circulate them") {
  RingOfFour ring;
  ring.pair.create_orders();
  ring.batches = GENERATE(config::Batches::keep, config::Batches::join);
  const auto mirrors = GENERATE(0U, 1U, 2U, 3U, 4U, 5U, 6U, 7U);  // a bit for each of the first three steps
  const auto pause = GENERATE(0s, 40s);
  CAPTURE(mirrors, ring.batches, pause.count());
  for (std::size_t step = 0; step < 4; ++step) {
    ring.start(step, (mirrors >> step & 1U) != 0);
    ring.pair.run_for(pause);
  }
  ring.pair.run_for(2min);
  ring.pair.fill(ring.pair.a, orders, 10);
  ring.pair.run_for(1min);
  for (std::size_t cluster = 0; cluster < 4; ++cluster) CHECK(ring.records(cluster) == 20);
  CHECK(ring.steps.back()->status().findings.empty() == (mirrors == 0));
}

TEST_CASE("a ring of merges passes each member's records round once, and waits at those from outside") {
  RingOfFour ring;
  ring.pair.create_orders();
  for (std::size_t step = 0; step < 4; ++step) ring.start(step, false);
  ring.pair.run_for(2min);
  for (auto* cluster : ring.clusters) ring.pair.fill(*cluster, orders, 5);
  ring.pair.run_for(1min);
  for (std::size_t cluster = 0; cluster < 4; ++cluster) CHECK(ring.records(cluster) == 30);

  auto& outside = ring.pair.add(named("outside"));
  outside.create_topic("orders", 1, 1, {});
  ring.pair.fill(outside, orders, 3);
  REQUIRE(ring.pair.copy_once(merge_route(ring.pair, outside, ring.pair.a)) == 0);
  ring.pair.run_for(1min);
  CHECK(ring.records(0) == 33);
  CHECK(ring.records(1) == 30);
  const auto findings = ring.steps.front()->status().findings;
  REQUIRE(findings.size() == 1);
  CHECK(findings.front().message.contains("would circulate"));
}

TEST_CASE("a copy takes its original's place only once it is promoted, whichever merge begins first") {
  Merging pair;
  pair.create_orders();
  auto& us = pair.add(named("us"));
  const auto standby = Merging::mirror_route(pair.a, us);
  const auto copying = start_mirror(pair, standby);
  REQUIRE(pair.has_copy(pair.a, us));
  const auto lead = GENERATE(-20'000ms, -20ms, 0ms, 20ms, 100ms, 20'000ms);  // of the copy's merge
  CAPTURE(lead.count());
  if (lead < 0ms) pair.start_merge();
  pair.run_for(std::max(-lead, 0ms));
  const auto from_copy = start_mirror(pair, merge_route(pair, us, pair.b));
  pair.run_for(std::max(lead, 0ms));
  if (!pair.mirror) pair.start_merge();
  for (int second = 0; second < 60; ++second) {
    pair.fill(pair.a, orders, 1);
    pair.run_for(1s);
  }
  CHECK(pair.has_merged());
  CHECK(pair.merge_status().is_ok());
  CHECK(pair.verifies());
  CHECK(codes_of(from_copy->status().findings) == Codes{"topic_left_out"});
  pair.expect(0, Verb::promote, standby);
  pair.fill(us, orders, 10);
  pair.run_for(1min);
  CHECK(merged_keys(pair.b, orders) == merged_keys(us, orders));
}

TEST_CASE("after a promotion in a two-way merge, no record returns to either side") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.b, orders, 50);
  REQUIRE(pair.copy_once(pair.back) == 0);
  pair.fill(pair.a, orders, 5);
  auto& moved = pair.add(named("moved"));
  const auto move = Merging::mirror_route(pair.a, moved);
  REQUIRE(pair.copy_once(move) == 0);
  pair.expect(0, Verb::promote, move);
  const auto former = std::exchange(pair.forth, merge_route(pair, moved, pair.b));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.status_codes() == Codes{"records_would_return"});
  REQUIRE(pair.copy_once(former) == 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verifies());
  pair.forth = merge_route(pair, pair.b, moved);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verifies());
  for (const auto* cluster : {&pair.b, &moved}) CHECK(merged_keys(*cluster, orders).size() == 65);
}

}  // namespace standby
