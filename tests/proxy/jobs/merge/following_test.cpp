// Groups that follow a merge, between clusters in memory.
#include <fmt/ranges.h>

#include "proxy/jobs/merge/following/stamp.hpp"
#include "proxy/jobs/merge/inspect/check/group_checks.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "tests/proxy/jobs/merge/group_mover.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// The group `billing` reads `orders` at a, and follows to b.
struct Following : Merging {
  explicit Following(const memory::Options& all = {}) : Merging(all, all) {
    create_orders();
    options().groups = {"billing"};
  }

  void settle() { run_for(15s); }
  // Returns the group's offset at the destination once it has had time to follow.
  std::int64_t read_to(std::int64_t offset) {
    a.commit("billing", orders, offset);
    if (!mirror) start_merge();
    settle();
    return at_destination();
  }
  std::int64_t at_destination() const { return b.committed("billing", orders); }
  std::int64_t write_and_read(int count) {
    fill(a, orders, count);
    return read_to(a.log_end(orders));
  }

  // Requires that `status` and the instance agree.
  Codes verdict() {
    run_for(35s);
    const auto status = merge_status();
    const auto codes = codes_of(status.findings.all());
    said = fmt::to_string(fmt::join(texts_of(status.findings.all()), "\n"));
    INFO(said);
    REQUIRE(findings() == codes);
    REQUIRE(problem_metric(*this) == (status.is_ok() ? 0 : 1));
    return codes;
  }
  double behind_seconds() const {
    Metrics metrics;
    mirror->add_metrics(metrics);
    return metrics.sum("merge_group_behind_seconds");
  }

  bool move(proxy::group_move::Request request) {
    const auto plan = GroupMover(*this, {forth}, std::move(request)).plan().commit().at(0);
    return plan.commit == proxy::group_move::GroupPlan::Commit::done;
  }
  bool follow_remedy() {
    namespace moving = proxy::group_move;
    return move(
        {{"billing"}, moving::Direction::to_hub, {moving::refused::members.code, moving::refused::has_offsets.code}});
  }

  // As an instance of 0.8 leaves them.
  void drop_counts() {
    mirror.reset();
    auto commit = a.commits(group()).at(orders);
    a.commit(group(), orders, commit.offset, commit.metadata.erase(commit.metadata.find(" alone=")));
  }

  std::string said;
};

const Codes is_behind{"group_behind"}, is_not_followed{"group_not_followed"};
const Codes has_own_commits{"group_behind", "group_not_followed"};

}  // namespace

TEST_CASE("a group follows exactly at any lag, with joined batches too, and through a rewind") {
  Following pair;
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  pair.start_merge();
  for (int round = 0; round < 30; ++round) {
    pair.fill(pair.a, orders, 100);
    pair.run_for(1s);
  }
  for (const auto offset : {7, 1234, 3010, 55}) CHECK(pair.read_to(offset) == offset);
  CHECK(pair.verdict().empty());
  CHECK(pair.behind_seconds() == 0);
  const auto answer = ask(pair, Question::status, {pair.forth});
  CHECK_THAT(answer.output, mentions("billing                      following"));
  CHECK_THAT(ask(pair, Question::status, {pair.forth}, as_json()).output,
             mentions(R"("groups":[{"name":"billing","state":"following","lag_offsets":0,"problem":""}])"));
}

TEST_CASE("a merge without groups counts its copies, and sends no request about other groups") {
  Following pair;
  pair.options().groups.clear();
  pair.start_merge();
  pair.run_for(1min);
  std::set<std::string> apis;
  pair.mirror->faults->decide = [&](const config::HostPort& to, std::string_view api) {
    if (to.host.starts_with('b') || api == "ListGroups") apis.emplace(api);
    return memory::Fault::none;
  };
  CHECK(pair.write_and_read(10) == -1);
  for (const auto* api : {"ListGroups", "FindCoordinator", "OffsetFetch", "OffsetCommit"})
    CHECK_FALSE(apis.contains(api));
  pair.mirror.reset();
  pair.options().groups = {"bill.*"};
  CHECK(pair.read_to(15) == 15);
}

