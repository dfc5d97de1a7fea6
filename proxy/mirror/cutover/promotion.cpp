// `promote`: the planned move of topics to their copies, in which nothing is lost.
#include <fmt/ranges.h>

#include "proxy/base/finally.hpp"
#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/cutover/activation.hpp"
#include "proxy/mirror/cutover/drain.hpp"
#include "proxy/mirror/cutover/fence.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/cutover/rollback.hpp"
#include "proxy/mirror/readiness/recorded_topics.hpp"
#include "proxy/mirror/sync/first_copy.hpp"
#include "proxy/mirror/verify/discovery.hpp"

namespace proxy::cutover {
namespace {

using kafka::AdminMode;

class Promotion final : public Operation {
 public:
  Promotion(Context& context, PromotionOptions options)
      : context_(context),
        options_(options),
        run_(context.run),
        report_(run_.report),
        source_(context.source),
        destination_(context.destination),

        fence_(source_, [this](const SelectedTopic& topic) { return records().guard(topic.destination_name); }) {}

  Async<> plan() override {
    report_.advice = "Nothing was changed. If the source is lost, use `mirrorpid failover`.";
    co_await source_.connect(kafka::Client::Use::read);
    report_.advice.clear();
    co_await connect();
    co_await step("preflight", "checking the copies", &Promotion::preflight);
  }

  Async<> execute() override {
    const Finally describe([this] { report_records(report_, records(), selected_); });
    claim_.emplace(source_.scheduler(), records());
    co_await step("survey", "checking that the plan still holds", &Promotion::prepare_claim);
    std::exception_ptr error;
    try {
      auto claiming = run_.final_step("claim", "taking the topics over from the mirrors",
                                      [this] { return claim_->take(changes_); });
      co_await claiming;
      if (!moving_.empty()) co_await prepare();
      run_.check_signals();
    } catch (const std::exception& failure) {
      log::warn(std::string("cancelling: ") + failure.what());
      error = std::current_exception();
    }
    report_.advice = "The source may be fenced. Repeat the command, or run it with --cancel.";
    if (error) {
      co_await roll_back(run_, source_, records(), *claim_, moving_);
      const auto is_back = [this](const SelectedTopic& topic) {
        return records().find(topic.destination_name).value_or(TopicRecord()).is_synced();
      };
      report_.advice = "Repeat the command to finish it.";
      if (moving_.size() == selected_.size() && std::ranges::all_of(moving_, is_back))
        report_.advice = "Nothing was promoted, and the source accepts writes.";
      std::rethrow_exception(error);
    }
    co_await commit();
  }

 private:
  TopicRecords& records() { return clusters_->records; }

  Async<> step(const char* name, const char* description, Async<> (Promotion::*attempt)()) {
    return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
  }
  Async<> each(const Topics& topics, Async<> (Promotion::*work)(const SelectedTopic&)) {
    return for_each(topics, [this, work](const SelectedTopic& topic) { return (this->*work)(topic); });
  }

  Async<> connect() {
    auto& config = context_.config;
    const auto selection =
        co_await verification::discover_topics(config, source_, destination_, kafka::Client::Use::write);
    selected_ = selection.topics;
    if (source_.metadata().cluster_id == destination_.metadata().cluster_id && config.topic_prefix.empty())
      throw FatalError("--from and --to are the same cluster");
    TopicRecords stored(destination_, config.name);
    co_await read_records(stored);
    std::vector<TopicRecord> copies;
    for (const auto& topic : selected_)
      if (const auto record = current_record(stored, topic); record && record->is_copied()) copies.push_back(*record);
    inherit_options(config, copies);
    if (config.group.empty() && !copies.empty()) config.group = copies.front().mirror.group;
    clusters_.emplace(config, source_, destination_, [] { return std::nullopt; }, run_.id);
    stand_in_.emplace(*clusters_, context_.destination_config);
    drain_.emplace(*clusters_, *stand_in_, moving_, report_);
  }

  // ---- Preflight

  Async<> preflight() {
    report_ = {};
    moving_.clear();
    committed_.clear();
    co_await read_records(records());
    report_records(report_, records(), selected_);
    co_await each(selected_, &Promotion::examine);
    co_await check_unlisted_sources();
    if (!moving_.empty()) {
      const auto older = co_await older_instances(source_, clusters_->group, moving_);
      if (!older.empty()) report_.problems.push_back(older_instances_problem(older));
      const auto groups = co_await drain_->survey_groups();
      co_await check_access();
      plan_preparation(groups);
    }
    if (const auto count = moving_.size() + committed_.size(); count > 0 && options_.commits)
      report_.plan.push_back(
          "end the mirroring of " + count_of(count, "topic") +
          ", and restore the real settings and write access at the destination. This cannot be cancelled");
  }

