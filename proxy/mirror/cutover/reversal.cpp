// `reverse`: makes former sources the copies of their promoted topics. Here the source is the promoted cluster.
#include <fmt/format.h>

#include "proxy/clusters/client/probes.hpp"
#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/cutover/activation.hpp"
#include "proxy/mirror/cutover/divergence.hpp"
#include "proxy/mirror/cutover/fence.hpp"
#include "proxy/mirror/cutover/instances.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/cutover/record_file.hpp"
#include "proxy/mirror/verify/discovery.hpp"
#include "proxy/mirror/verify/existing_copy.hpp"

namespace proxy::cutover {
namespace {

using kafka::Freshness;

// The topics as a Fence at the destination addresses them.
Topics at_destination(Topics topics) {
  for (auto& topic : topics) topic.partitions = topic.destination_partitions;
  return topics;
}

class Reversal final : public Operation {
 public:
  Reversal(Context& context, ReversalOptions options)
      : context_(context),
        options_(std::move(options)),
        run_(context.run),
        report_(run_.report),
        source_(context.source),
        destination_(context.destination),
        promotions_(source_, context.config.name),
        comparisons_(source_.scheduler(), 256),
        fence_(destination_, [this](const SelectedTopic& topic) { return records().guard(topic.name); }) {}

  Async<> plan() override {
    if (!context_.config.topic_prefix.empty()) throw FatalError(prefix_problem);
    if (!options_.diverged_file.empty()) const RecordFile trial(options_.diverged_file);
    const auto selection =
        co_await verification::discover_topics(context_.config, source_, destination_, kafka::Client::Use::write);
    selected_ = selection.topics;
    clusters_.emplace(context_.config, source_, destination_, [] { return std::nullopt; }, run_.id);
    co_await step("preflight", "comparing the logs with their cutover offsets", &Reversal::survey);
    describe_plan();
  }

  Async<> execute() override {
    const auto confirmed = diverged_;
    co_await step("survey", "checking that the plan still holds", &Reversal::survey);
    if (!report_.problems.empty()) throw FatalError("the topics have changed since the plan");
    for (const auto& topic : diverged_)
      if (options_.recopies && std::ranges::count(confirmed, topic.name, &SelectedTopic::name) == 0)
        throw FatalError("topic " + topic.name + " has diverged since the plan");
    report_.advice = "Repeat the command to finish.";
    claim_.emplace(source_.scheduler(), records());
    auto claiming = run_.final_step("claim", "recording the reversal", [this] { return claim_->take(changes_); });
    co_await claiming;
    co_await claim_->await_exclusive();
    run_.restart_timeout();
    if (!changes_.empty()) co_await step("access", "holding back write access", &Reversal::sync_access);
    if (!intact_.empty()) co_await step("unfence", "making the topics copies", &Reversal::convert_all);
    if (options_.recopies && !diverged_.empty())
      co_await step("fence", "fencing the diverged topics", &Reversal::fence_diverged);
    if (!options_.diverged_file.empty() && !diverged_.empty()) {
      run_.restart_timeout();
      co_await step("save", "saving the diverged records", &Reversal::save);
    }
    if (options_.recopies) co_await recopy();
    advise();
  }

 private:
  static constexpr const char* prefix_problem =
      "a copy with a prefix cannot be reversed, because a mirror cannot remove one. Mirror it back under its own name";

  // The region of the mirror that may have written to the topic since an earlier run reversed it.
  std::optional<mapping::Region> copier(const std::string& topic) {
    const auto record = records().find(topic);
    if (!record || record->is_promoted()) return std::nullopt;
    return region_of(source_.metadata().cluster_id);
  }
  TopicRecords& records() { return clusters_->records; }

  Async<> step(const char* name, const char* description, Async<> (Reversal::*attempt)()) {
    return run_.step(name, description, [this, attempt] { return (this->*attempt)(); });
  }
  Async<> each(const Topics& topics, Async<> (Reversal::*work)(const SelectedTopic&)) {
    return for_each(topics, [this, work](const SelectedTopic& topic) { return (this->*work)(topic); });
  }

