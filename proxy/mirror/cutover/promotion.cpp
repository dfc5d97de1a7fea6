// `promote`: the planned move of topics to their copies, in which nothing is lost.
#include "proxy/base/finally.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/copy/topics/topic_admin.hpp"
#include "proxy/mirror/assessment/standing.hpp"
#include "proxy/mirror/cutover/activation.hpp"
#include "proxy/mirror/cutover/drain.hpp"
#include "proxy/mirror/cutover/fence.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/cutover/rollback.hpp"
#include "proxy/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::cutover {
namespace {

using assessment::Standing;
using assessment::TopicFacts;

// The record with which a promotion takes the topic over.
TopicRecord promoting(const TopicFacts& topic, PromotionOptions options, const TopicRecord::MirrorOptions& mirror) {
  auto record = *topic.destination.record;
  if (options.prepares) {
    if (options.fences)
      record.unfenced =
          unfenced_state(topic.source.config, record.unfenced, topic.fence.has_owner, topic.fence.has_acl);
    record = in_state(record, State::promoting);
  }
  const auto source = real_config(topic.source.config, topic.source.record);
  const auto delayed = delayed_retention(record, source);
  note_source_config(record, source);
  record.held_retention = held_retention(source, topic.source.record);
  for (const auto& [key, value] : delayed) record.source_configs[key] = value;
  record.mirror.add(
      {mirror.group, mirror.groups, mirror.acls, mirror.quotas, record.mirror.name, record.mirror.source});
  return record;
}

class Promotion final : public StagedPromotion {
 public:
  Promotion(Context& context, PromotionOptions options, Applications applications, kafka::SendGuard guard = nullptr)
      : context_(context),
        options_(options),
        applications_(applications),
        run_(context.run),
        report_(run_.report),
        source_(context.source),
        destination_(context.destination),
        fence_(source_, [this, guard = std::move(guard)](const std::string& record) -> kafka::SendGuard {
          return [guard, is_owned = records().guard(record)] { return is_owned() && (!guard || guard()); };
        }) {}

  Async<> plan() override {
    report_.advice = "Nothing was changed. " + text_of(Remedy::fail_over_if_lost, context_.config.origin);
    co_await source_.connect(kafka::Use::read);
    report_.advice.clear();
    co_await connect();
    co_await step("preflight", "checking the copies", &Promotion::preflight);
  }

  Async<> execute() override {
    const Finally describe([this] {
      report_records(report_, records(), moving_);
      report_records(report_, records(), committed_);
    });
    co_await check_plan();
    std::exception_ptr error;
    try {
      co_await claim_topics();
      if (!moving_.empty()) {
        co_await synchronise();
        co_await close();
      }
      run_.check_signals();
    } catch (const std::exception& failure) {
      log::warn(std::string("cancelling: ") + failure.what());
      error = std::current_exception();
    }
    report_.advice = "The source may be fenced. Repeat the command, or run it with --cancel.";
    if (error) {
      const bool is_open = co_await roll_back(run_, source_, destination_, records(), *claim_, moving_);
      report_.advice = is_open && moving_.size() == report_.topics.size()
                           ? "Nothing was promoted, and the source accepts writes."
                           : "`mirrorpid status` shows the state of each topic.";
      std::rethrow_exception(error);
    }
    co_await commit();
  }

  Async<> take_over() override {
    co_await check_plan();
    co_await claim_topics();
  }

  const assessment::Facts& facts() const override { return *facts_; }
  const Topics& topics() const override { return moving_; }

 private:
  TopicRecords& records() { return clusters_->records; }

  Async<> step(const char* name, const char* description, Async<> (Promotion::*attempt)()) {
    return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
  }

  Async<> each(const Topics& topics, Async<> (Promotion::*work)(const SelectedTopic&)) {
    return for_each(topics, [this, work](const SelectedTopic& topic) { return (this->*work)(topic); });
  }

  Fence::Targets targets() override { return fence_targets(destination_, *claim_, moving_); }

