// Merges between clusters with their own schema registries.
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/merge/inspect/check/registry_checks.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "tests/proxy/jobs/merge/group_mover.hpp"
#include "tests/proxy/jobs/merge/registry_pair.hpp"

namespace standby {

TEST_CASE("two sites' records with one id and swapped fields decode at the hub") {
  Registries pair;
  auto& us = pair.add(named("us"));
  auto second = merge_route(pair, us, pair.b);
  const auto registry = std::make_shared<MemoryRegistry>(pair.clock);
  pair.connect(second, registry);
  const auto batches = GENERATE(config::Batches::keep, config::Batches::join);
  const std::string header = GENERATE("", "origin");
  us.create_topic("orders", 1, 1);
  REQUIRE(pair.site->add("orders-value", "quantity,price") == registry->add("orders-value", "price,quantity"));
  for (auto* path : {&pair.forth, &second}) {
    std::tie(path->merge->into, path->merge->batches, path->merge->origin_header) = std::tuple("all", batches, header);
    REQUIRE(path->from->produce("User:admin", orders, {{pair.clock.timestamp(), "k", framed(1, "2,3")}}));
    REQUIRE(pair.copy_once(*path) == 0);
  }
  CHECK(Registries::read(pair.b, *pair.hub, {"all", 0}) == Texts{"k quantity,price:2,3", "k price,quantity:2,3"});
  CHECK(pair.hub->texts("all-value") == Texts{"quantity,price", "price,quantity"});
  CHECK((pair.verifies() && pair.verify(second) == 0));
}

TEST_CASE("a schema keeps its type, and its references get the hub's versions") {
  Registries pair;
  pair.hub->add("money.proto", "an earlier one");
  pair.site->add("money.proto", "money");
  pair.write(pair.site->add("orders-value", importing("order", "money.proto", 1)));
  pair.write(pair.site->add("orders-value", {{"schema", "{}"}, {"schemaType", "JSON"}}));
  pair.expect_merged();
  const auto ids = pair.hub->subjects.at("orders-value");
  CHECK(pair.hub->schema(ids.at(0)) == importing("order", "money.proto", 2));
  CHECK(pair.hub->schema(ids.at(1)).at("schemaType") == "JSON");
}

TEST_CASE("a partition waits at references that cannot be translated") {
  Registries pair;
  SECTION("the hub gives an equal text with other references one id") {
    pair.hub->ignores_references = true;
    pair.hub->add("money", "cents");
    pair.hub->add("orders-value", importing("order", "money", 1));
    pair.site->add("money", "euros");
    pair.write(pair.site->add("orders-value", importing("order", "money", 1)));
    pair.expect_wait("schema_refused", "has other references");
  }
  SECTION("they form a cycle") {
    pair.write(pair.site->add("orders-value", importing("order", "orders-value", 1)));
    pair.expect_wait("schema_refused", "nested over 20 deep");
  }
  CHECK(pair.b.log_end(orders) == 0);
}

TEST_CASE("keys are translated, and tombstones stay null") {
  Registries pair;
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  const auto key = framed(pair.site->add("orders-key", "key"), "7");
  REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), key, "plain"}}));
  const auto tombstone = proxy::encode_entries(std::vector<codec::Record>{{pair.clock.timestamp(), key, ""}}, {});
  Clients clients(pair, pair.forth);
  const auto leader = pair.clock.run(clients.source.leader(orders, kafka::Freshness::refreshed));
  pair.clock.run(clients.source.produce(orders, leader, tombstone, nullptr));
  pair.expect_merged();
  CHECK(Registries::read(pair.b, *pair.hub) == Texts{"key:7 plain", "key:7 null"});
}

TEST_CASE("a key that is the number 20,000,000 waits, and passes unchanged once it is ignored") {
  Registries pair;
  const std::string number{0, 0, 0, 0, 0x01, 0x31, 0x2d, 0};
  const auto id = pair.site->add("orders-value", "order");
  REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), number, framed(id, "v")}}));
  pair.expect_wait("schema_unknown", "add orders-key to --ignore-schemas");
  CHECK(pair.has_logged("--translate-schemas"));
  pair.options().translate_schemas = {".*"};
  pair.options().ignore_schemas = {"orders-key"};
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.read(orders).at(0).key == number);
  CHECK(decoded(*pair.hub, pair.b.read(orders).at(0).value) == "order:v");
  CHECK(pair.verifies());
}

