// What a merge asks before a topic's first record, and how far an acceptance reaches.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("a merge copies only those restricted topics into an open hub that are accepted") {
  Merging pair(secured, {});
  pair.options().accepted.clear();
  pair.create_orders();
  CHECK(pair.check_merge().contains("open_copy"));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("--accept open_copy:orders"));
  CHECK(pair.status_codes().contains("open_copy"));
  CHECK_FALSE(pair.b.has_topic("orders"));

  pair.options().accepted = {"open_copy:orders"};
  pair.start_merge();
  CHECK(pair.has_merged());
  pair.a.create_topic("salaries", 1, 1);
  pair.fill(pair.a, {"salaries", 0}, 10);
  pair.run_for(2min);
  CHECK_FALSE(pair.b.has_topic("salaries"));
  CHECK(pair.findings().contains("open_copy"));
}

TEST_CASE("a merge waits for a compacted topic with the hub's own keys, also if it is named") {
  Merging pair;
  const kafka::Configs table{{"cleanup.policy", "compact"}};
  pair.create_orders(table);
  pair.options().topics = {"orders"};
  pair.options().into = GENERATE("", "all");
  const TopicPartition hub{pair.options().into.empty() ? "orders" : "all", 0};
  pair.b.create_topic(hub.topic, 1, 1, table);
  pair.fill(pair.b, hub, 5);
  pair.options().accepted = {"shared_keys:stock"};
  CHECK(pair.check_merge().contains("shared_keys"));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.b.log_end(hub) == 5);
  pair.options().accepted = {"shared_keys:orders"};
  CHECK(pair.merge_once() == 0);
  CHECK(pair.b.log_end(hub) == 15);
}

TEST_CASE("a merge fails if compaction has worked on a backlog that is older than the tombstones") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"},
                      {"segment.ms", "60000"},
                      {"min.cleanable.dirty.ratio", "0"},
                      {"delete.retention.ms", "600000"}});
  REQUIRE(pair.merge_once() == 0);
  const bool is_compacted = GENERATE(false, true);
  for (const auto* key : {"x", is_compacted ? "x" : "y", "z"}) {
    REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), key, "v"}}));
    pair.run_for(2min);
  }
  pair.run_for(15min);
  CHECK(pair.merge_once() == (is_compacted ? 1 : 0));
  CHECK(pair.status_codes().contains("missed_tombstones") == is_compacted);
  CHECK(pair.merge_status().is_ok() == !is_compacted);
  pair.options().accepted = {"missed_tombstones:orders"};
  CHECK(pair.merge_status().is_ok());
  CHECK(pair.merge_once() == 0);
}

}  // namespace standby
