#pragma once
#include "tests/proxy/jobs/mirror/replication/world.hpp"
#include "tests/support/catch.hpp"

namespace simulation {

struct Scenario : World {
  using World::World;

  // Appends batches of ten records.
  void load(int records, std::string_view keys = "abcdefghij") {
    for (int i = 0; i < records; i += 10) produce(source, keys);
    source.replicate();
  }
  void check_invariant() {
    const auto violation = oracle.verdict();
    INFO(violation);
    REQUIRE(violation.empty());
  }
  void check_copied(Offset end) {
    run_for(10s);
    INFO(messages);
    CHECK(status().state == State::copying);
    CHECK(status().position == end);
    check_invariant();
  }
  void copy(int records) {
    load(records);
    check_copied(source.log.end);
  }
  void check_stopped(std::string_view reason) {
    run_for(10s);
    INFO(messages);
    CHECK(status().has_diverged());
    CHECK(status().reason.contains(reason));
    check_invariant();
  }
  bool has_logged(std::string_view text) const { return messages.contains(text); }
};

}  // namespace simulation
