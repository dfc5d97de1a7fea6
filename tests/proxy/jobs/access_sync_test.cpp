// The ACLs and quotas that a mirror plans, judged by a model of Kafka's authorizer.
#include <random>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/access/plan.hpp"
#include "proxy/jobs/mirror/access/translation.hpp"
#include "tests/support/catch.hpp"

namespace proxy::access_sync_test {
namespace {

using Op = Acl::Operation;
using Resource = Acl::Resource;

// A name such as "a*" is a prefix.
Acl allow(const std::string& user, Op operation, std::string name, Resource resource = Resource::topic) {
  const bool is_prefix = name.size() > 1 && name.ends_with('*');
  if (is_prefix) name.pop_back();
  return {resource, is_prefix ? Acl::Pattern::prefixed : Acl::Pattern::literal, name, "User:" + user, "*", operation};
}

Acl deny(const std::string& user, Op operation, const std::string& name, Resource resource = Resource::topic) {
  auto acl = allow(user, operation, name, resource);
  acl.permission = Acl::Permission::deny;
  return acl;
}

// Shares no code with the matching under test.
bool authorizes(const Acls& acls, const Acl& action, bool allows_everyone = false) {
  bool has_acl = false, is_allowed = false;
  for (const auto& acl : acls) {
    const bool has_name = acl.pattern == Acl::Pattern::prefixed ? action.name.starts_with(acl.name)
                                                                : acl.name == "*" || acl.name == action.name;
    if (acl.resource != action.resource || !has_name) continue;
    has_acl = true;
    if ((acl.principal != "User:*" && acl.principal != action.principal) ||
        (acl.host != "*" && acl.host != action.host))
      continue;
    const bool is_named = acl.operation == Op::all || acl.operation == action.operation;
    if (is_named && !acl.allows()) return false;
    const bool is_implied =
        (action.operation == Op::describe && acl.operation <= Op::alter && acl.operation != Op::create) ||
        (action.operation == Op::describe_configs && acl.operation == Op::alter_configs);
    is_allowed = is_allowed || (acl.allows() && (is_named || is_implied));
  }
  return has_acl ? is_allowed : allows_everyone;
}

// The ledger passes through its stored form at every step, as after a restart.
struct Destination {
  Acls acls{allow("mirror", Op::alter, "kafka-cluster", Resource::cluster), allow("mirror", Op::all, "*")};
  bool allows_everyone = false;
  std::map<std::string, std::string> records;
  ReleasedAcls released{std::in_place};
  std::set<std::string> remarks;
  std::int64_t now = 0;
  std::size_t steps_left = SIZE_MAX;  // until the process is killed

  bool step() {
    if (steps_left > 0) --steps_left;
    return steps_left > 0;
  }

  void store(const Ledger& ledger) {
    for (const auto& [key, value] : ledger_records(parse_ledger(records), ledger)) {
      if (!step()) return;
      records[key] = value;
      if (value.empty()) records.erase(key);
    }
  }

  std::size_t apply(const AclPlan& plan) {
    store(plan.before);
    for (const auto* created : {&plan.admit, &plan.deny, &plan.allow})
      for (const auto& acl : *created)
        if (step()) acls.insert(acl);
    for (const auto* deleted : {&plan.revoke, &plan.lift})
      for (const auto& acl : *deleted)
        if (step()) acls.erase(acl);
    store(plan.after);
    steps_left = SIZE_MAX;
    return plan.size();
  }

