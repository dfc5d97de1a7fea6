// What weeks leave behind at a standby, and what an ended deployment does.
#include "proxy/jobs/switching/instance/standby_upkeep.hpp"
#include "tests/proxy/jobs/switching/client.hpp"
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

namespace {

// The topic `gone` has a record and a copy.
class AgingDeployment : public Deployment {
 public:
  AgingDeployment() : Deployment(1, {}, {}, {.idempotent_producers = 1, .has_transactions = false}) {
    a.create_topic("gone", 1, 3);
    append(*this, a, "gone", "key", "deleted");
    run_for(30s);
    REQUIRE(b.read({"gone", 0}).size() == 1);
  }

  void delete_gone(bool recreates) {
    a.delete_topic("gone");
    if (recreates) a.create_topic("gone", 1, 3);
    run_for(15s);
  }

  bool do_clients_see_gone() {
    NetworkClient client(clock, dial, topic_name);
    const auto response = clock.run(client.call(std::nullopt, wire::metadata_request("gone")));
    const auto& topics = response.value()["Topics"].elements;
    return !topics.empty() && wire::error_in(topics.front()) == kafka::Code::none;
  }
};

}  // namespace

TEST_CASE_METHOD(AgingDeployment, "an instance with the file of an ended deployment does not serve the stale cluster") {
  expect_command(*this, 0, SwitchVerb::move, 1);
  if (GENERATE(false, true)) expect_command(*this, 0, SwitchVerb::reverse);
  run_for(30s);
  for (const std::size_t index : {0U, 1U}) kill_instance(index);
  expect_command(*this, 0, SwitchVerb::end);
  start_instance(0);
  run_for(1min);
  const auto status = instances[0]->status();
  CHECK((status.is_refused && !instances[0]->has_started()));
  CHECK_THAT(status.problem, mentions("b-1:9092"));
  CHECK_FALSE(a.has_topic(proxy::switch_journal_name));
}

TEST_CASE_METHOD(AgingDeployment, "after a failover, the copy of a deleted topic is not served until it is replaced") {
  delete_gone(GENERATE(false, true));
  a.stop();
  CHECK_THAT(expect_problem(*this, "obsolete", SwitchVerb::failover, 1), mentions("topic gone:"));
  expect_clients_at(*this, 1);
  CHECK_FALSE(do_clients_see_gone());
  expect_problem(*this, "obsolete", SwitchVerb::status);
  b.delete_topic("gone");
  b.create_topic("gone", 1, 3);
  run_for(15s);
  CHECK(do_clients_see_gone());
}

TEST_CASE_METHOD(AgingDeployment,
                 "a deleted topic stays at the standby without consent, and a switch can go on without it") {
  delete_gone(false);
  run_for(5min);
  CHECK(b.has_topic("gone"));
  CHECK_THAT(expect_command(*this, 0, SwitchVerb::status), mentions("topic gone: was deleted"));
  CHECK_THAT(expect_problem(*this, "source_deleted", SwitchVerb::move, 1), mentions("--accept source_deleted"));
  options.accepted = {"source_deleted"};
  expect_command(*this, 0, SwitchVerb::move, 1);
  expect_clients_at(*this, 1);
  CHECK_FALSE(do_clients_see_gone());
  expect_command(*this, 0, SwitchVerb::reverse);
  run_for(1min);
  CHECK_FALSE(a.has_topic("gone"));
  CHECK(codes_of(command(SwitchVerb::move, 0), proxy::Severity::problem) == std::set<std::string>{"obsolete"});
  b.delete_topic("gone");
  run_for(30s);
  expect_command(*this, 0, SwitchVerb::move, 0);
}

TEST_CASE_METHOD(AgingDeployment,
                 "a topic that is deleted between a switch and reverse is obsolete at the former cluster") {
  const bool has_consent = GENERATE(false, true);
  if (has_consent) file.delete_copies_after = 1s;
  for (const std::size_t index : {0U, 1U}) restart_instance(index);
  run_for(10s);  // for their mirrors
  expect_command(*this, 0, SwitchVerb::move, 1);
  b.delete_topic("gone");
  expect_command(*this, 0, SwitchVerb::reverse);
  run_for(1min);
  CHECK(a.has_topic("gone") != has_consent);
  if (has_consent) return;
  b.stop();
  expect_problem(*this, "obsolete", SwitchVerb::failover, 0);
  expect_clients_at(*this, 0);
  CHECK_FALSE(do_clients_see_gone());
}

TEST_CASE_METHOD(AgingDeployment, "a deletion that fails does not keep later obsolete copies from being noted") {
  file.delete_copies_after = 1s;
  for (const std::size_t index : {0U, 1U}) {
    restart_instance(index);
    instances.at(index)->faults->decide = [](const auto&, std::string_view api) {
      return api == "DeleteTopics" ? memory::Fault::lose_request : memory::Fault::none;
    };
  }
  a.create_topic("later", 1, 3);
  delete_gone(false);
  run_for(1min);
  a.delete_topic("later");
  run_for(30s);
  CHECK((b.has_topic("gone") && latest().obsolete.contains("later")));
}

TEST_CASE_METHOD(AgingDeployment, "after a reload, only the new file decides whether a copy is deleted") {
  for (const auto& instance : instances) instance->retire();
  file.delete_copies_after = 1s;
  const SimulatedInstance reloaded(*this, file, oracle);
  delete_gone(false);
  run_for(20s);
  CHECK_FALSE(b.has_topic("gone"));
}

TEST_CASE_METHOD(AgingDeployment, "delete_copies_after counts across restarts, and a recreated topic is copied anew") {
  const bool recreates = GENERATE(false, true);
  file.delete_copies_after = 5min;
  delete_gone(recreates);
  if (recreates) append(*this, a, "gone", "key", "new");
  const auto id = b.topic_id("gone");
  for (int round = 0; round < 3; ++round) {
    CHECK((b.has_topic("gone") && b.topic_id("gone") == id));
    for (const std::size_t index : {0U, 1U}) restart_instance(index);
    run_for(140s);
  }
  REQUIRE(b.has_topic("gone") == recreates);
  if (recreates) CHECK(b.read({"gone", 0}) == a.read({"gone", 0}));
  expect_command(*this, 0, SwitchVerb::move, 1);
}

TEST_CASE_METHOD(AgingDeployment, "the offsets of an expired group leave the standby, and never stop a switch") {
  for (const auto* group : {"expired", "alive"}) a.commit(group, standby::orders, 2);
  run_for(20s);
  b.commit("theirs", {"gone", 0}, 0);
  REQUIRE(b.committed("expired", standby::orders) == 2);
  a.delete_group("expired");
  if (GENERATE(false, true)) {
    run_for(switching::StandbyUpkeep::offset_delay - 10s);
    CHECK(b.committed("expired", standby::orders) == 2);
    run_for(150s);
  } else {
    expect_command(*this, 0, SwitchVerb::move, 1);
  }
  CHECK(b.committed("expired", standby::orders) == -1);
  CHECK(b.committed("alive", standby::orders) == 2);
  CHECK(b.committed("theirs", {"gone", 0}) == 0);
}

}  // namespace switch_simulation