  Async<> connect() {
    auto& config = context_.config;
    co_await destination_.connect(kafka::Use::write);
    co_await destination_.refresh_metadata();
    const auto stored = co_await load_records(destination_, config.name);
    std::vector<TopicRecord> copies;
    for (const auto& topic : select_recorded(config, stored, destination_.metadata()))
      if (const auto record = record_about(stored, topic.destination_name, topic.destination_id);
          record && record->is_copied() && record->source_cluster_id == source_.metadata().cluster_id)
        copies.push_back(*record);
    inherit_options(config, copies);
    for (const auto& record : copies)
      for (const auto& pattern : record.mirror.groups)
        if (std::ranges::count(config.groups, pattern) + std::ranges::count(config.groups, ".*") == 0)
          report_.warn(found::groups_left_out, {pattern}, "but only those of --groups get their final offsets");
    if (config.group.empty() && !copies.empty()) config.group = copies.front().mirror.group;
    clusters_.emplace(config, source_, destination_, [] { return std::nullopt; }, run_.id);
    stand_in_.emplace(*clusters_, context_.start_mirror);
    drain_.emplace(*clusters_, *stand_in_, moving_, report_);
  }

  // ---- The plan

  Async<> survey() {
    const assessment::Request request{.config = context_.config,
                                      .purpose = assessment::Purpose::promote,
                                      .prepares = options_.prepares,
                                      .fences = options_.fences};
    facts_ = co_await assess_for(context_, request);
    moving_.clear();
    committed_.clear();
    for (const auto& topic : facts_->topics) {
      const auto standing = standing_of(*facts_, topic);
      if (!topic.source.exists()) continue;
      if (standing == Standing::copy || standing == Standing::unrecorded) moving_.push_back(topic.topic);
      if (standing == Standing::promoted && topic.destination.record->state == State::committed && options_.commits)
        committed_.push_back(topic.topic);
    }
    report_.active_groups = facts_->active_groups.all();
    for (const auto& line : facts_->active_groups.unchecked) report_.warn(found::unchecked, {}, line);
  }

  Async<> preflight() {
    co_await survey();
    if (!moving_.empty()) {
      if (options_.fences && options_.prepares)
        report_.plan.push_back("make " + count_of(moving_.size(), "topic") +
                               " at the source refuse writes, and wait for open transactions");
      report_.plan.push_back("copy the remaining records and the offsets of " +
                             count_of(facts_->groups.groups.size(), "group") + ", and compare the log ends");
      if (context_.config.groups.empty())
        report_.warn(found::no_groups, {}, "no group offsets are copied", "name the groups with --groups");
    }
    if (const auto count = moving_.size() + committed_.size(); count > 0 && options_.commits)
      report_.plan.push_back(
          "end the mirroring of " + count_of(count, "topic") +
          ", and restore the real settings and write access at the destination. This cannot be cancelled");
    if (applications_ == Applications::held) co_return;  // the switch refuses groups with members at the destination
    try {
      co_await require_settable(destination_, facts_->groups, context_.config.origin);
    } catch (const RetriableError& error) {
      report_.warn(found::group_active, {}, error.what(), "The promotion waits for that");
    }
  }

  // ---- The reversible half

  Async<> check_plan() {
    claim_.emplace(source_.scheduler(), records());
    return step("survey", "checking that the plan still holds", &Promotion::prepare_claim);
  }

  Async<> claim_topics() {
    return run_.final_step("claim", "taking the topics over from the mirrors", [this] { return claim(); });
  }

  Async<> prepare_claim() {
    if (planned_.empty())
      for (const auto* topics : {&moving_, &committed_})
        for (const auto& topic : *topics) planned_.insert(topic.name);
    if (options_.prepares) co_await stand_in_->start_if_needed(moving_);
    const auto earlier = moving_;
    co_await survey();
    co_await read_records(records());
    if (report_.is_refused()) throw FatalError("the topics have changed since the plan");
    for (auto* topics : {&moving_, &committed_})
      std::erase_if(*topics, [this](const SelectedTopic& topic) { return !planned_.contains(topic.name); });
    for (const auto& topic : earlier)
      if (std::ranges::count(moving_, topic.name, &SelectedTopic::name) == 0)
        throw FatalError("another command has promoted topic " + topic.name + ", or it was deleted");

    changes_.clear();
    for (const auto& topic : facts_->topics) {
      const auto& record = topic.destination.record;
      const auto is_in = [&](const Topics& topics) {
        return std::ranges::count(topics, topic.topic.name, &SelectedTopic::name) > 0;
      };
      if (is_in(committed_)) changes_[topic.topic.destination_name] = {record, *record};
      if (!is_in(moving_)) continue;
      if (!record) throw RetriableError("no mirror has given " + topic.topic.name + " its topic record");
      // A mirror that was just started notes its options in the record.
      if (record != current_record(records(), topic.topic))
        throw RetriableError("the record of " + topic.topic.name + " is changing");
      changes_[topic.topic.destination_name] = {record, promoting(topic, options_, clusters_->options())};
      drain_->add(topic);
      sources_[topic.topic.name] = topic.source.config;
    }
  }

