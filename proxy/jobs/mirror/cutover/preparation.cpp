#include "proxy/jobs/mirror/cutover/preparation.hpp"

#include <algorithm>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/cutover/drain.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/mirror/cutover/rollback.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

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
  record.mirror.add({mirror.group, mirror.groups, mirror.acls, mirror.quotas, record.mirror.name, record.mirror.source,
                     record.mirror.groups.empty() ? mirror.holds_offsets : record.mirror.holds_offsets});
  return record;
}

}  // namespace

Preparation::Preparation(Context& context, PromotionOptions options, kafka::SendGuard guard)
    : context_(context),
      options_(options),
      run_(context.run),
      report_(run_.report),
      source_(context.source),
      destination_(context.destination),
      fence_(source_, [this, guard = std::move(guard)](const std::string& record) -> kafka::SendGuard {
        return [guard, is_owned = records().guard(record)] { return is_owned() && (!guard || guard()); };
      }) {}

Async<> Preparation::make_plan() {
  report_.advice = "Nothing was changed. " + text_of(remedies::fail_over_if_lost, context_.config.origin);
  co_await source_.connect(kafka::Use::read);
  report_.advice.clear();
  co_await connect();
  co_await step("preflight", "checking the copies", &Preparation::preflight);
}

Async<> Preparation::step(const char* name, const char* description, Async<> (Preparation::*attempt)()) {
  return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
}

Async<> Preparation::connect() {
  auto& config = context_.config;
  co_await destination_.connect(kafka::Use::write);
  co_await destination_.refresh_metadata();
  const auto stored = co_await load_records(destination_);
  std::vector<TopicRecord> copies;
  for (const auto& topic : select_recorded(config, stored, destination_.metadata()))
    if (const auto record = record_about(stored, topic.destination_name, topic.destination_id);
        record && record->is_copied() && record->source_cluster_id == source_.metadata().cluster_id)
      copies.push_back(*record);
  inherit_options(config, copies);
  for (const auto& record : copies)
    for (const auto& pattern : record.mirror.groups)
      if (!std::ranges::contains(config.groups, pattern) && !std::ranges::contains(config.groups, ".*"))
        report_.warn(found::groups_left_out, {pattern}, "but only those of --groups get their final offsets");
  if (config.group.empty() && !copies.empty()) config.group = copies.front().mirror.group;
  clusters_.emplace(config, source_, destination_, [] { return std::nullopt; }, run_.id);
  stand_in_.emplace(*clusters_, context_.start_mirror);
  drain_.emplace(*clusters_, *stand_in_, moving_, report_);
}

// ---- The plan

