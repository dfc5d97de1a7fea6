// `reverse` after a promoted topic was deleted and created again.
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

void recreate_orders(Pair& pair, Cluster& cluster, int records, std::int32_t partitions = 1) {
  cluster.delete_topic("orders");
  cluster.create_topic("orders", partitions, 1);
  pair.fill(cluster, orders, records);
}

void move_to_b(Pair& pair, Verb verb = Verb::promote) {
  pair.create_orders({}, 2);
  pair.a.create_topic("other", 1, 1);
  pair.start();
  pair.expect(0, verb, pair.forth);
  pair.mirror.reset();
}

void move_back_to_a(Pair& pair) {
  pair.mirror = start_mirror(pair, pair.back);
  REQUIRE(pair.has_copy(pair.b, pair.a));
  pair.run_for(15s);
  pair.expect(0, Verb::promote, pair.back);
  pair.mirror.reset();
}

// Whether `reverse` with a file that mirrors A to B takes B for the promoted cluster.
bool is_b_promoted(Pair& pair) {
  Clients clients(pair, pair.forth);
  proxy::cutover::Run run(pair.clock, 1min, [] { return false; });
  proxy::cutover::Context context{run, pair.forth.config, clients.source, clients.destination, nullptr};
  auto asking = is_destination_promoted(context);
  REQUIRE(pair.run_until([&] { return asking.is_done(); }));
  return asking.result();
}

}  // namespace

TEST_CASE("reverse ends if it cannot record that a missing topic is to be copied") {
  Pair pair(secured, secured);
  move_to_b(pair);
  pair.expect(0, Verb::reverse, pair.back);
  pair.expect(0, Verb::forced_failover, accepting(pair.back, "may_skip"));  // no mirror has reported yet
  pair.b.delete_topic("orders");
  const auto command = start_command(pair, Verb::reverse, pair.forth);
  command->faults->decide = [&](const config::HostPort&, std::string_view api) {
    return api == "Produce" && pair.has_logged("handing the missing") ? memory::Fault::unreachable
                                                                      : memory::Fault::none;
  };
  REQUIRE(pair.run_until([&] { return command->outcome().has_value(); }));
  CHECK_THAT(command->outcome()->error, mentions("timed out while handing"));
  pair.expect(0, Verb::reverse, pair.forth);
  CHECK(has_all_records(pair.a, pair.b, "orders"));
}

TEST_CASE("a topic that was recreated after its promotion has diverged, and --recopy replaces it") {
  Pair pair(secured, secured);
  move_to_b(pair, GENERATE(Verb::promote, Verb::forced_failover));
  const auto [records, partitions] = GENERATE(table<int, int>({{0, 1}, {30, 3}}));
  recreate_orders(pair, pair.b, records, partitions);
  CHECK(is_b_promoted(pair));

  const auto listed = pair.run(Verb::reverse, pair.back);
  INFO(listed.text());
  CHECK_FALSE(listed.report.is_refused());
  CHECK_THAT(listed.text(), mentions("deleted and created again"));
  REQUIRE(listed.report.topics.at("orders").state == "diverged");
  CHECK(listed.report.topics.at("orders").partitions.at(0).diverged.value().records == 10);
  CHECK(pair.state(pair.a, "other") == State::mirroring);
  CHECK(pair.a.read(orders).size() == 10);

  pair.expect(0, Verb::recopy, pair.back);
  CHECK(pair.a.partitions("orders") == partitions);
  CHECK(pair.a.read(orders) == pair.b.read(orders));
  for (const auto& acl : proxy::fence_acls("orders")) CHECK_FALSE(pair.a.acls().contains(acl));
  const auto id = pair.a.topic_id("orders");
  pair.expect(0, Verb::recopy, pair.back);
  CHECK(pair.a.topic_id("orders") == id);

  move_back_to_a(pair);
  CHECK(pair.a.accepts_writes(app, orders));
  CHECK_FALSE(is_b_promoted(pair));
  CHECK_THAT(pair.expect(0, Verb::reverse, pair.forth), mentions("2 topics") && mentions("without recopying"));
}