TEST_CASE("the 14 records before an unknown id arrive, also from its own batch") {
  Registries pair;
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  const auto id = pair.site->add("orders-value", "order");
  pair.write(id, 10);
  std::vector<codec::Record> records(6, {pair.clock.timestamp(), "k", framed(id, "v")});
  records[4].value = framed(id + 1, "v");
  REQUIRE(pair.a.produce("User:admin", orders, records));
  pair.expect_wait("schema_unknown", "the value at offset 14 begins like the schema id 2");
  CHECK(pair.b.log_end(orders) == 14);
  pair.start_merge();
  pair.run_for(30s);
  CHECK(pair.status_codes().contains("schema_unknown"));
  SECTION("the schema appears") {
    pair.site->add("orders-value", "later");
    CHECK(pair.run_until([&] { return pair.decodes(); }, 1min));
    CHECK(pair.verifies());
  }
  SECTION("the source deletes that record") {
    pair.a.delete_records(orders, 15);
    CHECK(pair.run_until([&] { return pair.b.log_end(orders) == 15; }, 1min));
  }
}

TEST_CASE("ids of other subjects wait until translate_schemas matches") {
  const auto [subject, merged] =
      GENERATE(table<std::string, std::string>({{"com.shop.Order", "com.shop.Order"},
                                                {"orders-com.shop.Order", "all-com.shop.Order"},
                                                {"orders-eu-value", "all-value"},
                                                {"orders-key", "all-value"}}));
  Registries pair;
  pair.options().into = "all";
  pair.write(pair.site->add(subject, "order"));
  pair.expect_wait("schema_unknown", "but to " + subject);
  pair.options().translate_schemas = {"orders-value"};
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.hub->texts(merged) == Texts{"order"});
  CHECK(pair.verifies());
}

TEST_CASE("a version that arrives before earlier ones is still the latest") {
  Registries pair;
  for (const auto* text : {"v1", "v2", "v3", "v4"}) pair.site->add("orders-value", text);
  SECTION("all are accepted") {
    for (const auto id : {3, 1, 4, 2}) pair.write(id);
    pair.expect_merged();
    CHECK(pair.hub->texts("orders-value") == Texts{"v1", "v2", "v3", "v4"});
  }
  SECTION("an earlier one is refused") {
    pair.hub->fault = [](const MemoryRegistry::Request& request) {
      return request.path.back() == "versions" && has_words(request.body, "v2") ? http_status(409) : std::nullopt;
    };
    pair.write(3);
    pair.expect_merged();
    CHECK(pair.hub->texts("orders-value") == Texts{"v1", "v3"});
  }
}

TEST_CASE("a registry that refuses or sends nonsense makes the partition wait with the cause") {
  const auto [status, body, words] = GENERATE(table<long, std::string, std::string>({
      {409, R"({"message": "field price\nlacks a default"})", "HTTP 409 (field price?lacks a default)"},
      {401, R"({"message": "user:secret is wrong"})", "HTTP 401. Set basic.auth.user.info"},
      {302, "", "HTTP 302"},
      {404, "<html>", "HTTP 404. Check the registry's URL"},
      {200, "<html>", "not with a registry's JSON"},
      {200, R"({"id": -1, "version": 1, "schema": 5})", "not with a registry's JSON"},
  }));
  Registries pair;
  auto& faulty = GENERATE(true, false) ? *pair.site : *pair.hub;
  faulty.fault = [response = MemoryRegistry::Response{status, body}](const auto&) { return RegistryFault(response); };
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_wait("schema_refused", words);
  CHECK_FALSE(pair.has_logged("secret"));
  CHECK(pair.b.log_end(orders) == 0);
  faulty.fault = {};
  pair.expect_merged();
}

TEST_CASE("with auto.register.schemas=false a partition waits until somebody has registered the schema") {
  Registries pair;
  pair.hub->allows_registration = false;
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_wait("schema_refused", "auto.register.schemas is false");
  CHECK(pair.hub->schemas.size() == 1);
  pair.hub->add("orders-value", "order");
  pair.expect_merged();
}

TEST_CASE("twelve partitions share one lookup") {
  const auto requests_for = [](std::int32_t partitions) {
    Registries pair({}, partitions);
    const auto id = pair.site->add("orders-value", "order");
    for (TopicPartition one{"orders"}; one.partition < partitions; ++one.partition) pair.write(id, 3, one);
    REQUIRE(pair.merge_once() == 0);
    CHECK(pair.decodes({"orders", partitions - 1}));
    return pair.site->requests + pair.hub->requests;
  };
  CHECK(requests_for(12) == requests_for(1));
}

