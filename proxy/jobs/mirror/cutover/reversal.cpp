// `reverse`: makes former sources the copies of their promoted topics. Here the source is the promoted cluster.
#include <algorithm>

#include "proxy/jobs/copy/admission/acl_matching.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/access/owned_topics.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/measurement.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/cutover/claim.hpp"
#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/mirror/cutover/instances.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/mirror/cutover/record_file.hpp"
#include "proxy/jobs/mirror/cutover/reversal_rules.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy::cutover {
namespace {

using assessment::TopicFacts;
using kafka::Freshness;

class Reversal final : public Operation {
 public:
  Reversal(Context& context, ReversalOptions options)
      : context_(context),
        options_(std::move(options)),
        run_(context.run),
        report_(run_.report),
        source_(context.source),
        destination_(context.destination),
        fence_(destination_,
               [this](const std::string& record) { return record.empty() ? nullptr : records().guard(record); }) {}

  Async<> plan() override {
    if (!context_.config.topic_prefix.empty()) throw FatalError(assessment::prefix_obstacle);
    if (!options_.diverged_file.empty()) const RecordFile trial(options_.diverged_file);
    auto connecting = destination_.connect(kafka::Use::write);
    co_await source_.connect(kafka::Use::read);
    co_await connecting;
    co_await read_records(promotions_);
    clusters_.emplace(context_.config, source_, destination_, [] { return std::nullopt; }, run_.id);
    co_await step("preflight", "comparing the logs with their cutover offsets", &Reversal::survey);
    describe_plan();
    Finding::Subjects diverged;
    for (const auto* topic : with(Action::recopy)) diverged.insert(topic->topic.name);
    if (!options_.recopies && !diverged.empty())
      report_.warn(assessment::kinds::diverged, diverged, "it has diverged, and is not made a copy");
  }

  Async<> execute() override {
    std::map<std::string, std::int64_t> announced;
    for (const auto* topic : with(Action::recopy)) announced[topic->topic.name] = diverged_records(*topic);
    co_await step("survey", "checking that the plan still holds", &Reversal::survey);
    if (report_.is_refused()) throw FatalError("the topics have changed since the plan");
    for (const auto* topic : with(Action::recopy))
      if (const auto found = announced.find(topic->topic.name);
          options_.recopies && (found == announced.end() || found->second < diverged_records(*topic)))
        throw FatalError("topic " + topic->topic.name + " has diverged further since the plan: stop its producers");

    report_.advice = "Repeat the command to finish.";
    claim_.emplace(source_.scheduler(), records());
    co_await run_.final_step("claim", "recording the reversal", [this] { return claim(); });
    co_await claim_->await_exclusive();
    run_.restart_timeout();
    if (options_.recopies && !with(Action::recopy).empty())
      co_await step("fence", "fencing the diverged topics", &Reversal::fence_diverged);
    if (!changes_.empty()) co_await step("access", "holding back write access", &Reversal::sync_access);
    if (!with(Action::convert).empty()) co_await step("unfence", "making the topics copies", &Reversal::convert_all);
    run_.restart_timeout();
    if (!options_.diverged_file.empty() && !with(Action::recopy).empty())
      co_await step("save", "saving the diverged records", &Reversal::save);
    run_.restart_timeout();
    if (options_.recopies && with(Action::recopy).size() + with(Action::remove).size() > 0)
      co_await step("recreate", "deleting and recreating the diverged topics", &Reversal::recreate_all);
    if (!unrecorded_topics().empty()) co_await step("record", "recording the direction", &Reversal::record_direction);
    if (!with(Action::fill).empty()) co_await fill();
    advise();
  }

 private:
  using Selected = std::vector<TopicFacts*>;

  TopicRecords& records() { return clusters_->records; }

  Async<> step(const char* name, const char* description, Async<> (Reversal::*attempt)()) {
    return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
  }

  Async<> each(Selected topics, Async<> (Reversal::*work)(TopicFacts&)) {
    co_await for_each(topics, [this, work](TopicFacts* topic) { return (this->*work)(*topic); });
  }