TEST_CASE("a recopy replaces the copy of a topic that was recreated after reverse") {
  Pair pair(secured, secured);
  move_to_b(pair);
  pair.expect(0, Verb::reverse, pair.back);
  pair.mirror = start_mirror(pair, pair.back);
  for (const int records : {20, 0, 5}) {
    recreate_orders(pair, pair.b, records, 2);
    pair.run_for(30s);
    CHECK(pair.run(Verb::reverse, pair.back).report.has_diverged());
    pair.expect(0, Verb::recopy, pair.back);
    CHECK(pair.a.read(orders) == pair.b.read(orders));
  }
}

TEST_CASE("an interrupted --recopy of a recreated topic is finished by the next") {
  Pair pair(secured, secured);
  move_to_b(pair);
  recreate_orders(pair, pair.b, 5);
  const auto state = GENERATE(State::reversing, State::recopying);
  {
    const auto command = start_command(pair, Verb::recopy, pair.back);
    while (!command->outcome() && pair.state(pair.a, "orders") != state) pair.run_for(1ms);
    REQUIRE_FALSE(command->outcome());
  }
  pair.expect(0, Verb::recopy, pair.back);
  CHECK(pair.a.read(orders) == pair.b.read(orders));
}

TEST_CASE("reverse lifts the fence's ACLs of a topic that was recreated, and deleted at the old source") {
  Pair pair(secured, secured);
  move_to_b(pair);
  recreate_orders(pair, pair.b, 5);
  pair.a.delete_topic("orders");
  pair.expect(0, Verb::reverse, pair.back);
  CHECK(pair.a.read(orders) == pair.b.read(orders));
}

TEST_CASE("reverse changes nothing if the old source has no authorizer for the ACLs that it is to sync") {
  Pair pair({}, secured);
  pair.forth.config.acls = false;
  move_to_b(pair);
  pair.b.add_acl(allow(app, Operation::write, "orders"));
  pair.back.config.acls = true;
  CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("the destination has no authorizer"));
  CHECK(pair.state(pair.a, "orders") != State::reversing);
  pair.back.config.acls = false;
  CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("accept open_copy"));
  pair.expect(0, Verb::reverse, accepting(pair.back, "open_copy"));
}

TEST_CASE("the promotion of a deleted topic does not let reverse run in the wrong direction") {
  Pair pair;
  move_to_b(pair);
  pair.back.config.topics = pair.forth.config.topics = {"orders"};
  const bool is_recreated_before_failback = GENERATE(false, true);
  if (is_recreated_before_failback) recreate_orders(pair, pair.b, 5);
  const auto at_b = pair.b.topic_id("orders");
  pair.expect(3, Verb::recopy, pair.forth);
  CHECK(pair.b.topic_id("orders") == at_b);
  pair.expect(0, Verb::recopy, pair.back);
  move_back_to_a(pair);

  const bool recreates_a = GENERATE(false, true), recreates_b = GENERATE(false, true);
  CAPTURE(is_recreated_before_failback, recreates_a, recreates_b);
  if (recreates_a) recreate_orders(pair, pair.a, 7);
  if (recreates_b) recreate_orders(pair, pair.b, 3);
  const auto at_a = pair.a.topic_id("orders");
  pair.expect(3, Verb::recopy, pair.back);
  CHECK(pair.a.topic_id("orders") == at_a);
}

TEST_CASE("discarding a promotion waits for a transaction whose marker would land in the new copy") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.expect(0, Verb::forced_failover, pair.forth);
  const std::vector<codec::Record> records{{pair.clock.timestamp(), "key", "value"}};
  REQUIRE(pair.b.produce_in_transaction(app, "left-open", orders, records));
  pair.b.delete_topic("orders");
  pair.expect(0, Verb::cancel, pair.forth);
  CHECK_FALSE(pair.b.has_open_transaction("left-open"));
  pair.run_for(2min);
  pair.expect_status({});
}

}  // namespace standby