  Async<> check_unlisted_sources() {
    const auto unlisted =
        unlisted_sources(context_.config, records().all(), source_.metadata(), destination_.metadata());
    const auto hidden = co_await hidden_topics(source_, unlisted);
    for (const auto& name : unlisted) {
      if (std::ranges::count(hidden, name) > 0)
        report_.problems.push_back("topic " + name +
                                   " may not be described at the source. Grant Describe, or exclude it");
      else
        report_.warn("topic " + name + " is left out: it was deleted at the source. `failover` promotes its copy");
    }
  }

  void plan_preparation(std::size_t groups) {
    if (!options_.fences)
      report_.warn("the source is not fenced: stop its producers first, because what they write later is not copied");
    else if (options_.prepares)
      report_.plan.push_back("make " + count_of(moving_.size(), "topic") +
                             " at the source refuse writes, and wait for open transactions");
    report_.plan.push_back("copy the remaining records and the offsets of " + count_of(groups, "group") +
                           ", and compare the log ends");
    if (context_.config.groups.empty()) report_.warn("no group offsets are copied: name the groups with --groups");
  }

  Async<> check_access() {
    const auto differences = co_await compare_access(*clusters_);
    if (!context_.config.acls && !differences.acls.empty())
      report_.warn(
          "ACLs differ, so the destination may refuse applications. `status` lists them, and --acls copies them");
    for (const auto& line : differences.scram_users) report_.warn(line);
  }

  Async<> examine(const SelectedTopic& topic) {
    try {
      const auto record = current_record(records(), topic);
      if (record && record->is_promoted()) co_return co_await examine_promoted(topic, *record);
      const auto config = co_await source_.describe_config(topic.name);
      check_record(topic, record, config);
      const auto other = co_await clusters_->source_record(topic.name);
      if (!record && other && other->destination_topic_id == topic.id && other->source_topic_id == topic.destination_id)
        throw FatalError(
            "the --to cluster has the original, not the copy. Swap --from and --to, or run `reverse` first");
      if (record) warn_of_other_groups(*record);
      moving_.push_back(topic);
      co_await examine_copy(topic, config);
    } catch (const kafka::Error& error) {
      if (error.is_retriable()) throw;
      report_.problems.push_back("topic " + topic.name + ": " + error.what());
    } catch (const RetriableError&) {
      throw;
    } catch (const std::runtime_error& error) {
      report_.problems.push_back("topic " + topic.name + ": " + error.what());
    }
  }

  void warn_of_other_groups(const TopicRecord& record) {
    const auto& given = context_.config.groups;
    for (const auto& pattern : record.mirror.groups)
      if (std::ranges::count(given, pattern) + std::ranges::count(given, ".*") == 0)
        report_.warn("the mirror syncs the groups " + pattern + ", but only those of --groups get their final offsets");
  }

  void check_record(const SelectedTopic& topic, const std::optional<TopicRecord>& record,
                    const kafka::TopicConfig& config) const {
    if (topic.destination_partitions == 0) throw FatalError("it has no copy. Mirror it first, or exclude it");
    if (topic.destination_partitions > topic.partitions) throw FatalError("it has more partitions at the destination");
    if (is_fenced(config) && (!record || !record->unfenced))
      throw FatalError("it is already fenced at the source, by another promotion. Check --from and --to");
    if (!options_.prepares && (!record || record->state != State::prepared))
      throw FatalError("it is not prepared. Run `promote --prepare` first");
    if (!record) return;
    if (record->source_cluster_id != source_.metadata().cluster_id || record->source_topic != topic.name)
      throw FatalError(fmt::format("the destination has a copy of {} from cluster {}. Check --from",
                                   record->source_topic, record->source_cluster_id));
    if (!record->is_copied()) throw FatalError("`reverse` has not finished with it. Repeat that command");
    if (record->state < State::mirroring)
      throw FatalError("its first copy is still seeding or padding. Let a mirror finish that");
    if (!record->mirror.group.empty() && record->mirror.group != clusters_->group)
      throw FatalError("its mirror uses the group " + record->mirror.group + ". Promote one mirror's topics at a time");
  }

