// The remedies of everyday findings, each followed until the standby is ready.
#include "tests/standby/pair.hpp"

namespace standby {
namespace {

// A standby that is ready, and has no running mirror.
struct Copied : Pair {
  Copied() : Pair(secured, secured) {
    create_orders();
    a.commit("billing", orders, 5);
    copy();
  }

  void copy() { REQUIRE(copy_once(forth) == 0); }

  void expect_reason(const std::string& code, const std::string& remedy) {
    const auto result = status(forth);
    INFO(result.text);
    REQUIRE(result.reasons.contains(code));
    REQUIRE_THAT(result.text, mentions(remedy));
  }
};

}  // namespace

TEST_CASE("a mirror's run remedies what it has not copied yet") {
  Copied pair;
  SECTION("a topic") {
    pair.a.create_topic("invoices", 1, 1);
    pair.expect_reason("missing", "Start `mirrorpid mirror`");
  }
  SECTION("a partition") {
    pair.a.add_partitions("orders", 2);
    pair.expect_reason("partition_count", "Start `mirrorpid mirror`");
  }
  SECTION("records") {
    pair.fill(pair.a, orders, 1);
    pair.expect_reason("not_running", "Start `mirrorpid mirror`");
  }
  SECTION("a commit") {
    pair.a.commit("billing", orders, 7);
    pair.expect_reason("group_behind", "with --groups");
  }
  SECTION("an ACL") {
    pair.a.add_acl(allow("User:reader", Operation::read, "orders"));
    pair.expect_reason("acls", "with --acls");
  }
  SECTION("a topic record") {
    pair.b.delete_topic(proxy::records_topic_name);
    pair.expect_reason("unrecorded", "Run `mirrorpid mirror`");
  }
  SECTION("a setting") {
    pair.b.alter_config("orders", {{{"retention.ms", "3600000"}}});
    pair.expect_reason("settings", "A running mirror corrects that");
  }
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a copy follows once a long transaction has ended") {
  Copied pair;
  pair.start();
  pair.a.add_acl(allow(app, Operation::write, "pay", Acl::Resource::transactional_id));
  REQUIRE(pair.a.produce_in_transaction(app, "pay", orders, {{pair.clock.timestamp(), "k", "v"}}));
  CHECK(pair.status(pair.forth).notes.contains("open_transaction"));
  REQUIRE(pair.a.end_transaction("pay", GENERATE(true, false)));
  pair.run_for(1s);
  CHECK_FALSE(pair.status(pair.forth).notes.contains("open_transaction"));
}

TEST_CASE("a topic that may not be described is granted or excluded") {
  Copied pair;
  pair.a.create_topic("invoices", 1, 1);
  pair.copy();
  auto& cluster = GENERATE(true, false) ? pair.a : pair.b;
  const auto acl = deny(mirror_user, Operation::all, "invoices");
  cluster.add_acl(acl);
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("Grant Describe, or exclude it"));
  if (GENERATE(true, false))
    cluster.remove_acl(acl);
  else
    pair.forth.config.exclude = {"invoices"};
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("each state of a cutover names the next command") {
  Copied pair;
  CHECK_THAT(pair.expect(3, Verb::commit, pair.forth), mentions("--prepare"));
  pair.expect(0, Verb::prepare, pair.forth);
  pair.expect_reason("unfinished_command", "--commit finishes it");
  pair.expect(0, Verb::commit, pair.forth);
  pair.expect_reason("promoted", "run `mirrorpid reverse`");
  CHECK_THAT(pair.expect(3, Verb::cancel, pair.forth), mentions("run `reverse` and promote in the other direction"));
  CHECK_THAT(pair.status(pair.back).text, mentions("mirrorpid reverse"));
  pair.expect(0, Verb::reverse, pair.back);
  pair.expect_reason("reversed", "Swap the source and the destination");
  REQUIRE(pair.copy_once(pair.back) == 0);
  CHECK(pair.status(pair.back).is_ready());
  pair.expect(0, Verb::promote, pair.back);
  CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("Swap --from and --to"));
  pair.expect(0, Verb::reverse, pair.forth);
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a source that may not be altered is promoted without the fence") {
  Copied pair;
  pair.a.remove_acl(allow(mirror_user, Operation::alter_configs, "*"));
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("--no-fence"));
  pair.expect(0, Verb::promote_unfenced, pair.forth);
  CHECK(pair.b.accepts_writes(app, orders));
}

}  // namespace standby
