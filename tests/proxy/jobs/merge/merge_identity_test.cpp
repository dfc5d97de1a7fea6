// Sources that have one cluster id.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// A second site from the image of a.
struct TwoSites : Merging {
  TwoSites() { create_orders(); }

  void create_own_orders() {
    twin.create_topic("orders", 1, 1);
    fill(twin, orders, 5);
  }
  void aim(Cluster& from, const std::string& source_id = {}) { forth = merge_route(*this, from, b, source_id); }
  // Leaves only what release 0.5 stores.
  void forget_claims() {
    const TopicPartition stored{proxy::positions_topic_name, 0};
    std::map<std::string, std::string> values;
    for (const auto& record : b.read(stored)) values[*record.key] = record.value.value_or("");
    for (auto& [key, value] : values) {
      if (const auto at = value.find(" broker="); at != std::string::npos) value.erase(at, value.find('"', at) - at);
      REQUIRE(b.produce("User:admin", stored, {{clock.timestamp(), key, key.starts_with(':') ? "" : value}}));
    }
  }
  bool has_each_once(std::size_t count) const {
    const auto stored = merged_keys(b, orders);
    return stored.size() == count && std::set(stored.begin(), stored.end()).size() == count;
  }

  Cluster& twin = add({.name = "twin", .id = a.id()});
};

}  // namespace

TEST_CASE("a second source with the same cluster id stops before it writes, until it has an id of its own") {
  TwoSites pair;
  pair.create_own_orders();
  REQUIRE(pair.merge_once() == 0);
  if (GENERATE(true, false)) pair.forget_claims();
  pair.aim(pair.twin);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("under the id a"));
  CHECK(pair.has_logged("--source-id"));
  CHECK(pair.status_codes().contains("same_cluster_id"));
  CHECK_THROWS_AS(pair.verify_merge(), proxy::BlockedError);
  CHECK(pair.has_each_once(10));
  pair.aim(pair.twin, "us");
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(15));
  CHECK(pair.verifies());
  pair.aim(pair.twin);  // the flag is forgotten
  CHECK(pair.merge_once() == 1);
}

TEST_CASE("of two sources with one id that begin together, one goes on") {
  TwoSites pair;
  if (GENERATE(true, false))
    pair.create_own_orders();
  else
    pair.twin.copy_disks(pair.a);
  pair.start_merge();
  const auto other = start_mirror(pair, merge_route(pair, pair.twin, pair.b));
  pair.run_for(1min);
  CHECK(pair.findings().contains("same_cluster_id") != codes_of(other->status().findings).contains("same_cluster_id"));
  CHECK((pair.has_each_once(10) || pair.has_each_once(5)));
}

TEST_CASE("a source that has merged under a shared id stops, and can then get its own") {
  TwoSites pair;
  pair.create_own_orders();
  pair.aim(pair.twin);
  REQUIRE(pair.merge_once() == 0);
  pair.b.delete_topic(proxy::positions_topic_name);
  REQUIRE(pair.copy_once(merge_route(pair, pair.a, pair.b)) == 0);
  pair.start_merge();
  pair.run_for(11s);
  CHECK(pair.findings().contains("same_cluster_id"));
  pair.fill(pair.twin, orders, 5);
  pair.run_for(1min);
  CHECK(pair.b.log_end(orders) == 15);
  pair.mirror.reset();
  pair.aim(pair.twin, "us");
  pair.fill(pair.twin, orders, 5);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(25));
  CHECK(pair.verifies());
  CHECK_FALSE(pair.status_codes().contains("same_cluster_id"));
}

TEST_CASE("a merge that is killed just after its source id has changed repeats nothing when its group has expired") {
  TwoSites pair;
  pair.aim(pair.a, "m");
  REQUIRE(pair.merge_once() == 0);
  pair.aim(pair.a, GENERATE("eu", "us"));  // whose positions sort before and after the former id's
  pair.fill(pair.a, orders, 5);
  pair.start_merge();
  while (pair.b.log_end(orders) < 15) pair.run_for(1ms);
  pair.mirror.reset();
  pair.a.delete_group(pair.group());
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(15));
}