  Async<> examine_promoted(const SelectedTopic& topic, const TopicRecord& record) {
    const auto config = co_await destination_.describe_config(topic.destination_name);
    const auto other = co_await clusters_->source_record(topic.name);
    if (is_fenced(config) || is_superseded(record, other))
      throw FatalError("it was promoted to the destination, but has moved on from there. Run `reverse` first");
    if (record.state == State::committed && options_.commits) committed_.push_back(topic);
    const bool is_reversed = other && other->source_topic_id == topic.destination_id && !other->is_promoted();
    if (is_reversed)
      report_.advice = "The applications belong at " + context_.destination_address() +
                       ". To fail back, promote with the source and the destination swapped.";
    if (is_reversed || !is_sealed(record)) co_return;
    const auto at_source = co_await source_.describe_config(topic.name);
    const Topics one(1, topic);
    const auto ends = co_await fence_.stable_ends(one);
    if (ends != record.cutover.offsets)
      throw FatalError(
          "it was promoted or failed over, but the source does not end at the cutover. `reverse` lists the records "
          "that were not copied");
    if (options_.fences && options_.prepares && at_source.value(fence_key) != "0")
      throw FatalError("it was promoted or failed over, but the source is not fenced. Run `reverse`");
  }

  Async<> examine_copy(const SelectedTopic& topic, const kafka::TopicConfig& config) {
    const auto copy = co_await destination_.describe_config(topic.destination_name);
    if (is_fenced(copy)) throw FatalError("it is fenced at the destination. Run `reverse` first");
    drain_->add(topic, config, copy);
    std::vector<Async<std::int64_t>> inspections, source_ends;
    for (TopicPartition partition{topic.name, 0}; partition.partition < topic.destination_partitions;
         ++partition.partition) {
      inspections.push_back(drain_->inspect(partition));
      source_ends.push_back(source_.offset(partition, kafka::OffsetSpec::high_watermark));
    }
    const auto copied = co_await gather(std::move(inspections));
    const auto ends = co_await gather(std::move(source_ends));
    for (std::size_t i = 0; i < copied.size(); ++i)
      report_.topics[topic.destination_name].partitions[i] = {copied[i],
                                                              std::max<std::int64_t>(ends[i] - copied[i], 0)};
    const auto originals = original_configs(config, current_record(records(), topic).value_or(TopicRecord()));
    co_await apply_config(destination_, topic.destination_name, std::nullopt, originals, AdminMode::validate_only);
    if (!options_.fences || !options_.prepares) co_return;
    try {
      co_await fence_.check(topic);
    } catch (const kafka::Error& error) {
      throw kafka::Error(error.code(), std::string("it cannot be fenced (--no-fence does without): ") + error.what());
    }
  }

  // ---- The reversible half

  Async<> prepare_claim() {
    co_await read_records(records());
    changes_.clear();
    for (const auto& topic : committed_)
      if (const auto record = current_record(records(), topic); record && record->state == State::committed)
        changes_[topic.destination_name] = {record, *record};
    std::erase_if(committed_,
                  [this](const SelectedTopic& topic) { return !changes_.contains(topic.destination_name); });
    if (options_.prepares) co_await stand_in_->start_if_needed(moving_);
    co_await each(moving_, &Promotion::prepare_change);
  }

  Async<> prepare_change(const SelectedTopic& topic) {
    const auto record = current_record(records(), topic);
    const auto copy = co_await destination_.topic(topic.destination_name, kafka::Freshness::refreshed);
    if (record && record->is_promoted()) throw FatalError("another command has promoted topic " + topic.name);
    if (!record || record->state == State::padding || copy.partitions() < topic.partitions)
      throw RetriableError("no mirror has given " + topic.name + " its topic record and all its partitions");
    const auto config = co_await source_.describe_config(topic.name);
    try {
      check_record(topic, record, config);
    } catch (const FatalError& error) {
      throw FatalError("topic " + topic.name + ": " + error.what());
    }
    auto desired = *record;
    if (desired.state != State::prepared || options_.prepares) {
      if (!desired.unfenced && options_.fences) desired.unfenced = unfenced_value(config);
      desired.state = State::promoting;
    }
    desired.original_configs = original_configs(config, desired);
    desired.mirror.add(clusters_->options());
    source_configs_[topic.name] = config;
    changes_[topic.destination_name] = {record, desired};
  }

