// The remedies of schema findings say what they cost, and lookups go by the subject.
#include "tests/proxy/jobs/merge/registry_pair.hpp"

namespace standby {

TEST_CASE_METHOD(Registries, "a record with an unknown id can be skipped, and the message says that it is lost") {
  const auto id = site->add("orders-value", "order");
  for (const auto one : {id, 99, id}) write(one);
  expect_wait("schema_unknown", "The record is then lost");
  CHECK(has_logged("orders:0@2"));
  CHECK(has_logged("decode any that do have a schema wrongly"));
  a.commit(group(), orders, 2);
  REQUIRE(merge_once() == 0);
  CHECK(read(b, *hub) == Texts{"1 order:1", "3 order:3"});
}

TEST_CASE_METHOD(Registries, "a subject that refuses a version gets the request that sets it to NONE") {
  site->add("orders-value", "unused");
  write(site->add("orders-value", "in use"));
  hub->fault = [this](const MemoryRegistry::Request& request) {
    const bool is_second = request.path.back() == "versions" && hub->subjects.contains("orders-value");
    return is_second ? http_status(409) : std::nullopt;
  };
  expect_wait("schema_refused", "NONE");
  CHECK(has_logged("http://registry/config/orders-value"));
  CHECK(has_logged("then fails at the records of another"));
  hub->fault = {};
  expect_merged();
}

TEST_CASE_METHOD(Registries, "an id is looked up under its subject, because a context has ids of its own") {
  const auto id = site->add("com.shop.Other", "the default context's");
  options().translate_schemas = GENERATE(Texts(), Texts{".*"});
  site->fault = [](const MemoryRegistry::Request& request) -> RegistryFault {
    if (request.subject != "orders-value") return std::nullopt;
    return MemoryRegistry::Response{200, request.path.back() == "versions"
                                             ? R"([{"subject": ":.eu:orders-value", "version": 1}])"
                                             : R"({"schema": "order"})"};
  };
  write(id);
  REQUIRE(merge_once() == 0);
  CHECK(read(b, *hub) == Texts{"1 order:1"});
  CHECK(hub->texts("orders-value") == Texts{"order"});
  CHECK(verifies());
}

TEST_CASE_METHOD(Registries, "a registry that takes the subject for a filter is asked again without it") {
  site->fault = [](const MemoryRegistry::Request& request) {
    return request.subject.empty() ? std::nullopt : http_status(404);
  };
  options().translate_schemas = {"orders-value"};
  write(site->add("com.shop.Order", "order"));
  expect_merged();
}

TEST_CASE_METHOD(Registries, "verify names a restored registry, and the condition for a new topic") {
  write(site->add("orders-value", "order"));
  expect_merged();
  site->schemas.front() = {{"schema", "another meaning"}};
  const auto answer = verification();
  CHECK(answer.exit_code == 3);
  const auto remedy = verify_merge().at(0).remedies.at(0);
  CHECK_THAT(remedy, mentions("either the copies have wrong ids, or a registry was restored"));
  CHECK_THAT(remedy, mentions("Only if consumers of the source decode its records rightly"));
}

TEST_CASE_METHOD(Registries, "verify says that texts differ, and that consumers cannot decode only without a schema") {
  disconnect();
  hub->add("orders-value", "order, with connect.name");
  site->add("other-value", "other");
  write(site->add("orders-value", "order"));
  REQUIRE(merge_once() == 0);
  connect(forth, site);
  const bool has_id = GENERATE(true, false);
  if (!has_id) {
    hub->schemas.pop_back();
    hub->subjects.erase("orders-value");
  }
  const auto remedy = verify_merge().at(0).remedies.at(0);
  CHECK(has_words(remedy, "texts or references of those two schemas differ") == has_id);
  CHECK(has_words(remedy, "cannot decode") == !has_id);
}

TEST_CASE_METHOD(Registries, "a registration that gets 404 names the user's permissions") {
  hub->fault = [](const MemoryRegistry::Request& request) {
    return request.path.back() == "versions" && !request.body.empty() ? http_status(404) : std::nullopt;
  };
  write(site->add("orders-value", "order"));
  expect_wait("schema_refused", "permissions of the user");
}

TEST_CASE_METHOD(Registries, "one registry on both sides keeps the id, and adds it to the subject of `into`") {
  connect(forth, hub);
  options().into = "all";
  const auto id = hub->add("orders-value", "order");
  write(id);
  REQUIRE(merge_once() == 0);
  CHECK(b.read({"all", 0}).at(0).value == a.read(orders).at(0).value);
  CHECK(hub->subjects.at("all-value") == std::vector{id});
}

TEST_CASE_METHOD(Registries, "a lookup ends when its responses exceed their limit") {
  boost::json::array references;
  for (int index = 0; index < 100; ++index) {
    const auto subject = "part" + std::to_string(index);
    site->add(subject, subject + std::string(900'000, ' '));
    references.push_back({{"name", subject}, {"subject", subject}, {"version", 1}});
  }
  write(site->add("orders-value", {{"schema", "order"}, {"references", references}}));
  expect_wait("schema_refused", " MiB");
  CHECK(b.log_end(orders) == 0);
}

}  // namespace standby
