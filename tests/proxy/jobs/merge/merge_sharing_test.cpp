// What the merges of one process share of their destination.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

struct SharedPositions : Merging {
  SharedPositions() {
    faults->decide = [this](const auto&, auto) {
      ++requests_of_us;
      return memory::Fault::none;
    };
    store(1);
  }

  void store(std::int64_t serial) { clock.run(eu.put(key, proxy::Departure{"c", {}, serial})); }
  std::int64_t serial_at(const proxy::PositionStore& view) const { return view.departure(key).value().serial; }

  const proxy::PositionKey key{"all", "a", orders};
  int requests_of_us = 0;
  std::shared_ptr<memory::Faults> faults = std::make_shared<memory::Faults>();
  Clients eu_clients{*this, forth}, us_clients{*this, forth, faults};
  proxy::DestinationTables tables;
  proxy::PositionStore eu{eu_clients.destination, tables.positions};
  proxy::PositionStore us{us_clients.destination, tables.positions};
};

}  // namespace

TEST_CASE("one read of the positions serves all merges that need none newer") {
  SharedPositions hub;
  const auto tick = hub.clock.now();
  hub.run_for(1ms);
  const auto reading = hub.eu.refresh(tick);
  hub.clock.run(hub.us.refresh(tick));
  CHECK(hub.serial_at(hub.us) == 1);
  CHECK(hub.requests_of_us == 0);
}

TEST_CASE("a merge sees what was stored before its refresh, and keeps that view until its next") {
  SharedPositions hub;
  hub.clock.run(hub.eu.refresh());
  hub.store(2);
  hub.clock.run(hub.us.refresh());
  CHECK(hub.serial_at(hub.us) == 2);
  CHECK(hub.serial_at(hub.eu) == 1);
}

TEST_CASE("a merge that is stopped while it reads the positions leaves that to another") {
  SharedPositions hub;
  {
    proxy::PositionStore stopped(hub.eu_clients.destination, hub.tables.positions);
    const auto reading = stopped.refresh();
    hub.clock.run_due();
    REQUIRE_FALSE(reading.is_done());
  }
  hub.clock.run(hub.us.refresh());
  CHECK(hub.serial_at(hub.us) == 1);
}

}  // namespace standby
