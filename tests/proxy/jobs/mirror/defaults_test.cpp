// With its defaults, a standby is complete and private, or `status`, `promote` and `failover` fail.
#include "tests/proxy/jobs/mirror/pipeline.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

const TopicPartition output{"output", 0};

// The group `billing` has read 4 of the 10 records of `orders`, and writes to `output`.
struct Defaults : Pair {
  explicit Defaults(const memory::Options& at_a = {.transaction_timeout = 24h}, const memory::Options& at_b = {})
      : Pair(at_a, at_b) {
    forth = default_route(a, b);
    create_orders();
    a.create_topic(output.topic, 1, 1);
    a.commit("billing", orders, 4);
  }

  std::int64_t synced() const { return b.committed("billing", orders); }
  std::string fail_over(int exit_code) {
    a.stop();
    return expect(exit_code, Verb::failover, forth);
  }
  static void subscribe(Cluster& cluster, const char* group) {
    cluster.set_members(group, {{"one", "/127.0.0.1", std::set<std::string>{"orders"}}});
  }
};

}  // namespace

TEST_CASE_METHOD(Defaults, "a group that reads the copy keeps its offset, also after a restart of the mirror") {
  start();
  b.commit("billing", orders, 6, "", GENERATE(-1, 0));
  if (GENERATE(false, true)) mirror = start_mirror(*this, forth);
  a.commit("billing", orders, 9);
  run_for(1min);
  CHECK(synced() == 6);
  expect_status({"group_behind"});
  CHECK_THAT(expect(1, Verb::promote, forth), mentions("has committed at the destination"));
  b.delete_group("billing");
  CHECK(run_until([&] { return synced() == 9; }, 1min));
}

TEST_CASE_METHOD(Defaults, "a mirror that is killed at any time takes none of its commits for the group's") {
  start();
  a.commit("billing", orders, 6);
  run_for(GENERATE(range(0, 40)) * 100ms);
  a.commit("billing", orders, 9);
  mirror = start_mirror(*this, forth);
  CHECK(run_until([&] { return synced() == 9; }, 1min));
  fail_over(0);
}

TEST_CASE_METHOD(Defaults, "a failover names a group that has committed at the standby, with its offset") {
  start();
  if (GENERATE(false, true)) mirror.reset();
  b.commit("billing", orders, 10);
  run_for(30s);
  CHECK_THAT(fail_over(1), mentions("billing: the group has committed at the destination") && mentions(" orders,0,4 "));
}

TEST_CASE_METHOD(Defaults, "a failover names a group whose offsets have expired at the standby") {
  REQUIRE(copy_once(forth) == 0);
  b.delete_group("billing");
  CHECK_THAT(fail_over(1), mentions("billing: the group has no offset") && mentions(" orders,0,4 "));
}

TEST_CASE("a mirror that may not describe all groups fails until they are named") {
  Defaults pair(secured, secured);
  pair.a.remove_acl(allow(mirror_user, Operation::read, "*", Acl::Resource::group));
  auto own = allow(mirror_user, Operation::read, "mirrorpid", Acl::Resource::group);
  own.pattern = Acl::Pattern::prefixed;
  pair.a.add_acl(own);
  CHECK(pair.dry_run(pair.forth).exit_code == 3);
  CHECK(pair.copy_once(pair.forth) == 1);
  CHECK(pair.status(pair.forth).reasons.contains("no_groups"));
  pair.forth.config.groups.clear();
  pair.forth.config.has_default_groups = false;
  CHECK(pair.copy_once(pair.forth) == 0);
  CHECK_FALSE(pair.status(pair.forth).reasons.contains("no_groups"));
}

