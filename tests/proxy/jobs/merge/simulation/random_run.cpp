#include "tests/proxy/jobs/merge/simulation/audit.hpp"
#include "tests/proxy/jobs/merge/simulation/events.hpp"
#include "tests/proxy/jobs/merge/simulation/following.hpp"
#include "tests/proxy/jobs/merge/simulation/group_audit.hpp"
#include "tests/proxy/jobs/merge/simulation/quota.hpp"
#include "tests/proxy/jobs/merge/simulation/replacement.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

void merge_under_faults(Hub& hub) {
  auto& world = hub.world;
  std::map<int, Event> events;  // by step
  for (int left = hub.handicap == nullptr ? world.draw(3) : 0; left > 0; --left)
    events[3 + world.draw(22)] = static_cast<Event>(world.draw(static_cast<std::size_t>(Event::count)));
  for (int step = 0; step < 25; ++step) {
    for (auto& site : hub.sites)
      for (auto& instance : site.instances)
        if (!instance && !world.one_in(3)) instance = hub.start_with_faults(site);
    hub.write_burst();
    // The wait is usually short, so that the fault or event comes while the burst's Produce requests are in flight.
    world.run_for(world.one_in(3) ? world.clock.between(0s, 15s) : world.clock.between(0ms, 100ms));
    if (events.contains(step))
      cause(hub, events.at(step));
    else
      cause_fault(hub, events.empty());
  }
}

// A quota delays each request of a run by up to 25 s, so a long run outlasts the ten minutes of a watch.
void await_delayed_requests(Hub& hub) {
  hub.world.run_for(9min);
  for (std::int64_t before = -1; std::exchange(before, hub.merged_size()) != hub.merged_size();)
    hub.world.run_for(1min);
}

void end_faults(Hub& hub) {
  hub.world.note("-- all faults end");
  hub.destination->end_transaction("other", true);
  hub.damaged_runs = 0;
  if (hub.has(Event::quota)) await_delayed_requests(hub);
  for (auto& site : hub.sites) hub.kill_instances(site);
  if (hub.world.has_logged("found records at the destination")) ++hub.world.counts["runs that recognized batches"];
}

RunResult run_shared_topic(std::uint64_t seed) {
  World world(seed);
  Hub hub(world);
  return world.play([&] {
    merge_under_faults(hub);
    end_faults(hub);
    hub.write_burst();  // so that `status` and `verify` always have something to find
    audit_all(hub);
    hub.forgotten.clear();
    audit_group_moves(hub);
    cause_mishap(hub, seed);
    replace_foreign_copier(world);
    if (seed % 4 == 0) stop_under_quota(world);
  });
}

}  // namespace

RunResult run_random_merge(std::uint64_t seed) {
  auto result = run_random_following(seed);
  if (!result.violation.empty()) return result;
  auto shared = run_shared_topic(seed);
  result.violation = std::move(shared.violation);
  std::ranges::move(shared.log, std::back_inserter(result.log));
  for (const auto& [name, count] : shared.counts) result.counts[name] += count;
  for (const auto& [title, usage] : shared.excuses) result.excuses[title] += usage;
  return result;
}

}  // namespace standby