  // In the order of their names, so that a repeated run saves the same file.
  Selected with(Action action) {
    Selected topics;
    for (auto& topic : facts_->topics)
      if (actions_.at(topic.topic.name) == action) topics.push_back(&topic);
    return topics;
  }

  // A topic that this run has not claimed can only have the ACLs of the promotion's fence left.
  Fence::Targets targets(const Selected& topics) {
    Fence::Targets all;
    for (const auto* one : topics) {
      const auto& name = one->topic.name;
      const auto change = changes_.find(name);
      const bool is_claimed = change != changes_.end() && claim_;
      all.push_back({name, one->topic.destination_partitions, is_claimed ? name : "",
                     fence_owner(facts_->source.id, name),
                     is_claimed ? change->second.desired.unfenced : one->source.record->unfenced});
    }
    return all;
  }

  // ---- The plan

  Async<> survey() {
    const assessment::Request request{
        .config = context_.config, .purpose = assessment::Purpose::reverse, .recopies = options_.recopies};
    facts_ = co_await assess_for(context_, request);
    std::vector<TopicRecord> promoted;
    for (const auto& topic : facts_->topics)
      if (topic.source.record) promoted.push_back(*topic.source.record);
    inherit_options(context_.config, promoted);
    actions_.clear();
    changes_.clear();
    for (const auto& topic : facts_->topics) {
      const auto action = actions_[topic.topic.name] =
          !report_.is_refused() || topic.has_diverged_range() ? action_for(*facts_, topic) : Action::none;
      if (action == Action::convert || action == Action::recopy) describe(topic);
      if (action == Action::remove) changes_[topic.topic.name] = {topic.stored, *topic.stored};
      if (action == Action::convert || (action == Action::recopy && options_.recopies))
        changes_[topic.topic.name] = {topic.stored, reversing(*facts_, topic, clusters_->options(topic.topic.name))};
      if (action == Action::fill && context_.config.acls && !topic.destination.record &&
          topic.source.record->source_topic_id != mapping::TopicId())  // which would be the id of a missing topic
        changes_[topic.topic.name] = {topic.stored,
                                      awaiting_fill(*facts_, topic, clusters_->options(topic.topic.name))};
    }
    const auto intact = targets(with(Action::convert));
    co_await fence_.transactions().report_unfinished(intact, report_);
    if (context_.config.acls && !changes_.empty()) co_await require_authorizer();
  }

  // Otherwise the sync of ACLs would fail only after the topics have been claimed.
  Async<> require_authorizer() {
    const auto at_destination = co_await list_acls(destination_);
    if (at_destination) co_return;
    const auto at_source = co_await list_acls(source_);
    if (!at_source) co_return;
    const auto has_acls = [&](const auto& change) {
      return !acls_on(*at_source, {Acl::Resource::topic, Acl::Pattern::literal, change.first}).empty();
    };
    if (std::ranges::any_of(changes_, has_acls))
      report_.refuse(found::acls, {}, "the destination has no authorizer, so the source's ACLs cannot apply there",
                     "Set authorizer.class.name there, or do not sync ACLs");
  }

  void describe(const TopicFacts& topic) {
    auto& entry = report_.topics[topic.topic.name];
    entry.state = topic.has_diverged_range() ? "diverged" : "intact";
    for (std::size_t i = 0; i < entry.partitions.size(); ++i)
      entry.partitions[i] = {.end_offset = *topic.partitions[i].destination_end,
                             .diverged = topic.partitions[i].diverged};
  }

  // The file's patterns can match topics that have never belonged to its applications.
  std::set<std::string> added_topics() const {
    std::set<std::string> names;
    if (context_.config.origin != config::Origin::mirrors) return names;
    for (const auto& topic : facts_->topics)
      if (topic.source.exists() && !topic.source.record && !topic.destination.exists()) names.insert(topic.topic.name);
    return names;
  }