TEST_CASE("every partition of the destination gets a commit, also one that is added later") {
  Following pair;
  pair.b.create_topic("orders", 3, 1);
  REQUIRE(pair.read_to(10) == 10);
  CHECK(pair.b.committed("billing", {"orders", 2}) == 0);
  const TopicPartition added{"orders", 1};
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, added, 20);
  pair.a.commit("billing", added, 12);
  CHECK(pair.verdict().count("group_behind") == 0);
  CHECK(pair.b.committed("billing", added) == 12);
}

TEST_CASE("a commit stays before another writer's record until the printed remedy") {
  Following pair;
  REQUIRE(pair.read_to(10) == 10);
  pair.fill(pair.b, orders, 1);
  CHECK(pair.write_and_read(20) == 10);
  CHECK(pair.verdict() == is_behind);
  CHECK_THAT(pair.said, mentions("orders: group billing is behind at the destination: a commit stays before records"));
  CHECK_THAT(
      pair.said,
      mentions("`mirrorpid groups move --config FILE --merge 'a>b' --groups billing --accept members,has_offsets`"));
  CHECK_THAT(pair.said, mentions("skips other writers' earlier records, and its own commits at the destination are"));
  CHECK(pair.behind_seconds() > 45);
  REQUIRE(pair.move({{"billing"}}));  // replacing a stamp needs no has_offsets
  CHECK(pair.at_destination() == 31);
  CHECK(pair.write_and_read(10) == 41);
  CHECK(pair.verdict().empty());
}

TEST_CASE("the remedy passes other writers' records behind a group that has caught up") {
  Following pair;
  REQUIRE(pair.read_to(10) == 10);
  pair.fill(pair.b, orders, 5);
  REQUIRE(pair.follow_remedy());
  CHECK(pair.write_and_read(10) == 25);
}

TEST_CASE("the merge's commits during `groups move` do not count as the application's") {
  Following pair;
  REQUIRE(pair.read_to(3) == 3);
  namespace moving = proxy::group_move;
  GroupMover mover(pair, {pair.forth}, {{"billing"}, moving::Direction::to_hub, {moving::refused::members.code}});
  mover.plan();
  REQUIRE(pair.read_to(6) == 6);
  CHECK(mover.commit().at(0).commit == moving::GroupPlan::Commit::done);
  pair.settle();
  CHECK(pair.at_destination() == 6);
}

TEST_CASE("a group does not pass the records of a second source, and `check` says so beforehand") {
  Following pair;
  auto& other = pair.add(named("c"));
  other.create_topic("orders", 1, 1);
  const auto second = merge_route(pair, other, pair.b);
  const auto check = [&](const Route& route) {
    Clients clients(pair, route);
    return pair.clock.run(proxy::preflight::check_merge(*route.merge, clients.source, clients.destination));
  };
  pair.a.commit("billing", orders, 0);
  auto report = check(second);
  proxy::preflight::check_shared_topics(check(pair.forth).reach, report);
  CHECK(codes_of(report.findings.all()).contains("group_not_followed"));
  CHECK_FALSE(pair.check_merge().contains("group_not_followed"));

  REQUIRE(pair.read_to(10) == 10);
  pair.fill(other, orders, 10);
  REQUIRE(pair.copy_once(second) == 0);
  CHECK(pair.check_merge().contains("group_not_followed"));
  CHECK(pair.write_and_read(10) == 10);
  CHECK(pair.verdict() == is_behind);

  other.commit("billing", orders, 10);
  GroupMover(pair, {pair.forth, second}, {{"billing"}}).plan().commit();
  CHECK(pair.at_destination() == 30);
  CHECK(pair.b.commits("billing").at(orders).metadata.empty());
}

