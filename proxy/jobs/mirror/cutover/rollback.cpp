#include "proxy/jobs/mirror/cutover/rollback.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy::cutover {
namespace {

class Rollback {
 public:
  Rollback(Run& run, kafka::Client& source, const kafka::Client& destination, TopicRecords& records, Claim& claim,
           const Topics& topics)
      : run_(run), source_(source), destination_(destination), records_(records), claim_(claim), topics_(topics) {}

  Async<bool> run() {
    const bool is_decided =
        co_await finishes_within(source_.scheduler(), std::chrono::seconds(15), enter_all(State::cancelling));
    co_await run_.final_step("unfence", "lifting the fence", [&] { return is_decided ? finish() : lift_undecided(); });
    if (!is_decided) throw FatalError("the destination does not respond, so the cancellation is not recorded");
    for (const auto& name : foreign_)
      run_.report.warn(found::stays_fenced, {name}, "stays fenced by a promotion to another cluster");
    co_return foreign_.empty() && std::ranges::all_of(topics_, [this](const SelectedTopic& topic) {
      return records_.find(topic.destination_name).value_or(TopicRecord()).is_synced();
    });
  }

 private:
  // For the others, their new owner decides.
  Topics owned() const {
    auto topics = topics_;
    std::erase_if(topics, [this](const SelectedTopic& topic) {
      return !records_.may_change(topic.destination_name) || claim_.owned(topic.destination_name).is_promoted();
    });
    return topics;
  }

  Async<> enter(std::string topic, State state) {
    try {
      co_await claim_.enter(topic, state);
    } catch (const FatalError&) {
      if (records_.may_change(topic)) throw;
    }
  }

  Async<> enter_all(State state) {
    const auto topics = owned();
    co_await for_each(topics, [&](const SelectedTopic& topic) { return enter(topic.destination_name, state); });
  }

  Async<> finish() {
    Fence fence(source_, [this](const std::string& record) { return records_.guard(record); });
    // Without the ACL transactions begin again, and would hang if a previous owner then refused their markers.
    const auto has_acl = [](const FenceTarget& target) { return target.original && target.original->has_acl; };
    if (std::ranges::any_of(fence_targets(destination_, claim_, owned()), has_acl)) co_await claim_.await_exclusive();
    co_await fence.lift(fence_targets(destination_, claim_, owned()));
    co_await claim_.await_exclusive();  // until then a previous owner may set the fence again
    foreign_ = co_await fence.lift(fence_targets(destination_, claim_, owned()));
    co_await enter_all(State::mirroring);
  }

  // The standby's outage must not keep the source closed. No command commits before the fence's last stage, so the
  // others can be lifted without the records. After that, a command that does reach the destination may have committed.
  Async<> lift_undecided() {
    const auto targets = fence_targets(destination_, claim_, owned());
    co_await for_each(targets, [this](const Fence::Target& target) { return lift_if_open(target); });
  }

  Async<> lift_if_open(const Fence::Target& target) {
    if (!target.original) co_return;
    auto& scheduler = source_.scheduler();
    kafka::SendGuard is_recent = [&scheduler, deadline = scheduler.uptime() + undecided_lease] {
      return scheduler.uptime() < deadline;
    };
    const auto configs = co_await source_.describe_config_at_leaders(target.name);
    if (std::ranges::any_of(configs, [](const auto& entry) { return entry.second.value(fence_key) == "0"; }))
      co_return run_.report.warn(
          found::stays_fenced, {target.name}, "stays fenced",
          fmt::format("If nobody else has promoted it, run `promote --cancel` when the "
                      "destination is back, or lift the fence by hand as the manual describes: {} was {}",
                      fence_key, target.original->value));
    Fence fence(source_, [&](const std::string&) { return is_recent; });
    const Fence::Targets one{target};
    co_await fence.lift(one);
  }

  Run& run_;
  kafka::Client& source_;
  const kafka::Client& destination_;
  TopicRecords& records_;
  Claim& claim_;
  const Topics& topics_;
  std::set<std::string> foreign_;
};

// `promote --cancel`
class Cancellation final : public Operation {
 public:
  explicit Cancellation(Context& context)
      : context_(context), report_(context.run.report), records_(context.destination, context.run.id) {}

  Async<> plan() override {
    co_await select();
    report_records(report_, records_, topics_);
    std::vector<std::string> promoted;
    for (const auto& topic : topics_) {
      const auto record = find(topic);
      if (!record || record->is_synced()) continue;
      if (co_await is_past_commit(topic, *record) && record->is_promoted())
        promoted.push_back(topic.name);
      else if (record->source_cluster_id != context_.source.metadata().cluster_id)
        report_.refuse(found::other_source, {topic.name}, "is the copy of cluster " + record->source_cluster_id,
                       "check --from");
      else if (record->phase() != TopicRecord::Phase::reversing)
        cancelled_.push_back(topic);
    }
    for (const auto& name : promoted)
      report_.findings.add(
          found::past_commit, cancelled_.empty() ? Severity::problem : Severity::warning, {name},
          "is past the commit point",
          "To go back, run `reverse` and promote in the other direction. If the applications never moved, "
          "delete the topic at the destination, which loses what only it has, and repeat the command");
    if (!cancelled_.empty())
      report_.plan = {"let " + count_of(cancelled_.size(), "topic") +
                      " at the source accept writes again, and resume mirroring"};
  }

