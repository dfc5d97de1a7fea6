#include "tests/proxy/jobs/merge/simulation/following.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/following/stamp.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "tests/proxy/jobs/merge/group_mover.hpp"
#include "tests/proxy/jobs/merge/simulation/audit.hpp"
#include "tests/proxy/jobs/merge/simulation/events.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using Record = Ledger::Record;

constexpr std::int32_t partition_count = 2;

int number_of(const Record& record) {
  return std::stoi(record.key);
}

// A consumer group at the source. What it has read is noted by record, so that no check relies on the program's marks.
struct Application {
  std::string group;
  std::int64_t lag_max;
  std::array<std::int64_t, partition_count> offsets = {};
  // For each record that it has ever read, the number of the source's newest record at that time. That may be output.
  std::map<const Record*, int> read = {};
  std::array<std::int64_t, partition_count> moved_to = {};  // by the remedy, which skips other writers' records
};

class FollowingRun {
 public:
  explicit FollowingRun(Hub& hub) : hub_(hub) {}

  void play() {
    merge_under_faults();
    end_faults();
    check_status();
    if (is_undisturbed()) lose_old_copies();
    follow_remedy();
  }

 private:
  Cluster& source() const { return site_.cluster(); }
  Cluster& destination() const { return *hub_.destination; }
  Route route_with_groups() const {
    auto route = site_.route;
    route.merge->groups = hub_.following_groups;
    return route;
  }
  // Only kills, lost requests, restarts and clean elections.
  bool is_undisturbed() const { return hub_.happened.empty() && hub_.handicap == nullptr && !hub_.has_other_writers; }

  // ---- What happens

  void merge_under_faults() {
    constexpr int steps = 14;
    std::map<int, Event> events;
    for (int left = hub_.handicap == nullptr ? world_.draw(3) : 0; left > 0; --left) {
      // A third partition would share one of the ledger's two, and a clone's run has no groups.
      const auto event = world_.one_in(3) ? Event::unclean_election
                                          : static_cast<Event>(world_.draw(static_cast<std::size_t>(Event::count)));
      if (event != Event::source_grows && event != Event::cloned_disk) events[2 + world_.draw(steps - 2)] = event;
    }
    const auto lost_at = world_.draw(steps);
    destination().commit(at_destination, {merged, 0}, 0);
    for (int step = 0; step < steps; ++step) {
      for (auto& instance : site_.instances)
        if (!instance && !world_.one_in(3)) instance = hub_.start_with_faults(site_);
      consume();
      hub_.write_burst();
      if (world_.one_in(2)) consume();
      world_.run_for(world_.one_in(3) ? world_.clock.between(0ms, 100ms) : world_.clock.between(0s, 15s));
      if (step == lost_at) lose_source();
      check_commits();
      if (events.contains(step))
        cause_event(events.at(step));
      else
        cause_fault(hub_, false);
      check_commits();
    }
  }

  void consume() {
    for (auto& application : applications_)
      for (TopicPartition partition{"orders", 0}; auto& offset : application.offsets) {
        const auto start = source().log_start(partition), end = source().log_end(partition);
        const auto lag = world_.draw(static_cast<std::size_t>(application.lag_max) + 1);
        const bool rewinds = world_.one_in(12);
        if (rewinds) world_.happen("rewound group");
        commit(application, partition,
               std::clamp(rewinds ? offset - world_.draw(200) : std::max(offset, end - lag), start, end));
        ++partition.partition;
      }
    source().commit(at_destination, {"orders", 1}, source().log_end({"orders", 1}));
  }

  // A record that the source has lost counts as read once the group has passed its offset.
  void commit(Application& application, const TopicPartition& partition, std::int64_t offset) {
    application.offsets.at(static_cast<std::size_t>(partition.partition)) = offset;
    source().commit(application.group, partition, offset);
    int newest = 0;
    ledger_.has([&](const Record& record) {
      newest = std::max(newest, number_of(record));
      return false;
    });
    ledger_.has([&](const Record& record) {
      if (record.log.partition == partition && record.offset < offset && !of_deleted_topics_.contains(&record))
        application.read.try_emplace(&record, newest);
      return false;
    });
  }

