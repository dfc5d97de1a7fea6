// The pipelined write path: when it is taken, what it gains, and what it risks.
#include "proxy/jobs/copy/model/copy_speed.hpp"
#include "proxy/jobs/mirror/replication/hole_pace.hpp"
#include "tests/proxy/jobs/mirror/replication/scenario.hpp"

namespace simulation {
namespace {

// A hole takes about 28 ms on the replicated path, and 11 ms on the pipelined one.
constexpr auto too_fast = 20ms, far_too_fast = 4ms;

// Runs until the event has just happened, and the destination's log ends with an unreplicated marker or batch.
void run_until_exposed(Scenario& world, const std::string& event, bool ends_with_marker) {
  const auto& log = world.destination.log;
  for (const auto deadline = world.now + 10s; world.now < deadline;) {
    const auto before = world.counts[event];
    world.run_for(100us);
    if (world.counts[event] > before && log.end > world.destination.follower.end &&
        log.journal.back()->is_marker() == ends_with_marker)
      return;
  }
  FAIL("no write was exposed");
}

}  // namespace

TEST_CASE("pipelining keeps up with a source that the replicated path falls behind") {
  const bool may_pipeline = GENERATE(true, false);
  Scenario world({.may_pipeline = may_pipeline});
  world.commit_steadily(too_fast, 30s);
  world.run_for(29s);
  const auto status = world.status();
  REQUIRE(status.holes);
  CHECK(std::abs(status.holes->source - 50) < 12);
  CHECK(status.holes->falls_behind == !may_pipeline);
  CHECK(world.has_logged("never catches up") == !may_pipeline);
  CHECK(world.has_logged("pipelining holes") == may_pipeline);
  CHECK((status.pipelined > 0) == may_pipeline);
  CHECK((status.lag() < 150) == may_pipeline);  // a second's worth
  world.run_for(15s);
  world.check_copied(world.source.log.end);
  CHECK_FALSE(world.status().holes);
  CHECK(world.has_logged("turn `pipelining` on") == !may_pipeline);
  CHECK(world.has_logged("no longer falls behind") == !may_pipeline);
}

TEST_CASE("a source that outruns pipelining too is reported with both rates") {
  Scenario world;
  world.commit_steadily(far_too_fast, 15s);
  world.run_for(14s);
  const auto holes = world.status().holes.value();
  CHECK(holes.falls_behind);
  CHECK(std::abs(holes.source - 250) < 60);
  CHECK(holes.destination > 55);
  CHECK(world.has_logged("commit.interval.ms"));
}

TEST_CASE("a partition that would catch up anyway is not pipelined") {
  Scenario world;
  world.commits_fail_until = world.now + 2s;
  world.commit_steadily(far_too_fast, 2s);
  world.commit_steadily(100ms, 40s);
  world.run_for(40s);
  world.check_copied(world.source.log.end);
  CHECK(world.status().markers > 800);
  CHECK(world.counts["pipelined write"] == 0);
}

TEST_CASE("a backlog of holes is not pipelined, nor reported, for the sake of new records that have none") {
  Scenario world;
  world.commits_fail_until = world.now + 3s;
  world.commit_steadily(far_too_fast, 3s);
  world.run_for(3s);
  for (int i = 0; i < 400; ++i) {
    world.load(20);
    world.run_for(100ms);
  }
  world.check_copied(world.source.log.end);
  CHECK(world.counts["pipelined write"] == 0);
  CHECK_FALSE(world.has_logged("never catches up"));
}

TEST_CASE("a backlog that would take over half a minute is pipelined") {
  Scenario world;
  world.commits_fail_until = world.now + 8s;
  world.commit_steadily(far_too_fast, 8s);
  world.run_for(45s);
  world.check_copied(world.source.log.end);
  CHECK(world.status().pipelined > 1500);
}

TEST_CASE("pipelining begins within ten seconds although errors keep ending the writer") {
  Scenario world;
  world.run_for(2s);
  world.commit_steadily(too_fast, 10s);
  for (int i = 0; i < 4; ++i) {
    world.destination.elect();
    world.run_for(2500ms);
  }
  CHECK(world.counts["pipelined write"] > 0);
}

TEST_CASE("the time that a busy machine takes between writes does not count as spare") {
  // In 2 s, the source makes 120 holes. The writer fills 100, and has a write in flight for only a part of the time.
  const auto needs_pipelining = [](Duration busy, std::int64_t backlog) {
    proxy::HolePace pace;
    const Time begin(1h), end = begin + 2s;
    pace.observe({begin, {}, 0, begin, backlog});
    const proxy::WriteTotals totals{.offsets = 200, .batches = 100, .bytes = 10'000, .holes = 100, .busy = busy};
    pace.judge(pace.observe({end, totals, 240, end, backlog + 40}).value(), 0.5);
    return pace.needs_pipelining(1000);
  };
  CHECK(needs_pipelining(1200ms, 200));
  CHECK_FALSE(needs_pipelining(1200ms, 0));
  CHECK_FALSE(needs_pipelining(500ms, 200));  // it waits for something else
}

TEST_CASE("a destination that fills one or two holes a second is measured too") {
  Scenario world({.may_pipeline = false});
  world.faults.replication_lag = 400ms;
  world.commit_steadily(400ms, 40s);
  world.run_for(39s);
  CHECK(world.has_logged("about 2.5 holes a second, and the mirror can fill about 1.2"));
}

TEST_CASE("a partition that a quota holds back is not pipelined") {
  Scenario world({.has_quota = true});
  world.commit_steadily(too_fast, 20s);
  world.run_for(19s);
  CHECK(world.status().lag() > 150);
  CHECK(world.counts["pipelined write"] == 0);
  CHECK_FALSE(world.has_logged("never catches up"));
}

TEST_CASE("pipelining ends when the source slows down") {
  Scenario world;
  world.commit_steadily(too_fast, 10s);
  world.commit_steadily(200ms, 30s);
  world.run_for(20s);
  const auto pipelined = world.status().pipelined;
  CHECK(pipelined > 0);
  world.run_for(11s);
  world.check_copied(world.source.log.end);
  CHECK(world.status().pipelined == pipelined);
}

TEST_CASE("records between gaps that compaction has left are not pipelined") {
  const bool has_gaps = GENERATE(true, false);
  Scenario world({.is_compacted = true});
  for (int i = 0; i < 400; ++i) {
    Batch batch;
    batch.records = {{0, world.timestamp(), Record::content_of('k', "value", "@" + std::to_string(2 * i))}};
    world.source.append(batch, world.timestamp());
    world.source.append({Batch::Type::commit, 1}, world.timestamp());
  }
  // As the cleaner does once a marker's transaction is gone.
  if (has_gaps) {
    std::erase_if(world.source.log.batches, [](const auto& batch) { return batch->is_marker(); });
    world.source.follower = world.source.log;
  }
  world.commit_steadily(far_too_fast, 8s);
  world.run_for(6s);
  CHECK(world.status().position > 100);
  CHECK((world.counts["pipelined write"] == 0) == has_gaps);
  CHECK(world.has_logged("pipelining holes") == !has_gaps);
}

TEST_CASE("a leader that loses a pipelined write and leads again stops the partition, which says why") {
  const bool loses_marker = GENERATE(true, false);
  Scenario world({.is_compacted = GENERATE(false, true)});
  world.commit_steadily(far_too_fast, 8s);
  world.run_for(6s);
  world.faults.slow_replication = 100;
  world.faults.stalled_markers = loses_marker ? 0 : 100;
  run_until_exposed(world, loses_marker ? "pipelined write" : "stalled markers", loses_marker);
  world.regain_leadership(world.destination.log.end - world.destination.log.journal.back()->from);
  world.faults = {};
  world.run_for(10s);
  CHECK(world.counts["limit: leadership regained"] == 1);
  world.check_stopped("leader changed twice during pipelining");
}

TEST_CASE("a refused pipelined batch is sent again with a response, and its error is reported") {
  Scenario world;
  world.commit_steadily(far_too_fast, 8s);
  world.run_for(6s);
  REQUIRE(world.status().pipelined > 0);
  const auto size_max = std::exchange(world.options.batch_size_max, 70);
  world.run_for(3s);
  CHECK(world.status().reason.contains("raise max.message.bytes"));
  world.options.batch_size_max = size_max;
  world.run_for(60s);
  world.check_copied(world.source.log.end);
}

TEST_CASE("the time left follows from how fast the lag shrinks, and a growing lag has none") {
  using Kind = proxy::CopySpeed::Outlook::Kind;
  // The copy takes 100 offsets a second, and learns of the source's end every other second.
  const auto outlooks = [](std::uint64_t backlog, std::uint64_t arriving) {
    proxy::CopySpeed speed(5s);
    std::vector<proxy::CopySpeed::Outlook> all;
    for (std::uint64_t second = 0; second <= 40; ++second) {
      const auto lag = backlog + second / 2 * 2 * arriving - 100 * second;
      speed.add({.at = Time(1h + second * 1s), .offsets = 100 * second, .lag = lag});
      all.push_back(speed.outlook());
    }
    return all;
  };
  CHECK(outlooks(10'000, 0).at(4).seconds_left == 96);
  CHECK(outlooks(10'000, 80).back().kind == Kind::shrinking);
  CHECK(std::abs(outlooks(10'000, 80).back().seconds_left - 460) < 1);
  CHECK(outlooks(10'000, 120).back().kind == Kind::growing);
  CHECK(outlooks(100, 100).back().kind == Kind::caught_up);
  for (const std::uint64_t arriving : {100U, 101U, 120U, 300U})
    for (const auto& outlook : outlooks(10'000, arriving)) CHECK(outlook.kind != Kind::shrinking);
}

}  // namespace simulation