TEST_CASE("an unavailable registry delays only the partition that needs a new id") {
  Registries pair({}, 3);
  const auto known = pair.site->add("orders-value", "v1"), later = pair.site->add("orders-value", "v2");
  const TopicPartition waiting{"orders", GENERATE(0, 1, 2)}, other{"orders", (waiting.partition + 1) % 3};
  pair.write(known, 1, other);
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.decodes(other); }, 1min));
  auto& faulty = GENERATE(true, false) ? *pair.site : *pair.hub;
  const std::string cause = GENERATE("cannot reach", "HTTP 429", "HTTP 503", "has not responded");
  faulty.is_down = cause == "cannot reach";
  if (cause == "has not responded") faulty.latency = 2min;
  if (cause.starts_with("HTTP"))
    faulty.fault = [status = std::stol(cause.substr(5))](const auto&) { return http_status(status); };
  const auto before = faulty.requests;
  pair.write(later, 1, waiting);
  pair.run_for(1min);
  pair.write(known, 1, other);
  CHECK(pair.run_until([&] { return pair.decodes(other); }, 3s));
  CHECK(pair.b.log_end(waiting) == 0);
  CHECK(pair.findings() == Codes{"stalled"});
  CHECK(pair.has_logged(cause));
  CHECK(faulty.requests - before < 100);
  std::tie(faulty.is_down, faulty.latency, faulty.fault) = std::tuple(false, 5ms, nullptr);
  CHECK(pair.run_until([&] { return pair.decodes(waiting); }, 3min));
  CHECK(pair.verifies());
}

TEST_CASE("a killed merge's translated records are recognised while both registries are down") {
  Registries pair;
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  pair.options().origin_header = GENERATE("", "origin");
  const auto first = pair.site->add("orders-value", "v1"), second = pair.site->add("orders-value", "v2");
  pair.write(first);
  pair.start_merge();
  pair.run_for(20s);
  pair.write(first, 5);
  // The unknown id splits this batch.
  const auto now = pair.clock.timestamp();
  REQUIRE(pair.a.produce("User:admin", orders, {{now, "a", framed(first, "")}, {now, "b", framed(second, "")}}));
  while (pair.b.log_end(orders) < 8) pair.run_for(1ms);
  pair.mirror.reset();
  REQUIRE(pair.a.committed(pair.group(), orders) == 1);
  pair.site->is_down = pair.hub->is_down = true;
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.a.committed(pair.group(), orders) == 8; }, 2min));
  CHECK(pair.mirror->status().total.recognized == 7);
  CHECK(pair.mirror->status().total.doubts == 0);
  CHECK(pair.decodes());
  CHECK(pair.verify(pair.forth) == 1);
  pair.site->is_down = pair.hub->is_down = false;
  CHECK(pair.verifies());
}

TEST_CASE("a first start finds translated copies") {
  Registries pair;
  pair.write(pair.site->add("orders-value", "order"), 10);
  pair.expect_merged();
  pair.a.delete_group(pair.group());
  pair.b.delete_topic(proxy::positions_topic_name);
  pair.write(1, 5);
  pair.expect_wait("position_missing", "equal");
  pair.options().earlier_copies = config::EarlierCopies::resume;
  pair.expect_merged();
}

TEST_CASE("a group moves to a translated record's copy without a registry") {
  Registries pair;
  pair.b.create_topic("orders", 1, 1);
  pair.fill(pair.b, orders, 5);
  pair.write(pair.site->add("orders-value", "order"), 50);
  REQUIRE(pair.merge_once() == 0);
  pair.site->is_down = pair.hub->is_down = true;
  if (GENERATE(true, false)) pair.disconnect();
  pair.a.commit("billing", orders, 33);
  GroupMover(pair, {pair.forth}, {{"billing"}}).plan().commit();
  CHECK(pair.b.committed("billing", orders) == 38);
}

TEST_CASE("verify with registries judges a topic that was merged without") {
  Registries pair({}, 3);
  pair.disconnect();
  const auto wrong = pair.site->add("orders-value", "order"), right = pair.site->add("orders-value", "shared");
  REQUIRE(pair.hub->add("another-value", "shared") == right);
  const auto bad = GENERATE(0, 1, 2, -1);
  for (TopicPartition one{"orders"}; one.partition < 3; ++one.partition)
    pair.write(one.partition == bad ? wrong : right, 4, one);
  REQUIRE(pair.merge_once() == 0);
  pair.connect(pair.forth, pair.site);
  const auto answer = pair.verification();
  CHECK(answer.exit_code == (bad < 0 ? 0 : 3));
  CHECK(has_words(answer.output, "4 with a wrong schema") == (bad >= 0));
  CHECK_FALSE(has_words(answer.output, "position set"));
  CHECK_FALSE(pair.hub->subjects.contains("orders-value"));
}