TEST_CASE("`check` warns if one merge sends two topics into one") {
  Following pair;
  pair.a.create_topic("web", 1, 1);
  pair.options().into = "all";
  CHECK(pair.check_merge().contains("group_not_followed"));
  pair.options().into = "eu.{topic}";
  CHECK_FALSE(pair.check_merge().contains("group_not_followed"));
}

TEST_CASE("a commit stays before a batch that is stored twice") {
  Following pair;
  REQUIRE(pair.read_to(5) == 5);
  pair.mirror.reset();
  pair.a.commit(pair.group(), orders, 8);  // the operator sets the position back
  CHECK(pair.write_and_read(10) == 5);
  CHECK(pair.merge_status().findings.has(proxy::merge_found::group_behind));
}

TEST_CASE("a commit stays before joined batches that were compacted between a kill and the takeover") {
  Following pair;
  pair.options().batches = config::Batches::join;
  REQUIRE(pair.read_to(10) == 10);
  for (const auto* key : {"x", "twice", "y", "twice", "z"})
    REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), key, "v"}}));
  while (pair.b.log_end(orders) < 15) pair.run_for(1ms);
  pair.mirror.reset();
  REQUIRE(pair.a.committed(pair.group(), orders) == 10);
  pair.a.alter_config("orders",
                      {{{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}}});
  pair.run_for(1s);
  pair.fill(pair.a, orders, 1);
  REQUIRE(pair.run_until([&] { return pair.a.read(orders).size() == 15; }));
  CHECK(pair.write_and_read(10) == 10);
  CHECK(pair.mirror->status().total.doubts == 0);
  CHECK(pair.verdict() == is_behind);
  REQUIRE(pair.follow_remedy());
  CHECK(pair.write_and_read(10) == 36);
}

TEST_CASE("the commits stay when the source topic is recreated") {
  Following pair;
  REQUIRE(pair.read_to(6) == 6);
  pair.a.delete_topic("orders");
  pair.a.create_topic("orders", 1, 1);
  pair.run_for(40s);
  CHECK(pair.write_and_read(20) == 6);
  CHECK(pair.verdict() == has_own_commits);
}

TEST_CASE("the commits stay when either topic moves") {
  Following pair;
  REQUIRE(pair.read_to(6) == 6);
  pair.mirror.reset();
  auto& moved = pair.add(named("c"));
  const bool is_source = GENERATE(true, false);
  auto copy = Merging::mirror_route(is_source ? pair.a : pair.b, moved);
  copy.config.groups = {"billing"};
  REQUIRE(pair.copy_once(copy) == 0);
  pair.expect(0, Verb::promote, copy);
  auto& source = is_source ? moved : pair.a;
  auto& destination = is_source ? pair.b : moved;
  pair.forth = merge_route(pair, source, destination);
  pair.options().groups = {"billing"};
  pair.start_merge();
  pair.fill(source, orders, 10);
  source.commit("billing", orders, 20);
  pair.run_for(1min);
  REQUIRE(destination.log_end(orders) == 20);
  CHECK(destination.committed("billing", orders) == 6);
  CHECK(pair.status_codes().contains("group_behind"));
  REQUIRE(pair.follow_remedy());
  CHECK(destination.committed("billing", orders) == 20);
}

TEST_CASE("after 0.8 or `continue`, the remedy works once the group has read the earlier records") {
  Following pair;
  if (GENERATE(true, false)) {
    pair.start_merge();
    pair.settle();
    pair.drop_counts();
  } else {
    pair.b.create_topic("orders", 1, 1);
    pair.copy_as_client(orders, orders);
    pair.options().earlier_copies = config::EarlierCopies::resume;
  }
  pair.fill(pair.a, orders, 10);
  CHECK(pair.read_to(4) == 0);
  CHECK(pair.verdict() == is_behind);
  REQUIRE(pair.follow_remedy());
  CHECK(pair.read_to(12) == 4);
  REQUIRE(pair.follow_remedy());
  CHECK(pair.read_to(17) == 17);
  CHECK(pair.verdict().empty());
}