  Async<> claim() {
    co_await claim_->take(changes_);
    const auto all = targets();
    // The topic record has these too, but not for an operator who has lost the destination.
    for (const auto& one : all)
      if (one.original && (one.original->is_override || !one.original->flush_ms.empty()))
        log::info("the fence replaces the topic's own settings",
                  {{"topic", one.name}, {fence_key, one.original->value}, {fence_owner_key, one.original->flush_ms}});
    co_await fence_.ownership().claim(all);
  }

  Async<> synchronise() override {
    run_.require([this] {
      for (const auto& topic : moving_) claim_->owned(topic.destination_name);
    });
    co_await claim_->await_exclusive();
    run_.restart_timeout();
    co_await step("sync", "syncing settings, access and group offsets", &Promotion::sync);
    auto task = run_.step("catch-up", "waiting for the copies to catch up", [this] { return drain_->catch_up(); });
    co_await task;
  }

  Async<> close() override {
    run_.restart_timeout();
    Async<> task;
    if (applications_ == Applications::held)
      co_await step("recheck", "checking settings and access again", &Promotion::recheck);
    const auto all = targets();
    Fence::Targets fenced, open;
    std::ranges::copy_if(all, std::back_inserter(fenced),
                         [](const Fence::Target& one) { return one.original.has_value(); });
    std::ranges::copy_if(fenced, std::back_inserter(open),
                         [this](const Fence::Target& one) { return sources_.at(one.name).value(fence_key) != "0"; });
    if (!open.empty()) {
      fenced_at_ = source_.scheduler().now();
      task = run_.step("fence", "fencing the source", [&] { return fence_.refuse_records(open); });
      co_await task;
    }
    if (applications_ == Applications::running && (!open.empty() || fenced.size() < all.size())) {
      task = run_.step("transactions", "waiting for writes and transactions to end",
                       [&] { return fence_.transactions().require_quiet(all); });
      co_await task;
    }
    task = run_.step("drain", "copying the last records", [this] { return drain_->catch_up(); });
    co_await task;
    if (!fenced.empty()) {
      task =
          run_.step("close", "closing the fence to transaction markers", [&] { return fence_.refuse_markers(fenced); });
      co_await task;
    }
    const bool has_taken_over =
        std::ranges::any_of(changes_, [](const auto& entry) { return !entry.second.expected->owner.empty(); });
    if (has_taken_over) co_await source_.scheduler().sleep(undecided_lease + kafka::transit_max);
    co_await step("compare", "copying the final group offsets and comparing the log ends", &Promotion::compare);
  }

  Async<> sync() {
    const auto all = targets();
    co_await fence_.ownership().await_ownership(all);
    co_await each(moving_, &Promotion::sync_config);
    co_await drain_->add_partitions();
    co_await sync_access();
    co_await drain_->sync_log_starts();
    co_await drain_->presync_groups();
  }

  Async<> sync_access() {
    AccessSync access(*clusters_);
    co_await access.sync_now();
    require_none(access.problem());
  }

  // Running applications may have changed these since the topics were taken over.
  Async<> recheck() {
    auto syncing = sync_access();
    co_await each(moving_, &Promotion::require_unchanged);
    co_await syncing;
  }

  Async<> require_unchanged(const SelectedTopic& topic) {
    try {
      auto current = co_await source_.describe_config(topic.name);
      auto before = sources_.at(topic.name);
      for (auto* config : {&current, &before}) config->values.erase(fence_owner_key);
      if (current.values == before.values) co_return;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    }
    throw FatalError("topic " + topic.name + " was altered or deleted meanwhile: repeat the command");
  }

  // The source's settings may have changed since a mirror last looked.
  Async<> sync_config(const SelectedTopic& topic) {
    const auto& name = topic.destination_name;
    auto probing = destination_.topic_permissions(name);
    auto asking = destination_.platform_features();
    const auto current = co_await destination_.describe_config(name);
    const auto permissions = co_await probing;
    const auto features = co_await asking;
    const auto& source = sources_.at(topic.name);
    const ConfigPolicy policy{retention_for(claim_->owned(name).follows_log_start(), features, permissions, current)};
    auto pending =
        apply_config(destination_, name, std::nullopt, config_changes(desired_config(source, policy), current),
                     kafka::AdminMode::apply, records().guard(name), second_choices(source));
    co_await pending;
  }