TEST_CASE("a restricted topic is not copied to an open cluster, unless that is accepted") {
  Defaults pair(secured, GENERATE(memory::Options{}, memory::Options{.has_authorizer = true, .allows_everyone = true}));
  for (const auto& acl : kafka::Acls(pair.b.acls()))
    if (acl.resource == Acl::Resource::topic) pair.b.remove_acl(acl);
  pair.forth.config.acls = false;
  CHECK(pair.dry_run(pair.forth).exit_code == 3);
  CHECK(pair.copy_once(pair.forth) == 1);
  CHECK(pair.status(pair.forth).reasons.contains("open_copy"));
  pair.expect(3, Verb::promote, pair.forth);
  CHECK((!pair.b.has_topic("orders") || pair.b.log_end(orders) == 0));
  CHECK(pair.copy_once(accepting(pair.forth, "open_copy")) == 0);
  CHECK(has_all_records(pair.a, pair.b, "orders"));
  CHECK(pair.status(pair.forth).is_ready());

  INFO("a mirror without the acceptance takes it back");
  pair.fill(pair.a, orders, 1);
  CHECK(pair.copy_once(pair.forth) == 1);
  CHECK(pair.status(pair.forth).reasons.contains("open_copy"));
  pair.expect(3, Verb::promote, pair.forth);
  CHECK(pair.b.log_end(orders) == pair.a.log_end(orders) - 1);
}

TEST_CASE("two clusters that both allow everyone need a statement only if the mirror is a super user") {
  memory::Options lenient{.has_authorizer = true, .allows_everyone = true};
  const bool is_super_user = GENERATE(false, true);
  if (is_super_user) lenient.super_users.insert(mirror_user);
  Defaults pair(lenient, lenient);
  for (auto* cluster : {&pair.a, &pair.b})
    for (const auto& acl : kafka::Acls(cluster->acls()))
      if (acl.resource == Acl::Resource::topic) cluster->remove_acl(acl);
  pair.forth.config.acls = GENERATE(false, true);
  CHECK(pair.dry_run(pair.forth).exit_code == (is_super_user ? 3 : 0));
  CHECK(pair.copy_once(pair.forth) == (is_super_user ? 1 : 0));
  CHECK((pair.b.has_topic("orders") && pair.b.log_end(orders) > 0) == !is_super_user);
  CHECK(pair.copy_once(accepting(pair.forth, "open_copy:a=open")) == 0);
  CHECK(has_all_records(pair.a, pair.b, "orders"));
}

