// A merge's position through expired groups, moves of either cluster and unclean elections.
#include "proxy/jobs/merge/model/position_store.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// A merge of a into b, and a third cluster that either can move to.
struct Moving : Merging {
  Moving() : c(add(named("c"))) {
    create_orders();
    write_batches(a, orders, 10);
  }

  Route copy_to_c(Cluster& from) {
    auto copy = route(from, c);
    copy.config.groups.clear();
    REQUIRE(copy_once(copy) == 0);
    return copy;
  }
  // As when the file gets the new address.
  void aim(Cluster& from, Cluster& to) {
    const auto start = options().start;
    forth = merge_route(*this, from, to);
    options().start = start;
  }

  Cluster& c;
};

}  // namespace

TEST_CASE("an equal record that another writer stores after the destination's move does not pass for the merge's") {
  Moving pair;
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(10s);
  pair.mirror.reset();
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.b));
  for (auto* cluster : {&pair.a, &pair.c})
    REQUIRE(cluster->produce("User:admin", orders, {{pair.clock.timestamp(), "equal", "v"}}));
  pair.aim(pair.a, pair.c);
  REQUIRE(pair.merge_once() == 0);
  CHECK(std::ranges::count(merged_keys(pair.c, orders), "equal") == 2);
}

TEST_CASE("status counts the records that a truncated source has got at merged offsets") {
  Moving pair;
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(10s);
  pair.mirror.reset();
  pair.a.elect_unclean(orders, 15);
  pair.write_batches(pair.a, orders, 5);
  pair.run_for(15s);
  const auto status = pair.merge_status();
  CHECK(status.topics.at(0).lag() == 5);
  CHECK_FALSE(status.is_ok());
}

TEST_CASE("a source's truncation is noticed after an operator has set the position back") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  pair.a.commit(pair.group(), orders, 18);
  pair.a.elect_unclean(orders, 15);
  pair.write_batches(pair.a, orders, 5);
  pair.merge_once();
  const auto merged = merged_keys(pair.b, orders);
  for (const auto& key : merged_keys(pair.a, orders)) CHECK(std::ranges::count(merged, key) == 1);
}

TEST_CASE("the destination's truncation is noticed after a source's failover has set the position back") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  const auto kept = pair.b.log_end(orders);
  pair.write_batches(pair.a, orders, 5);
  const auto copy = pair.copy_to_c(pair.a);
  pair.write_batches(pair.a, orders, 5);
  REQUIRE(pair.merge_once() == 0);
  pair.a.stop();
  pair.expect(0, Verb::failover, copy);
  pair.aim(pair.c, pair.b);
  pair.merge_once();
  pair.b.elect_unclean(orders, kept);
  pair.merge_once();
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.c, orders));
}

TEST_CASE("a clone of a promoted source does not go on at the former source's position") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.a));
  auto& clone = pair.add({.name = "clone", .id = pair.c.id()});
  clone.copy_disks(pair.c);
  pair.write_batches(pair.c, orders, 5);
  pair.write_batches(clone, orders, 5);
  pair.aim(pair.c, pair.b);
  REQUIRE(pair.merge_once() == 0);
  pair.aim(clone, pair.b);
  CHECK(pair.merge_once() == 1);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.c, orders));
}

TEST_CASE("a source that has moved keeps its id when the moved topics are recreated") {
  Moving pair;
  pair.forth = merge_route(pair, pair.a, pair.b, "eu");
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.a));
  pair.forth = merge_route(pair, pair.c, pair.b, "eu");
  REQUIRE(pair.merge_once() == 0);
  const auto merged = pair.b.log_end(orders);
  pair.c.delete_topic("orders");
  pair.c.create_topic("orders", 1, 1);
  pair.fill(pair.c, orders, 5);
  CHECK(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == merged + 5);
}