  void describe_plan() {
    const auto where = " at " + context_.destination_address();
    const auto diverged = with(Action::recopy).size();
    if (const auto count = with(Action::convert).size(); count > 0)
      report_.plan.push_back("make " + count_of(count, "topic") + where +
                             " a copy without recopying, and lift the fence");
    if (!options_.diverged_file.empty() && diverged > 0)
      report_.plan.push_back("save the diverged records to " + options_.diverged_file);
    if (const auto count = diverged + with(Action::remove).size(); options_.recopies && count > 0)
      report_.plan.push_back("DELETE " + count_of(count, "diverged topic") + where + ", and copy everything again");
    if (const auto count = with(Action::fill).size(); count > 0)
      report_.plan.push_back("copy " + count_of(count, "missing or incomplete topic") + " to " +
                             context_.destination_address());
    if (report_.plan.empty() && context_.config.is_from_file() && !unrecorded_topics().empty())
      report_.plan.push_back("record the direction of " + count_of(unrecorded_topics().size(), "topic"));
    if (const auto added = added_topics(); !added.empty() && !report_.plan.empty())
      report_.plan.push_back("let the mirror also copy the topics that only this source has: " + list_of(added));
    if (options_.recopies && diverged > 0 && options_.diverged_file.empty())
      report_.warn(found::data_loss, {}, "without --save-diverged, the diverged records are lost");
    for (const auto* topic : options_.diverged_file.empty() ? Selected() : with(Action::remove))
      report_.warn(found::not_saved, {topic->topic.name},
                   "is not saved now, because an earlier run has begun to delete it");
    if (!report_.is_refused() && (report_.plan.empty() || (!options_.recopies && diverged > 0))) advise();
  }

  void advise() {
    if (!with(Action::recopy).empty())
      report_.advice = std::string("The diverged topics are unchanged. ") +
                       (options_.diverged_file.empty() ? "--save-diverged FILE saves their diverged records. " : "") +
                       "--recopy deletes those topics and copies them again.";
    else if (context_.config.is_of_switch())
      report_.advice.clear();  // the instances mirror once the journal names the new standby
    else if (context_.config.is_from_file())
      report_.advice = "`serve` with this file now mirrors to " + context_.destination_address() +
                       ". Keep producers away from there.";
    else
      report_.advice = "Run a mirror to " + context_.destination_address() +
                       ", unless one is running, and keep producers away from there.";
  }

  Selected claimed_logs() {
    auto topics = with(Action::convert);
    if (options_.recopies) topics.append_range(with(Action::recopy));
    return topics;
  }

  Async<> claim() {
    co_await claim_->take(changes_);
    co_await fence_.ownership().claim(targets(claimed_logs()));
  }

  // ---- The direction, which each cluster must show while the other is down. A switch has it in its journal.

  std::vector<std::string> unrecorded_topics() const {
    std::vector<std::string> names;
    if (context_.config.is_of_switch() || report_.is_refused()) return names;
    for (const auto& topic : facts_->topics) {
      const auto action = actions_.at(topic.topic.name);
      if (is_live_after_move(topic.source.record) && !topic.source.record->is_reversed &&
          (action == Action::none || action == Action::fill))
        names.push_back(topic.topic.name);
    }
    return names;
  }

  Async<> record_direction() {
    std::vector<Async<bool>> pending;
    for (const auto& name : unrecorded_topics()) pending.push_back(set_reversed(promotions_, name));
    const auto are_stored = co_await gather(std::move(pending));
    // Only the commands of a file follow the direction.
    if (std::ranges::contains(are_stored, false) && context_.config.is_from_file())
      throw FatalError("cannot record the direction at the promoted cluster: " + promotions_.refusal());
  }

  // ---- Topics that end at the cutover

  Async<> sync_access() {
    for (const auto& change : changes_) claim_->owned(change.first);
    AccessSync access(*clusters_);
    co_await access.sync_now();
    require_none(access.problem());
  }

  Async<> convert_all() {
    const auto all = targets(with(Action::convert));
    for (const auto& target : all) claim_->owned(target.name);
    const auto foreign = co_await fence_.lift(all);
    if (!foreign.empty()) throw FatalError("a promotion to another cluster has fenced topic " + *foreign.begin());
    co_await each(with(Action::convert), &Reversal::convert);
  }

