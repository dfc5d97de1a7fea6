#include "proxy/checks/acceptance.hpp"

#include <array>

#include "tests/support/catch.hpp"

namespace proxy::acceptance_test {
namespace {

constexpr FindingType of_name{"risk"};
constexpr FindingType of_pattern{.code = "risk", .subject = SubjectKind::pattern};
constexpr FindingType of_partition{.code = "risk", .subject = SubjectKind::partition};
constexpr FindingType of_position{.code = "risk", .subject = SubjectKind::group_in_partition};

}  // namespace

TEST_CASE("an acceptance covers its subject, and the code alone covers all") {
  CHECK(is_accepted({"risk"}, of_name, "orders"));
  CHECK(is_accepted({"risk:orders"}, of_name, "orders"));
  CHECK_FALSE(is_accepted({"risk:orders"}, of_name, "orders-eu"));
  CHECK_FALSE(is_accepted({"risk:orders", "risky", "other:stock"}, of_name, "stock"));
  CHECK_FALSE(is_accepted({"risk:.*"}, of_name, ""));

  CHECK(is_accepted({"risk:orders-.*"}, of_name, "orders-eu"));
  CHECK_FALSE(is_accepted({"risk:orders.v2"}, of_name, "orders-v2"));
  CHECK(is_accepted({"risk:c++("}, of_name, "c++("));
  CHECK_FALSE(is_accepted({"risk:c++("}, of_name, "c"));

  CHECK(is_accepted({"risk:orders-1"}, of_partition, "orders-1-7"));
  CHECK_FALSE(is_accepted({"risk:orders"}, of_partition, "orders-1-7"));
  CHECK(is_accepted({"risk:log in"}, of_position, "log in in orders-0"));
  CHECK(is_accepted({"risk:.*"}, of_pattern, ".*"));
  CHECK_FALSE(is_accepted({"risk:.*"}, of_pattern, "team-.*"));
}

TEST_CASE("a printed acceptance is one word of its place, and covers no other subject") {
  CHECK(accept_text(of_name, {"a.b", "c"}, AcceptPlace::option) == "--accept risk:a.b,risk:c");
  CHECK(accept_text(of_name, {"a.b", "c"}, AcceptPlace::file) == "`accept: [risk:a.b, risk:c]`");
  CHECK(accept_text(of_name, {"a|b,c"}, AcceptPlace::option) == R"(--accept 'risk:a\|b\,c')");
  CHECK(is_accepted({R"(risk:a\|b\,c)"}, of_name, "a|b,c"));
  CHECK_FALSE(is_accepted({R"(risk:a\|b\,c)"}, of_name, "a"));
  CHECK(accept_text(of_name, {"it's: x"}, AcceptPlace::file) == "`accept: ['risk:it''s: x']`");
  CHECK(accept_text(of_pattern, {"team-.*"}, AcceptPlace::file) == "`accept: ['risk:team-.*']`");
  CHECK(accept_text(of_partition, {"a-0", "a-1"}, AcceptPlace::option) == "--accept risk:a");
}

TEST_CASE("a finding stays a problem for the subjects that are not accepted") {
  const std::array types{&of_name};
  Findings findings;
  findings.add({&of_name, Severity::problem, {"a", "b"}, "it is open"});
  const auto judged = with_overrides(findings, types, {"risk:a"});
  CHECK(judged.with(Severity::warning).at(0).subjects == Finding::Subjects{"a"});
  CHECK(judged.with(Severity::problem).at(0).text() == "b: it is open. --accept risk:b proceeds anyway");
  CHECK_FALSE(with_overrides(findings, types, {"risk:a|b"}).has(Severity::problem));
}

}  // namespace proxy::acceptance_test