TEST_CASE("a merge goes on where it was after its group has expired") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  pair.options().start.kind = GENERATE(config::Start::Kind::earliest, config::Start::Kind::latest);
  pair.start_merge();
  pair.run_for(10s);
  pair.write_batches(pair.a, orders, 10);
  REQUIRE(pair.has_merged());
  const bool restarts = GENERATE(true, false);
  // Kills the merge before it has stored its last position at the destination, so only the group has that position.
  if (restarts) pair.mirror.reset();
  pair.a.stop();
  pair.run_for(10min);
  pair.a.delete_group(pair.group());
  pair.a.start();
  pair.write_batches(pair.a, orders, 10);
  if (restarts) pair.start_merge();
  CHECK(pair.has_merged());
  CHECK(pair.mirror->status().total.doubts == 0);
}

TEST_CASE("a partition that was merged and has no position stops, until the group is set") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1, {{"message.timestamp.type", GENERATE("CreateTime", "LogAppendTime")}});
  REQUIRE(pair.merge_once() == 0);
  pair.a.delete_group(pair.group());
  pair.b.delete_topic(proxy::positions_topic_name);
  pair.fill(pair.a, orders, 10);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("written by an earlier merge of this source"));
  CHECK(codes_of(pair.merge_status().findings.all()).contains("position_missing"));
  CHECK(pair.check_merge().contains("position_missing"));
  REQUIRE(pair.b.log_end(orders) == 10);
  pair.a.commit(pair.group(), orders, pair.verify_merge().at(0).counts.examples.at(0).from);
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("resetting the group moves a position that the destination keeps") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.a.commit(pair.group(), orders, 6);
  REQUIRE(pair.merge_once() == 1);
  pair.a.delete_group(pair.group());
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 14);
  CHECK(codes_of(pair.merge_status().findings.all()) == Codes{"position_reset", "doubts"});
}

TEST_CASE("a merge goes on after its source is promoted, and after the way back") {
  Moving pair;
  pair.start_merge();
  REQUIRE(pair.has_merged());
  const auto forgotten = GENERATE(true, false) ? std::move(pair.mirror) : nullptr;
  pair.mirror.reset();
  pair.write_batches(pair.a, orders, 5);
  for (const auto& [from, to] : {std::pair(&pair.a, &pair.c), std::pair(&pair.c, &pair.a)}) {
    auto move = route(*from, *to);
    move.config.groups.clear();
    if (to == &pair.a) pair.expect(0, Verb::reverse, move);
    REQUIRE(pair.copy_once(move) == 0);
    pair.expect(0, Verb::promote, move);
    CHECK(codes_of(pair.merge_status().findings.all()).contains("source_moved"));
    pair.fill(*to, orders, 10);
    pair.aim(*to, pair.b);
    // The forgotten instance still reads from a. No other merge runs now, so the checks below see what that one does.
    if (forgotten && to == &pair.a) break;
    REQUIRE(pair.merge_once() == 0);
    CHECK(merged_keys(pair.b, orders) == merged_keys(*to, orders));
    CHECK(pair.verify_merge().at(0).counts.differences() == 0);
    CHECK(pair.merge_status().topics.at(0).doubts() == 0);
  }
  pair.run_for(1min);
  if (!forgotten) return;
  CHECK(codes_of(forgotten->status().findings).contains("source_moved"));
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.c, orders));
}

TEST_CASE("a merge from the former source stops if the new one has begun without a position") {
  Moving pair;
  const bool was_merged = GENERATE(true, false);
  if (was_merged) REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.a));
  if (was_merged) pair.b.delete_topic("orders");
  pair.b.create_topic("orders", 1, 1);
  const auto old_route = pair.forth;
  pair.aim(pair.c, pair.b);
  pair.start_merge();
  pair.run_for(GENERATE(0ms, 10ms, 20ms, 50ms, 10'000ms));
  const auto forgotten = start_mirror(pair, old_route);
  pair.run_for(1min);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.c, orders));
  CHECK(codes_of(forgotten->status().findings).contains("source_moved"));
}

