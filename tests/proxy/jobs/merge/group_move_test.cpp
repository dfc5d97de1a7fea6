// `groups move`.
#include "proxy/app/console/text/group_move_output.hpp"
#include "proxy/jobs/merge/groups/offset_rules.hpp"
#include "tests/proxy/jobs/merge/group_mover.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

namespace moving = proxy::group_move;

// The group `billing`, the site `a` and the hub `b`.
struct OneSite : Merging {
  explicit OneSite(const memory::Options& all = {}) : Merging(all, all) {
    for (auto* cluster : {&a, &b}) cluster->create_topic("orders", 1, 1);
  }

  void merge_records(const Route& path, int count) {
    fill(*path.from, orders, count);
    REQUIRE(copy_once(path) == 0);
  }
  std::vector<Route> file() const {
    auto all = others;
    all.push_back(forth);
    return all;
  }
  // Returns the codes of the refusals.
  Codes move() { return finish(GroupMover(*this, file(), request).plan()); }
  Codes finish(GroupMover& mover) {
    plans = mover.commit();
    UNSCOPED_INFO(refusals_text(plans, request));
    Codes codes;
    for (const auto& plan : plans)
      for (const auto& finding : plan.judged(request.accepted).with(proxy::Severity::problem))
        codes.emplace(finding.type->code);
    return codes;
  }
  // Requires that the group moves, and returns its offset at the hub.
  std::int64_t moved() {
    REQUIRE(move().empty());
    REQUIRE(exit_code_of(plans, request) == 0);
    return at_hub();
  }
  // The same after a first attempt that is refused for this reason alone.
  std::int64_t moved_despite(const proxy::FindingType& refusal) {
    const auto before = at_hub();
    REQUIRE(move() == Codes{std::string(refusal.code)});
    REQUIRE(exit_code_of(plans, request) == 3);
    REQUIRE(at_hub() == before);
    request.accepted.insert(refusal.code);
    return moved();
  }
  std::int64_t at_hub() const { return b.committed("billing", orders); }

  std::vector<Route> others;
  moving::Request request{{"billing"}};
  std::vector<moving::GroupPlan> plans;
};

// The hub has 100 records each of a, us, a and us.
struct InterleavedSites : OneSite {
  explicit InterleavedSites(const memory::Options& all = {}) : OneSite(all), us(add(named("us", all))) {
    us.create_topic("orders", 1, 1);
    others.push_back(merge_route(*this, us, b));
    for (const auto& path : {forth, others[0], forth, others[0]}) merge_records(path, 100);
    place(150, 30);
  }
  void place(std::int64_t at_a, std::int64_t at_us) {
    a.commit("billing", orders, at_a);
    us.commit("billing", orders, at_us);
  }
  void turn_back_at(std::int64_t offset) {
    b.commit("billing", orders, offset);
    request.direction = moving::Direction::back;
  }
  std::vector<std::int64_t> at_sources() const {
    return {a.committed("billing", orders), us.committed("billing", orders)};
  }

  Cluster& us;
};

std::vector<kafka::GroupMember> one_member() {
  return {{"app", "host", std::set<std::string>{"orders"}, "app-1"}};
}

}  // namespace

TEST_CASE("a group inside a batch moves to its record's copy, and moves again only until it reads on") {
  OneSite site;
  site.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  site.options().origin_header = GENERATE("", "origin");
  site.fill(site.b, orders, 5);
  site.merge_records(site.forth, 500);
  site.a.commit("billing", orders, 333, "the source's", 7);
  CHECK(site.moved() == 338);
  CHECK(site.plans[0].reread() == 0);
  CHECK(site.b.commits("billing").at(orders).metadata.empty());
  CHECK(site.b.commits("billing").at(orders).leader_epoch == -1);
  CHECK(site.moved() == 338);
  site.b.commit("billing", orders, GENERATE(337, 339));
  CHECK(site.moved_despite(moving::refused::has_offsets) == 338);
}

