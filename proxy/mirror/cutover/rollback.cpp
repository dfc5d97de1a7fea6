#include "proxy/mirror/cutover/rollback.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/clusters/client/probes.hpp"
#include "proxy/mirror/cutover/activation.hpp"
#include "proxy/mirror/cutover/fence.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/lease.hpp"
#include "proxy/mirror/verify/discovery.hpp"

namespace proxy::cutover {
namespace {

class Rollback {
 public:
  Rollback(Run& run, kafka::Client& source, TopicRecords& records, Claim& claim, const Topics& topics)
      : run_(run), source_(source), records_(records), claim_(claim), topics_(topics) {}

  Async<> run() {
    const auto each = [this](auto work) {
      return for_each(topics_, [this, work](const SelectedTopic& topic) { return if_owned(work, topic); });
    };
    auto deciding = each(&Rollback::decide);
    const bool is_decided =
        co_await finishes_within(source_.scheduler(), std::chrono::seconds(15), std::move(deciding));
    auto step = run_.final_step("unfence", "lifting the fence",
                                [&] { return each(is_decided ? &Rollback::finish : &Rollback::lift_undecided); });
    co_await step;
    if (!is_decided) throw FatalError("the destination does not respond, so the cancellation is not recorded");
  }

 private:
  Async<> if_owned(Async<> (Rollback::*work)(const SelectedTopic&, const TopicRecord&), const SelectedTopic& topic) {
    if (!records_.may_change(topic.destination_name)) co_return;
    const auto record = claim_.owned(topic.destination_name);
    try {
      if (!record.is_promoted()) co_await (this->*work)(topic, record);
    } catch (const FatalError&) {
      if (records_.may_change(topic.destination_name)) throw;  // otherwise its new owner decides
    }
  }

  Async<> decide(const SelectedTopic& topic, const TopicRecord&) {
    return claim_.update(topic.destination_name, [](TopicRecord& record) { record.state = State::cancelling; });
  }

  Async<> finish(const SelectedTopic& topic, const TopicRecord& record) {
    Fence fence(source_, [this](const SelectedTopic& one) { return records_.guard(one.destination_name); });
    if (record.unfenced) {
      co_await fence.lift(topic, *record.unfenced);
      co_await claim_.await_exclusive();  // until then a previous owner may set the fence again
      co_await fence.lift(topic, *record.unfenced);
    }
    auto storing = claim_.update(topic.destination_name, [](TopicRecord& cancelled) {
      cancelled.state = State::mirroring;
      cancelled.owner.clear();
      cancelled.unfenced.reset();
      cancelled.cutover = {};
    });
    co_await storing;
  }

  // The standby's outage must not keep the source closed. No command commits before the fence's second stage, so the
  // first can be lifted without the records. After that, a command that does reach the destination may have committed.
  Async<> lift_undecided(const SelectedTopic& topic, const TopicRecord& record) {
    if (!record.unfenced) co_return;
    const auto deadline = Lease::now() + undecided_lease;
    Fence fence(source_, [deadline](const SelectedTopic&) { return [deadline] { return Lease::now() < deadline; }; });
    const auto configs = co_await fence.configs_at_leaders(topic.name);
    if (std::ranges::none_of(configs, [](const kafka::TopicConfig& config) { return config.value(fence_key) == "0"; }))
      co_return co_await fence.lift(topic, *record.unfenced);
    run_.report.warn(fmt::format("topic {} stays fenced. If nobody else has promoted it, set its {} back to {}",
                                 topic.name, fence_key, record.unfenced->value));
  }

  Run& run_;
  kafka::Client& source_;
  TopicRecords& records_;
  Claim& claim_;
  const Topics& topics_;
};

// `promote --cancel`
class Cancellation final : public Operation {
 public:
  explicit Cancellation(Context& context)
      : context_(context),
        report_(context.run.report),
        records_(context.destination, context.config.name, context.run.id) {}

  Async<> plan() override {
    const auto selection = co_await verification::discover_topics(context_.config, context_.source,
                                                                  context_.destination, kafka::Client::Use::write);
    topics_ = selection.topics;
    co_await read_records(records_);
    report_records(report_, records_, topics_);
    std::vector<std::string> promoted;
    for (const auto& topic : topics_) {
      const auto record = find(topic);
      if (!record || record->is_synced()) continue;
      const bool is_final = co_await is_past_commit(topic, *record);
      if (is_final && record->is_promoted())
        promoted.push_back("topic " + topic.name +
                           " is past the commit point. To go back, run `reverse` and promote in the other direction");
      else if (record->source_cluster_id != context_.source.metadata().cluster_id)
        report_.problems.push_back("topic " + topic.name + " is the copy of cluster " + record->source_cluster_id +
                                   ": check --from");
      else if (record->state <= State::promoted)
        cancelled_.push_back(topic);
    }
    auto& list = cancelled_.empty() ? report_.problems : report_.warnings;
    list.insert(list.end(), promoted.begin(), promoted.end());
    if (!cancelled_.empty())
      report_.plan = {"let " + count_of(cancelled_.size(), "topic") +
                      " at the source accept writes again, and resume mirroring"};
  }

  Async<> execute() override {
    const Finally describe([this] { report_records(report_, records_, topics_); });
    co_await read_records(records_);
    Claim::Changes changes;
    for (const auto& topic : cancelled_) {
      const auto record = find(topic);
      if (!record || record->is_synced()) continue;
      const bool is_final = co_await is_past_commit(topic, *record);
      if (is_final) throw FatalError("topic " + topic.name + " has been promoted or recreated meanwhile");
      (changes[topic.destination_name] = {record, *record}).desired.state = State::cancelling;
    }
    Claim claim(context_.source.scheduler(), records_);
    auto step = context_.run.final_step("claim", "recording the cancellation", [&] { return claim.take(changes); });
    co_await step;
    co_await roll_back(context_.run, context_.source, records_, claim, cancelled_);
    for (const auto& topic : cancelled_)
      if (const auto record = current_record(records_, topic); record && !record->is_synced())
        throw FatalError("another command has taken over topic " + topic.name);
    report_.advice =
        "The source accepts writes to the " + count_of(cancelled_.size(), "topic") + " whose promotion was cancelled.";
  }

 private:
  // A listing also omits the topics that may not be described, so only a request by name proves a deletion.
  Async<bool> is_past_commit(const SelectedTopic& topic, const TopicRecord& record) {
    if (record.is_copied()) co_return false;
    if (topic.destination_partitions > 0) co_return true;
    const auto permissions = co_await kafka::topic_permissions(context_.destination, topic.destination_name);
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

Async<> roll_back(Run& run, kafka::Client& source, TopicRecords& records, Claim& claim, const Topics& topics) {
  Rollback rollback(run, source, records, claim, topics);
  co_await rollback.run();
}

std::unique_ptr<Operation> make_cancellation(Context& context) {
  return std::make_unique<Cancellation>(context);
}

}  // namespace proxy::cutover