TEST_CASE("after its source has moved back, a merge runs only from there, also into a recreated topic") {
  Moving pair;
  for (const auto& [from, to] : {std::pair(&pair.a, &pair.c), std::pair(&pair.c, &pair.a)}) {
    auto move = route(*from, *to);
    move.config.groups.clear();
    if (to == &pair.a) pair.expect(0, Verb::reverse, move);
    REQUIRE(pair.copy_once(move) == 0);
    pair.expect(0, Verb::promote, move);
    pair.fill(*to, orders, 10);
    pair.aim(*to, pair.b);
    REQUIRE(pair.merge_once() == 0);
  }
  if (GENERATE(false, true)) pair.b.delete_topic("orders");
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  pair.aim(pair.c, pair.b);
  CHECK(pair.merge_once() == 1);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("a merge goes on after the merged topic is promoted") {
  Moving pair;
  pair.start_merge();
  REQUIRE(pair.has_merged());
  if (GENERATE(true, false)) pair.mirror.reset();
  const auto move = pair.copy_to_c(pair.b);
  auto early = merge_route(pair, pair.a, pair.c);
  CHECK(pair.copy_once(early) == 1);
  CHECK(pair.has_logged("is a mirror's copy"));
  pair.expect(0, Verb::promote, move);
  pair.write_batches(pair.a, orders, 5);
  pair.run_for(20s);
  pair.mirror.reset();
  pair.aim(pair.a, pair.c);
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.c, orders) == merged_keys(pair.a, orders));
  CHECK(pair.verify_merge().at(0).counts.records == 25);
}

TEST_CASE("after a failover a merge goes on from what has survived, and says what has not") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  const bool is_source = GENERATE(true, false);
  auto& lost = is_source ? pair.a : pair.b;
  const auto move = pair.copy_to_c(lost);
  pair.write_batches(pair.a, orders, 5);
  REQUIRE(pair.merge_once() == 0);
  lost.stop();
  REQUIRE(pair.run(Verb::failover, move).exit_code == 0);
  pair.run_for(2s);
  pair.aim(is_source ? pair.c : pair.a, is_source ? pair.b : pair.c);
  pair.fill(*pair.forth.from, orders, 10);
  // The lag is the 10 new records, plus the failover's marker at a new source, or the 5 that a new destination lacks.
  CHECK(pair.merge_status().topics.at(0).lag() == (is_source ? 11 : 15));
  REQUIRE(pair.merge_once() == 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(*pair.forth.to, orders).size() == 35);
  CHECK(pair.verify_merge().at(0).counts.differences() == 0);
  CHECK(
      codes_of(pair.merge_status().findings.all()).contains(is_source ? "source_truncated" : "destination_truncated"));
}

TEST_CASE("a merge that is killed with its source is in doubt after the failover") {
  Moving pair;
  pair.start_merge();
  pair.run_for(11s);
  const auto move = pair.copy_to_c(pair.a);
  pair.fill(pair.a, orders, 10);
  while (pair.b.log_end(orders) < 30) pair.run_for(1ms);
  pair.mirror.reset();
  pair.a.stop();
  REQUIRE(pair.run(Verb::failover, move).exit_code == 0);
  pair.aim(pair.c, pair.b);
  REQUIRE(pair.merge_once() == 1);
  CHECK(codes_of(pair.merge_status().findings.all()) == Codes{"source_truncated", "doubts"});
}

TEST_CASE("a late start reports the records that it skips for a merged topic that has moved") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.b));
  pair.a.delete_group(pair.group());
  pair.fill(pair.a, orders, 10);
  pair.a.delete_records(orders, 20);
  pair.options().start.kind = config::Start::Kind::latest;
  pair.aim(pair.a, pair.c);
  CHECK(pair.merge_once() == 0);
  CHECK(pair.has_logged("are left out, because --start is latest"));
}