TEST_CASE("an offset that MirrorMaker has synced stays until the group passes the imported position") {
  Following pair;
  pair.b.create_topic("orders", 1, 1);
  pair.copy_as_client(orders, orders);
  pair.copy_as_client(orders, orders, 7);  // it has restarted
  pair.b.commit("billing", orders, 2);
  pair.a.commit(pair.group(), orders, 10, proxy::imported_commit(10).metadata);
  pair.fill(pair.a, orders, 10);
  CHECK(pair.read_to(5) == 2);
  CHECK(pair.verdict().empty());
  CHECK(pair.read_to(9) == 2);
  CHECK(pair.verdict() == is_behind);
  CHECK_THAT(pair.said, mentions("imported position"));
  CHECK(pair.read_to(12) == 15);
  CHECK(pair.verdict().empty());

  pair.clock.skip_dates(1h);
  pair.b.commit("billing", orders, 3);  // the operator wants a replay
  CHECK(pair.read_to(14) == 3);
  CHECK(pair.verdict() == has_own_commits);
}

TEST_CASE("the offset 0 that MirrorMaker has synced for an empty partition is adopted, but no later reset to 0") {
  Following pair;
  const TopicPartition empty{"orders", 1};
  pair.a.add_partitions("orders", 2);
  pair.b.create_topic("orders", 2, 1);
  pair.copy_as_client(orders, orders);
  pair.b.commit("billing", orders, 2);
  pair.b.commit("billing", empty, 0);
  pair.a.commit(pair.group(), orders, 10, proxy::imported_commit(10).metadata);
  pair.fill(pair.a, empty, 10);
  pair.a.commit("billing", empty, 4);
  CHECK(pair.write_and_read(10) == 20);
  CHECK(pair.b.committed("billing", empty) == 4);
  CHECK(pair.verdict().empty());

  pair.clock.skip_dates(1h);
  pair.b.commit("billing", empty, 0);  // the operator wants a replay
  CHECK(pair.verdict() == has_own_commits);
  CHECK(pair.b.committed("billing", empty) == 0);
}

TEST_CASE("a group that runs at the destination is not behind when its lost source returns") {
  Following pair;
  REQUIRE(pair.read_to(4) == 4);
  pair.mirror.reset();
  pair.fill(pair.a, orders, 10);
  pair.a.commit("billing", orders, 20);
  pair.b.set_members("billing", {{"app", "/127.0.0.1", std::set<std::string>{"orders"}}});
  pair.b.commit("billing", orders, 10, "", 0);
  pair.start_merge();
  CHECK(pair.verdict() == is_not_followed);
  pair.b.set_members("billing", {});
  CHECK(pair.verdict() == has_own_commits);
}

TEST_CASE("an application's own commits at the destination stay, and it follows again after a failback") {
  Following pair;
  REQUIRE(pair.read_to(4) == 4);
  pair.b.commit("billing", orders, 8, pair.b.commits("billing").at(orders).metadata);
  CHECK(pair.verdict() == is_not_followed);
  CHECK_THAT(pair.said,
             mentions("`mirrorpid groups move --config FILE --merge 'a>b' --groups billing --back`. Then `"));
  CHECK(pair.read_to(2) == 8);

  REQUIRE(pair.move({{"billing"}, proxy::group_move::Direction::back}));
  CHECK(pair.a.committed("billing", orders) == 8);
  CHECK(pair.write_and_read(10) == 8);
  CHECK(pair.verdict() == has_own_commits);
  CHECK_FALSE(pair.move({{"billing"}}));
  REQUIRE(pair.follow_remedy());
  CHECK(pair.write_and_read(10) == 30);
  CHECK(pair.verdict().empty());
}

