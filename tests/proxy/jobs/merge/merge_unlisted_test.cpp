// Topics that the source stops listing.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// A running merge of `orders` and `night`.
struct Nightly : Merging {
  Nightly() : Merging(secured, secured) {
    options().accepted = {"hidden_topics:.*"};  // the tests hide a topic with a DENY
    create_orders();
    a.create_topic(night.topic, 3, 1);
    fill(a, night, 10);
    start_merge();
    run_for(20s);
  }

  void expect_all_to_say(const Codes& problems) {
    CHECK(codes_of(merge_status().findings.with(proxy::Severity::problem)) == problems);
    CHECK(verifies() == problems.empty());
    if (mirror) CHECK(problem_metric(*this) == (problems.empty() ? 0 : 1));
    CHECK(merge_once() == (problems.empty() ? 0 : 1));
  }

  const TopicPartition night{"night", 1};
};

}  // namespace

TEST_CASE_METHOD(Nightly, "a topic that loses its ACL is a problem until it returns or is excluded") {
  const auto denial = deny(mirror_user, Operation::describe, night.topic);
  a.add_acl(denial);
  fill(a, night, 10);
  run_for(20s);
  expect_all_to_say({"topic_unreadable"});
  CHECK_THAT(ask(*this, Question::verify, {forth}).errors, mentions("topic night is not checked"));
  clock.skip_dates(72h);
  start_merge();
  run_for(30s);
  expect_all_to_say({"topic_unreadable"});
  if (GENERATE(true, false)) {
    a.remove_acl(denial);
  } else {
    options().exclude = {night.topic};
    start_merge();
  }
  run_for(30s);
  expect_all_to_say({});
}

TEST_CASE_METHOD(Nightly, "a topic that is deleted with a backlog is a loss for a day") {
  mirror->faults->decide = without_destination;
  fill(a, {night.topic, GENERATE(0, 1, 2)}, 25);
  run_for(1min);
  a.delete_topic(night.topic);
  if (const int partitions = GENERATE(0, 1, 3)) a.create_topic(night.topic, partitions, 1);
  run_for(1min);
  mirror->faults->decide = nullptr;
  run_for(1min);
  expect_all_to_say({"records_deleted"});
  CHECK(has_logged("The 25 offsets that were last known to be unmerged are lost"));
  mirror.reset();
  run_for(20s);
  expect_all_to_say({"records_deleted"});
  if (GENERATE(true, false))
    clock.skip_dates(26h);
  else
    options().exclude = {night.topic};
  expect_all_to_say({});
}

TEST_CASE_METHOD(Nightly, "a topic that is deleted while the source is out of reach gets a warning for a day") {
  mirror->faults->decide = [](const config::HostPort& to, auto) {
    return to.host.starts_with('a') ? memory::Fault::unreachable : memory::Fault::none;
  };
  run_for(1min);
  fill(a, night, 90);
  a.delete_topic(night.topic);
  const bool is_recreated = GENERATE(false, true);
  if (is_recreated) a.create_topic(night.topic, 3, 1);
  run_for(1min);
  mirror->faults->decide = nullptr;
  run_for(1min);
  CHECK(has_logged("No merge is known to have read it since 20"));
  CHECK(status_codes() == Codes{is_recreated ? "records_deleted" : "topic_deleted"});
  expect_all_to_say({});
  mirror.reset();
  clock.skip_dates(26h);
  CHECK_FALSE(status_codes().contains(is_recreated ? "records_deleted" : "topic_deleted"));
}

TEST_CASE_METHOD(Nightly, "a topic that is deleted just after it has caught up is no problem") {
  const auto denial = deny(mirror_user, Operation::read, night.topic);
  a.add_acl(denial);
  run_for(10s);
  fill(a, night, 10);
  run_for(GENERATE(20s, 22s, 24s));  // so that a backlog is stored
  a.remove_acl(denial);
  REQUIRE(run_until([&] { return b.log_end(night) == 20; }));
  run_for(100ms);
  a.delete_topic(night.topic);
  CHECK(status_codes().empty());
  run_for(20s);
  a.add_acl(deny(mirror_user, Operation::describe, night.topic));
  expect_all_to_say({});
}

TEST_CASE_METHOD(Nightly, "a topic that was gone before release 0.7 is no problem") {
  mirror.reset();
  const TopicPartition positions{proxy::positions_topic_name, 0};
  for (const auto& record : b.read(positions)) {
    if (!record.key->starts_with("night:")) continue;
    auto position = proxy::parse_position(*record.key, *record.value);
    position.backlog.reset();
    REQUIRE(b.produce("User:admin", positions, {{clock.timestamp(), record.key, serialize(position)}}));
  }
  a.delete_topic(night.topic);
  if (GENERATE(true, false)) a.add_acl(deny(mirror_user, Operation::describe, night.topic));
  expect_all_to_say({});
}

TEST_CASE_METHOD(Nightly, "a named topic is a note once it is deleted, and a problem if it returns without its ACL") {
  options().topics = {"orders", night.topic};
  a.delete_topic(night.topic);
  start_merge();
  run_for(30s);
  CHECK(status_codes() == Codes{"topic_deleted"});
  a.add_acl(deny(mirror_user, Operation::describe, night.topic));
  a.create_topic(night.topic, 1, 1);
  run_for(30s);
  expect_all_to_say({"topic_unreadable"});
}

TEST_CASE_METHOD(Nightly, "a refused topic that is deleted with a backlog is a loss") {
  a.add_acl(deny(mirror_user, Operation::describe_configs, night.topic));
  start_merge();
  fill(a, night, 7);
  run_for(30s);
  a.delete_topic(night.topic);
  run_for(30s);
  expect_all_to_say({"records_deleted"});
}

TEST_CASE("nightly topics raise no alarm, and the merged topic's retention.bytes stops growing") {
  Merging pair;
  pair.options().topics = {"night-.*"};
  pair.options().into = "nights";
  const auto name_of = [](int night) { return "night-" + std::to_string(night); };
  const int overlap = GENERATE(0, 1);
  pair.start_merge();
  for (int night = 0; night < 7; ++night) {
    CAPTURE(overlap, night);
    pair.a.create_topic(name_of(night), 1, 1, {{"retention.bytes", "1000000"}});
    pair.fill(pair.a, {name_of(night), 0}, 10);
    if (night == 0) pair.run_for(20s);
    CHECK(ask(pair, night % 2 == 0 ? Question::status : Question::verify, {pair.forth}).exit_code == 0);
    pair.run_for(10s);
    if (night >= overlap) pair.a.delete_topic(name_of(night - overlap));
    pair.run_for(20s);
    CHECK(pair.status_codes().empty());
    CHECK(pair.verifies());
    CHECK(problem_metric(pair) == 0);
  }
  CHECK(pair.b.topic_config("nights").value("retention.bytes") == (overlap == 0 ? "1000000" : "2000000"));
  CHECK(pair.merge_once() == 0);
}

TEST_CASE_METHOD(Nightly, "a topic that is deleted while verify reads it is judged as deleted") {
  const auto faults = std::make_shared<memory::Faults>();
  faults->decide = [&](const config::HostPort& to, std::string_view api) {
    if (api == "Fetch" && to.host.starts_with('a') && a.has_topic(night.topic)) a.delete_topic(night.topic);
    return memory::Fault::none;
  };
  Clients clients(*this, forth, faults);
  const auto result = clock.run(proxy::inspect::verify_merge(options(), clients.source, clients.destination));
  CHECK(result.unlisted == Codes{night.topic});
  CHECK(result.findings.all().empty());
}

}  // namespace standby
