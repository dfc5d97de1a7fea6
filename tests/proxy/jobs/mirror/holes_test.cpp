// What `--dry-run` and `status` say about a source that makes holes faster than the mirror can fill them.
#include "proxy/jobs/mirror/preflight/estimate.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

// With a round trip of 20 ms, a hole takes 40 ms on the replicated path and about 22 ms on the pipelined one.
struct BusyPair : Pair {
  BusyPair() {
    network.latency_min = network.latency_max = 10ms;
    create_orders();
  }

  // One transaction in each interval, as long as the result lives and the source takes them.
  Async<> commit_every(std::chrono::milliseconds interval) {
    for (;;) {
      const std::vector<codec::Record> records{{clock.timestamp(), std::to_string(++keys), std::string(100, 'v')}};
      const bool is_written = a.produce_in_transaction(app, "busy", orders, records).has_value();
      a.end_transaction("busy", is_written);
      if (!is_written) co_return;
      co_await clock.sleep(interval);
    }
  }

  proxy::verification::Estimates estimate() {
    Clients clients(*this, forth);
    const std::vector<proxy::SelectedTopic> topics{{.name = "orders", .destination_name = "orders", .partitions = 1}};
    for (auto* client : {&clients.source, &clients.destination}) {
      const auto refresh = client->refresh_metadata();
      REQUIRE(run_until([&] { return refresh.is_done(); }));
    }
    auto task = proxy::verification::estimate_topics(forth.config, clients.source, clients.destination, topics,
                                                     proxy::verification::Extent::new_records_too);
    REQUIRE(run_until([&] { return task.is_done(); }));
    return task.result();
  }
};

}  // namespace

TEST_CASE("the mirror pipelines only through a path that passes on a broker's close") {
  BusyPair pair;
  const bool stays_open = pair.b.has_gateway_that_stays_open = GENERATE(false, true);
  pair.start();
  const auto load = pair.commit_every(30ms);
  pair.run_for(30s);
  CHECK(pair.has_logged("pipelining holes") == !stays_open);
  CHECK(pair.has_logged("holes are not pipelined") == stays_open);
}

TEST_CASE("status says when the mirror never catches up, and committing less often cures it") {
  BusyPair pair;
  pair.start();
  auto load = pair.commit_every(10ms);
  pair.run_for(15s);
  const auto text = pair.expect_status({"falling_behind"});
  CHECK_THAT(text, mentions("orders-0: the source's transactions leave about 100 holes a second"));
  CHECK_THAT(text, mentions("commit.interval.ms"));

  load = pair.commit_every(200ms);
  pair.expect_status({"lagging"});
  pair.run_for(2min);
  pair.expect_status({});
}

TEST_CASE("turning pipelining on lets a mirror catch up, and promote finish under the load") {
  BusyPair pair;
  pair.forth.config.pipelining = false;
  pair.start();
  const auto load = pair.commit_every(33ms);
  pair.run_for(20s);
  pair.expect_status({"falling_behind"});

  pair.mirror.reset();
  pair.forth.config.pipelining = true;
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(3min);
  pair.expect_status({});
  CHECK(pair.mirror->status().total.pipelined > 0);
  pair.expect(0, Verb::promote, pair.forth);
  CHECK(has_all_records(pair.a, pair.b, "orders"));
}

TEST_CASE("a dry run predicts from the round trip whether the mirror keeps up with the holes") {
  const auto [interval, may_pipeline, falls_behind] = GENERATE(table<std::chrono::milliseconds, bool, bool>(
      {{100ms, false, false}, {33ms, false, true}, {33ms, true, false}, {10ms, true, true}}));
  BusyPair pair;
  pair.forth.config.pipelining = may_pipeline;
  pair.forth.config.replication_factor = 1;
  CHECK(pair.estimate().topics.at(0).holes.empty());
  const auto load = pair.commit_every(interval);
  const auto estimates = pair.estimate();
  const auto holes = estimates.topics.at(0).holes.at(0);
  CHECK(std::abs(holes.source * std::chrono::duration<double>(interval).count() - 1) < 0.1);
  CHECK(holes.falls_behind == falls_behind);
  CHECK(estimates.total.seconds.has_value() == !falls_behind);
}

TEST_CASE("a dry run sees the holes while a long transaction holds the last stable offset back") {
  BusyPair pair;
  const auto load = pair.commit_every(33ms);
  pair.run_for(10s);
  const std::vector<codec::Record> records{{pair.clock.timestamp(), "key", "value"}};
  REQUIRE(pair.a.produce_in_transaction(app, "long", orders, records));
  CHECK(std::abs(pair.estimate().topics.at(0).holes.at(0).source - 30) < 3);
}

}  // namespace standby