  void describe_plan() {
    if (!intact_.empty())
      report_.plan.push_back("make " + count_of(intact_.size(), "topic") + " at " + context_.destination_address() +
                             " a copy without recopying, and lift the fence");
    if (!options_.diverged_file.empty() && !diverged_.empty())
      report_.plan.push_back("save the diverged records to " + options_.diverged_file);
    if (const auto count = diverged_.size() + condemned_.size(); options_.recopies && count > 0)
      report_.plan.push_back("DELETE " + count_of(count, "diverged topic") + " at " + context_.destination_address() +
                             ", and copy everything again");
    if (options_.recopies && !recreated_.empty())
      report_.plan.push_back("finish copying " + count_of(recreated_.size(), "topic"));
    if (options_.recopies && !diverged_.empty() && options_.diverged_file.empty())
      report_.warn("without --save-diverged, the diverged records are lost");
    if (report_.problems.empty() && (report_.plan.empty() || (!options_.recopies && !diverged_.empty()))) advise();
  }

  void advise() {
    if (report_.has_diverged())
      report_.advice =
          fmt::format("The diverged topics are unchanged. {}--recopy deletes them and copies them again.",
                      options_.diverged_file.empty() ? "--save-diverged FILE saves their diverged records. " : "");
    else
      report_.advice = "Run a mirror to " + context_.destination_address() +
                       ", unless one is running, and keep producers away from there.";
  }

  // ---- Finding out what each topic needs

  Async<> survey() {
    for (auto* topics : {&intact_, &diverged_, &condemned_, &recreated_}) topics->clear();
    changes_.clear();
    report_.problems.clear();
    report_.topics.clear();
    co_await read_records(promotions_);
    co_await read_records(records());
    report_records(report_, records(), selected_);
    std::vector<TopicRecord> promoted;
    for (const auto& topic : selected_)
      if (const auto record = promotions_.find(topic.name)) promoted.push_back(*record);
    inherit_options(context_.config, promoted);
    co_await each(selected_, &Reversal::examine);
    std::ranges::sort(diverged_, {}, &SelectedTopic::name);  // a repeated run saves the same file
    co_await fence_.report_unfinished(intact_, report_);
  }

  // Empty if the topic can be reversed, or has been.
  std::string obstacle(const SelectedTopic& topic, const std::optional<TopicRecord>& promoted,
                       const std::optional<TopicRecord>& record) const {
    if (!promoted || promoted->destination_topic_id != topic.id || !promoted->is_promoted())
      return "it was not promoted to this command's source. Check the direction, and name only promoted topics";
    if (promoted->state == State::committed) return "its promotion is unfinished. Repeat `promote` or `failover`";
    if (promoted->source_topic != topic.name) return prefix_problem;
    if (promoted->source_cluster_id != destination_.metadata().cluster_id)
      return "it was promoted from cluster " + promoted->source_cluster_id + ". Check --to";
    if (is_superseded(*promoted, record)) return "it has since been promoted to the --to cluster. Swap --from and --to";
    if (record && record->is_copied() && record->source_topic_id != topic.id)
      return "at the destination it is the copy of another topic. Promote it there first";
    if (record && record->state == State::recopying && !options_.recopies)
      return "it is being recopied. Repeat the command with --recopy";
    return "";
  }