TEST_CASE("verify gives no verdict on a translated topic without its registries") {
  Registries pair;
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_merged();
  SECTION("the command lacks them") {
    pair.disconnect();
  }
  SECTION("a gateway responds with 404") {
    pair.hub->fault = [](const auto&) { return http_status(404); };
  }
  const auto answer = pair.verification();
  CHECK(answer.exit_code == 1);
  CHECK_THAT(answer.output, mentions("Not checked"));
}

TEST_CASE("an ignored part keeps its ids beside another topic's translated ones") {
  Registries pair;
  pair.a.create_topic("clicks", 1, 1);
  pair.options().into = "all";
  pair.write(pair.site->add("orders-value", "order"));
  pair.write(77, 1, {"clicks", 0});
  pair.options().ignore_schemas = {"clicks-value"};
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verifies());
}

TEST_CASE("a partition waits if a part with ids becomes ignored, or an ignored part translated") {
  Registries pair;
  const bool was_ignored = GENERATE(true, false);
  const auto ignore = [&](bool is_ignored) {
    pair.options().ignore_schemas = is_ignored ? Texts{".*-value"} : Texts();
  };
  ignore(was_ignored);
  pair.write(pair.site->add("orders-value", "order"));
  REQUIRE(pair.merge_once() == 0);
  ignore(!was_ignored);
  pair.write(1);
  pair.expect_wait("schemas_changed", was_ignored ? "with orders-value ignored" : "translated ids in orders-value");
  CHECK(pair.b.log_end(orders) == 1);
  CHECK(pair.verify(pair.forth) == (was_ignored ? 3 : 1));
  ignore(was_ignored);
  CHECK(pair.merge_once() == 0);
  CHECK(pair.verifies());
}

TEST_CASE("registries cannot be added unasked when only the source's topic is recreated") {
  Registries pair;
  pair.disconnect();
  pair.write(pair.site->add("orders-value", "order"));
  REQUIRE(pair.merge_once() == 0);
  pair.connect(pair.forth, pair.site);
  SECTION("the source's") {
    pair.a.delete_topic("orders");
    pair.a.create_topic("orders", 1, 1);
    pair.write(1);
    pair.expect_wait("schemas_changed", "orders:0@earliest");
    pair.a.commit(pair.group(), orders, 0);
    CHECK(pair.merge_once() == 0);
    CHECK(pair.b.log_end(orders) == 2);
  }
  SECTION("the destination's") {
    pair.b.delete_topic("orders");
    pair.expect_merged();
  }
}

TEST_CASE("a schema is translated although the hub's lookup does not find what it has registered") {
  Registries pair;
  pair.hub->fault = [](const MemoryRegistry::Request& request) {
    return request.path.size() == 2 && !request.body.empty() ? http_status(404) : std::nullopt;
  };
  pair.hub->add("money.proto", "an earlier one");
  pair.site->add("money.proto", "money");
  pair.write(pair.site->add("orders-value", importing("order", "money.proto", 1)));
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.decodes());
  CHECK(pair.hub->schemas.back() == importing("order", "money.proto", 2));
}

TEST_CASE("an id of another context is not taken for the subject's") {
  Registries pair;
  pair.hub->fault = [](const MemoryRegistry::Request& request) {
    const MemoryRegistry::Response other{200, R"({"subject": ":.eu:orders-value", "id": 1, "version": 1})"};
    return request.path.size() == 2 && !request.body.empty() ? RegistryFault(other) : std::nullopt;
  };
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_merged();
}

TEST_CASE("a running merge asks again after its topic and the subject were deleted") {
  Registries pair;
  pair.write(pair.site->add("orders-value", "order"));
  pair.start_merge();
  REQUIRE(pair.run_until([&] { return pair.decodes(); }, 1min));
  pair.b.delete_topic("orders");
  pair.hub->subjects.erase("orders-value");
  pair.hub->schemas.back() = {{"schema", "deleted"}};
  CHECK(pair.run_until([&] { return pair.decodes(); }, 5min));
}

TEST_CASE("status needs no registries for a running merge") {
  Registries pair;
  pair.write(pair.site->add("orders-value", "order"));
  pair.start_merge();
  pair.run_for(20s);
  pair.disconnect();
  CHECK(pair.status_codes().empty());
}

TEST_CASE("continue waits after another tool's copies, unless their ids are right") {
  Registries pair;
  const bool is_right = GENERATE(true, false);
  pair.write(pair.site->add("orders-value", is_right ? "other" : "order"), 3);
  pair.b.create_topic("orders", 1, 1);
  pair.copy_as_client(orders, orders);
  pair.write(1);
  pair.options().earlier_copies = config::EarlierCopies::resume;
  if (!is_right) {
    pair.expect_wait("schemas_changed", "orders:0@3");
    CHECK(pair.b.log_end(orders) == 3);
    pair.a.commit(pair.group(), orders, 3);
  }
  CHECK(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 4);
}