TEST_CASE("a merge in another group waits for the one that runs, and goes on at its position") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  auto renamed = pair.forth;
  renamed.merge->group = "renamed";
  const auto successor = start_mirror(pair, renamed);
  for (int round = 0; round < 2; ++round) {
    pair.run_for(30s);
    pair.fill(pair.a, orders, 10);
    pair.run_for(2s);
    pair.mirror.reset();
  }
  CHECK(pair.has_merged());
  CHECK(pair.has_logged("another merge copies it in the group"));
}

TEST_CASE("what an unclean election has lost is copied again, although another producer has refilled the log") {
  Merging pair;
  pair.create_orders();
  pair.write_batches(pair.a, orders, 200);
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(10s);
  const bool restarts = GENERATE(true, false);
  if (restarts) pair.mirror.reset();
  pair.b.elect_unclean(orders, 110);
  pair.fill(pair.b, orders, 150);
  if (restarts) CHECK(pair.merge_status().topics.at(0).lag() >= 100);
  if (restarts) pair.start_merge();
  pair.run_for(2min);
  CHECK(pair.b.log_end(orders) == 360);
  CHECK(pair.verify_merge().at(0).counts.records == 210);
  CHECK(pair.findings() == Codes{"destination_truncated"});
}

TEST_CASE("the next owner notices the loss of a batch whose leader epoch the last owner could not confirm") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(10s);
  const auto end = pair.b.log_end(orders);
  pair.mirror->faults->decide = [&](const config::HostPort& broker, std::string_view api) {
    const bool confirms = api == "ListOffsets" && broker.host.starts_with("b-") && pair.b.log_end(orders) > end;
    return confirms ? memory::Fault::lose_request : memory::Fault::none;
  };
  pair.write_batches(pair.a, orders, 1);
  pair.run_for(20s);
  REQUIRE(pair.a.committed(pair.group(), orders) == end + 1);
  pair.mirror.reset();
  pair.run_for(pair.options().session_timeout + 2s);
  pair.b.elect_unclean(orders, end);
  if (GENERATE(false, true)) pair.fill(pair.b, orders, 5);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verify_merge().at(0).counts.missing == 0);
  CHECK(pair.status_codes().contains("destination_truncated"));
}

TEST_CASE("an unclean election soon after the destination has moved loses nothing, and duplicates only with a doubt") {
  Moving pair;
  pair.write_batches(pair.a, orders, 100);
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.b, orders, 10);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.b));
  const auto cutover = pair.c.log_end(orders);
  pair.aim(pair.a, pair.c);
  const auto later = GENERATE(0, 20);
  pair.write_batches(pair.a, orders, later);
  REQUIRE(pair.merge_once() == 0);
  const bool loses_mirrored = GENERATE(false, true);
  pair.c.elect_unclean(orders, loses_mirrored ? cutover - 45 : pair.c.log_end(orders) - later / 2);
  // The log is refilled to the cutover, or beyond its former end.
  const auto end = cutover + GENERATE(0, 100);
  if (pair.c.log_end(orders) < end) pair.fill(pair.c, orders, static_cast<int>(end - pair.c.log_end(orders)));
  REQUIRE(pair.merge_once() == (loses_mirrored ? 1 : 0));
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK(counts.missing == 0);
  const auto keys = merged_keys(pair.c, orders);
  CHECK(counts.doubled == keys.size() - std::set(keys.begin(), keys.end()).size());
  CHECK((loses_mirrored || counts.doubled == 0));
  CHECK((pair.merge_status().topics.at(0).doubts() > 0) == loses_mirrored);
}

