// One file serves both directions of a mirror.
#include "proxy/jobs/mirror/lifecycle/direction.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

using Names = std::set<std::string>;

struct OneFile : Pair {
  explicit OneFile(const memory::Options& options = {}) : Pair(options, options) {
    forth.config.origin = config::Origin::mirrors;
    back.config = proxy::reversed(forth.config, back.config.source);
    create_orders();
    a.create_topic("clicks", 1, 1);
    start();
  }

  proxy::Directions directions() {
    Clients clients(*this, forth);
    return clock.run(proxy::find_directions(forth.config, back.config.source, clients.source, clients.destination));
  }
  bool wants_reversed_mirror() {
    run_for(40s);
    return mirror->status().has_reversed_topics;
  }
  void move_and_reverse(Route there, Route again, const std::string& topics = ".*") {
    there.config.topics = again.config.topics = {topics};
    expect(0, Verb::promote, there);
    expect(0, Verb::reverse, again);
  }
};

}  // namespace

TEST_CASE_METHOD(OneFile, "a file's topics go back from `reverse` until the next one") {
  const Names both{"clicks", "orders"};
  expect(0, Verb::promote, forth);
  CHECK((directions().back.empty() && !wants_reversed_mirror()));
  expect(0, Verb::reverse, back);
  CHECK((directions().back == both && directions().forward.empty() && wants_reversed_mirror()));
  CHECK_THAT(expect(3, Verb::promote, forth), mentions("other direction"));

  expect(0, Verb::promote, back);
  CHECK((directions().back == both && !wants_reversed_mirror()));
  expect(0, Verb::reverse, forth);
  CHECK(directions().back.empty());
  expect(0, Verb::promote, forth);
  CHECK(directions().back.empty());
}

TEST_CASE_METHOD(OneFile, "a file's topics can go in different directions") {
  move_and_reverse(forth, back, "orders");
  CHECK((directions().back == Names{"orders"} && directions().forward == Names{"clicks"}));
  CHECK(wants_reversed_mirror());
  const auto reversed = start_mirror(*this, back);
  fill(b, orders, 5);
  fill(a, {"clicks", 0}, 5);
  CHECK((has_copy(b, a) && has_copy(a, b, "clicks")));
  b.stop();
  CHECK((directions().back == Names{"orders"} && !directions().has_destination));
}

TEST_CASE_METHOD(OneFile, "a reversed mirror copies new topics, but not those that came from a third cluster") {
  auto& third = add(named("c"));
  third.create_topic("theirs", 1, 1);
  fill(third, {"theirs", 0}, 1);
  auto theirs = route(third, b);
  theirs.config.name = "theirs";
  theirs.config.origin = config::Origin::mirrors;
  const auto their_mirror = start_mirror(*this, theirs);
  REQUIRE(has_copy(third, b, "theirs"));
  const bool is_promoted = GENERATE(false, true);
  if (is_promoted) expect(0, Verb::promote, theirs);
  move_and_reverse(forth, back, "orders|clicks");
  const auto reversed = start_mirror(*this, back);
  b.create_topic("new", 1, 1);
  fill(b, {"new", 0}, 1);
  REQUIRE(has_copy(b, a, "new"));
  CHECK(directions().back.contains("new"));
  CHECK_FALSE(a.has_topic("theirs"));
  CHECK(status(back).is_ready());
  expect(0, Verb::reverse, back);
  expect(0, Verb::promote, back);
  CHECK_FALSE(a.has_topic("theirs"));
}

TEST_CASE_METHOD(OneFile, "a reversed mirror leaves a merge's topic at the hub") {
  auto& third = add(named("c"));
  const bool is_merged_first = GENERATE(false, true);
  third.create_topic("merged", 1, 1);
  fill(third, {"merged", 0}, 1);
  const auto theirs = merge_route(*this, third, b);
  if (is_merged_first) REQUIRE(copy_once(theirs) == 0);
  expect(0, Verb::promote, forth);
  CHECK_THAT(expect(0, Verb::reverse, back), !mentions("only this source has"));
  const auto reversed = start_mirror(*this, back);
  run_for(30s);
  if (!is_merged_first) {
    b.create_topic("merged", 1, 1);
    run_for(8s);  // the mirror lists the topic before it has a position
    REQUIRE(copy_once(theirs) == 0);
  }
  run_for(1min);
  CHECK((b.log_end({"merged", 0}) == 1 && status(back).is_ready()));
  SECTION("a failback names it") {
    CHECK_THAT(expect(0, Verb::promote, back), mentions("merged is left out"));
    CHECK_FALSE(a.has_topic("merged"));
  }
  SECTION("its exact name selects it") {
    back.config.topics = {"merged"};
    const auto naming = start_mirror(*this, back);
    CHECK(has_copy(b, a, "merged"));
  }
}