TEST_CASE("a caught-up group's move can be repeated while others write to the hub") {
  OneSite site;
  site.b.add_partitions("orders", 2);
  site.merge_records(site.forth, 100);
  site.a.commit("billing", orders, 100);
  CHECK(site.moved() == 100);
  for (const auto partition : {0, 1}) site.fill(site.b, {"orders", partition}, 7);
  site.merge_records(site.forth, GENERATE(0, 10));
  CHECK(site.moved() == 100);
  CHECK(site.b.committed("billing", {"orders", 1}) == 0);
}

TEST_CASE("a group of two sources moves to the first copy that it has not read") {
  InterleavedSites sites;
  SECTION("it lags") {
    CHECK(sites.moved() == 130);
    CHECK(offsets_text(sites.plans, sites.request) ==
          "billing: orders-0 at offset 130; up to 50 records are read again\n");
  }
  SECTION("it is caught up") {
    sites.place(200, 200);
    CHECK(sites.moved() == 400);
  }
  SECTION("one source is not named") {
    sites.others.clear();
    CHECK(sites.moved_despite(moving::refused::other_sources) == 250);
  }
  SECTION("it has not read one source") {
    sites.us.delete_group("billing");
    CHECK(sites.moved_despite(moving::refused::other_sources) == 250);
  }
  SECTION("a newer release has stored a third source's position") {
    REQUIRE(sites.b.produce("User:admin", {proxy::positions_topic_name, 0},
                            {{sites.clock.timestamp(), "orders:asia:orders:0", R"({"version": 9})"}}));
    CHECK(sites.moved_despite(moving::refused::other_sources) == 130);
  }
}

TEST_CASE("a move back raises each source's offset past what the group has read at the hub") {
  InterleavedSites sites;
  const auto [from, at_a, at_us] =
      GENERATE(table<int, int, int>({{140, 150, 40}, {0, 150, 30}, {275, 175, 100}, {400, 200, 200}}));
  sites.turn_back_at(from);
  sites.b.delete_records(orders, GENERATE(true, false) ? std::max(from - 5, 0) : 0);
  sites.moved();
  CHECK(sites.at_sources() == std::vector<std::int64_t>{at_a, at_us});
}

TEST_CASE("a move back is refused if a source has deleted unread records") {
  InterleavedSites sites;
  sites.turn_back_at(140);
  sites.us.delete_records(orders, 60);
  sites.moved_despite(moving::refused::records_missing);
  CHECK(sites.at_sources() == std::vector<std::int64_t>{150, 60});
}

TEST_CASE("a move back passes no record whose copy may be another writer's") {
  using proxy::inspect::Proof;
  const bool has_rivals = GENERATE(false, true);
  moving::SourceOffset found({.marks = {}, .at_source = 10, .at_hub = 100, .has_rivals = has_rivals});
  found.see({.offset = 10, .copy = {.offset = 50, .proof = Proof::none}}, true);
  found.see({.offset = 11, .copy = {.offset = 51, .proof = Proof::shifted_label}}, true);
  const proxy::inspect::PartitionVerdict read{orders, orders, 10, 13};
  CHECK(found.offset(read) == (has_rivals ? 10 : 13));
  CHECK(found.reread(read) == (has_rivals ? 2 : 0));
}

TEST_CASE("a move back passes no record that the group cannot have read at the hub") {
  OneSite site;
  site.request.direction = moving::Direction::back;
  site.fill(site.b, orders, 5);
  site.fill(site.a, orders, 50);
  site.a.commit("billing", orders, 20);
  SECTION("a late start has left it out") {
    site.options().start = {config::Start::Kind::latest};
    for (const int count : {0, 10}) site.merge_records(site.forth, count);
    site.b.commit("billing", orders, GENERATE(5, 15));
  }
  SECTION("it has expired in a partition without a commit") {
    site.merge_records(site.forth, 0);
    site.b.delete_records(orders, 55);
    site.b.add_partitions("orders", 2);
    site.b.commit("billing", {"orders", 1}, 0);
  }
  SECTION("its site has joined after the group's offset") {
    site.a.delete_group("billing");
    site.a.delete_records(orders, 20);
    site.merge_records(site.forth, 0);
    site.b.commit("billing", orders, 2);
  }
  site.moved();
  CHECK(site.a.committed("billing", orders) == 20);
}