  void lose_source() {
    world_.happen("lost source");
    hub_.interrupt(hub_.uncommitted());
    source().stop();
    world_.run_for(world_.clock.between(0s, 20s));
    check_commits();
    source().start();
  }

  void cause_event(Event event) {
    const auto& former = destination();
    cause(hub_, event);
    if (event == Event::source_recreated) {
      ledger_.has([this](const Record& record) {
        if (!record.is_at_source) of_deleted_topics_.insert(&record);
        return false;
      });
      for (auto& application : applications_) application.offsets = {};
    }
    if (event == Event::destination_recreated) hub_.truncations.clear();
    if (event != Event::destination_moves || world_.one_in(2)) return;
    // A mirror takes the commits along, up to its copy's end.
    for (const auto& application : applications_)
      for (const auto& [partition, commit] : former.commits(application.group))
        destination().commit(application.group, partition, std::min(commit.offset, destination().log_end(partition)),
                             commit.metadata);
  }

  void end_faults() {
    world_.note("-- all faults end");
    hub_.damaged_runs = 0;
    if (hub_.has(Event::quota)) world_.run_for(20min);
    audit_all(hub_);
    hub_.forgotten.clear();
    site_.instances[0] = start_mirror(world_, route_with_groups());
    world_.run_for(30s);
    consume();
    world_.run_for(10s);
  }

  // Retention deletes records that the lagging group has not read.
  void lose_old_copies() {
    const TopicPartition target{merged, 0};
    destination().delete_records(target, destination().log_end(target) - 1);
    world_.run_for(10s);
    check_status();
  }

  void follow_remedy() {
    namespace moving = proxy::group_move;
    auto& application = applications_.front();
    const auto catch_up = [&] {
      for (TopicPartition partition{"orders", 0}; partition.partition < partition_count; ++partition.partition)
        commit(application, partition, source().log_end(partition));
      world_.run_for(10s);
    };
    catch_up();
    if (state_of(ask_status(world_, route_with_groups()), application) == proxy::FollowingGroup::State::following)
      return;
    const moving::Request request{
        {application.group},
        moving::Direction::to_hub,
        {moving::refused::members.code, moving::refused::has_offsets.code, moving::refused::other_sources.code}};
    const auto plan = GroupMover(world_, {route_with_groups()}, request).plan().commit().at(0);
    require(plan.commit == moving::GroupPlan::Commit::done, "the remedy is refused");
    world_.happen("remedy: groups move");
    for (const auto& one : plan.offsets)
      application.moved_to.at(static_cast<std::size_t>(one.partition.partition)) = one.offset;
    // The first batch after a pause goes alone, so it is counted although other records may precede it.
    for (TopicPartition partition{"orders", 0}; partition.partition < partition_count; ++partition.partition)
      hub_.write(site_, partition, {{world_.clock.timestamp(), "0 after the remedy", "v"}});
    world_.run_for(5s);
    hub_.write_burst();
    catch_up();
    require(state_of(check_status(), application) == proxy::FollowingGroup::State::following,
            "the remedy does not help");
  }

  // ---- The checks

  static proxy::FollowingGroup::State state_of(const proxy::inspect::MergeStatus& status,
                                               const Application& application) {
    const auto found = std::ranges::find(status.groups, application.group, &proxy::FollowingGroup::name);
    require(found != status.groups.end(), "status overlooks " + application.group);
    return found->state;
  }

  // The limits in the manual: a commit can lie beyond an unclean election's cut, or reach a recreated topic.
  bool is_excused(const Application& application, const TopicPartition& target, std::int64_t offset) const {
    const auto is_cut = [&](const Hub::Truncation& cut) {
      return cut.partition == target.partition && offset >= cut.to && offset < cut.from;
    };
    if (std::ranges::any_of(hub_.truncations, is_cut)) {
      ++world_.counts["excused: a group skips a record that has replaced a truncated one"];
      return true;
    }
    const auto stamp = proxy::following::parse_stamp(destination().commits(application.group).at(target));
    const auto pair = proxy::topic_pair_id(source().topic_id("orders"), destination().topic_id(merged));
    if (!hub_.has(Event::destination_recreated) || (stamp && stamp->pair == pair)) return false;
    ++world_.counts["excused: a commit in flight has reached a recreated topic"];
    return true;
  }

