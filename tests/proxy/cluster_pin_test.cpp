#include "proxy/clusters/cluster_pin.hpp"

#include "tests/support/catch.hpp"

namespace proxy {

TEST_CASE("another cluster id is a conflict until its address is right again or no longer tried") {
  ClusterPin pin;
  const ClusterPin::Clock::time_point now;
  CHECK(pin.accept("a:1", "first", now).has_value());
  CHECK_THAT(pin.accept("a:1", "second", now).error().reason,
             mentions("a:1 is a broker of cluster second, not of first") && mentions("restart mirrorpid"));
  CHECK(pin.accept("b:1", "", now).has_error());
  CHECK(pin.conflicts(now).size() == 2);
  CHECK(pin.accept("a:1", "first", now).has_value());
  CHECK(pin.conflicts(now).size() == 1);
  CHECK(pin.conflicts(now + ClusterPin::conflict_lifetime).empty());
  CHECK(pin.accept("b:1", "second", now + std::chrono::weeks(1)).has_error());
}

TEST_CASE("the users of the same bootstrap servers share a pin while one holds it") {
  auto held = ClusterPin::of(std::vector<config::HostPort>{{"a", 1}, {"::1", 2}});
  REQUIRE(held->accept("a:1", "first").has_value());
  CHECK(ClusterPin::of("a:1,[::1]:2") == held);
  CHECK(ClusterPin::of("a:1")->accept("a:1", "second").has_value());
  held.reset();
  CHECK(ClusterPin::of("a:1,[::1]:2")->accept("a:1", "second").has_value());
}

}  // namespace proxy
