#include "proxy/state/shared_store.hpp"

#include "tests/support/catch.hpp"

TEST_CASE("a process keeps its state store until another cluster is at the destination's address") {
  proxy::SharedStore shared({}, {}, {});
  const auto first = shared.open();
  CHECK(shared.open("old") == first);
  CHECK(shared.open("old") == first);
  const auto second = shared.open("new");
  CHECK(second != first);
  CHECK(shared.open() == second);
}