  Async<> convert(TopicFacts& topic) {
    const auto& name = topic.topic.name;
    const auto ends = co_await assessment::stable_ends(destination_, name, topic.topic.destination_partitions);
    if (ends != claim_->owned(name).reversed_at.offsets)
      throw FatalError("a producer still writes to topic " + name + " at the old source: stop it");
    co_await claim_->enter(name, State::mirroring);
    report_.topics[name].state = to_string(State::mirroring);
    actions_[name] = Action::none;
  }

  // ---- Diverged topics

  // Nothing may be appended between saving a topic and deleting it, and only what was announced may be deleted.
  Async<> fence_diverged() {
    const auto all = targets(with(Action::recopy));
    for (const auto& target : all) claim_->owned(target.name);
    co_await fence_.ownership().await_ownership(all);
    co_await fence_.refuse_records(all);
    co_await fence_.refuse_markers(all);
    co_await each(with(Action::recopy), &Reversal::compare_again);
    if (in_use_.empty()) co_return;
    co_await undo();
    report_.advice = "Nothing was changed.";
    throw FatalError("topic " + in_use_ + " is still in use at the destination: stop its producers");
  }

  Async<> compare_again(TopicFacts& topic) {
    auto again = topic;
    assessment::LogMeter meter(source_, destination_);
    co_await meter.compare_with_cutover(again);
    const auto current = co_await destination_.topic(topic.topic.name, Freshness::refreshed);
    if (diverged_records(again) > diverged_records(topic) || current.partitions() != topic.topic.destination_partitions)
      in_use_ = topic.topic.name;
    topic.partitions = again.partitions;
    describe(topic);
  }

  Async<> undo() {
    auto topics = claimed_logs();
    std::erase_if(topics, [](const TopicFacts* topic) { return is_fenced(topic->destination.config); });
    co_await fence_.lift(targets(topics));
    co_await for_each(changes_,
                      [this](const auto& entry) { return claim_->put_back(entry.first, entry.second.expected); });
  }

  Async<> save() {
    RecordFile file(options_.diverged_file);
    for (const auto* topic : with(Action::recopy)) {
      for (TopicPartition partition{topic->topic.name, 0}; partition.partition < topic->topic.destination_partitions;
           ++partition.partition) {
        auto& range =
            report_.topics[partition.topic].partitions[static_cast<std::size_t>(partition.partition)].diverged;
        if (!range) continue;
        KafkaLog<> log(destination_, partition);
        const auto leader = co_await log.leader(Freshness::refreshed);
        const LogView view{source_.scheduler(), log, leader, is_compacted(topic->destination.config), "destination"};
        auto reading = assessment::read_committed(
            view, *range,
            [&](const codec::RecordHead& head, codec::RecordReader& reader) { file.append(partition, head, reader); });
        range->records = co_await reading;
      }
    }
    report_.diverged_file = file.finish();
  }

  Async<> recreate_all() {
    co_await each(with(Action::recopy), &Reversal::condemn);
    const auto all = targets(with(Action::remove));
    co_await each(with(Action::remove), &Reversal::recreate);
    co_await fence_.admit_writers(all);
    co_await each(with(Action::remove), &Reversal::release);
  }

  // A mirror would create the topic too, but without its replication factor and its settings that are not replicated.
  Async<> condemn(TopicFacts& topic) {
    const auto& config = topic.destination.config;
    co_await claim_->update(topic.topic.name, [&](TopicRecord& record) {
      record = in_state(record, State::recopying);
      record.replication_factor = replication_factor_of(topic.destination.metadata);
      for (const auto& key : config.overrides) record.original_configs[key] = config.value(key);
      record.original_configs[fence_key] = record.unfenced->value;
      record.original_configs[fence_owner_key] = record.unfenced->flush_ms;
      if (record.unfenced->flush_ms.empty()) record.original_configs.erase(fence_owner_key);
    });
    actions_[topic.topic.name] = Action::remove;
  }