  Async<> prepare() {
    Topics open, fenced;
    for (const auto& topic : moving_) {
      const auto record = claim_->owned(topic.destination_name);
      if (record.unfenced) fenced.push_back(topic);
      if (record.unfenced && source_configs_.at(topic.name).value(fence_key) != "0") open.push_back(topic);
    }
    run_.require([this] {
      for (const auto& topic : moving_) claim_->owned(topic.destination_name);
    });
    co_await claim_->await_exclusive();
    run_.restart_timeout();
    co_await step("sync", "syncing settings, access and group offsets", &Promotion::sync);
    auto task = run_.step("catch-up", "waiting for the copies to catch up", [this] { return drain_->catch_up(); });
    co_await task;

    run_.restart_timeout();
    if (!open.empty()) {
      fenced_at_ = source_.scheduler().now();
      task = run_.step("fence", "fencing the source", [&] { return fence_.refuse_records(open); });
      co_await task;
    }
    if (!open.empty() || fenced.size() < moving_.size()) {
      task = run_.step("transactions", "waiting for writes and transactions to end",
                       [this] { return fence_.require_quiet(moving_); });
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
    co_await each(moving_, &Promotion::sync_config);
    AccessSync access(*clusters_);
    co_await access.sync_now();
    require_none(access.problem());
    co_await drain_->sync_log_starts();
    co_await drain_->presync_groups();
  }

  // The source's settings may have changed since a mirror last looked.
  Async<> sync_config(const SelectedTopic& topic) {
    const auto& name = topic.destination_name;
    const auto current = co_await destination_.describe_config(name);
    const auto changes =
        config_changes(desired_config(source_configs_.at(topic.name), config_policy(claim_->owned(name))), current);
    const auto guard = records().guard(name);
    co_await apply_config(destination_, name, std::nullopt, changes, AdminMode::apply, guard);
  }

  Async<> compare() {
    const auto ends = co_await fence_.stable_ends(moving_);
    co_await drain_->require_level(ends);
    co_await drain_->sync_final_groups();
    auto checking = each(moving_, &Promotion::check_unchanged);
    auto members = older_instances(source_, clusters_->group, moving_);
    const auto final_ends = co_await fence_.stable_ends(moving_);
    co_await checking;
    const auto older = co_await members;
    if (!older.empty()) throw FatalError(older_instances_problem(older));
    if (final_ends != ends) throw RetriableError("the source still receives writes: stop its producers");
    co_await drain_->require_level(ends);
    co_await fence_.report_unfinished(moving_, report_);
    auto next = ends.begin();
    for (const auto& topic : moving_) {
      cutovers_[topic.name] = {{next, next + topic.partitions}, source_.scheduler().timestamp()};
      next += topic.partitions;
    }
  }

  Async<> check_unchanged(const SelectedTopic& topic) {
    const auto current = co_await source_.topic(topic.name, kafka::Freshness::refreshed);
    if (current.id != topic.id || current.partitions() != topic.partitions)
      throw FatalError("topic " + topic.name + " was recreated or got more partitions meanwhile");
    const auto config = co_await source_.describe_config(topic.name);
    if (claim_->owned(topic.destination_name).unfenced && config.value(fence_key) != "0")
      throw RetriableError("somebody has lifted the fence on " + topic.name + ": pause tools that manage its settings");
  }

  // ---- The irreversible half

  Async<> commit() {
    auto storing = run_.final_step(options_.commits ? "commit" : "prepared", "recording the cutover offsets",
                                   [this] { return each(moving_, &Promotion::store_cutover); });
    co_await storing;
    for (const auto& topic : moving_)
      for (auto& partition : report_.topics[topic.destination_name].partitions) partition.lag = 0;
    if (!options_.commits) {
      report_.advice = "The topics are prepared. Run the command with --commit to finish, or with --cancel to go back.";
      co_return;
    }
    report_.advice = "The promotion is past its commit point. Repeat the command to finish it.";
    committed_.insert(committed_.end(), moving_.begin(), moving_.end());
    co_await activate(run_, destination_, records(), *claim_, committed_);
    if (fenced_at_)
      report_.writes_blocked_ms = (source_.scheduler().now() - *fenced_at_) / std::chrono::milliseconds(1);
    report_.advice = "Point producers and consumers at " + context_.destination_address() + ".";
  }

  Async<> store_cutover(const SelectedTopic& topic) {
    return claim_->update(topic.destination_name, [this, &topic](TopicRecord& record) {
      record.state = options_.commits ? State::committed : State::prepared;
      record.cutover = cutovers_.at(topic.name);
      if (!options_.commits) record.owner.clear();
      // A mirror may be copying a later write to a source without a fence.
      if (options_.commits && !record.unfenced) record.cutover.offsets.clear();
    });
  }

  Context& context_;
  PromotionOptions options_;
  Run& run_;
  Report& report_;
  kafka::Client& source_;
  kafka::Client& destination_;
  Fence fence_;

  Topics selected_;
  Topics moving_;     // before the commit point
  Topics committed_;  // after it
  std::optional<MirrorClusters> clusters_;
  std::optional<StandIn> stand_in_;
  std::optional<Drain> drain_;
  std::optional<Claim> claim_;
  Claim::Changes changes_;
  std::map<std::string, kafka::TopicConfig> source_configs_;
  std::map<std::string, Cutover> cutovers_;
  std::optional<Scheduler::Time> fenced_at_;
};

}  // namespace

std::unique_ptr<Operation> make_promotion(Context& context, PromotionOptions options) {
  return std::make_unique<Promotion>(context, options);
}

}  // namespace proxy::cutover