TEST_CASE("a promotion without a running mirror goes by the last mirror's acceptance") {
  Defaults pair(secured, {});
  pair.forth.config.acls = false;
  REQUIRE(pair.copy_once(accepting(pair.forth, "open_copy")) == 0);
  pair.fill(pair.a, orders, 1);
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("an acceptance for one topic leaves the next restricted one refused") {
  Defaults pair(secured, {});
  pair.forth.config.acls = false;
  pair.fill(pair.a, output, 10);
  CHECK(pair.copy_once(accepting(pair.forth, "open_copy:orders")) == 1);
  CHECK(pair.has_logged("--accept open_copy:output"));
  CHECK(has_all_records(pair.a, pair.b, "orders"));
  CHECK((!pair.b.has_topic(output.topic) || pair.b.log_end(output) == 0));
  pair.expect(3, Verb::promote, pair.forth);
}

TEST_CASE_METHOD(Defaults, "a group pattern without a match is a problem while another group has offsets") {
  forth.config.has_default_groups = false;
  forth.config.groups = {"biling.*"};
  CHECK(copy_once(forth) == 1);
  expect_status({"no_groups"});
  CHECK_THAT(expect(3, Verb::promote, forth), mentions("--accept 'no_groups:biling.*'"));
  forth.config.groups.emplace_back("billing");
  CHECK(copy_once(forth) == 0);
  expect_status({});
}

TEST_CASE("a copy gets its ACLs before its first record") {
  Defaults pair(secured, {.has_authorizer = true, .allows_everyone = true});
  for (const auto& acl : kafka::Acls(pair.b.acls()))
    if (acl.resource == Acl::Resource::topic) pair.b.remove_acl(acl);
  pair.mirror = start_mirror(pair, GENERATE(false, true) ? accepting(pair.forth, "open_copy") : pair.forth);
  for (int step = 0; step < 20'000 && (!pair.b.has_topic("orders") || pair.b.log_end(orders) == 0); ++step)
    pair.run_for(5ms);
  REQUIRE(pair.b.log_end(orders) > 0);
  CHECK_FALSE(pair.b.may("User:stranger", Acl::Resource::topic, "orders", Operation::read));
}

TEST_CASE_METHOD(Defaults, "an empty topic with a subscribed group is not taken over") {
  b.create_topic("orders", 1, 1);
  subscribe(b, "local");
  const auto settings = b.topic_config("orders").values;
  CHECK(copy_once(forth) == 1);
  CHECK(status(forth).reasons.contains("topic_in_use"));
  CHECK((b.log_end(orders) == 0 && b.topic_config("orders").values == settings));
  CHECK(copy_once(accepting(forth, "topic_in_use")) == 0);
}

TEST_CASE_METHOD(Defaults, "a topic that existed before gets markers in place of padding") {
  a.delete_records(orders, 4);
  b.create_topic("orders", 1, 1);
  mirror = start_mirror(*this, forth);
  for (int step = 0; step < 20'000 && b.log_end(orders) < 10; ++step) {
    run_for(1ms);
    for (const auto& record : b.read(orders)) REQUIRE(record.offset >= 4);
  }
  CHECK(has_all_records(a, b, "orders"));
}

TEST_CASE_METHOD(Defaults, "a failover fails after a test, until the test is discarded") {
  start();
  expect(3, Verb::failover, forth);
  expect(0, Verb::release, forth);
  fill(b, orders, 5);
  b.commit("billing", orders, 15);
  fill(a, orders, 10);
  SECTION("the source is lost") {
    const auto text = fail_over(1);
    CHECK_THAT(text, mentions("it was released"));
    CHECK_THAT(text, mentions("orders,0,4 "));
    b.commit("billing", orders, 4);
    a.start();
    expect(3, Verb::failover, accepting(forth, "released"));
    a.stop();
    expect(0, Verb::failover, accepting(forth, "released"));
    CHECK_FALSE(record(b, "orders").value().is_released);
  }
  SECTION("the test is discarded") {
    subscribe(b, "billing");
    expect(3, Verb::discard, forth);
    b.set_members("billing", {});
    expect(0, Verb::discard, forth);
    run_for(1min);
    expect_status({});
    fail_over(0);
    CHECK((synced() == 4 && b.read(orders).size() == 20));
  }
  SECTION("the source is lost before the topic is copied again") {
    mirror.reset();
    auto test = forth;
    test.config.topics = {"orders"};
    expect(0, Verb::discard, test);
    forth.config.topics = {"o.*"};
    CHECK_THAT(fail_over(1), mentions("orders: the mirror could not copy it"));
  }
  SECTION("the source's topic is gone") {
    a.delete_topic("orders");
    expect(3, Verb::discard, forth);
    CHECK(b.has_topic("orders"));
  }
}

TEST_CASE_METHOD(Defaults, "a repeated failover fails for a group that was ahead, until that is accepted") {
  start();
  b.commit("billing", orders, 9);
  fail_over(1);
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("--accept group_ahead"));
  expect(0, Verb::failover, accepting(forth, "group_ahead"));
}

TEST_CASE_METHOD(Defaults, "a reader of the copy that reaches the source's offset still keeps its own") {
  start();
  subscribe(b, "billing");
  a.commit("billing", orders, 6);
  run_for(30s);
  b.commit("billing", orders, 6);
  run_for(30s);
  b.set_members("billing", {});
  a.commit("billing", orders, 9);
  run_for(1min);
  CHECK(synced() == 6);
}

TEST_CASE_METHOD(Defaults, "a run with the default groups undoes an earlier one without any") {
  auto without_groups = forth;
  without_groups.config.groups.clear();
  without_groups.config.has_default_groups = false;
  REQUIRE(copy_once(without_groups) == 0);
  REQUIRE(copy_once(forth) == 0);
  a.commit("billing", orders, 9);
  expect(0, Verb::promote, forth);
  CHECK(synced() == 9);
}

TEST_CASE_METHOD(Defaults, "a single run for fewer topics deselects the others") {
  REQUIRE(copy_once(forth) == 0);
  fill(a, output, 1);
  a.commit("billing", orders, 9);
  auto fewer = forth;
  fewer.config.topics = {"orders"};
  REQUIRE(copy_once(fewer) == 0);
  if (GENERATE(false, true)) {
    CHECK_THAT(fail_over(1), mentions("output: no running mirror selects it"));
  } else {
    REQUIRE(copy_once(forth) == 0);
    fail_over(0);
  }
}

TEST_CASE("a copy stays closed when its source loses its last ACL") {
  // The mirror cannot tell such a source from one that it reads as a super user.
  const memory::Options lenient{.has_authorizer = true, .allows_everyone = true};
  Defaults pair(lenient, lenient);
  const auto remove_topic_acls = [](Cluster& cluster) {
    for (const auto& acl : kafka::Acls(cluster.acls()))
      if (acl.resource == Acl::Resource::topic) cluster.remove_acl(acl);
  };
  remove_topic_acls(pair.b);
  pair.start();
  pair.a.add_acl(allow(app, Operation::read, "billing", Acl::Resource::group));  // a source without any is suspect
  remove_topic_acls(pair.a);
  pair.run_for(2min);
  CHECK_FALSE(pair.b.may(app, Acl::Resource::topic, "orders", Operation::describe));
  CHECK_FALSE(pair.b.may("User:stranger", Acl::Resource::topic, "orders", Operation::read));
}

TEST_CASE_METHOD(Defaults, "a promoted topic is not discarded") {
  start();
  expect(0, Verb::promote, forth);
  CHECK_THAT(expect(0, Verb::discard, forth), mentions("was promoted and not released"));
  CHECK(b.has_topic("orders"));
}

TEST_CASE_METHOD(Defaults, "a deselected topic is a problem until it is excluded, released or deleted") {
  start();
  auto only_output = forth;
  only_output.config.topics = {output.topic};
  forth.config.topics = {"orders"};
  mirror = start_mirror(*this, forth);
  run_for(30s);
  expect_status({"deselected"});
  expect(3, Verb::promote, forth);
  switch (GENERATE(range(0, 4))) {
    case 0: CHECK_THAT(fail_over(1), mentions("output: it has left")); return;
    case 1:
      forth.config.exclude = {output.topic};
      mirror = start_mirror(*this, forth);
      break;
    case 2: expect(0, Verb::release, only_output); break;
    default: b.delete_topic(output.topic);
  }
  run_for(30s);
  expect_status({});
  fail_over(0);
}

TEST_CASE_METHOD(Defaults, "a stopped partition holds the offsets for good, and the copy keeps their records") {
  start();
  a.delete_topic(output.topic);
  a.create_topic(output.topic, 1, 1);
  fill(a, output, 10);
  a.commit("billing", orders, 10);
  a.delete_records(orders, 10);
  run_for(30min);
  CHECK((synced() == 4 && b.log_start(orders) == 4));
  b.delete_topic(output.topic);
  CHECK(run_until([&] { return synced() == 10 && b.log_start(orders) == 10; }, 2min));
}

TEST_CASE_METHOD(Defaults, "a topic with Connect's offsets waits for the connector's output") {
  const TopicPartition positions{"connect-offsets", 0};
  a.create_topic(positions.topic, 1, 1, {{"cleanup.policy", "compact"}});
  start();
  Pipeline::hang(*this, a, "output");
  fill(a, output, 10);
  fill(a, positions, 1);
  run_for(1min);
  CHECK(b.log_end(positions) == 0);
  expect_status({});
  Pipeline::resume(a);
  CHECK(has_copy(a, b, positions.topic));
}

TEST_CASE_METHOD(Defaults, "the last standby of a chain lacks what the one before it lacks") {
  auto& c = add(named("c"));
  const auto onward = default_route(b, c);
  const bool is_first_copy = GENERATE(false, true);
  if (!is_first_copy) start();
  Pipeline::hang(*this, a, "output");
  fill(a, output, 10);
  a.commit("new", orders, 10);
  mirror = start_mirror(*this, forth);
  const auto second = start_mirror(*this, onward);
  run_for(3min);
  const auto* code = is_first_copy ? "incomplete_copy" : "group_behind";
  CHECK(status(onward).reasons.contains(code));
  if (GENERATE(false, true)) {
    b.stop();
    expect(1, Verb::failover, onward);
  } else {
    Pipeline::resume(a);
    run_for(2min);
    CHECK(status(onward).is_ready());
  }
}

TEST_CASE_METHOD(Defaults, "a promotion is refused while a group has members at the source") {
  start();
  subscribe(a, "billing");
  CHECK_THAT(expect(3, Verb::promote, forth), mentions("billing: the group has members"));
  expect(0, Verb::promote, accepting(forth, "group_active"));
}

TEST_CASE_METHOD(Defaults, "a failover fails for a copy with another producer's records") {
  REQUIRE(copy_once(forth) == 0);
  fill(b, output, 1);
  CHECK_THAT(fail_over(1), mentions("output already has records that no mirror wrote"));
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("--accept foreign_records"));
  expect(0, Verb::failover, accepting(forth, "foreign_records"));
}