TEST_CASE("a move back between two directions passes the hub's own records only before a copy that was read") {
  OneSite site;
  site.request.direction = moving::Direction::back;
  site.merge_records(site.forth, 20);
  site.merge_records(site.back, 50);
  const int later = GENERATE(0, 10);
  site.merge_records(site.forth, later);
  for (const int offset : {20, 69, 70 + later}) {
    site.b.commit("billing", orders, offset);
    site.moved();
    CHECK(site.a.committed("billing", orders) <= offset);
    CHECK(site.a.committed("billing", orders) >= (offset == 80 ? 80 : 20));
  }
}

TEST_CASE("a source without records in the hub's topic refuses no group") {
  InterleavedSites sites;
  SECTION("it is empty") {
    auto& quiet = sites.add(named("quiet"));
    quiet.create_topic("orders", 1, 1);
    sites.merge_records(sites.others.emplace_back(merge_route(sites, quiet, sites.b)), 0);
    CHECK(sites.moved() == 130);
  }
  SECTION("it was merged before the topic was recreated") {
    sites.others.clear();
    sites.b.delete_topic("orders");
    sites.merge_records(sites.forth, 0);
    CHECK(sites.moved() == 150);
  }
}

TEST_CASE("a group is refused if some partition's records would not be sought") {
  OneSite site;
  site.b.add_partitions("orders", 2);
  site.options().partitions = 1;
  site.merge_records(site.forth, 10);
  site.a.commit("billing", orders, 10);
  SECTION("the partition is added during the command") {
    GroupMover mover(site, site.file(), site.request);
    mover.faults->decide = [&](const config::HostPort&, std::string_view api) {
      if (api == "ListGroups" && site.a.partitions("orders") == 1) site.a.add_partitions("orders", 2);
      return memory::Fault::none;
    };
    CHECK(site.finish(mover.plan()) == Codes{"not_checked"});
  }
  SECTION("the command lacks the merge's partitions") {
    site.a.add_partitions("orders", 2);
    site.merge_records(site.forth, 0);
    site.options().partitions.reset();
    CHECK(site.move() == Codes{"not_checked"});
  }
}

TEST_CASE("the same command finishes an interrupted move") {
  InterleavedSites sites;
  sites.turn_back_at(275);
  GroupMover mover(sites, sites.file(), sites.request);
  mover.faults->decide = [](const config::HostPort& to, std::string_view api) {
    return api == "OffsetCommit" && to.host.starts_with("us") ? memory::Fault::lose_request : memory::Fault::none;
  };
  sites.finish(mover.plan());
  CHECK(exit_code_of(sites.plans, sites.request) == 1);
  sites.moved();
  CHECK(sites.at_sources() == std::vector<std::int64_t>{175, 100});
}

TEST_CASE("a group ahead of a stopped merge is refused, wherever it stands among others that move") {
  OneSite site;
  site.merge_records(site.forth, 100);
  site.fill(site.a, orders, 50);
  const std::string ahead = GENERATE("g1", "g2", "g3");
  site.request.groups = {".*"};
  site.a.create_topic("unrelated", 1, 1);
  site.options().exclude = {"unrelated"};
  site.a.commit("stranger", {"unrelated", 0}, 0);
  for (const auto* group : {"g1", "g2", "g3"}) site.a.commit(group, orders, group == ahead ? 120 : 100);
  CHECK(site.move() == Codes{"merge_behind"});
  CHECK(exit_code_of(site.plans, site.request) == 3);
  CHECK(site.plans.size() == 3);
  for (const auto* group : {"g1", "g2", "g3"}) CHECK(site.b.committed(group, orders) == (group == ahead ? -1 : 100));
  site.request = {.groups = {ahead}, .accepted = {moving::refused::merge_behind.code}};
  site.moved();
  CHECK(site.b.committed(ahead, orders) == 100);
  CHECK(site.plans[0].reread() == 20);
}