TEST_CASE("a site's records reach another site with its cluster id through a hub") {
  TwoSites pair;
  REQUIRE(pair.merge_once() == 0);
  if (GENERATE(true, false)) pair.forget_claims();
  REQUIRE(pair.copy_once(merge_route(pair, pair.b, pair.twin)) == 0);
  CHECK(merged_keys(pair.twin, orders) == merged_keys(pair.a, orders));
  REQUIRE(pair.copy_once(pair.back) == 0);
  CHECK(pair.a.log_end(orders) == 10);
}

TEST_CASE("two sites with one cluster id exchange a topic once they have ids of their own") {
  TwoSites pair;
  pair.create_own_orders();
  CHECK(pair.copy_once(merge_route(pair, pair.a, pair.twin)) == 1);
  CHECK(pair.has_logged("have the same id a"));
  CHECK(pair.has_logged("--source-id"));
  for (int round = 0; round < 2; ++round) {
    REQUIRE(pair.copy_once(merge_route(pair, pair.a, pair.twin, "eu")) == 0);
    REQUIRE(pair.copy_once(merge_route(pair, pair.twin, pair.a, "us")) == 0);
  }
  CHECK(pair.a.log_end(orders) == 15);
  CHECK(pair.twin.log_end(orders) == 15);
  CHECK(pair.copy_once(merge_route(pair, pair.a, pair.a, "eu")) == 1);
}

TEST_CASE("a cloned disk stops and asks, and with an id of its own adds only its own records") {
  TwoSites pair;
  const bool has_commits = GENERATE(true, false);
  if (has_commits) REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, orders, 10);
  pair.twin.copy_disks(pair.a);
  pair.fill(pair.a, orders, 10);
  pair.fill(pair.twin, orders, 20);
  REQUIRE(pair.merge_once() == 0);
  pair.aim(pair.twin);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("--source-id"));
  CHECK_FALSE(pair.merge_status().is_ok());
  CHECK(pair.has_each_once(30));
  pair.aim(pair.twin, "us");
  if (!has_commits) {
    CHECK(pair.merge_once() == 1);
    pair.follow_verify();
  }
  REQUIRE(pair.merge_once() == (has_commits ? 1 : 0));
  CHECK(pair.has_each_once(50));
  CHECK(pair.verifies());
}

TEST_CASE("a clone does not go on at an operator's commit that it has inherited") {
  TwoSites pair;
  REQUIRE(pair.merge_once() == 0);
  pair.a.commit(pair.group(), orders, 10);
  pair.twin.copy_disks(pair.a);
  pair.fill(pair.a, orders, 10);
  pair.fill(pair.twin, orders, 20);
  REQUIRE(pair.merge_once() == 0);
  pair.aim(pair.twin);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_each_once(20));
}

TEST_CASE("a source whose topics were all recreated since release 0.5 goes on after the printed reset") {
  TwoSites pair;
  REQUIRE(pair.merge_once() == 0);
  pair.forget_claims();
  pair.a.delete_topic("orders");
  pair.create_orders();
  REQUIRE(pair.merge_once() == 1);
  CHECK(pair.has_logged("reset its offsets in the group " + pair.group()));
  pair.a.commit(pair.group(), orders, 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(20));
}

TEST_CASE("a clone with an id of its own does not take a position that nothing confirms") {
  TwoSites pair;
  pair.twin.copy_disks(pair.a);
  pair.fill(pair.a, orders, 10);
  pair.options().start.kind = config::Start::Kind::latest;
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.twin, orders, 20);
  pair.aim(pair.twin, "us");
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(30));
}

TEST_CASE("a clone at its original's address takes no position that only a deleted record could prove") {
  TwoSites pair;
  pair.twin.copy_disks(pair.a);
  pair.fill(pair.a, orders, 90);
  pair.aim(pair.a, "eu");
  REQUIRE(pair.merge_once() == 0);
  pair.twin.delete_records(orders, 10);
  pair.rebuild(pair.a, pair.twin.id());
  pair.a.copy_disks(pair.twin);
  pair.a.alter_config("orders",
                      {{{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}}});
  pair.fill(pair.a, orders, 90);
  for (const auto* key : {"190", "x", "y"}) {
    REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), key, "newer"}}));
    pair.run_for(10s);
  }
  REQUIRE(pair.a.read(orders).size() == 92);
  pair.aim(pair.a, "us");
  pair.options().accepted = {"ends_compaction"};
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(192));
}