TEST_CASE("the way back leaves a group that has never run at the destination where it is") {
  Following pair;
  REQUIRE(pair.read_to(10) == 10);
  for (int round = 0; round < 9; ++round) {
    pair.fill(pair.a, orders, 10);
    pair.run_for(5s);
  }
  pair.b.delete_records(orders, 60);
  REQUIRE(pair.read_to(10) == 60);
  REQUIRE(pair.move({{"billing"}, proxy::group_move::Direction::back}));
  CHECK(pair.a.committed("billing", orders) == 10);
}

TEST_CASE("the way back goes by the stamp if the commit at the source has expired") {
  Following pair;
  REQUIRE(pair.read_to(7) == 7);
  pair.a.delete_group("billing");
  REQUIRE(pair.move({{"billing"}, proxy::group_move::Direction::back}));
  CHECK(pair.a.committed("billing", orders) == 7);
}

TEST_CASE("all groups wait for an open transaction in any topic, which is only a warning") {
  Following pair;
  const TopicPartition output{"output", 0};
  pair.a.create_topic("output", 1, 1);
  REQUIRE(pair.read_to(4) == 4);
  const auto begin = [&] {
    REQUIRE(pair.a.produce_in_transaction("User:admin", "t", output, {{pair.clock.timestamp(), "k", "v"}}));
  };
  begin();
  CHECK(pair.read_to(8) == 4);
  pair.run_for(20s);
  CHECK(pair.findings().contains("group_behind"));
  CHECK(problem_metric(pair) == 0);
  CHECK(pair.read_to(2) == 2);  // a rewind does not wait
  pair.a.commit("billing", orders, 9);
  pair.run_for(5s);
  REQUIRE(pair.a.end_transaction("t", true));
  pair.run_for(100ms);
  begin();
  const auto status = pair.merge_status();
  CHECK(status.is_ok());
  CHECK(status.groups.at(0).state == proxy::FollowingGroup::State::waiting);
  REQUIRE(pair.a.end_transaction("t", false));
  pair.settle();
  CHECK(pair.at_destination() == 9);
}

TEST_CASE("all groups wait for a topic that is not merged, until it is deleted") {
  Following pair(secured);
  const TopicPartition output{"output", 0};
  pair.a.create_topic("output", 1, 1);
  REQUIRE(pair.read_to(4) == 4);
  const auto denial = deny(mirror_user, Operation::all, "output");
  auto& cluster = GENERATE(true, false) ? pair.a : pair.b;
  cluster.add_acl(denial);
  pair.run_for(40s);
  pair.fill(pair.a, output, 10);
  CHECK(pair.read_to(8) == 4);
  CHECK(pair.status_codes().contains("group_behind"));
  pair.a.delete_topic("output");
  cluster.remove_acl(denial);
  pair.settle();
  CHECK(pair.at_destination() == 8);
}

TEST_CASE("between two clusters that merge each other, a group is warned of the topic that does not follow") {
  Following pair;
  pair.b.create_topic("orders", 1, 1);
  pair.fill(pair.b, orders, 10);
  pair.options().into = "eu.{topic}";
  pair.back.merge->into = "us.{topic}";
  const auto opposite = start_mirror(pair, pair.back);
  REQUIRE(pair.run_until([&] { return pair.a.has_topic("us.orders"); }));
  pair.settle();
  pair.a.commit("billing", {"us.orders", 0}, 3);
  CHECK(pair.read_to(7) == -1);
  CHECK(pair.b.committed("billing", {"eu.orders", 0}) == 7);
  CHECK(pair.verdict() == Codes{"group_not_followed", "topic_left_out"});
  CHECK_THAT(pair.said, mentions("also reads us.orders, which this merge does not copy"));
  CHECK_THAT(pair.said, mentions("can skip those records"));
}