  Async<> recreate(TopicFacts& topic) {
    const auto& name = topic.topic.name;
    report_.topics[name].state = to_string(State::recopying);
    const auto record = claim_->owned(name);
    co_await destination_.delete_topic(name, record.destination_topic_id, records().guard(name));
    const kafka::TopicShape shape{topic.topic.partitions, record.replication_factor};
    // A mirror would lift the retention only afterwards, and a broker that learns of that late deletes records.
    auto configs = record.original_configs;
    if (record.follows_log_start()) configs["retention.ms"] = configs["retention.bytes"] = "-1";
    co_await apply_config(destination_, name, shape, configs, kafka::AdminMode::apply, nullptr,
                          second_choices(topic.source.config));
    const auto created = co_await destination_.topic(name, Freshness::refreshed);
    if (created.id == record.destination_topic_id) throw RetriableError("topic " + name + " is not deleted yet");
  }

  // This record is about the deleted topic. A mirror replaces it and keeps its generation.
  Async<> release(TopicFacts& topic) {
    co_await claim_->update(topic.topic.name, [](TopicRecord& record) {
      record = in_state(record, State::reversing);
      record.owner.clear();
    });
    changes_.erase(topic.topic.name);
    actions_[topic.topic.name] = Action::fill;
  }

  Selected claimed_missing() {
    auto topics = with(Action::fill);
    std::erase_if(topics, [this](const TopicFacts* topic) { return !changes_.contains(topic->topic.name); });
    return topics;
  }

  Async<> release_missing() { return each(claimed_missing(), &Reversal::release); }

  Async<> fill() {
    if (!claimed_missing().empty())
      co_await step("recreate", "handing the missing topics to the mirrors", &Reversal::release_missing);
    auto all = targets(with(Action::fill));
    log::info("copying the topics again; if this is interrupted, any mirror continues it", {{"step", "recopy"}});
    co_await destination_.retry([&](Freshness) { return fence_.admit_writers(all); });
    Topics topics;
    for (const auto* topic : with(Action::fill)) topics.push_back(topic->topic);
    StandIn stand_in(*clusters_, context_.start_mirror);
    co_await stand_in.copy_once(run_, topics);
    for (const auto& topic : topics) {
      auto& entry = report_.topics[topic.name];
      entry.state = to_string(State::mirroring);
      for (auto& partition : entry.partitions) partition.end_offset = -1;  // it was the deleted topic's
    }
  }

  Context& context_;
  ReversalOptions options_;
  Run& run_;
  Report& report_;
  kafka::Client& source_;
  kafka::Client& destination_;
  TopicRecords promotions_{source_};
  Fence fence_;
  std::optional<assessment::Facts> facts_;
  std::map<std::string, Action> actions_;  // what remains to be done, by topic
  std::optional<MirrorClusters> clusters_;
  std::optional<Claim> claim_;
  Claim::Changes changes_;
  std::string in_use_;  // a diverged topic that has changed under its claim
};

}  // namespace

std::unique_ptr<Operation> make_reversal(Context& context, ReversalOptions options) {
  return std::make_unique<Reversal>(context, std::move(options));
}

Async<bool> is_destination_promoted(Context& context) {
  co_await context.source.connect(kafka::Use::read);
  co_await context.destination.connect(kafka::Use::read);
  TopicRecords here(context.source), there(context.destination);
  co_await read_records(here);
  co_await read_records(there);
  co_await context.destination.refresh_metadata();
  co_return std::ranges::any_of(there.all(), [&](const auto& entry) {
    const auto& record = entry.second;
    if (!record || !record->is_promoted() || !matches(context.config.topics, entry.first) ||
        matches(context.config.exclude, entry.first))
      return false;
    // A topic that was created again keeps the deleted one's record, also through a failback.
    const auto back = here.find(entry.first);
    const auto id = assessment::listed(context.destination.metadata(), entry.first).id;
    const bool has_moved_back =
        id != record->destination_topic_id && back && back->is_promoted() && back->source_topic_id == id;
    return !has_moved_back && !is_superseded(*record, back);
  });
}

}  // namespace proxy::cutover