  Async<> examine(const SelectedTopic& topic) {
    const auto promoted = promotions_.find(topic.name);
    const auto stored = records().find(topic.name), record = current_record(records(), topic);
    if (!promoted && topic.destination_partitions == 0) co_return;  // created since the promotion: a mirror copies it
    if (topic.destination_partitions == 0 && promoted->source_cluster_id == destination_.metadata().cluster_id &&
        promoted->source_topic == topic.name) {
      const auto permissions = co_await kafka::topic_permissions(destination_, topic.name);
      if (permissions.is_hidden)
        co_return report_.problems.push_back("topic " + topic.name +
                                             " may not be described at the destination. Grant Describe, or exclude it");
      if (promoted->is_copied())
        co_return report_.warn("topic " + topic.name + " is left out: it is the copy of a deleted topic");
    }
    if (const auto problem = obstacle(topic, promoted, record); !problem.empty()) {
      report_.problems.push_back("topic " + topic.name + ": " + problem);
      co_return;
    }
    if (record && record->state == State::recopying) {
      changes_[topic.name] = {stored, *record};
      if (!options_.diverged_file.empty())
        report_.warn("topic " + topic.name + " is not saved now, because an earlier run has begun to delete it");
      co_return condemned_.push_back(topic);
    }
    bool is_copy = record && record->is_copied();
    if (is_copy && record->state == State::mirroring) is_copy = co_await is_still_copy(topic, *record);
    if (is_copy || topic.destination_partitions == 0) {
      if (!is_recreated(topic) || !options_.recopies) co_return;
      const bool is_done = co_await is_recopied(topic, record);
      if (!is_done) recreated_.push_back(topic);
      if (topic.destination_partitions == 0)
        report_.warn("topic " + topic.name + " was deleted at the destination, and --recopy creates it again");
      co_return;
    }
    const auto config = co_await destination_.describe_config(topic.name);
    const auto ends = co_await compare(topic);
    const bool has_diverged = report_.topics[topic.name].state == "diverged";
    if (!has_diverged && is_recreated(topic)) co_return recreated_.push_back(topic);
    (has_diverged ? diverged_ : intact_).push_back(topic);
    if (has_diverged && !options_.recopies) co_return;

    TopicRecord desired{source_.metadata().cluster_id, topic.name, topic.id, topic.destination_id, State::reversing};
    desired.follow_log_start = promoted->follow_log_start.value_or(!promoted->is_adopted);
    desired.mirror = clusters_->options();
    desired.reversed_at = {ends, promoted->cutover.timestamp};
    desired.generation = promoted->generation + 1;
    desired.unfenced = unfenced_value(config);
    if (is_fenced(config))
      desired.unfenced = record && record->state == State::reversing ? record->unfenced : promoted->unfenced;
    if (!desired.unfenced)
      report_.problems.push_back("topic " + topic.name +
                                 ": it is fenced at the destination by a promotion to another cluster");
    changes_[topic.name] = {stored, desired};
  }

  // A producer that was left behind can write to a topic after its reversal.
  Async<bool> is_still_copy(const SelectedTopic& topic, const TopicRecord& record) {
    const auto config = co_await source_.describe_config(topic.name);
    const auto settings = verification::inspection_settings(topic, config, &record);
    std::vector<Async<std::int64_t>> pending;
    for (TopicPartition partition{topic.name, 0};
         partition.partition < std::min(topic.partitions, topic.destination_partitions); ++partition.partition)
      pending.push_back(verification::inspect_partition(*clusters_, partition, settings));
    try {
      co_await gather(std::move(pending));
      co_return true;
    } catch (const DivergedError&) {
      co_return false;
    }
  }

  // Whether the new topic has caught up. Joining the group again would only disturb a running mirror.
  Async<bool> is_recopied(const SelectedTopic& topic, const std::optional<TopicRecord>& record) {
    if (!record || record->state < State::mirroring || topic.destination_partitions < topic.partitions) co_return false;
    std::vector<Async<std::int64_t>> sources, copies;
    const auto partitions = partitions_of({topic});
    sources.reserve(partitions.size());
    copies.reserve(partitions.size());
    for (const auto& partition : partitions)
      sources.push_back(source_.offset(partition, kafka::OffsetSpec::last_stable));
    const auto targets = co_await gather(std::move(sources));
    co_await source_.scheduler().sleep(std::chrono::seconds(1));
    for (const auto& partition : partitions)
      copies.push_back(destination_.offset(partition, kafka::OffsetSpec::high_watermark));
    const auto ends = co_await gather(std::move(copies));
    co_return std::ranges::equal(ends, targets, std::greater_equal());
  }

  bool is_recreated(const SelectedTopic& topic) const {
    const auto id = promotions_.find(topic.name)->source_topic_id;
    return id != topic.destination_id && id != mapping::TopicId();
  }