TEST_CASE("an empty response does not hide that a moved destination has lost mirrored records") {
  Moving pair;
  pair.write_batches(pair.a, orders, 100);
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.b));
  const auto cutover = pair.c.log_end(orders);
  pair.c.elect_unclean(orders, cutover - 45);
  pair.fill(pair.c, orders, 200);
  pair.aim(pair.a, pair.c);
  bool has_withheld = false;
  pair.c.withholds_records = [&](const TopicPartition& partition, std::int64_t offset) {
    return partition == orders && offset == cutover - 1 && !std::exchange(has_withheld, true);
  };
  REQUIRE(pair.merge_once() == 0);
  CHECK(has_withheld);
  CHECK(pair.has_logged("code=destination_truncated"));
  CHECK(pair.verify_merge().at(0).counts.missing == 0);
}

TEST_CASE("what a moved destination has lost before the merge runs there is copied again") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  const auto move = pair.copy_to_c(pair.b);
  const auto kept = pair.c.log_end(orders);
  pair.write_batches(pair.a, orders, 30);
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, move);
  pair.c.elect_unclean(orders, kept);
  pair.fill(pair.c, orders, GENERATE(10, 100));
  pair.aim(pair.a, pair.c);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verify_merge().at(0).counts.differences() == 0);
  CHECK(pair.has_logged("code=destination_truncated"));
}

TEST_CASE("an unclean election that sends a merge back to before its source has moved counts a doubt") {
  Moving pair;
  REQUIRE(pair.merge_once() == 0);
  pair.expect(0, Verb::promote, pair.copy_to_c(pair.a));
  pair.aim(pair.c, pair.b);
  REQUIRE(pair.merge_once() == 0);
  pair.b.elect_unclean(orders, pair.b.log_end(orders) - 3);
  REQUIRE(pair.merge_once() == 1);
  CHECK(pair.verify_merge().at(0).counts.missing == 0);
  CHECK(pair.merge_status().topics.at(0).doubts() > 0);
}

TEST_CASE("a merge refuses a running application's group, and warns before it takes over a stopped one's") {
  Merging pair;
  pair.create_orders();
  pair.options().group = "billing";
  pair.a.commit("billing", orders, 4);
  pair.a.set_members("billing", {{"billing-1", "/10.0.0.1", {{"orders"}}}});
  CHECK(pair.check_merge() == Codes{"foreign_group", "not_merged"});
  CHECK(pair.merge_once() == 1);
  CHECK(pair.a.committed("billing", orders) == 4);
  pair.a.set_members("billing", {});
  CHECK(pair.check_merge() == Codes{"foreign_group"});
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_logged("The merge begins at them, and overwrites them"));
  CHECK(pair.b.log_end(orders) == 6);
  CHECK(pair.check_merge().empty());
}

TEST_CASE("a commit of release 0.4 counts, whether it is ahead of the destination's copy or behind it") {
  Merging pair;
  pair.create_orders();
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, orders, 20);
  const std::int64_t position = GENERATE(10, 30);
  pair.a.commit(pair.group(), orders, position,
                proxy::topic_pair_id(pair.a.topic_id("orders"), pair.b.topic_id("orders")).text() +
                    " partition=0 offset=20 shifted=0 clean=1 complete=0 first=1");
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 20 + 40 - position);
}

TEST_CASE("a stored position keeps its format") {
  const proxy::StoredPosition position{
      {7, "metadata", 2}, *mapping::TopicId::parse("dgBbuQQyQMieIszxSu7PrQ"), "group", {"orders-.*"}};
  const std::string text = R"({"version":2,"position":7,"leader_epoch":2,"metadata":"metadata",)"
                           R"("destination_topic_id":"dgBbuQQyQMieIszxSu7PrQ","group":"group",)"
                           R"("patterns":["orders-.*"],"findings":[]})";
  CHECK(serialize(position) == text);
  CHECK(serialize(proxy::parse_position("key", text)) == text);
  CHECK_THROWS_AS(proxy::parse_position("key", R"({"version":3})"), proxy::BlockedError);
}

}  // namespace standby