TEST_CASE("a registration is repeated if another merge creates the subject at the same time") {
  Registries pair;
  bool has_collided = false;
  pair.hub->fault = [&](const MemoryRegistry::Request& request) {
    return request.path.back() == "versions" && !std::exchange(has_collided, true) ? http_status(409) : std::nullopt;
  };
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_merged();
  CHECK(has_collided);
}

TEST_CASE("a partition waits at a schema with data rules") {
  Registries pair;
  const auto rules = boost::json::parse(R"({"domainRules": [{"type": "ENCRYPT"}]})");
  pair.write(pair.site->add("orders-value", {{"schema", "order"}, {"ruleSet", rules}}));
  pair.expect_wait("schema_refused", "has data rules");
}

TEST_CASE("a partition waits if registries are added or removed, until its position is confirmed") {
  Registries pair;
  const bool is_added = GENERATE(true, false);
  if (is_added) pair.disconnect();
  pair.write(pair.site->add("orders-value", "order"), 3);
  REQUIRE(pair.merge_once() == 0);
  if (GENERATE(true, false)) pair.a.delete_group(pair.group());
  pair.connect(pair.forth, pair.site);
  if (!is_added) pair.disconnect();
  pair.write(1);
  pair.expect_wait("schemas_changed", "orders:0@3");
  CHECK(pair.status_codes() == Codes{"schemas_changed"});
  CHECK(pair.b.log_end(orders) == 3);
  pair.a.commit(pair.group(), orders, 3);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.read(orders).at(3).value == framed(is_added ? 2 : 1, "4"));
  CHECK(pair.merge_once() == 0);
}

TEST_CASE("a topic with both parts ignored goes on when registries are added") {
  Registries pair;
  pair.disconnect();
  pair.write(7);
  REQUIRE(pair.merge_once() == 0);
  pair.connect(pair.forth, pair.site);
  pair.options().ignore_schemas = {"orders-.*"};
  pair.write(7);
  CHECK(pair.merge_once() == 0);
  CHECK(pair.verifies());
  CHECK(pair.site->requests == 0);
}

TEST_CASE("a partition's stored position says whether it is translated, before its first batch") {
  Registries pair;
  const bool is_translated = GENERATE(true, false);
  if (!is_translated) pair.disconnect();
  pair.write(pair.site->add("orders-value", "order"));
  pair.start_merge();
  while (!pair.b.has_topic("orders") || pair.b.log_end(orders) == 0) pair.run_for(1ms);
  std::set<bool> stored;
  for (const auto& record : pair.b.read({proxy::positions_topic_name, 0}))
    if (record.key->starts_with("orders:")) stored.insert(record.value->find(" translated=1") != std::string::npos);
  CHECK(stored == std::set<bool>{is_translated});
}

TEST_CASE("a translated partition sends nothing unless it can store its position") {
  Registries pair(secured);
  const auto denial = deny(mirror_user, GENERATE(Operation::write, Operation::read), proxy::positions_topic_name);
  pair.b.add_acl(denial);
  pair.write(pair.site->add("orders-value", "order"));
  pair.expect_wait("position_not_kept", "__mirrorpid_merges");
  CHECK(merged_keys(pair.b, orders).empty());
  pair.b.remove_acl(denial);
  pair.expect_merged();
}

TEST_CASE("records that chained leaves out need no schema") {
  Registries pair;
  pair.options().chained = config::Chained::skip;
  REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), "k", framed(99, "")}}, memory::Acks::all,
                         {mapping::layout::pack({9}, {5}).value, 0, 0}));
  pair.write(pair.site->add("orders-value", "order"));
  REQUIRE(pair.merge_once() == 0);
  CHECK(Registries::read(pair.b, *pair.hub) == Texts{"1 order:1"});
}

TEST_CASE("check tries both registries") {
  Registries pair;
  CHECK(pair.check_merge().empty());
  auto& faulty = GENERATE(true, false) ? *pair.site : *pair.hub;
  faulty.fault = [](const MemoryRegistry::Request& request) {
    return request.path.back() == "types" ? std::nullopt : http_status(401);
  };
  CHECK(pair.check_merge() == Codes{"unreachable"});
  faulty.fault = [](const auto&) { return http_status(403); };
  CHECK(pair.check_merge() == Codes{"unreachable"});
}

}  // namespace standby