  // Fills in the topic's report, and returns its log end offsets at the destination.
  Async<std::vector<std::int64_t>> compare(const SelectedTopic& topic) {
    const auto former = at_destination({topic});
    const auto ends = co_await fence_.stable_ends(former);
    auto described = destination_.describe_config(topic.name);
    const auto here = co_await source_.describe_config(topic.name);
    const auto there = co_await described;
    const bool has_holes = is_compacted(here) || is_compacted(there);
    std::vector<Async<std::optional<DivergedRange>>> pending;
    for (const auto& partition : partitions_of(former))
      pending.push_back(compare(topic, partition, offset_of(ends, partition.partition), has_holes));
    const auto ranges = co_await gather(std::move(pending));
    auto& entry = report_.topics[topic.name];
    entry.state = "intact";
    for (std::size_t i = 0; i < ranges.size(); ++i) {
      entry.partitions[i] = {.end_offset = ends[i], .diverged = ranges[i]};
      if (ranges[i]) entry.state = "diverged";
    }
    co_return ends;
  }

  Async<std::optional<DivergedRange>> compare(const SelectedTopic& topic, TopicPartition partition, std::int64_t end,
                                              bool has_holes) {
    const auto permit = co_await comparisons_.acquire(1);
    KafkaLog<> former(destination_, partition), promoted(source_, partition);
    const auto leader = co_await former.leader(Freshness::refreshed);
    const LogView former_view{source_.scheduler(), former, leader, has_holes, "destination"};
    std::optional<LogView> promoted_view;
    if (partition.partition < topic.partitions) {
      const auto promoted_leader = co_await promoted.leader(Freshness::refreshed);
      promoted_view.emplace(LogView{source_.scheduler(), promoted, promoted_leader, has_holes, "source"});
    }
    const auto cutover =
        is_recreated(topic) ? 0 : offset_of(promotions_.find(topic.name)->cutover.offsets, partition.partition);
    co_return co_await find_divergence(former_view, end, promoted_view, cutover, copier(topic.name));
  }

  // ---- Topics that end at the cutover

  Async<> sync_access() {
    for (const auto& change : changes_) claim_->owned(change.first);
    AccessSync access(*clusters_);
    co_await access.sync_now();
    require_none(access.problem());
  }

  Async<> convert_all() { return each(intact_, &Reversal::convert); }

  Async<> convert(const SelectedTopic& topic) {
    auto& state = report_.topics[topic.name].state;
    if (state == to_string(State::mirroring)) co_return;
    const auto record = claim_->owned(topic.name);
    co_await fence_.lift(topic, *record.unfenced);
    const auto former = at_destination({topic});
    const auto ends = co_await fence_.stable_ends(former);
    if (ends != record.reversed_at.offsets)
      throw FatalError("a producer still writes to topic " + topic.name + " at the old source: stop it");
    auto storing = claim_->update(topic.name, [](TopicRecord& reversed) {
      reversed.state = State::mirroring;
      reversed.owner.clear();
      reversed.unfenced.reset();
    });
    co_await storing;
    state = to_string(State::mirroring);
  }

  // ---- Diverged topics

  // Nothing may be appended between saving a topic and deleting it.
  Async<> fence_diverged() {
    for (const auto& topic : diverged_) claim_->owned(topic.name);
    const auto topics = at_destination(diverged_);
    co_await fence_.refuse_records(topics);
    co_await fence_.refuse_markers(topics);
    for (const auto& topic : diverged_) {
      const auto current = co_await destination_.topic(topic.name, Freshness::cached);
      if (current.partitions() != topic.destination_partitions)
        throw FatalError("topic " + topic.name + " got more partitions meanwhile");
    }
    std::vector<Async<std::vector<std::int64_t>>> pending;
    pending.reserve(diverged_.size());
    for (const auto& topic : diverged_) pending.push_back(compare(topic));
    co_await gather(std::move(pending));
  }

  Async<> save() {
    RecordFile file(options_.diverged_file);
    for (const auto& partition : partitions_of(at_destination(diverged_))) {
      auto& range = report_.topics[partition.topic].partitions[static_cast<std::size_t>(partition.partition)].diverged;
      if (!range) continue;
      const auto config = co_await destination_.describe_config(partition.topic);
      KafkaLog<> log(destination_, partition);
      const auto leader = co_await log.leader(Freshness::refreshed);
      const LogView view{source_.scheduler(), log, leader, is_compacted(config), "destination"};
      auto reading = read_committed(view, *range, [&](const codec::RecordHead& head, codec::RecordReader& reader) {
        file.append(partition, head, reader);
      });
      range->records = co_await reading;
    }
    report_.diverged_file = file.finish();
  }