TEST_CASE_METHOD(OneFile,
                 "a reversed mirror stops before the records of a merge that begins in a topic that it copies") {
  const TopicPartition merged{"merged", 0};
  auto& third = add(named("c"));
  third.create_topic(merged.topic, 1, 1);
  fill(third, merged, 3);
  expect(0, Verb::promote, forth);
  expect(0, Verb::reverse, back);
  auto reversed = start_mirror(*this, back);
  b.create_topic(merged.topic, 1, 1);
  REQUIRE(run_until([&] { return a.has_topic(merged.topic); }, 2min));
  run_for(10s);
  REQUIRE(copy_once(merge_route(*this, third, b)) == 0);
  run_for(1min);
  CHECK_FALSE(status(back).is_ready());
  CHECK(verify(back) != 0);
  reversed.reset();
  CHECK_THAT(expect(3, Verb::promote, back), mentions("merged: a merge has begun to write to it"));
  CHECK(a.log_end(merged) == 0);

  SECTION("its exact name selects it") {
    back.config.topics.emplace_back(merged.topic);
    expect(0, Verb::promote, back);
    CHECK(a.log_end(merged) == 3);
  }
  SECTION("it is excluded") {
    back.config.exclude = {merged.topic};
    reversed = start_mirror(*this, back);
    run_for(1min);
    expect(0, Verb::promote, back);
    CHECK(a.log_end(merged) == 0);
  }
}

TEST_CASE_METHOD(OneFile,
                 "a reversed mirror leaves a merge's topic at the hub although its site has one of that name") {
  const TopicPartition merged{"merged", 0};
  auto& third = add(named("c"));
  third.create_topic(merged.topic, 1, 1);
  fill(third, merged, 3);
  REQUIRE(copy_once(merge_route(*this, third, b)) == 0);
  expect(0, Verb::promote, forth);
  expect(0, Verb::reverse, back);
  a.create_topic(merged.topic, 1, 1);
  const auto reversed = start_mirror(*this, back);
  run_for(1min);
  CHECK_THAT(expect(0, Verb::promote, back), mentions("merged is left out"));
  CHECK(a.log_end(merged) == 0);
}

TEST_CASE_METHOD(OneFile, "a failback without a service does not copy what a copying tool has written to the hub") {
  const TopicPartition merged{"merged", 0};
  auto& third = add(named("c"));
  third.create_topic(merged.topic, 1, 1);
  fill(third, merged, 3);
  expect(0, Verb::promote, forth);
  expect(0, Verb::reverse, back);
  auto reversed = start_mirror(*this, back);
  b.create_topic(merged.topic, 1, 1);
  REQUIRE(run_until([&] { return a.has_topic(merged.topic); }, 2min));
  run_for(10s);
  reversed.reset();
  run_for(1min);
  REQUIRE(copy_once(merge_route(*this, third, b)) == 0);
  b.delete_topic("__mirrorpid_merges");  // a copying tool leaves only its mapped batches
  CHECK_THAT(expect(1, Verb::promote, back), mentions("merged-0 is 3 offsets behind"));
  CHECK(has_logged("the source has records of a merge or a copying tool"));
  CHECK(a.log_end(merged) == 0);

  back.config.topics.emplace_back(merged.topic);
  expect(0, Verb::promote, back);
  CHECK(a.log_end(merged) == 3);
}

TEST_CASE_METHOD(OneFile, "a merge's topic at the standby does not fail a failover") {
  auto& third = add(named("c"));
  third.create_topic("merged", 1, 1);
  fill(third, {"merged", 0}, 1);
  REQUIRE(copy_once(merge_route(*this, third, b)) == 0);
  a.stop();
  CHECK_THAT(expect(0, Verb::failover, forth), !mentions("merged"));
}

TEST_CASE_METHOD(OneFile, "`reverse` warns of a merge into the topic that it makes a copy") {
  auto& third = add(named("c"));
  third.create_topic("orders", 1, 1);
  fill(third, orders, 1);
  REQUIRE(copy_once(merge_route(*this, third, a)) == 0);
  expect(0, Verb::promote, forth);
  CHECK_THAT(expect(0, Verb::reverse, back), mentions("Stop that merge"));
}

TEST_CASE_METHOD(OneFile, "only `reverse` lets a reversed mirror copy a topic that was promoted from another cluster") {
  auto& third = add(named("c"));
  third.create_topic("theirs", 1, 1);
  fill(third, {"theirs", 0}, 1);
  auto theirs = route(third, b);
  theirs.config.origin = config::Origin::mirrors;
  theirs.config.name = forth.config.name;
  theirs.config.topics = {"theirs"};
  REQUIRE(copy_once(theirs) == 0);
  expect(0, Verb::promote, theirs);
  move_and_reverse(forth, back, "orders|clicks");
  const auto reversed = start_mirror(*this, back);
  run_for(1min);
  CHECK((!a.has_topic("theirs") && status(back).reasons.contains("reversed")));
  expect(3, Verb::reverse, back);
  back.config.topics.emplace_back("theirs");
  expect(0, Verb::reverse, back);
  CHECK(has_copy(b, a, "theirs"));
}

