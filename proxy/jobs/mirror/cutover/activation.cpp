#include "proxy/jobs/mirror/cutover/activation.hpp"

#include <algorithm>
#include <ranges>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/cutover/restoration.hpp"
#include "proxy/jobs/mirror/cutover/seal.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;

class Activation {
 public:
  Activation(Run& run, kafka::Client& destination, TopicRecords& records, Claim& claim, const Topics& topics,
             Applications applications)
      : applications_(applications),
        report_(run.report),
        destination_(destination),
        records_(records),
        claim_(claim),
        readers_(destination.scheduler(), 512) {
    for (const auto& topic : topics) remaining_.insert(topic.destination_name);
  }

  Async<> attempt() {
    co_await claim_.await_exclusive();
    const auto began_at = destination_.scheduler().now();
    if (!first_attempt_) first_attempt_ = began_at;
    obstacles_.clear();
    std::exception_ptr error;
    try {
      co_await for_each(remaining_, [this](const std::string& topic) { return restore(topic); });
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    std::set<std::string> restored;
    std::ranges::copy_if(remaining_, std::inserter(restored, restored.end()), [this](const std::string& topic) {
      return records_.may_change(topic) && claim_.owned(topic).unrestored;
    });
    co_await release_access(restored, AccessStage::promoted);
    co_await for_each(restored, [this](const std::string& topic) { return release(topic); });
    // An unavailable partition keeps its topic `committed`, but not the applications from the others.
    std::erase_if(usable_,
                  [this](const std::string& topic) { return !remaining_.contains(topic) || opened_.contains(topic); });
    co_await release_access(usable_, AccessStage::unfinished);
    opened_.merge(usable_);
    if (error) std::rethrow_exception(error);
    if (obstacles_.empty()) co_return;
    constexpr std::chrono::seconds election_time{3};
    if (applications_ == Applications::running || began_at < *first_attempt_ + election_time)
      throw RetriableError(obstacles_.begin()->second);
    for (const auto& [topic, obstacle] : obstacles_)
      report_.refuse(found::unfinished, {topic}, "its promotion is not finished: " + obstacle,
                     "Start its brokers, and the instances finish it");
  }

  const std::set<std::string>& withheld() const { return withheld_; }

 private:
  // One attempt's work on one topic.
  struct Work {
    std::string topic;
    TopicRecord record;
    kafka::TopicMetadata metadata = {};
    kafka::TopicConfig config = {};
    std::vector<std::int32_t> unavailable = {};
    std::vector<std::int64_t> cutover = {};
    std::vector<LogContent> content = {};
    std::string obstacle = {};  // why a partition is not done
  };

  Async<> restore(std::string topic) {
    Work work{topic, claim_.owned(topic)};
    if (work.record.unrestored) co_return;
    if (work.record.replicas) work.obstacle = co_await end_backfill(work);
    const bool is_backfilled = !work.obstacle.empty();
    try {
      work.metadata = co_await destination_.topic(topic, kafka::Freshness::refreshed);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition || applications_ == Applications::running) throw;
    }
    // The applications of a switch have arrived by now, and may have deleted the topic.
    if (applications_ == Applications::held && work.metadata.id != work.record.destination_topic_id) co_return;
    work.config = co_await destination_.describe_config(topic);
    work.unavailable = unavailable_partitions(work.metadata, destination_.metadata().brokers,
                                              number_of(work.config, min_in_sync_key, 1));
    work.content.resize(work.metadata.leaders.size());
    work.cutover = work.record.cutover.offsets;
    if (!work.record.is_sealed()) work.cutover.resize(std::max(work.cutover.size(), work.content.size()), -1);
    co_await for_each(std::views::iota(0, work.metadata.partitions()),
                      [&](std::int32_t index) { return close(work, index); });
    // Applications may write after a partial result, so it is stored: a repetition must not seal those partitions
    // again.
    if (work.cutover != work.record.cutover.offsets) {
      co_await claim_.update(topic, [&](TopicRecord& sealed) {
        sealed.cutover.offsets = work.cutover;
        note_foreign_records(topic, sealed);
      });
    }

    auto plan = plan_restoration(work.record, work.config, work.metadata,
                                 work.obstacle.empty() ? std::optional(work.content) : std::nullopt);
    if (is_backfilled) co_await demand_replicas(work, plan);
    co_await apply(work, plan);
    usable_.insert(topic);
    if (!work.obstacle.empty()) {
      obstacles_[topic] = work.obstacle;
      co_return;
    }
    // The ACLs that are released next may keep this principal from the topic's settings.
    co_await claim_.update(topic, [&](TopicRecord& restored) {
      restored.unrestored = plan.unrestored;
      restored.replicas.reset();
      restored.promoted_starts.clear();
      for (const auto& log : work.content) restored.promoted_starts.push_back(log.start);
    });
  }

  // Only the seal can tell them from the applications' records, so a repeated failover goes by the topic's record.
  void note_foreign_records(const std::string& topic, TopicRecord& record) const {
    const auto is_found = [&](const Finding& one) {
      return one.is(found::foreign_records) && one.subjects.contains(topic);
    };
    if (applications_ == Applications::running && std::ranges::any_of(report_.findings.all(), is_found) &&
        !std::ranges::contains(record.failed_for, found::foreign_records.code))
      record.failed_for.emplace_back(found::foreign_records.code);
  }

  // Returns what is still to happen. Applications can use the topic meanwhile.
  Async<std::string> end_backfill(const Work& work) {
    try {
      co_return co_await restore_replicas(destination_, work.topic, *work.record.replicas, records_.guard(work.topic));
    } catch (const std::runtime_error& error) {
      co_return error.what();
    }
  }