TEST_CASE("a group with members at the source moves only if that is accepted") {
  OneSite site;
  site.merge_records(site.forth, 100);
  site.a.commit("billing", orders, 40);
  site.a.set_members("billing", one_member());
  CHECK(site.moved_despite(moving::refused::members) == 40);
}

TEST_CASE("a move fails if its pattern matches no group") {
  OneSite site;
  site.merge_records(site.forth, 10);
  site.request.groups = {"audit-.*"};
  site.move();
  CHECK(exit_code_of(site.plans, site.request) == 3);
}

TEST_CASE("a long search for a group's records shows its progress") {
  OneSite site;
  site.merge_records(site.forth, 100);
  site.a.commit("billing", orders, 40);
  site.network.latency_min = site.network.latency_max = 2s;
  CHECK(site.moved() == 40);
  CHECK(site.has_logged("searching for the groups' records"));
}

TEST_CASE("a group moves to a record that another tool has copied") {
  OneSite site;
  site.fill(site.b, orders, 5);
  site.fill(site.a, orders, 50);
  site.copy_as_client(orders, orders);
  site.options().earlier_copies = config::EarlierCopies::resume;
  site.merge_records(site.forth, 50);
  site.a.commit("billing", orders, 20);
  CHECK(site.moved() == 25);
}

TEST_CASE("a group is refused if either cluster lacks its unread records") {
  OneSite site;
  site.fill(site.a, orders, 50);
  site.a.commit("billing", orders, 20);
  site.a.commit("later", orders, 50);
  site.request.groups.emplace_back("later");
  auto* const pruned = std::array<Cluster*, 3>{&site.a, &site.b, nullptr}.at(GENERATE(0U, 1U, 2U));
  if (pruned == nullptr) site.options().start = {config::Start::Kind::latest};
  site.merge_records(site.forth, 0);
  site.merge_records(site.forth, 50);
  if (pruned != nullptr) pruned->delete_records(orders, 50);
  CHECK(site.moved_despite(moving::refused::records_missing) == (pruned != nullptr ? 50 : 0));
  CHECK(site.plans.at(1).findings.all().empty());
}

TEST_CASE("an expired marker is no missing record, and an offset past the log's end is refused") {
  OneSite site;
  site.fill(site.a, orders, 9);
  REQUIRE(site.a.produce_in_transaction("User:admin", "t", orders, {{site.clock.timestamp(), "k", "v"}}));
  REQUIRE(site.a.end_transaction("t", true));
  site.merge_records(site.forth, 0);
  site.a.delete_records(orders, 11);
  const auto [offset, codes] = GENERATE(table<int, Codes>({{9, {"records_missing"}}, {10, {}}, {12, {"not_checked"}}}));
  site.a.commit("billing", orders, offset);
  CHECK(site.move() == codes);
}

TEST_CASE("a record that chained leaves out is missing for a group") {
  OneSite site;
  site.options().chained = config::Chained::skip;
  site.write_batches(site.a, orders, 3, mapping::layout::pack({9}, {5}).value);
  site.merge_records(site.forth, 10);
  site.a.commit("billing", orders, 2);
  CHECK(site.moved_despite(moving::refused::records_missing) == 0);
}