  Ledger translate(const Acls& source, const OwnedTopics& topics) {
    auto ledger = parse_ledger(records);
    remarks = translate_acls({"A", topics, source, ledger.foreign(acls, now), "User:mirror", allows_everyone, released},
                             ledger);
    return ledger;
  }
  std::size_t sync(const Acls& source, const OwnedTopics& topics) {
    return apply(plan_acls(translate(source, topics), acls, names_of(topics), AccessStage::copy, now));
  }
  void promote(const OwnedTopics& topics) {
    apply(plan_acls(parse_ledger(records), acls, names_of(topics), AccessStage::promoted, now));
  }
  std::vector<std::string> differences(const Acls& source, const OwnedTopics& topics) {
    return acl_differences(parse_ledger(records), translate(source, topics), acls, names_of(topics), now);
  }
};

OwnedTopics copy_of(const std::string& name) {
  return {{name, {name}}};
}

constexpr std::array operations{Op::read,   Op::describe, Op::describe_configs, Op::write, Op::create,
                                Op::remove, Op::alter,    Op::alter_configs};

Acls random_acls(std::mt19937& random) {
  const auto pick = [&](const auto& values) { return values[random() % values.size()]; };
  Acls acls;
  for (auto count = 1 + random() % 16; count > 0; --count) {
    const auto* user = pick(std::array{"u", "u", "v", "*", "mirror"});
    const auto operation = random() % 3 == 0 ? Op::all : pick(operations);
    auto acl = allow(user, operation, pick(std::array{"a", "ab", "ac", "a*", "ab*", "*"}));
    acl.resource = pick(std::array{Resource::topic, Resource::topic, Resource::group, Resource::transactional_id});
    if (random() % 4 == 0) acl.permission = Acl::Permission::deny;
    if (random() % 5 == 0) acl.host = "h";
    acls.insert(acl);
  }
  return acls;
}

std::vector<Acl> actions_on(Resource resource) {
  std::vector<Acl> actions;
  for (const auto* user : {"u", "v", "w"})
    for (const auto* name : {"a", "ab", "ac"})
      for (const auto* host : {"h", "i"})
        for (const auto operation : operations)
          actions.emplace_back(allow(user, operation, name, resource)).host = host;
  return actions;
}

TEST_CASE("access sync: random histories with interruptions end with the source's permissions") {
  const auto seed = GENERATE(range(0U, 300U));
  CAPTURE(seed);
  std::mt19937 random(seed);
  const std::string prefix = seed % 2 == 0 ? "" : "a";
  const auto groups = seed % 3 == 0 ? std::vector<std::string>{"ab"} : std::vector<std::string>();
  const OwnedTopics topics{{prefix + "a", {"a", {}, groups}}, {prefix + "ab", {"ab", {}, groups}}};
  const auto at_copy = [&](Acl action) {
    action.name.insert(0, prefix);
    return action;
  };
  Destination destination;
  const auto initial = destination.acls;
  destination.steps_left = random() % 50;
  destination.sync(random_acls(random), topics);
  const auto source = random_acls(random);
  const auto earlier = destination.acls;
  destination.steps_left = random() % 50;
  destination.sync(source, topics);
  const auto interrupted = destination.acls;
  destination.now += static_cast<std::int64_t>(random() % 120'000);
  destination.sync(source, topics);
  REQUIRE(destination.sync(source, topics) == 0);
  REQUIRE(destination.differences(source, topics).empty());
  const auto copy = destination.acls;
  for (const auto operation : operations) REQUIRE(authorizes(copy, at_copy(allow("mirror", operation, "ab"))));
  destination.steps_left = random() % 20;
  destination.promote(topics);
  destination.promote(topics);
  REQUIRE(std::ranges::includes(destination.acls, initial));

  std::set<std::string> writers;
  std::vector<std::string> faults;
  const auto expect = [&](bool holds, const char* what, const Acl& action) {
    if (!holds) faults.push_back(what + describe(action));
  };
  for (const auto& action : actions_on(Resource::topic)) {
    const auto moved = at_copy(action);
    const bool is_allowed = action.name != "ac" && authorizes(source, action);
    const bool reads =
        action.operation == Op::read || action.operation == Op::describe || action.operation == Op::describe_configs;
    const bool on_copy = authorizes(copy, moved);
    expect(on_copy == (is_allowed && reads) || (!on_copy && !destination.remarks.empty()), "copy: ", action);
    expect(!authorizes(interrupted, moved) || on_copy || authorizes(earlier, moved), "interrupted: ", action);
    expect(authorizes(destination.acls, moved) == is_allowed, "promoted: ", action);
    if (is_allowed && action.operation == Op::write) writers.insert(action.principal);
  }
  for (const auto resource : {Resource::group, Resource::transactional_id}) {
    for (const auto& action : actions_on(resource)) {
      const bool is_allowed = authorizes(source, action);
      const bool is_needed = writers.contains(action.principal) && (groups.empty() || action.name == "ab");
      expect(is_allowed || !authorizes(copy, action), "copy: ", action);
      expect(authorizes(destination.acls, action) == is_allowed || (is_allowed && !is_needed), "promoted: ", action);
    }
  }
  CAPTURE(faults);
  CHECK(faults.empty());
}

TEST_CASE("access sync: of the cluster's operations only IdempotentWrite is granted") {
  Destination destination;
  auto expected = destination.acls;
  destination.sync({allow("u", Op::write, "a"), allow("*", Op::all, "kafka-cluster", Resource::cluster)}, copy_of("a"));
  destination.promote(copy_of("a"));
  expected.insert({allow("u", Op::write, "a"), allow("u", Op::idempotent_write, "kafka-cluster", Resource::cluster)});
  CHECK(destination.acls == expected);
}

TEST_CASE("access sync: revocation") {
  Destination destination;
  const auto read = allow("u", Op::read, "a"), group = allow("u", Op::read, "g", Resource::group);
  const Acls source{allow("u", Op::read, "*"), group}, revoked{allow("v", Op::read, "other")};
  SECTION("spares an operator's ACL") {
    destination.acls.insert(read);
    const auto initial = destination.acls;
    destination.sync(source, copy_of("a"));
    destination.sync(revoked, copy_of("a"));
    CHECK(destination.acls == initial);
  }
  SECTION("waits for the last topic that needs a shared ACL") {
    destination.sync(source, copy_of("a"));
    destination.sync(source, copy_of("b"));
    CHECK(destination.differences(revoked, copy_of("b")).size() == 2);
    CHECK(destination.sync(revoked, copy_of("b")) == 1);
    CHECK(destination.sync(revoked, copy_of("a")) == 2);
  }
  SECTION("catches a late creation, until the claim expires") {
    destination.sync(source, copy_of("a"));
    destination.sync(revoked, copy_of("a"));
    destination.acls.insert(read);
    CHECK(destination.sync(revoked, copy_of("a")) == 1);
    destination.now += 60'000;
    destination.acls.insert(read);
    CHECK(destination.sync(revoked, copy_of("a")) == 0);
  }
  SECTION("does not follow an empty listing") {
    destination.sync(source, copy_of("a"));
    CHECK_THROWS_AS(destination.sync({}, copy_of("a")), BlockedError);
  }
}

TEST_CASE("access sync: the mirror keeps its access where everyone is allowed by default") {
  Destination destination;
  destination.acls.clear();
  destination.allows_everyone = true;
  const Acls source{allow("u", Op::all, "a"), deny("*", Op::remove, "a"), allow("u", Op::read, "g*", Resource::group)};
  destination.sync(source, copy_of("a"));
  CHECK(destination.sync(source, copy_of("a")) == 0);
  CHECK(authorizes(destination.acls, allow("mirror", Op::remove, "a"), true));
  CHECK(authorizes(destination.acls, allow("mirror", Op::read, "g1", Resource::group), true));
  CHECK_FALSE(authorizes(destination.acls, allow("u", Op::write, "a"), true));
}

TEST_CASE("access sync: a former source's writers are suspended until it is promoted") {
  Destination destination;
  destination.acls.insert(allow("u", Op::all, "a*"));
  const auto initial = destination.acls;
  const OwnedTopics topics{{"a", {"a", {}, {}, true}}};
  destination.sync({allow("u", Op::all, "a")}, topics);
  CHECK_FALSE(authorizes(destination.acls, allow("u", Op::write, "a")));
  for (const auto& action : {allow("u", Op::read, "a"), allow("u", Op::write, "ab"), allow("mirror", Op::write, "a")})
    CHECK(authorizes(destination.acls, action));
  CHECK(destination.remarks.empty());
  destination.promote(topics);
  CHECK(destination.acls == initial);
}

TEST_CASE("access sync: what was revoked at the promoted cluster does not return at the former source") {
  Destination destination;
  destination.acls.insert({allow("u", Op::all, "a*"), allow("v", Op::read, "a")});
  const auto initial = destination.acls;
  destination.released->emplace("a", Acls{allow("u", Op::all, "a"), allow("v", Op::read, "a")});
  const OwnedTopics topics{{"a", {"a", {}, {}, true}}};
  destination.sync({allow("u", Op::read, "a")}, topics);
  CHECK(std::ranges::any_of(destination.remarks, [](const std::string& one) {
    return one.starts_with("DENY User:v Read on topic a stays");
  }));
  CHECK_FALSE(authorizes(destination.acls, allow("v", Op::read, "a")));

  SECTION("nor after a failback") {
    destination.promote(topics);
    for (const auto& action : {allow("u", Op::write, "a"), allow("u", Op::remove, "a"), allow("v", Op::read, "a")})
      CHECK_FALSE(authorizes(destination.acls, action));
    for (const auto& action : {allow("u", Op::read, "a"), allow("u", Op::write, "ab"), allow("mirror", Op::write, "a")})
      CHECK(authorizes(destination.acls, action));
  }
  SECTION("unless it is granted again") {
    destination.sync({allow("u", Op::all, "a"), allow("v", Op::read, "a")}, topics);
    destination.promote(topics);
    CHECK(destination.acls == initial);
  }
  SECTION("nor in a new topic that a revoked prefix matches") {
    auto more = topics;
    more["ab"] = {"ab"};
    destination.sync({allow("u", Op::read, "a*")}, more);
    destination.promote(more);
    CHECK_FALSE(authorizes(destination.acls, allow("u", Op::write, "ab")));
    CHECK(authorizes(destination.acls, allow("u", Op::read, "ab")));
  }
}

TEST_CASE("access sync: it stops if only the promoted cluster's unreadable ledger says what was revoked") {
  Destination destination;
  destination.acls.insert(allow("u", Op::read, "a"));
  destination.released.reset();
  const OwnedTopics topics{{"a", {"a", {}, {}, true}}};
  CHECK_NOTHROW(destination.sync({allow("u", Op::read, "a")}, topics));
  CHECK_THROWS_WITH(destination.sync({allow("v", Op::read, "a")}, topics),
                    mentions("the source lacks ALLOW User:u Read on topic a, and only its topic __mirrorpid_access"));
}

TEST_CASE("access sync: access that the promoted cluster never had stays at the former source") {
  Destination destination;
  destination.acls.insert(allow("local", Op::all, "a"));
  if (GENERATE(false, true)) destination.released->emplace("a", Acls{allow("u", Op::read, "a")});
  const OwnedTopics topics{{"a", {"a", {}, {}, true}}};
  destination.sync({allow("u", Op::read, "a")}, topics);
  CHECK(authorizes(destination.acls, allow("local", Op::read, "a")));
  CHECK(destination.remarks.size() == 1);
  destination.promote(topics);
  CHECK(authorizes(destination.acls, allow("local", Op::write, "a")));
}

TEST_CASE("access sync: a DENY for revoked access takes nothing that the source grants") {
  Destination destination;
  const auto from_all_hosts = allow(GENERATE("u", "*"), Op::read, "a");
  destination.acls.insert(from_all_hosts);
  destination.released->emplace("a", Acls{from_all_hosts});
  auto from_one_host = allow("u", Op::read, "a");
  from_one_host.host = "10.0.0.1";
  const OwnedTopics topics{{"a", {"a", {}, {}, true}}};
  destination.sync({from_one_host}, topics);
  destination.promote(topics);
  CHECK(authorizes(destination.acls, from_one_host));
  CHECK(destination.remarks.size() == 1);
}

TEST_CASE("access sync: differences go by effect") {
  Destination destination;
  destination.acls.insert({allow("u", Op::all, "a*"), deny("u", Op::write, "*")});
  CHECK(destination.differences({allow("u", Op::read, "a"), allow("u", Op::write, "a"), deny("v\n", Op::read, "*")},
                                copy_of("a")) ==
        std::vector<std::string>{"overridden by a DENY at the destination: ALLOW User:u Write on topic a",
                                 "missing at the destination: DENY User:v\\x0a Read on topic a"});
}

TEST_CASE("access sync: a quota follows the source only while it has the mirror's value") {
  const kafka::QuotaKey key{{{"user", ""}, {"client-id", "c"}}, "request_percentage"},
      ip{{{"ip", ""}}, "connection_creation_rate"};
  const auto first = plan_quotas({}, "A", {{key, 0.1}, {ip, 1}}, {});
  CHECK(first.changes == kafka::QuotaChanges{{key, 0.1}});
  Destination destination;
  destination.store(plan_quotas(first.after, "A", {{key, 2}}, {{key, 0.1}}).before);
  const auto ledger = parse_ledger(destination.records);
  for (const double actual : {0.1, 2.0})
    CHECK(plan_quotas(ledger, "A", {{ip, 1}}, {{key, actual}}).changes == kafka::QuotaChanges{{key, std::nullopt}});
  for (const auto& plan :
       {plan_quotas(ledger, "A", {{key, 3}}, {{key, 7}}), plan_quotas(ledger, "B", {{key, 3}}, {{key, 2}}),
        plan_quotas(ledger, "A", {}, {{key, 2}})}) {
    CHECK(plan.changes.empty());
    CHECK(plan.kept.size() == 1);
  }
}

TEST_CASE("access sync: a stored claim is read, unless it is damaged or from a later release") {
  const std::string key = R"(acl:[2,3,"a","User:u","*",3,3])", value = R"({"version":1,"timestamp":5,"revoked":false})";
  CHECK(parse_ledger({{key, value}}).owns(allow("u", Op::read, "a"), 0));
  CHECK_THROWS_AS(parse_ledger({{key, R"({"version":2,"timestamp":5,"revoked":false})"}}), BlockedError);
  CHECK_THROWS_AS(parse_ledger({{key, "{"}}), BlockedError);
  CHECK_THROWS_AS(parse_ledger({{R"(acl:[2,3,"a","User:u","*",1,1])", value}}), BlockedError);
}

}  // namespace
}  // namespace proxy::access_sync_test