TEST_CASE("a group with members or without a grant at the destination stops no other") {
  Following pair(secured);
  pair.options().groups = {".*"};
  auto denial = deny(mirror_user, Operation::read, "denied");
  denial.resource = Acl::Resource::group;
  pair.b.add_acl(denial);
  pair.b.set_members("running", {{"app", "/127.0.0.1", {{"orders"}}}});
  pair.a.set_members("shared", {}, kafka::GroupType::share);
  for (const auto* group : {"denied", "running", "shared", "mirrorpid-x"}) pair.a.commit(group, orders, 5);
  pair.a.commit("a-mirror", orders, 5, "dgBbuQQyQMieIszxSu7PrQ");
  CHECK(pair.check_merge() == Codes{"not_permitted"});
  CHECK(pair.read_to(5) == 5);
  CHECK(pair.verdict() == is_behind);
  CHECK_THAT(pair.said,
             mentions("group running is behind at the destination: the commits fail: the group has members"));
  CHECK_THAT(pair.said, mentions("group denied is behind at the destination: the commits fail"));
  CHECK_THAT(pair.said, mentions("as the pattern '(?!NAME$).*' does"));
  CHECK(pair.merge_status().groups.size() == 3);
  pair.options().groups = {"(?!running$).*"};
  CHECK(pair.merge_status().groups.size() == 2);
  for (const auto* group : {"shared", "mirrorpid-x", "a-mirror"}) CHECK(pair.b.commits(group).empty());
}

TEST_CASE("a group whose metadata begins like a topic ID is an application's") {
  Following pair;
  const auto* metadata =
      GENERATE("billing-worker-east-12", "billing-worker-staging pid=7", "billing-worker-east-12 partition=0 offset=5");
  pair.a.commit("billing", orders, 5, metadata);
  CHECK(pair.check_merge().empty());
  pair.start_merge();
  CHECK(pair.verdict().empty());
  CHECK(pair.at_destination() == 5);
  CHECK(pair.move({{"billing"}}));

  pair.mirror.reset();
  pair.options().groups.clear();
  pair.options().group = "billing";
  CHECK(pair.check_merge().contains("foreign_group"));
}

TEST_CASE("a word that reads as a topic ID does not make a group a mirror's") {
  Following pair;
  pair.a.commit("billing", orders, 5, "billing-worker-staging");
  pair.start_merge();
  CHECK(pair.verdict().empty());
  CHECK(pair.at_destination() == 5);
}

TEST_CASE("a named group that the source hides is a problem, and a pattern without groups a warning") {
  Following pair(secured);
  pair.start_merge();
  CHECK(pair.verdict() == Codes{"no_groups"});
  CHECK(pair.check_merge() == Codes{"no_groups"});
  auto denial = deny(mirror_user, Operation::all, "billing");
  denial.resource = Acl::Resource::group;
  pair.a.add_acl(denial);
  CHECK(pair.read_to(5) == -1);
  CHECK(pair.verdict() == is_behind);
  CHECK(pair.check_merge() == Codes{"not_permitted"});
}

TEST_CASE("the printed remedy selects only its merge and its group, whatever the name") {
  Following pair;
  pair.options().groups = {".*"};
  pair.options().place.file = "my file.yaml";
  pair.start_merge();
  pair.settle();
  pair.a.commit("-a.b,$(c)", orders, 5);
  pair.b.commit("-a.b,$(c)", orders, 9);
  CHECK(pair.verdict() == is_not_followed);
  CHECK_THAT(pair.said, mentions(R"(--config 'my file.yaml' --merge 'a>b' --groups '\-a\.b\,\$\(c\)' --accept)"));
}

TEST_CASE("`status` fails if no instance lets the group follow, or has followed its rewind") {
  Following pair;
  REQUIRE(pair.read_to(6) == 6);
  pair.mirror.reset();
  pair.a.commit("billing", orders, GENERATE(5, 7));
  const auto began_at = pair.clock.now();
  CHECK(pair.status_codes() == is_behind);
  CHECK(pair.clock.now() - began_at < 35s);
}