TEST_CASE("a group moves to the first unread record that compaction has left") {
  OneSite site;
  for (int index = 0; index < 30; ++index)
    REQUIRE(site.a.produce("User:admin", orders,
                           {{site.clock.timestamp(), std::to_string(index % 10), std::to_string(index)}}));
  site.merge_records(site.forth, 0);
  site.b.alter_config("orders", {{{"cleanup.policy", "compact"}, {"segment.ms", "1000"}}});
  site.run_for(5s);
  REQUIRE(site.b.produce("User:admin", orders, {{site.clock.timestamp(), "rolls the segment", "v"}}));
  REQUIRE(site.run_until([&] { return site.b.read(orders).size() == 11; }));
  site.a.commit("billing", orders, 5);
  CHECK(site.moved() == 20);
  site.b.commit("billing", orders, 23);
  site.request.direction = moving::Direction::back;
  site.moved();
  CHECK(site.a.committed("billing", orders) == 23);
}

TEST_CASE("a group moves while producers and the merge keep running") {
  OneSite site;
  site.a.add_partitions("orders", 2);
  site.b.add_partitions("orders", 2);
  site.fill(site.a, {"orders", 1}, 10);
  site.fill(site.a, orders, 100);
  site.a.commit("billing", orders, 100);
  site.start_merge();
  GroupMover mover(site, site.file(), site.request);
  mover.faults->decide = [&](const config::HostPort&, std::string_view) {
    site.fill(site.a, orders, 1);
    return memory::Fault::delay;
  };
  CHECK(site.finish(mover.plan()).empty());
  CHECK(site.at_hub() == 100);
  CHECK(site.b.committed("billing", {"orders", 1}) == 0);
}

TEST_CASE("an active group is refused, also if it becomes active after the plan") {
  InterleavedSites sites;
  const bool is_back = GENERATE(false, true), is_at_hub = GENERATE(false, true), is_late = GENERATE(false, true);
  sites.b.commit("billing", orders, 130);  // Kafka shows pending offsets only for partitions that have a commit
  if (is_back) sites.turn_back_at(140);
  auto& cluster = is_at_hub ? sites.b : sites.a;
  GroupMover mover(sites, sites.file(), sites.request);
  if (is_late) mover.plan();
  SECTION("members") {
    cluster.set_members("billing", one_member(), GENERATE(kafka::GroupType::classic, kafka::GroupType::consumer));
  }
  SECTION("a transaction") {
    REQUIRE(cluster.commit_in_transaction("User:admin", "t", "billing", orders, 160));
  }
  if (!is_late) mover.plan();
  CHECK(sites.finish(mover) == Codes{is_back == is_at_hub ? "members" : "target_members"});
  CHECK(sites.plans.at(0).commit == moving::GroupPlan::Commit::none);
  CHECK(sites.at_sources() == std::vector<std::int64_t>{150, 30});
}

TEST_CASE("what groups move cannot read refuses the group") {
  InterleavedSites sites(secured);
  std::string code = "not_checked";
  SECTION("a source") {
    sites.us.stop();
  }
  SECTION("a topic") {
    auto& cluster = GENERATE(true, false) ? sites.us : sites.b;
    cluster.add_acl(deny(mirror_user, GENERATE(Operation::read, Operation::describe), "orders"));
  }
  SECTION("the group") {
    const bool is_at_hub = GENERATE(true, false);
    auto denial = deny(mirror_user, is_at_hub ? Operation::read : Operation::describe, "billing");
    denial.resource = Acl::Resource::group;
    (is_at_hub ? sites.b : sites.us).add_acl(denial);
  }
  SECTION("the positions") {
    sites.b.add_acl(deny(mirror_user, GENERATE(Operation::read, Operation::describe), proxy::positions_topic_name));
    code = "other_sources";
  }
  SECTION("records behind a transaction at the hub") {
    REQUIRE(sites.b.produce_in_transaction("User:admin", "t", orders, {{sites.clock.timestamp(), "k", "v"}}));
    sites.merge_records(sites.forth, 10);
    sites.request.timeout = 2s;
  }
  SECTION("a misspelt name") {
    sites.request.groups = {"biling"};
    code = "no_offsets";
  }
  CHECK(sites.move() == Codes{code});
  CHECK(sites.at_hub() == -1);
}

}  // namespace standby