TEST_CASE("two clusters with one id and one address are told apart, or the merge says that it cannot") {
  Merging pair(secured, secured);
  const bool may_describe = GENERATE(true, false);
  for (const bool is_second : {false, true}) {
    if (is_second) pair.rebuild(pair.a, "a");
    if (!may_describe) pair.a.add_acl(deny(mirror_user, Operation::all, "__consumer_offsets"));
    pair.create_orders();
    CHECK(pair.check_merge().contains("same_cluster_id") == is_second);
    CHECK(pair.merge_once() == (is_second && may_describe ? 1 : 0));
    CHECK(pair.status_codes().contains("same_cluster_id") == is_second);
  }
  CHECK(pair.has_logged("--source-id"));
  CHECK(pair.has_logged("cannot tell") == !may_describe);
}

TEST_CASE("a site that is formatted anew is told the steps for a rebuilt and for a moved site") {
  TwoSites pair;
  pair.aim(pair.a, "eu");
  REQUIRE(pair.merge_once() == 0);
  pair.rebuild(pair.a, GENERATE("a", "new"));
  pair.create_orders();
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("rebuilt without its records, give it a new --source-id, such as eu-2"));
  CHECK(pair.has_logged("set --earlier-copies to continue"));
  pair.aim(pair.a, "eu-2");
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_each_once(20));
}

TEST_CASE("a source skips nothing for a position that its clone has stored") {
  TwoSites pair;
  REQUIRE(pair.merge_once() == 0);
  pair.twin.copy_disks(pair.a);
  pair.fill(pair.twin, orders, 10);
  REQUIRE(pair.copy_once(merge_route(pair, pair.twin, pair.b)) == 0);
  CHECK(pair.has_logged("If this is a clone of that cluster"));
  if (GENERATE(true, false)) pair.forget_claims();
  pair.fill(pair.a, orders, 20);
  REQUIRE(pair.merge_once() == 1);
  CHECK(pair.has_each_once(40));
  CHECK(pair.status_codes().contains("same_cluster_id"));
}

TEST_CASE("a source and its clone that run side by side are warned, and lose nothing") {
  TwoSites pair;
  pair.start_merge();
  pair.run_for(20s);
  pair.twin.copy_disks(pair.a);
  const auto other = start_mirror(pair, merge_route(pair, pair.twin, pair.b));
  for (int round = 0; round < 30; ++round) {
    pair.run_for(10s);
    for (auto* cluster : {&pair.a, &pair.twin}) pair.fill(*cluster, orders, 1);
  }
  pair.run_for(10s);
  CHECK(pair.has_logged("another source cluster has the id a too"));
  CHECK(pair.has_each_once(70));
}

TEST_CASE("a topic without an id that is recreated between two runs stops and asks") {
  Merging pair({.has_topic_ids = false});
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.a.delete_topic("orders");
  pair.a.create_topic("orders", 1, 1);
  const auto count = GENERATE(5, 15);
  pair.fill(pair.a, orders, count);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.status_codes() == Codes{"position_unconfirmed"});
  pair.a.commit(pair.group(), orders, 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 10 + count);
  CHECK(pair.verifies());
}

TEST_CASE("two sources of one file with an equal record both start over in a recreated destination") {
  Merging pair;
  auto& other = pair.add(named("other"));
  for (auto* cluster : {&pair.a, &other}) {
    cluster->create_topic("orders", 1, 1);
    REQUIRE(cluster->produce("User:admin", orders, {{pair.clock.timestamp(), "equal", "v"}}));
  }
  for (int round = 0; round < 2; ++round) {
    for (auto* cluster : {&pair.a, &other}) {
      auto site = merge_route(pair, *cluster, pair.b);
      site.merge->origin = config::Origin::mirrors;
      site.merge->other_merges = {cluster == &other ? "a>b" : "other>b"};
      REQUIRE(pair.copy_once(site) == 0);
    }
    CHECK(pair.b.log_end(orders) == 2);
    CHECK(pair.verifies());
    pair.b.delete_topic("orders");
  }
}

TEST_CASE("a commit keeps the format of its source's ids, its last batch and its loss") {
  const std::string text =
      " partition=0 offset=3 shifted=0 clean=0 complete=0 first=1 source=us former=a,b changed=2 broker=4000000000 "
      "last=6:4000000001 lost=2:3:5:1798000000000 recreated=1 withheld=4 earlier=continue stalled=1";
  CHECK(text_of(proxy::parse_commit({7, "dgBbuQQyQMieIszxSu7PrQ" + text}).details.value()) == text);
}

}  // namespace standby