  Async<> recopy() {
    condemned_.insert(condemned_.end(), diverged_.begin(), diverged_.end());
    run_.restart_timeout();
    if (!condemned_.empty())
      co_await step("recreate", "deleting and recreating the diverged topics", &Reversal::recreate_all);
    if (recreated_.empty()) co_return;
    log::info("copying the topics again; if this is interrupted, any mirror continues it", {{"step", "recopy"}});
    StandIn stand_in(*clusters_, context_.destination_config);
    co_await stand_in.copy_once(run_, recreated_);
    for (const auto& topic : recreated_) {
      auto& entry = report_.topics[topic.name];
      entry.state = to_string(State::mirroring);
      for (auto& partition : entry.partitions) partition.end_offset = -1;  // it was the deleted topic's
    }
  }

  Async<> recreate_all() { return each(condemned_, &Reversal::recreate); }

  // A mirror would create the topic too, but without its replication factor and its settings that are not replicated.
  Async<> recreate(const SelectedTopic& topic) {
    if (std::ranges::count(recreated_, topic.name, &SelectedTopic::name) > 0) co_return;
    if (claim_->owned(topic.name).state == State::reversing) co_await condemn(topic.name);
    report_.topics[topic.name].state = to_string(State::recopying);
    const auto record = claim_->owned(topic.name);
    const auto guard = records().guard(topic.name);
    co_await destination_.delete_topic(topic.name, record.destination_topic_id, guard);
    const kafka::TopicShape shape{topic.partitions, record.replication_factor};
    co_await apply_config(destination_, topic.name, shape, record.original_configs, kafka::AdminMode::apply);
    const auto created = co_await destination_.topic(topic.name, Freshness::refreshed);
    if (created.id == record.destination_topic_id) throw RetriableError("topic " + topic.name + " is not deleted yet");
    // This record is about the deleted topic. A mirror replaces it and keeps its generation.
    auto storing = claim_->update(topic.name, [](TopicRecord& released) {
      released.state = State::reversing;
      released.owner.clear();
    });
    co_await storing;
    recreated_.push_back(topic);
  }

  Async<> condemn(const std::string& topic) {
    const auto config = co_await destination_.describe_config(topic);
    const auto metadata = co_await destination_.topic(topic, Freshness::cached);
    auto storing = claim_->update(topic, [&](TopicRecord& record) {
      record.state = State::recopying;
      record.replication_factor = static_cast<std::int16_t>(metadata.replicas.at(0).size());
      for (const auto& key : config.overrides) record.original_configs[key] = config.value(key);
      record.original_configs[fence_key] = record.unfenced->value;
    });
    co_await storing;
  }

  Context& context_;
  ReversalOptions options_;
  Run& run_;
  Report& report_;
  kafka::Client& source_;
  kafka::Client& destination_;
  TopicRecords promotions_;  // at the source
  Semaphore comparisons_;
  Fence fence_;
  std::optional<MirrorClusters> clusters_;
  std::optional<Claim> claim_;
  Claim::Changes changes_;

  Topics selected_;
  Topics intact_;  // they end at the cutover
  Topics diverged_;
  Topics condemned_;  // to be deleted; their diverged records are saved if that was wanted
  Topics recreated_;  // since the promotion, so they are copied from the beginning
};

}  // namespace

std::unique_ptr<Operation> make_reversal(Context& context, ReversalOptions options) {
  return std::make_unique<Reversal>(context, std::move(options));
}

Async<bool> is_destination_promoted(Context& context) {
  co_await context.source.connect(kafka::Client::Use::read);
  co_await context.destination.connect(kafka::Client::Use::read);
  TopicRecords here(context.source, context.config.name), there(context.destination, context.config.name);
  co_await read_records(here);
  co_await read_records(there);
  co_return std::ranges::any_of(there.all(), [&](const auto& entry) {
    const auto& record = entry.second;
    return record && record->is_promoted() && matches(context.config.topics, entry.first) &&
           !matches(context.config.exclude, entry.first) && !is_superseded(*record, here.find(entry.first));
  });
}

}  // namespace proxy::cutover