TEST_CASE("stamps are renewed each hour, and nothing is committed while the source is lost") {
  Following pair;
  REQUIRE(pair.read_to(6) == 6);
  int commits = 0;
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    commits += api == "OffsetCommit" ? 1 : 0;
    return memory::Fault::none;
  };
  pair.run_for(61min);
  CHECK(commits == 1);
  pair.a.stop();
  pair.run_for(61min);
  CHECK(commits == 1);
  CHECK(pair.findings().contains("group_behind"));
  CHECK(pair.behind_seconds() > 3000);
}

TEST_CASE("stamps that exceed a batch of the offsets topic are committed in parts, and rewinds first") {
  Following pair;
  const std::string group(20'000, 'g');  // every record has the name, so few partitions fill a batch
  constexpr std::int32_t count = 60;
  const TopicPartition last{"orders", count - 1};
  pair.options().groups = {"g+"};
  pair.a.add_partitions("orders", count);
  for (std::int32_t index = 1; index < count; ++index) pair.fill(pair.a, {"orders", index}, 10);
  const auto read_all_to = [&](std::int64_t offset) {
    for (std::int32_t index = 0; index < count; ++index) pair.a.commit(group, {"orders", index}, offset);
  };
  const auto count_at = [&](std::int64_t offset) {
    return std::ranges::count(pair.b.commits(group), offset, [](const auto& entry) { return entry.second.offset; });
  };
  read_all_to(5);
  pair.start_merge();
  pair.settle();
  REQUIRE(count_at(5) == count);

  read_all_to(8);
  pair.a.commit(group, last, 2);
  for (int step = 0; step < 15'000 && count_at(5) == count; ++step) pair.run_for(1ms);
  CHECK(pair.b.committed(group, last) == 2);
  pair.settle();
  CHECK(count_at(8) == count - 1);
  read_all_to(10);
  pair.mirror.reset();
  REQUIRE(pair.move({{"g+"}}));
  CHECK(count_at(10) == count);
}

TEST_CASE("a round that has taken ten seconds commits nothing") {
  Following pair;
  REQUIRE(pair.read_to(4) == 4);
  // The commits are retried in vain, while the application starts at the destination, commits and stops.
  pair.mirror->faults->decide = [](const config::HostPort& to, std::string_view api) {
    return to.host.starts_with('b') && api == "OffsetCommit" ? memory::Fault::lose_request : memory::Fault::none;
  };
  pair.a.commit("billing", orders, 6);
  pair.run_for(5s);
  pair.b.commit("billing", orders, 9);
  pair.run_for(10s);
  pair.mirror->faults->decide = {};
  pair.settle();
  CHECK(pair.at_destination() == 9);
}

TEST_CASE("a lagging group still follows after kills and a leader's election at the destination") {
  Following pair;
  pair.b.create_topic("orders", 1, 3);
  REQUIRE(pair.read_to(1) == 1);
  for (int round = 0; round < 40; ++round) {
    pair.write_batches(pair.a, orders, 30);
    pair.run_for(std::chrono::milliseconds(round));
    if (round % 4 == 0)
      pair.start_merge();
    else if (round % 4 == 1)
      pair.b.lose_tail(orders);
    else
      pair.b.reassign(orders, {pair.b.leader(orders), pair.b.leader(orders) % 3 + 1});
    pair.run_for(15s);
  }
  CHECK(pair.read_to(2) == 2);
  CHECK(pair.read_to(1000) == 1000);
}

TEST_CASE("a group that lags follows again once the merge has repaired an unclean election") {
  Following pair;
  REQUIRE(pair.read_to(1) == 1);
  pair.fill(pair.a, orders, 20);
  pair.settle();
  pair.b.elect_unclean(orders, 10);
  pair.run_for(1min);
  REQUIRE(pair.b.log_end(orders) == 30);
  CHECK(pair.read_to(25) == 25);
}

}  // namespace standby