  Async<> execute() override {
    const Finally describe([this] { report_records(report_, records_, topics_); });
    co_await read_records(records_);
    Claim::Changes changes;
    FenceTargets deleted;
    for (const auto& topic : cancelled_) {
      const auto record = find(topic);
      if (!record || record->is_synced()) continue;
      if (co_await is_past_commit(topic, *record))
        throw FatalError("topic " + topic.name + " has been promoted or recreated meanwhile");
      changes[topic.destination_name] = {record, in_state(*record, State::cancelling)};
      if (record->is_promoted()) deleted.push_back({topic.destination_name, 0, {}, {}, {}});
    }
    if (!deleted.empty()) co_await await_transactions(std::move(deleted));
    Claim claim(context_.source.scheduler(), records_);
    co_await context_.run.final_step("claim", "recording the cancellation", [&] { return claim.take(changes); });
    const bool is_open =
        co_await roll_back(context_.run, context_.source, context_.destination, records_, claim, cancelled_);
    for (const auto& topic : cancelled_)
      if (const auto record = current_record(records_, topic); record && !record->is_synced())
        throw FatalError("another command has taken over topic " + topic.name);
    if (is_open)
      report_.advice = "The source accepts writes to the " + count_of(cancelled_.size(), "topic") +
                       " whose promotion was cancelled.";
  }

 private:
  // A coordinator writes its markers by the topic's name, so those for a deleted topic would land in its new copy.
  Async<> await_transactions(FenceTargets deleted) {
    TransactionWatch watch(context_.destination);
    co_await context_.run.step("transactions", "waiting for the transactions of the deleted topics",
                               [&] { return require_ended(watch, deleted); });
  }

  static Async<> require_ended(TransactionWatch& watch, const FenceTargets& targets) {
    co_await watch.require_no_transactions(targets);
  }

  // A deleted source topic leaves the ACLs of its fence behind.
  Async<> select() {
    auto connecting = context_.destination.connect(kafka::Use::write);
    co_await context_.source.connect(kafka::Use::read);
    co_await connecting;
    auto selection = co_await fetch_selection(context_.config, context_.source, context_.destination);
    topics_ = selection.topics;
    co_await read_records(records_);
    for (const auto& topic : select_recorded(context_.config, records_.all(), context_.destination.metadata())) {
      const auto& record = records_.all().at(topic.destination_name);
      if (!record || record->phase() != TopicRecord::Phase::promoting ||
          record->source_cluster_id != context_.source.metadata().cluster_id ||
          std::ranges::contains(topics_, topic.name, &SelectedTopic::name))
        continue;
      const auto permissions = co_await context_.source.topic_permissions(topic.name);
      if (permissions.exists || permissions.is_hidden)
        throw FatalError("the source does not list topic " + topic.name + ": check the Describe ACL");
      topics_.push_back(topic);
      std::erase_if(selection.unmatched, [&](const std::string& pattern) { return matches({pattern}, topic.name); });
    }
    if (!selection.unmatched.empty()) throw FatalError(selection.unmatched_message());
    for (const auto& topic : selection.topics)
      if (topic.partitions == 0) throw FatalError("the source reports no partitions of " + topic.name);
  }

  // A listing also omits the topics that may not be described, so only a request by name proves a deletion.
  Async<bool> is_past_commit(const SelectedTopic& topic, const TopicRecord& record) {
    if (record.is_copied()) co_return false;
    if (topic.destination_partitions > 0) co_return true;
    const auto permissions = co_await context_.destination.topic_permissions(topic.destination_name);
    co_return permissions.exists || permissions.is_hidden;
  }

  // Deleting the copy leaves its source fenced, and is the way to discard a promotion.
  std::optional<TopicRecord> find(const SelectedTopic& topic) const {
    const auto record = records_.find(topic.destination_name);
    return record && record->source_topic_id == topic.id ? record : current_record(records_, topic);
  }

  Context& context_;
  Report& report_;
  TopicRecords records_;
  Topics topics_, cancelled_;
};

}  // namespace

Async<bool> roll_back(Run& run, kafka::Client& source, const kafka::Client& destination, TopicRecords& records,
                      Claim& claim, const Topics& topics) {
  Rollback rollback(run, source, destination, records, claim, topics);
  co_return co_await rollback.run();
}

std::unique_ptr<Operation> make_cancellation(Context& context) {
  return std::make_unique<Cancellation>(context);
}

}  // namespace proxy::cutover