Async<> Preparation::survey() {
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

Async<> Preparation::preflight() {
  co_await survey();
  if (!moving_.empty()) {
    if (options_.fences && options_.prepares)
      report_.plan.push_back("make " + count_of(moving_.size(), "topic") +
                             " at the source refuse writes, and wait for open transactions");
    report_.plan.push_back("copy the remaining records and the offsets of " +
                           count_of(facts_->groups.groups.size(), "group") + ", and compare the log ends");
    if (context_.config.groups.empty())
      report_.warn(found::no_groups, {}, "no group offsets are copied", "`groups` is empty");
  }
  if (const auto count = moving_.size() + committed_.size(); count > 0 && options_.commits)
    report_.plan.push_back(
        "end the mirroring of " + count_of(count, "topic") +
        ", and restore the real settings and write access at the destination. This cannot be cancelled");
}

// ---- The reversible half

Async<> Preparation::check_plan() {
  claim_.emplace(source_.scheduler(), records());
  return step("survey", "checking that the plan still holds", &Preparation::prepare_claim);
}

Async<> Preparation::claim_topics() {
  return run_.final_step("claim", "taking the topics over from the mirrors", [this] { return claim(); });
}

Async<> Preparation::prepare_claim() {
  if (planned_.empty())
    for (const auto* topics : {&moving_, &committed_})
      for (const auto& topic : *topics) planned_.insert(topic.name);
  if (options_.prepares) {
    co_await read_records(records());  // for the options of the last mirror
    co_await stand_in_->start_if_needed(moving_);
  }
  const auto earlier = moving_;
  co_await survey();
  co_await read_records(records());
  if (report_.is_refused()) throw FatalError("the topics have changed since the plan");
  for (auto* topics : {&moving_, &committed_})
    std::erase_if(*topics, [this](const SelectedTopic& topic) { return !planned_.contains(topic.name); });
  for (const auto& topic : earlier)
    if (!std::ranges::contains(moving_, topic.name, &SelectedTopic::name))
      throw FatalError("another command has promoted topic " + topic.name + ", or it was deleted");

  drain_->set_list(facts_->list);
  changes_.clear();
  for (const auto& topic : facts_->topics) {
    const auto& record = topic.destination.record;
    const auto is_in = [&](const Topics& topics) {
      return std::ranges::contains(topics, topic.topic.name, &SelectedTopic::name);
    };
    if (is_in(committed_)) changes_[topic.topic.destination_name] = {record, *record};
    if (!is_in(moving_)) continue;
    if (!record) throw RetriableError("no mirror has given " + topic.topic.name + " its topic record");
    // A mirror that has just started writes its options to the topic record. The survey is then stale, and is retried.
    if (record != current_record(records(), topic.topic))
      throw RetriableError("the record of " + topic.topic.name + " is changing");
    changes_[topic.topic.destination_name] = {record, promoting(topic, options_, clusters_->options(topic.topic.name))};
    drain_->add(topic);
    sources_[topic.topic.name] = topic.source.config;
  }
}

Async<> Preparation::claim() {
  co_await claim_->take(changes_);
  const auto all = targets();
  // Logs the source topic's settings that the fence overwrites. The topic record has them too, but it is at the
  // destination, and an operator who has lost that cluster needs them to lift the fence.
  for (const auto& one : all)
    if (one.original && (one.original->is_override || !one.original->flush_ms.empty()))
      log::info("the fence replaces the topic's own settings",
                {{"topic", one.name}, {fence_key, one.original->value}, {fence_owner_key, one.original->flush_ms}});
  co_await fence_.ownership().claim(all);
}

Async<> Preparation::synchronise() {
  run_.require([this] {
    for (const auto& topic : moving_) claim_->owned(topic.destination_name);
  });
  co_await claim_->await_exclusive();
  run_.restart_timeout();
  co_await step("sync", "syncing settings, access and group offsets", &Preparation::sync);
  co_await run_.step("catch-up", "waiting for the copies to catch up", [this] { return drain_->catch_up(); });
}

Async<> Preparation::outwait_earlier_command() {
  if (std::ranges::any_of(changes_, [](const auto& entry) { return !entry.second.expected->owner.empty(); }))
    co_await source_.scheduler().sleep(undecided_lease + kafka::transit_max);
}

Async<> Preparation::sync() {
  co_await fence_.ownership().await_ownership(targets());
  co_await for_each(moving_, [this](const SelectedTopic& topic) { return sync_config(topic); });
  co_await drain_->add_partitions();
  co_await sync_access();
  co_await drain_->presync_groups();
  co_await drain_->sync_log_starts();
}

Async<> Preparation::sync_access() {
  AccessSync access(*clusters_);
  co_await access.sync_now();
  require_none(access.problem());
}

// The source's settings may have changed since a mirror last looked.
Async<> Preparation::sync_config(const SelectedTopic& topic) {
  const auto& name = topic.destination_name;
  auto probing = destination_.topic_permissions(name);
  auto asking = destination_.platform_features();
  const auto current = co_await destination_.describe_config(name);
  const auto permissions = co_await probing;
  const auto features = co_await asking;
  const auto& source = sources_.at(topic.name);
  const ConfigPolicy policy{retention_for(claim_->owned(name).follows_log_start(), features, permissions, current)};
  co_await apply_config(destination_, name, std::nullopt, config_changes(desired_config(source, policy), current),
                        kafka::AdminMode::apply, records().guard(name), second_choices(source));
}

// ---- The commit point

void Preparation::note_cutover(const Drain::Offsets& ends) {
  auto next = ends.begin();
  for (const auto& topic : moving_) {
    cutovers_[topic.name] = {{next, next + topic.partitions}, source_.scheduler().timestamp()};
    next += topic.partitions;
  }
}

Async<> Preparation::store_cutover() {
  return run_.final_step(options_.commits ? "commit" : "prepared", "recording the cutover offsets", [this] {
    return for_each(moving_, [this](const SelectedTopic& topic) { return store_cutover_of(topic); });
  });
}

Async<> Preparation::store_cutover_of(const SelectedTopic& topic) {
  return claim_->update(topic.destination_name, [this, &topic](TopicRecord& record) {
    record = in_state(record, options_.commits ? State::committed : State::prepared);
    record.cutover = cutovers_.at(topic.name);
    // No `unfenced` means that the source was not fenced, so it can still get records, and a mirror may be copying one.
    // The measured offsets are then not final. Without them, activation finds the cutover offsets in the copy.
    if (options_.commits && !record.unfenced) record.cutover.offsets.clear();
  });
}

}  // namespace proxy::cutover
