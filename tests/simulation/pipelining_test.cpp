// The pipelined write path: when it is taken, what it gains, and what it risks.
#include "proxy/mirror/model/copy_speed.hpp"
#include "tests/simulation/scenario.hpp"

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
  CHECK(world.status().reason.find("raise max.message.bytes") != std::string::npos);
  world.options.batch_size_max = size_max;
  world.run_for(60s);
  world.check_copied(world.source.log.end);
}

TEST_CASE("the time left follows from how fast the lag shrinks") {
  using Kind = proxy::CopySpeed::Outlook::Kind;
  const auto outlook = [](std::optional<std::uint64_t> first_lag, std::optional<std::uint64_t> last_lag) {
    proxy::CopySpeed speed(5s);
    speed.add({.at = Time(1h), .offsets = 0, .lag = first_lag});
    speed.add({.at = Time(1h + 2s), .offsets = 200, .lag = last_lag});
    return speed.outlook();
  };
  CHECK(outlook(1020, 1000).kind == Kind::shrinking);
  CHECK(outlook(1020, 1000).seconds_left == 100);
  CHECK(outlook(1000, 1001).kind == Kind::growing);
  CHECK(outlook(1000, 1000).kind == Kind::unknown);
  CHECK(outlook({}, 1000).kind == Kind::unknown);
  CHECK(outlook(1000, {}).kind == Kind::unknown);
  CHECK(outlook(20, 30).kind == Kind::caught_up);
  CHECK(outlook(0, 0).kind == Kind::caught_up);
}

}  // namespace simulation