TEST_CASE_METHOD(Defaults, "the run that finishes a failover fails for the topics that the first run has finished") {
  b.create_topic("late", 1, 3, {{"min.insync.replicas", "3"}});
  a.create_topic("late", 1, 1, {{"min.insync.replicas", "3"}});
  REQUIRE(copy_once(forth) == 0);
  fill(b, output, 1);
  const auto nodes = b.nodes();
  const auto is_spare = [&](std::int32_t node) { return node != b.leader(output) && node != b.leader(orders); };
  const auto spare = *std::ranges::find_if(nodes, is_spare);
  b.stop_broker(spare);
  CHECK_THAT(fail_over(1), mentions("Repeat the command"));
  b.start_broker(spare);
  run_for(1min);
  REQUIRE(record(b, "output").value().state == proxy::TopicRecord::State::promoted);
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("--accept foreign_records"));
}

TEST_CASE_METHOD(Defaults, "a repeated failover of released topics fails for a group that was ahead") {
  REQUIRE(copy_once(forth) == 0);
  expect(0, Verb::release, forth);
  b.commit("billing", orders, 10);
  a.stop();
  const auto taking = accepting(forth, "released");
  CHECK_THAT(expect(1, Verb::failover, taking), mentions(" orders,0,4 "));
  CHECK_THAT(expect(1, Verb::failover, taking), mentions("--accept group_ahead"));
}

