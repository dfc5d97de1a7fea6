#include "proxy/jobs/mirror/verify/group_comparison.hpp"

#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/model/group_lag.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

namespace proxy {
namespace {

using kafka::Code;

Async<std::vector<kafka::Group>> list_all_groups(kafka::Client& source) {
  auto pending = may_have_groups(source);  // refreshes the coordinators
  auto listing = co_await source.list_groups();
  co_await pending;
  require_complete(listing, source.metadata());
  co_return std::move(listing.groups);
}

class GroupComparer {
 public:
  GroupComparer(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                std::set<std::string> topics, Scheduler::Duration patience, StartOffsets starts)
      : config_(config),
        source_(source),
        destination_(destination),
        topics_(std::move(topics)),
        patience_(patience),
        starts_(std::move(starts)) {}

  Async<GroupComparison> run() {
    if (config_.groups.empty() || topics_.empty()) co_return result_;
    auto pending = may_have_groups(destination_);
    auto listing = source_.retry([this](kafka::Freshness) { return list_all_groups(source_); });
    if (!co_await may_have_groups(source_)) co_return result_;
    const auto listed = co_await listing;
    destination_has_groups_ = co_await pending;
    std::map<std::string, Async<>> comparisons;
    for (const auto& pattern : config_.groups)
      for (const auto& group : select_groups(pattern, listed, config_.group))
        if (!comparisons.contains(group.id)) comparisons[group.id] = compare(group);
    for (auto& comparison : comparisons) co_await comparison.second;
    std::ranges::sort(result_.groups, {}, &kafka::Group::id);
    std::ranges::stable_sort(result_.differences, {}, &GroupDifference::group);
    std::ranges::sort(result_.unchecked);
    std::ranges::stable_sort(result_.before_start, {}, &GroupDifference::group);
    co_return std::move(result_);
  }

 private:
  Async<> compare(kafka::Group group) {
    try {
      co_await compare_offsets(group);
    } catch (const kafka::Error& error) {
      const bool lacks_api = error.code() == Code::unsupported_api || error.code() == Code::unsupported_version;
      if (group.type != kafka::GroupType::share || !lacks_api) throw;
      result_.unchecked.push_back(group.id);
    }
  }

  Async<> compare_offsets(const kafka::Group& group) {
    auto& scheduler = source_.scheduler();
    const auto first = co_await source_.group_offsets(group);
    std::vector<GroupDifference> open;
    for (const auto& entry : *first)
      if (topics_.contains(entry.first.topic)) open.push_back({group.id, entry.first, entry.second.offset, -1});
    if (open.empty()) co_return;
    co_await compare_with_starts(open);
    const auto deadline = scheduler.now() + patience_;
    // On its way through the barrier, an offset takes many round trips to both clusters.
    constexpr int round_trips = 15;
    auto asked_at = scheduler.now();
    for (auto source = first;;) {
      auto copied = std::make_shared<const kafka::GroupOffsets>();
      if (destination_has_groups_) copied = co_await destination_.group_offsets(group);
      for (auto& one : open) {
        one.source = offset_in(*source, one.partition);
        one.destination = offset_in(*copied, {config_.topic_prefix + one.partition.topic, one.partition.partition});
      }
      std::erase_if(open, [&](const GroupDifference& one) {
        return one.source < 0 || has_arrived(offset_in(*first, one.partition), one.source, one.destination);
      });
      const auto allowance = std::min(round_trips * (scheduler.now() - asked_at), 2 * patience_);
      if (open.empty() || scheduler.now() >= deadline + allowance) break;
      co_await scheduler.sleep_until(scheduler.next_tick(std::chrono::milliseconds(500)));
      if (!destination_has_groups_) destination_has_groups_ = co_await may_have_groups(destination_);
      asked_at = scheduler.now();
      source = co_await source_.group_offsets(group);
    }
    result_.groups.push_back(group);
    for (const auto& one : open) {
      // A cancelled switch leaves a group at the log start if it was before that. It skips no record there.
      std::int64_t log_start = -1;
      if (one.destination > one.source)
        log_start = co_await source_.offset(one.partition, kafka::OffsetSpec::log_start);
      if (one.destination <= one.source || one.destination > log_start) result_.differences.push_back(one);
    }
  }

  Async<> compare_with_starts(std::vector<GroupDifference> offsets) {
    for (auto& one : offsets) {
      const auto starts = starts_.find(one.partition.topic);
      if (starts == starts_.end()) continue;
      one.destination = starts->second.offset(one.partition.partition, 0);
      if (one.source < 0 || one.source >= one.destination) continue;
      const auto log_start = co_await source_.offset(one.partition, kafka::OffsetSpec::log_start);
      one.is_before_start = true;
      one.destination = starts->second.offset(one.partition.partition, log_start);
      if (one.source < one.destination) result_.before_start.push_back(one);
    }
  }

  static std::int64_t offset_in(const kafka::GroupOffsets& offsets, const TopicPartition& partition) {
    const auto found = offsets.find(partition);
    return found == offsets.end() ? -1 : found->second.offset;
  }

  const config::Mirror& config_;
  kafka::Client& source_;
  kafka::Client& destination_;
  std::set<std::string> topics_;
  Scheduler::Duration patience_;
  StartOffsets starts_;
  bool destination_has_groups_ = true;
  GroupComparison result_;
};

}  // namespace

Async<GroupComparison> compare_groups(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                                      std::set<std::string> source_topics, Scheduler::Duration patience,
                                      StartOffsets starts) {
  GroupComparer comparer(config, source, destination, std::move(source_topics), patience, std::move(starts));
  co_return co_await comparer.run();
}

}  // namespace proxy
