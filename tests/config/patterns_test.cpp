#include "config/patterns.hpp"

#include <boost/regex.hpp>

#include "config/load.hpp"
#include "tests/support/catch.hpp"

using namespace config;
using Texts = std::vector<std::string>;

TEST_CASE("a list is split only at commas outside a pattern's brackets") {
  CHECK(split_list("a,b , c,,") == Texts{"a", "b", "c"});
  CHECK(split_list("a{1,3},[,(]b,(c,d),e\\,f") == Texts{"a{1,3}", "[,(]b", "(c,d)", "e\\,f"});
  CHECK(split_list("[[:digit:],]+,b") == Texts{"[[:digit:],]+", "b"});
  CHECK(split_list("[::1]:9092,[::1]:9093") == Texts{"[::1]:9092", "[::1]:9093"});
  CHECK(split_list(",") == Texts{""});
  for (const char* broken : {"[a,", "a\\", "[[:", "[\\", "(a,b"}) CHECK(split_list(broken) == Texts{broken});
}

TEST_CASE("only a pattern without operators is a topic name") {
  CHECK(as_topic_name("orders\\.v2.eu") == "orders.v2.eu");
  CHECK_FALSE(as_topic_name("orders.*"));
  CHECK_FALSE(as_topic_name("orders\\d"));
}

TEST_CASE("shell wildcards and lists get a warning, and deliberate regular expressions none") {
  CHECK(pattern_warning("orders*").value().contains("'orders.*'"));
  CHECK(pattern_warning("a,b"));
  for (const char* pattern : {"orders", ".*", "orders.*", "a[0-9]*", "a\\d*", "a{1,3}"})
    CHECK_FALSE(pattern_warning(pattern));
}

TEST_CASE("the complement of patterns matches exactly the other names") {
  const boost::regex others(complement_of({"(?i)a|ab", "(x)\\1", "\\Qq.", "(y)\\1"}));
  for (const char* name : {"A", "ab", "xx", "yy", "q."}) CHECK_FALSE(boost::regex_match(name, others));
  for (const char* name : {"abc", "XX", "yx", "qq"}) CHECK(boost::regex_match(name, others));
}

TEST_CASE("a mirror's patterns may be one text, and ACL and quota sync are opt-in") {
  const auto loaded = load_text(R"(version: 1
destination: {bootstrap_servers: ["b:1"]}
mirrors:
  - {name: m, source: {bootstrap_servers: ["a:1"]}, topics: "a, b*", groups: ["x,y"], acls: True}
)",
                                "m.yaml", process_environment);
  REQUIRE(loaded.problems.empty());
  const auto& mirror = loaded.config.mirrors.at(0);
  CHECK(mirror.topics == Texts{"a", "b*"});
  CHECK(mirror.groups == Texts{"x,y"});
  CHECK(mirror.acls);
  CHECK_FALSE(mirror.quotas);
  CHECK(loaded.warnings.size() == 2);
}