TEST_CASE_METHOD(Defaults, "a source that is lost while one purged topic waits leaves no gap in the others") {
  const TopicPartition stage{"stage", 0};
  a.create_topic(stage.topic, 1, 1, {{"retention.ms", "-1"}});
  a.alter_config(output.topic, {{{"retention.ms", "-1"}}});
  fill(a, stage, 10);
  start();
  mirror.reset();
  a.append_aborted(stage, 5'000'000);
  a.delete_records(stage, 5'000'000);
  fill(a, stage, 10);
  a.produce_in_transaction("User:admin", "open", output, {{clock.timestamp(), "open", "v"}});
  mirror = start_mirror(*this, forth);
  REQUIRE(run_until([&] { return b.log_end(stage) > 10; }, 3min));
  run_for(GENERATE(50ms, 200ms, 1000ms));
  a.stop();
  run_for(1min);
  CHECK_FALSE(run(Verb::failover, forth).text().contains("overtaken"));
}

TEST_CASE_METHOD(Defaults, "two purged topics are recorded as gaps before their copies are emptied") {
  const std::array stages{TopicPartition{"first", 0}, TopicPartition{"second", 0}};
  for (const auto& stage : stages) {
    a.create_topic(stage.topic, 1, 1, {{"retention.ms", "-1"}});
    fill(a, stage, 10);
    a.commit("billing", stage, 0);
  }
  start();
  mirror.reset();
  for (const auto& stage : stages) {
    a.append_aborted(stage, 150'000);
    a.commit("billing", stage, 150'000);
    a.delete_records(stage, 150'000);
    fill(a, stage, 10);
  }
  mirror = start_mirror(*this, forth);
  for (int step = 0; step < 100'000 && b.log_start(stages[0]) + b.log_start(stages[1]) == 0; ++step) run_for(1ms);
  if (GENERATE(false, true)) {
    mirror.reset();
    CHECK_THAT(fail_over(1), mentions("group offsets have overtaken"));
  } else {
    run_for(2min);
    expect_status({});
  }
}

}  // namespace standby
