// The rules that merges, mirrors and switches share. tests/end_to_end/test_admission.py has real authorizers.
#include "config/types/mirror.hpp"
#include "proxy/jobs/copy/admission/readers.hpp"
#include "proxy/jobs/copy/admission/selection_rules.hpp"
#include "tests/support/catch.hpp"

namespace proxy::admission {
namespace {

using kafka::Acl;

Acl reading(const char* principal, Acl::Permission permission = Acl::Permission::allow) {
  Acl acl{Acl::Resource::topic, Acl::Pattern::literal, "orders", principal, "*", Acl::Operation::read};
  acl.permission = permission;
  return acl;
}

ReadAccess with_authorizer(const char* id, Readers without_acls, kafka::Acls acls = {}) {
  return {id, false, Authorizer::listed, std::move(acls), without_acls};
}

// Empty if the topic is admitted.
std::string remedy_for(ReadAccess source, ReadAccess destination, std::set<std::string> accepted = {}) {
  config::Mirror mirror;
  mirror.accepted = std::move(accepted);
  const auto objection = judge_readers({std::move(source), std::move(destination)}, mirror, "orders", "orders");
  const auto problem = objection ? problem_of(*objection, mirror) : std::nullopt;
  return problem ? problem->remedy : "";
}

}  // namespace

TEST_CASE("a DENY for one principal does not make a copy private") {
  const auto everybody = reading("User:*"), owner = reading("User:shop");
  const auto deny = [](const char* principal) { return reading(principal, Acl::Permission::deny); };
  const auto leaks = [](kafka::Acls source, kafka::Acls copy) {
    return !remedy_for(with_authorizer("a", Readers::restricted, std::move(source)),
                       with_authorizer("b", Readers::restricted, std::move(copy)))
                .empty();
  };
  CHECK(leaks({owner}, {everybody, deny("User:guest")}));
  CHECK(leaks({owner, deny("User:guest")}, {everybody, deny("User:guest")}));
  CHECK(leaks({everybody, deny("User:intern")}, {everybody, deny("User:guest")}));
  CHECK_FALSE(leaks({everybody, deny("User:guest")}, {everybody, deny("User:guest")}));
  CHECK_FALSE(leaks({owner}, {everybody, deny("User:*")}));
}

TEST_CASE("a statement about a cluster supplies its hidden setting, and waives nothing else") {
  const auto a = with_authorizer("a", Readers::unknown), b = with_authorizer("b", Readers::unknown);
  CHECK(remedy_for(a, b).contains("open_copy:a=open"));
  CHECK(remedy_for(a, b).contains("open_copy:b=closed"));
  CHECK(remedy_for(a, b, {"open_copy:a=open"}).empty());
  CHECK(remedy_for(a, b, {"open_copy:b=closed"}).empty());
  CHECK_FALSE(remedy_for(a, b, {"open_copy:b=closed", "open_copy:b=open"}).empty());
  CHECK_FALSE(remedy_for(a, b, {"open_copy:a=closed", "open_copy:b=open"}).empty());

  CHECK_FALSE(
      remedy_for(with_authorizer("a", Readers::unknown, {reading("User:shop")}), b, {"open_copy:a=open"}).empty());
  CHECK_FALSE(
      remedy_for(a, with_authorizer("b", Readers::unknown, {reading("User:*")}), {"open_copy:b=closed"}).empty());
  INFO("a probe outranks a statement");
  CHECK_FALSE(remedy_for(with_authorizer("a", Readers::restricted), b, {"open_copy:a=open"}).empty());
  CHECK_FALSE(remedy_for(a, with_authorizer("b", Readers::everybody), {"open_copy:b=closed"}).empty());
}

TEST_CASE("a destination that needs no credentials is open, whatever its ACLs say") {
  const auto source = with_authorizer("a", Readers::restricted, {reading("User:shop")});
  auto destination = with_authorizer("b", Readers::restricted, {reading("User:shop")});
  CHECK(remedy_for(source, destination).empty());
  destination.is_anonymous = true;
  CHECK(remedy_for(source, destination).ends_with("--accept open_copy:orders"));
  CHECK(remedy_for(source, destination, {"open_copy:orders"}).empty());
  CHECK_FALSE(remedy_for(with_authorizer("a", Readers::unknown), destination, {"open_copy:a=open"}).empty());
  CHECK_FALSE(remedy_for(with_authorizer("a", Readers::restricted, {reading("User:*")}), destination).empty());
  CHECK_FALSE(remedy_for(source, destination, {"open_copy:news", "open_copy:b=closed"}).empty());
}

TEST_CASE("a source that we read without credentials is public only as far as its rules say") {
  auto source = with_authorizer("a", Readers::restricted);
  source.is_anonymous = true;
  const auto destination = with_authorizer("b", Readers::restricted, {reading("User:*")});
  CHECK_FALSE(remedy_for(source, destination).empty());
  source.acls = {reading("User:ANONYMOUS")};
  CHECK(remedy_for(source, destination).empty());
}

TEST_CASE("a pattern's stems are the names and prefixes that ACLs must cover") {
  const auto stems = [](const char* pattern) {
    std::set<std::string> texts;
    for (const auto& stem : stems_of(pattern)) texts.insert(stem.text + (stem.is_prefix ? "*" : ""));
    return texts;
  };
  using Texts = std::set<std::string>;
  CHECK(stems("orders.eu").empty());
  CHECK(stems(".*") == Texts{"*"});
  CHECK(stems(".*-events") == Texts{"*"});
  CHECK(stems("team-.*") == Texts{"team-*"});
  CHECK(stems("shop.orders.+") == Texts{"shop.orders*"});
  CHECK(stems(R"((eu|us)\..*)") == Texts{"eu.*", "us.*"});
  CHECK(stems("orders|stock-[12]") == Texts{"orders", "stock-1", "stock-2"});
  CHECK(stems("team-[ab].*") == Texts{"team-a*", "team-b*"});
  CHECK(stems("log-[a-z]{8}") == Texts{"log-*"});
}

}  // namespace proxy::admission