  Async<> compare() {
    co_await drain_->add_partitions();
    const auto all = targets();
    const auto ends = co_await fence_.transactions().stable_ends(all);
    co_await drain_->require_level(ends);
    // A running application that has deleted records, as Streams does, must not find them again.
    Async<> trimming;
    if (applications_ == Applications::held) trimming = drain_->sync_log_starts();
    co_await drain_->sync_final_groups(applications_);
    if (applications_ == Applications::held) co_await trimming;
    auto checking = for_each(all, [this](const Fence::Target& target) { return fence_.require_closed(target); });
    auto members = require_no_older_instances(*clusters_, moving_);
    const auto final_ends = co_await fence_.transactions().stable_ends(all);
    co_await checking;
    co_await members;
    if (final_ends != ends) throw RetriableError("the source still receives writes: stop its producers");
    const bool has_grown = co_await drain_->add_partitions();
    if (has_grown) throw RetriableError("a topic got more partitions meanwhile");
    co_await drain_->require_level(ends);
    co_await fence_.transactions().report_unfinished(all, report_);
    fence_.probe().report_unconfirmed(report_);
    auto next = ends.begin();
    for (const auto& topic : moving_) {
      cutovers_[topic.name] = {{next, next + topic.partitions}, source_.scheduler().timestamp()};
      next += topic.partitions;
    }
  }

  // ---- The irreversible half

  Async<> commit() override {
    auto storing = run_.final_step(options_.commits ? "commit" : "prepared", "recording the cutover offsets",
                                   [this] { return each(moving_, &Promotion::store_cutover); });
    co_await storing;
    report_records(report_, records(), moving_);
    for (const auto& topic : moving_)
      for (auto& partition : report_.topics[topic.destination_name].partitions) partition.lag = 0;
    if (!options_.commits) {
      report_.advice = "The topics are prepared. Run the command with --commit to finish, or with --cancel to go back.";
      co_return;
    }
    report_.advice = "The promotion is past its commit point. Repeat the command to finish it.";
    committed_.insert(committed_.end(), moving_.begin(), moving_.end());
    co_await activate(run_, destination_, records(), *claim_, committed_, applications_);
    if (fenced_at_)
      report_.writes_blocked_ms = (source_.scheduler().now() - *fenced_at_) / std::chrono::milliseconds(1);
    report_.advice = "Point producers and consumers at " + context_.destination_address() + ".";
  }

  Async<> store_cutover(const SelectedTopic& topic) {
    return claim_->update(topic.destination_name, [this, &topic](TopicRecord& record) {
      record = in_state(record, options_.commits ? State::committed : State::prepared);
      record.cutover = cutovers_.at(topic.name);
      // A mirror may be copying a later write to a source without a fence.
      if (options_.commits && !record.unfenced) record.cutover.offsets.clear();
    });
  }

  Context& context_;
  PromotionOptions options_;
  Applications applications_;
  Run& run_;
  Report& report_;
  kafka::Client& source_;
  kafka::Client& destination_;
  Fence fence_;
  std::optional<assessment::Facts> facts_;
  std::set<std::string> planned_;  // the topics that the user has confirmed
  Topics moving_;                  // before the commit point
  Topics committed_;               // after it
  std::optional<MirrorClusters> clusters_;
  std::optional<StandIn> stand_in_;
  std::optional<Drain> drain_;
  std::optional<Claim> claim_;
  Claim::Changes changes_;
  std::map<std::string, kafka::TopicConfig> sources_;
  std::map<std::string, Cutover> cutovers_;
  std::optional<Scheduler::Time> fenced_at_;
};

}  // namespace

std::unique_ptr<Operation> make_promotion(Context& context, PromotionOptions options) {
  return std::make_unique<Promotion>(context, options, Applications::running);
}

std::unique_ptr<StagedPromotion> make_staged_promotion(Context& context, kafka::SendGuard guard) {
  return std::make_unique<Promotion>(context, PromotionOptions(), Applications::held, std::move(guard));
}

}  // namespace proxy::cutover