  // What the application would skip if it started at the destination now.
  void require_no_skip(const Application& application, const Ledger::Filter& is_read) const {
    int unmerged = INT_MAX;  // the number of the oldest such record
    ledger_.has([&](const Record& record) {
      if (record.copies.offsets.empty()) unmerged = std::min(unmerged, number_of(record));
      return false;
    });
    for (TopicPartition target{merged, 0}; target.partition < partition_count; ++target.partition) {
      const auto start = destination().committed(application.group, target);
      ledger_.has([&](const Record& record) {
        const auto& copies = record.copies.offsets;
        if (record.log.partition.partition != target.partition || copies.empty() || copies.back() >= start)
          return false;
        if (!is_read(record))
          require(is_excused(application, target, copies.back()),
                  fmt::format("the following group {} skips {}", application.group, record.key));
        else if (hub_.happened.empty() && destination().log_start({merged, 0}) == 0 && number_of(record) > 0)
          require(application.read.at(&record) < unmerged, "a following group has overtaken its output");
        return false;
      });
      for (const auto& stored : destination().read(target))
        if (stored.key == "other" && stored.offset < start &&
            stored.offset >= application.moved_to.at(static_cast<std::size_t>(target.partition)))
          require(is_excused(application, target, stored.offset), "a following group skips another writer's record");
    }
  }

  void check_commits() {
    ledger_.count(destination());
    for (const auto& application : applications_)
      require_no_skip(application, [&](const Record& record) {
        return application.read.contains(&record) || is_passed_by_remedy(application, record);
      });
    if (hub_.moves() > 0 || hub_.has(Event::destination_recreated)) return;
    const auto own = destination().commits(at_destination);
    require(own.size() == 1 && own.begin()->second.offset == 0 && own.begin()->second.metadata.empty(),
            "the merge has changed the commits of an application at the destination");
  }

  // The command knows only the records that the source still has.
  static bool is_passed_by_remedy(const Application& application, const Record& record) {
    return !record.is_at_source &&
           record.copies.offsets.back() <
               application.moved_to.at(static_cast<std::size_t>(record.log.partition.partition));
  }

  // A group of which `status` has nothing to say has followed its rewinds too, and needs no auto.offset.reset.
  proxy::inspect::MergeStatus check_status() {
    auto status = ask_status(world_, route_with_groups());
    check_commits();
    for (const auto& application : applications_) {
      if (state_of(status, application) != proxy::FollowingGroup::State::following) {
        require(!is_undisturbed(), "a following group is stuck without a cause: " + application.group);
        require(status.findings.has(proxy::merge_found::group_behind) ||
                    status.findings.has(proxy::merge_found::group_not_followed),
                "status has no finding for " + application.group);
        world_.happen("a group stays behind");
        continue;
      }
      world_.happen("a group follows");
      require_no_skip(application, [&](const Record& record) {
        return !record.is_at_source ||
               record.offset < application.offsets.at(static_cast<std::size_t>(record.log.partition.partition));
      });
      for (TopicPartition target{merged, 0}; target.partition < partition_count; ++target.partition)
        require(destination().committed(application.group, target) >= destination().log_start(target),
                "a following group depends on auto.offset.reset");
    }
    return status;
  }

  static constexpr const char* at_destination = "app-at-destination";  // it has committed there itself

  Hub& hub_;
  World& world_ = hub_.world;
  Ledger& ledger_ = hub_.ledger;
  Hub::Site& site_ = hub_.sites.front();
  std::array<Application, 2> applications_{{{"app-current", 3}, {"app-lagging", 200}}};
  std::set<const Record*> of_deleted_topics_;
};

}  // namespace

RunResult run_random_following(std::uint64_t seed) {
  World world(seed);
  Hub hub(world, {"app-.*"});
  return world.play([&] { FollowingRun(hub).play(); });
}

}  // namespace standby