TEST_CASE("a reversed mirror begins no topic while it may not read the merges' positions") {
  OneFile pair(secured);
  pair.move_and_reverse(pair.forth, pair.back);
  auto denial = allow(mirror_user, Operation::all, proxy::positions_topic_name);
  denial.permission = Acl::Permission::deny;
  pair.b.add_acl(denial);
  pair.b.create_topic("new", 1, 1);
  const auto reversed = start_mirror(pair, pair.back);
  pair.run_for(1min);
  CHECK_FALSE(pair.a.has_topic("new"));
  pair.b.remove_acl(denial);
  CHECK(pair.has_copy(pair.b, pair.a, "new"));
}

TEST_CASE_METHOD(OneFile, "what a second file has copied back fails over with the reversed topics") {
  move_and_reverse(forth, back);
  b.create_topic("later", 1, 1);
  auto second = route(b, a);
  second.config.topics = {"later"};
  REQUIRE(copy_once(second) == 0);
  CHECK(directions().forward.empty());
  b.stop();
  CHECK(directions().back.contains("later"));
}

TEST_CASE_METHOD(OneFile, "a promoted topic that `reverse` has left out is reported in the reversed direction") {
  expect(0, Verb::promote, forth);
  auto wave = back;
  wave.config.topics = {"orders"};
  expect(0, Verb::reverse, wave);
  const auto reversed = start_mirror(*this, back);
  fill(b, {"clicks", 0}, 1);
  run_for(1min);
  CHECK((directions().back.size() == 2 && directions().forward.empty()));
  const auto partial = status(back);
  INFO(partial.text);
  CHECK_FALSE(partial.is_ready());
  CHECK_THAT(partial.text, mentions("clicks") && mentions("mirrorpid reverse") && !mentions("Undoing"));
  expect(0, Verb::reverse, back);
  run_for(1min);
  CHECK(status(back).is_ready());
}

TEST_CASE_METHOD(OneFile, "the direction is known while the source is down") {
  const bool is_reversed = GENERATE(false, true);
  expect(0, Verb::promote, forth);
  if (is_reversed) expect(0, Verb::reverse, back);
  a.stop();
  CHECK(directions().back.size() == (is_reversed ? 2 : 0));
  CHECK((status(forth).text.find("Undoing") == std::string::npos) == is_reversed);
  Clients clients(*this, forth);
  CHECK(clock.run(proxy::retired_status(forth.config, clients.destination))->has_reversed_topics == is_reversed);
}

TEST_CASE_METHOD(OneFile, "the direction outlasts the deletion of every reversed copy") {
  move_and_reverse(forth, back);
  for (const auto* topic : {"orders", "clicks"}) a.delete_topic(topic);
  CHECK((directions().back.size() == 2 && wants_reversed_mirror()));
  const auto reversed = start_mirror(*this, back);
  CHECK(has_copy(b, a));
}

TEST_CASE("`reverse` fails until it may record the direction at the promoted cluster") {
  OneFile pair(secured);
  pair.expect(0, Verb::promote, pair.forth);
  auto denial = allow(mirror_user, Operation::write, proxy::records_topic_name);
  denial.permission = Acl::Permission::deny;
  pair.b.add_acl(denial);
  pair.run_for(2s);
  CHECK_THAT(pair.expect(1, Verb::reverse, pair.back), mentions("cannot record the direction"));
  pair.b.remove_acl(denial);
  pair.run_for(2s);
  pair.expect(0, Verb::reverse, pair.back);
  pair.a.stop();
  CHECK(pair.directions().back.size() == 2);
}

TEST_CASE_METHOD(OneFile, "the copies of another file's opposite mirror do not go back") {
  b.create_topic("theirs", 1, 1);
  REQUIRE(copy_once(route(b, a)) == 0);
  auto wave = forth;
  wave.config.topics = {"orders"};
  expect(0, Verb::promote, wave);
  CHECK((directions().back.empty() && !wants_reversed_mirror()));
}

TEST_CASE("permissions for only one direction give no false success after `reverse`") {
  OneFile pair(secured);
  pair.move_and_reverse(pair.forth, pair.back);
  const bool hides_records = GENERATE(false, true);
  auto denial = hides_records ? allow(mirror_user, Operation::all, proxy::records_topic_name)
                              : allow(mirror_user, Operation::write, "orders");
  denial.permission = Acl::Permission::deny;
  pair.a.add_acl(denial);
  pair.fill(pair.b, orders, 5);
  const auto reversed = start_mirror(pair, pair.back);
  pair.run_for(1min);
  const auto& path = pair.directions().back.empty() ? pair.forth : pair.back;
  CHECK_FALSE(pair.status(path).is_ready());
  CHECK(pair.run(Verb::promote, path).exit_code != 0);
}

TEST_CASE_METHOD(OneFile, "a failover back is found again while the destination is lost") {
  move_and_reverse(forth, back);
  b.stop();
  REQUIRE(directions().back.size() == 2);
  run(Verb::failover, back);
  CHECK(directions().back.size() == 2);
}

TEST_CASE_METHOD(OneFile, "after a round trip, topics go forward also while the destination is down") {
  move_and_reverse(forth, back);
  move_and_reverse(back, forth);
  b.stop();
  CHECK((directions().back.empty() && directions().forward.size() == 2));
}

}  // namespace standby
