#include "tests/proxy/jobs/merge/simulation/group_audit.hpp"

#include <fmt/format.h>

#include "tests/proxy/jobs/merge/group_mover.hpp"
#include "tests/proxy/jobs/merge/simulation/audit.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using proxy::group_move::Direction;
using proxy::group_move::GroupPlan;
namespace refused = proxy::group_move::refused;

class GroupAudit {
 public:
  GroupAudit(Hub& hub, std::string group) : hub_(hub), group_(std::move(group)) {}

  void move_lagging_group() {
    const std::int64_t lag_max = world_.one_in(2) ? 30 : 3000;
    place(lag_max);
    const auto plan = move(Direction::to_hub);
    if (!is_moved(plan)) return;
    require_no_skip();
    if (hub_.happened.empty() && hub_.handicap == nullptr) require_best(plan);
    for (TopicPartition target{merged, 0}; target.partition < hub_.folded_to; ++target.partition)
      hub_.destination->commit(group_, target,
                               between(hub_.destination->committed(group_, target), hub_.destination->log_end(target)));
    if (is_moved(move(Direction::back))) require_no_skip_back();
  }

  // Records are written and merged while one of the command's requests for the hub's offsets is delayed.
  void move_under_traffic() {
    for (auto& site : hub_.sites) site.instances[0] = start_mirror(world_, site.route);
    world_.run_for(30s);
    place(0);
    bool has_asked_source = false;  // the earlier requests to the hub are for its internal topics
    auto skipped = world_.draw(3);
    const auto plan = move(Direction::to_hub, [&](const config::HostPort& to, std::string_view api) {
      if (api != "ListOffsets") return memory::Fault::none;
      const bool is_hub = to.host[0] == hub_.destination->options().name[0];
      if (!is_hub) has_asked_source = true;
      if (!is_hub || !has_asked_source) return memory::Fault::none;
      if (skipped-- != 0) return memory::Fault::none;
      hub_.write_burst();
      return memory::Fault::delay;
    });
    for (auto& site : hub_.sites) MergeAudit(hub_, site).drain();
    if (is_moved(plan)) require_no_skip();
  }

 private:
  std::int64_t between(std::int64_t low, std::int64_t high) {
    return low + world_.draw(static_cast<std::size_t>(high - low + 1));
  }

  void place(std::int64_t lag_max) {
    for (const auto& site : hub_.sites)
      for (const auto& partition : hub_.partitions_of(site)) {
        const auto end = site.cluster().log_end(partition);
        const auto offset = placed_[{site.name, partition}] =
            between(std::max(site.cluster().log_start(partition), end - lag_max), end);
        site.cluster().commit(group_, partition, offset);
      }
  }

  GroupPlan move(Direction direction, decltype(memory::Faults::decide) decide = {}) {
    std::vector<Route> file;
    std::ranges::transform(hub_.sites, std::back_inserter(file), &Hub::Site::route);
    GroupMover mover(world_, file,
                     {{group_}, direction, {refused::other_sources.code, refused::merge_behind.code}, 1s});
    mover.faults->decide = std::move(decide);
    return mover.plan().commit().at(0);
  }

  bool is_moved(const GroupPlan& plan) {
    hub_.ledger.count(*hub_.destination);
    for (const auto& refusal : plan.findings.all()) {
      world_.happen(fmt::format("groups move: {}", refusal.type->code));
      // The audit has left an aborted transaction unmerged. After a reset or two moves, a former id cannot be told from
      // another site's.
      const bool is_true =
          refusal.is(refused::merge_behind) ||
          (refusal.is(refused::other_sources) &&
           (hub_.has(Event::source_moves) || hub_.has(Event::source_id_changes) || hub_.has(Event::cloned_disk))) ||
          (refusal.is(refused::records_missing) && hub_.ledger.has([this](const Ledger::Record& one) {
            return is_unread(one) && (one.copies.is_short() || one.copies.has_expired);
          }));
      require(is_true, "groups move has a false alarm: " + refusal.message);
    }
    require(plan.commit != GroupPlan::Commit::failed, plan.commit_error);
    if (plan.commit == GroupPlan::Commit::done) world_.happen("a group moves");
    return plan.commit == GroupPlan::Commit::done;
  }

  bool is_unread(const Ledger::Record& record) const {
    return record.is_at_source && record.offset >= placed_.at({record.site, record.log.partition});
  }
  TopicPartition target_of(const Ledger::Record& record) const {
    return {merged, record.log.partition.partition % hub_.folded_to};
  }
  // How many equal records the group gets at the hub from its offset on.
  std::int64_t delivered(const Ledger::Record& record) const {
    const auto& offsets = record.copies.offsets;
    return offsets.end() - std::ranges::lower_bound(offsets, hub_.destination->committed(group_, target_of(record)));
  }

  void require_no_skip() const {
    hub_.ledger.has([this](const Ledger::Record& record) {
      const auto unread =
          std::ranges::count_if(record.copies.originals, [this](const auto* one) { return is_unread(*one); });
      if (unread > 0 && delivered(record) < unread) throw Violation("the moved group skips " + record.key);
      return false;
    });
  }

  void require_best(const GroupPlan& plan) const {
    for (const auto& planned : plan.offsets) {
      std::int64_t again = 0;
      bool begins_at_unread = false;
      hub_.ledger.has([&](const Ledger::Record& record) {
        if (target_of(record) != planned.partition) return false;
        if (&record == record.copies.originals.front()) again += delivered(record);
        if (is_unread(record)) --again;
        if (is_unread(record) && std::ranges::count(record.copies.offsets, planned.offset) > 0) begins_at_unread = true;
        return false;
      });
      require(begins_at_unread || planned.offset == hub_.destination->log_end(planned.partition),
              "a higher offset would skip nothing");
      require(again <= planned.reread,
              fmt::format("the group reads {} records again, not up to {}", again, planned.reread));
    }
  }

  void require_no_skip_back() const {
    const auto is_passed = [this](const Ledger::Record* one) {
      return is_unread(*one) && one->offset < std::ranges::find(hub_.sites, one->site, &Hub::Site::name)
                                                  ->cluster()
                                                  .committed(group_, one->log.partition);
    };
    hub_.ledger.has([&](const Ledger::Record& record) {
      if (is_passed(&record) && std::ranges::count_if(record.copies.originals, is_passed) >
                                    std::ssize(record.copies.offsets) - delivered(record))
        throw Violation("after --back, the group skips " + record.key);
      return false;
    });
  }

  Hub& hub_;
  World& world_ = hub_.world;
  const std::string group_;
  std::map<std::pair<char, TopicPartition>, std::int64_t> placed_;
};

}  // namespace

void audit_group_moves(Hub& hub) {
  GroupAudit(hub, "lagging").move_lagging_group();
  if (hub.world.one_in(4)) GroupAudit(hub, "caught-up").move_under_traffic();
}

}  // namespace standby