  // A backfill's min.insync.replicas=1 would let one replica acknowledge the applications' records. With the real
  // value, producers wait for the others instead. That comes after the seal, whose marker would wait for them too.
  Async<> demand_replicas(const Work& work, Restoration& plan) {
    auto needed = co_await real_min_in_sync(destination_, work.topic, work.record.replicas->min_in_sync);
    needed = std::max(needed, number_of({work.record.real_configs()}, min_in_sync_key, 1));
    for (const auto& entry : work.record.replicas->assignment) needed = std::min(needed, std::ssize(entry.second));
    if (needed > number_of(work.config, min_in_sync_key, 1)) plan.changes[min_in_sync_key] = std::to_string(needed);
  }

  // Ends the partition's life as a copy, and looks at what it holds.
  Async<> close(Work& work, std::int32_t index) {
    const TopicPartition partition{work.topic, index};
    const auto i = static_cast<std::size_t>(index);
    if (std::ranges::binary_search(work.unavailable, index)) {
      if (work.obstacle.empty()) work.obstacle = to_string(partition) + " has no leader or too few replicas in sync";
      co_return;
    }
    const auto permit = co_await readers_.acquire(1);
    const auto guard = records_.guard(work.topic);
    try {
      if (i < work.cutover.size() && work.cutover[i] < 0) {
        const auto offset = co_await seal(destination_, partition, work.record, guard, report_);
        if (has_delete_policy(work.config)) co_await delete_padding(destination_, partition, offset, guard, report_);
        work.cutover[i] = offset;
      }
      work.content[i] = co_await inspect_content(destination_, partition, work.record, work.config);
      // A marker's timestamp rolls the segment, so the applications' records will not expire with the padding's.
      if (work.content[i].begins_without_timestamp) co_await seal(destination_, partition, work.record, guard, report_);
    } catch (const kafka::Error& error) {
      if (!error.is_retriable()) throw;
      work.obstacle = to_string(partition) + ": " + error.what();
    } catch (const RetriableError& error) {
      work.obstacle = error.what();
    }
  }

  // False: the cluster refuses the values.
  Async<bool> try_to_set(const std::string& topic, kafka::Configs values) {
    try {
      co_await alter_topic(destination_, topic, std::move(values), records_.guard(topic));
      co_return true;
    } catch (const kafka::Error& error) {
      if (error.is_retriable() || error.is_authorization_failure()) throw;
      co_return false;
    }
  }

  // A setting that the cluster refuses must not keep the topic from the applications.
  Async<> apply(const Work& work, Restoration& plan) {
    if (plan.changes.empty()) co_return;
    const bool is_accepted = co_await try_to_set(work.topic, plan.changes);
    for (const auto& change : is_accepted ? kafka::Configs() : plan.changes) {
      // With the copy's delete policy, retention would delete from a compacted topic.
      bool is_set = !change.first.starts_with("retention.") || !plan.unrestored.contains("cleanup.policy");
      const kafka::Configs one{change};
      if (is_set) is_set = co_await try_to_set(work.topic, one);
      if (is_set) continue;
      plan.unrestored[change.first] = work.config.value(change.first);
      plan.changes.erase(change.first);
    }
    // The first record of an application must already get the real timestamp type and compression.
    std::erase_if(plan.changes, [&](const auto& change) { return !work.config.values.contains(change.first); });
    const auto ignored = co_await await_settings(destination_, work.topic, plan.changes, records_.guard(work.topic));
    for (const auto& change : ignored) plan.unrestored[change.first] = work.config.value(change.first);
  }

  Async<> release_access(std::set<std::string> topics, AccessStage stage) {
    const auto skipped = co_await release_write_access(destination_, records_, topics, stage);
    for (const auto& line : skipped.meaningless) report_.warn(found::acls, {}, line);
    withheld_.insert_range(skipped.withheld);
  }

  Async<> release(std::string topic) {
    const auto record = claim_.owned(topic);
    for (const auto& entry : *record.unrestored)
      report_.warn(found::unrestored, {topic}, assessment::describe_unrestored(record, entry.first));
    co_await claim_.enter(topic, State::promoted);
    remaining_.erase(topic);
  }

  Applications applications_;
  Report& report_;
  kafka::Client& destination_;
  TopicRecords& records_;
  Claim& claim_;
  Semaphore readers_;
  std::set<std::string> remaining_;
  std::set<std::string> usable_, opened_;  // in part: before and after their ACLs are released
  std::set<std::string> withheld_;
  std::map<std::string, std::string> obstacles_;  // of this attempt, by topic
  std::optional<Scheduler::Time> first_attempt_;
};

}  // namespace

Async<> activate(Run& run, kafka::Client& destination, TopicRecords& records, Claim& claim, const Topics& topics,
                 Applications applications) {
  Activation activation(run, destination, records, claim, topics, applications);
  co_await run.final_step("activate", "restoring settings and write access at the destination",
                          [&] { return activation.attempt(); });
  if (activation.withheld().empty()) co_return;
  for (const auto& line : activation.withheld()) run.report.warn(found::acls, {}, line);
  fail_for_withheld_acls(run.report);
}

void fail_for_withheld_acls(Report& report) {
  report.advice = "The topics are promoted. Give the applications the access that the warnings name.";
  throw FatalError("the destination lacks ACLs that applications had at the source");
}

}  // namespace proxy::cutover
