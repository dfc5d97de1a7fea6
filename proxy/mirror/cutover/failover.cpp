// `failover`: promotes copies as they are, without their source.
#include <fmt/ranges.h>

#include "proxy/base/finally.hpp"
#include "proxy/mirror/cutover/activation.hpp"
#include "proxy/mirror/cutover/instances.hpp"
#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/mirror/readiness/recorded_topics.hpp"
#include "proxy/mirror/readiness/reports.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy::cutover {
namespace {

class Failover final : public Operation {
 public:
  Failover(Context& context, bool is_forced)
      : context_(context),
        is_forced_(is_forced),
        report_(context.run.report),
        destination_(context.destination),
        records_(destination_, context.config.name, context.run.id) {}

  Async<> plan() override {
    co_await destination_.connect(kafka::Client::Use::write);
    co_await destination_.refresh_metadata();
    co_await read_records(records_);
    const auto unrecorded = select();
    auto explaining = for_each(unrecorded, [this](const SelectedTopic& topic) { return explain_unrecorded(topic); });
    co_await explaining;
    report_records(report_, records_, selected_);
    auto examining = for_each(selected_, [this](const SelectedTopic& topic) { return examine(topic); });
    co_await examining;
    co_await load_reports();
    describe();
    for (const auto& entry : report_.topics)
      if (!std::ranges::all_of(entry.second.partitions, [](const PartitionReport& one) { return one.lag.has_value(); }))
        report_.warn("the lag of topic " + entry.first + " is unknown");
    for (const auto& topic : pending_) warn_of_stopped_partitions(topic.destination_name);
    co_await check_instances();
    co_await find_hidden_copies();
    if (pending_.empty()) co_return;
    report_.plan = {"end the mirroring of " + count_of(pending_.size(), "topic") +
                        " without waiting for the source. This cannot be cancelled",
                    "append one marker to each partition, which shuts out late writes of mirrors",
                    "restore the real settings and write access"};
    report_.warn("records that were not copied are missing, and transactions may have arrived in part");
    report_.warn("the source is not fenced: keep producers away from it when it returns");
  }

  Async<> execute() override {
    const Finally finally([this] { describe(); });
    co_await read_records(records_);
    Claim::Changes changes;
    for (const auto& topic : pending_) {
      const auto record = current_record(records_, topic);
      if (!record || record->state > State::promoted)
        throw FatalError("the record of topic " + topic.destination_name + " has changed meanwhile");
      if (record->state == State::promoted) continue;
      auto desired = *record;
      if (std::exchange(desired.state, State::committed) != State::committed)
        desired.cutover = {{}, destination_.scheduler().timestamp()};
      changes[topic.destination_name] = {record, desired};
    }
    std::erase_if(pending_, [&](const SelectedTopic& topic) { return !changes.contains(topic.destination_name); });
    report_.advice = "Repeat the command to finish the failover.";
    Claim claim(destination_.scheduler(), records_);
    auto step = context_.run.final_step("commit", "ending the mirroring", [&] { return claim.take(changes); });
    co_await step;
    co_await activate(context_.run, destination_, records_, claim, pending_);
    if (!hidden_.empty()) throw FatalError(hidden_problem());
    report_.advice = "Point producers and consumers at " + context_.destination_address() +
                     ". When the source returns, run `reverse`.";
  }

 private:
  // The copies stand in for the source's topics, so that the patterns select what they select for a mirror.
  // Returns the matching topics that have no record.
  Topics select() {
    Topics unrecorded;
    const auto& config = context_.config;
    kafka::Metadata all;
    for (const auto& [name, topic] : destination_.metadata().topics)
      if (name.starts_with(config.topic_prefix)) all.topics[name.substr(config.topic_prefix.size())] = topic;
    for (const auto& topic : select_topics(config, all, destination_.metadata()).topics) {
      if (current_record(records_, topic)) continue;
      all.topics.erase(topic.name);
      unrecorded.push_back(topic);
    }
    auto selection = select_topics(config, all, destination_.metadata());
    for (const auto& pattern : selection.unmatched)
      report_.problems.push_back("the destination has no mirrored topic that matches " + pattern +
                                 ". Check that it is the standby cluster");
    selected_ = std::move(selection.topics);
    return unrecorded;
  }

  // They make the command fail, but only after the other topics have failed over.
  Async<> find_hidden_copies() {
    std::vector<std::string> unlisted;
    for (const auto& topic : select_recorded(context_.config, records_.all(), destination_.metadata())) {
      const auto* record = record_of(records_.all(), topic.destination_name);
      if (topic.destination_partitions == 0 && record != nullptr && record->state < State::promoted)
        unlisted.push_back(topic.destination_name);
    }
    hidden_ = co_await hidden_topics(destination_, unlisted);
    if (!hidden_.empty()) (pending_.empty() ? report_.problems : report_.warnings).push_back(hidden_problem());
  }

  std::string hidden_problem() const {
    return fmt::format("these copies may not be described, and are left out: {}. Grant Describe, or exclude them",
                       fmt::join(hidden_, ", "));
  }

  Async<> explain_unrecorded(const SelectedTopic& topic) {
    const auto& name = topic.destination_name;
    const auto config = co_await destination_.describe_config(name);
    report_.warn(is_fenced(config) ? former_source(name)
                                   : "topic " + name +
                                         " is left out, because it has no topic record. If an older release mirrors "
                                         "it, stop that, and the topic is ready for use");
  }

  static std::string former_source(const std::string& topic) {
    return "topic " + topic +
           " is a former source that `reverse` has not made a copy, so it lacks all that was written since its "
           "promotion. To use it all the same, lift its fence by raising or deleting its max.message.bytes";
  }

  Async<> examine(const SelectedTopic& topic) {
    const auto& name = topic.destination_name;
    const auto record = *current_record(records_, topic);
    const auto config = co_await destination_.describe_config(name);
    if (is_fenced(config) || record.state > State::promoted) report_.problems.push_back(former_source(name));
    if (record.state == State::promoted)
      report_.warn(
          "topic " + name +
          " has not been mirrored since its promotion. If applications have moved away from it since, it is stale");
    if (record.state >= State::promoted) co_return;
    if (record.state < State::mirroring)
      report_.warn("the first copy of topic " + name +
                   " is unfinished: records are missing, and consumers can receive null records until its segments "
                   "have rolled and are cleaned");
    pending_.push_back(topic);
    std::vector<Async<std::int64_t>> ends;
    for (TopicPartition partition{name, 0}; partition.partition < topic.destination_partitions; ++partition.partition)
      ends.push_back(destination_.offset(partition, kafka::OffsetSpec::high_watermark));
    try {
      const auto offsets = co_await gather(std::move(ends));
      for (std::size_t i = 0; i < offsets.size(); ++i) report_.topics[name].partitions[i].end_offset = offsets[i];
    } catch (const kafka::Error& error) {
      report_.warn("topic " + name + ": " + error.what());
    }
  }

  Async<> load_reports() {
    try {
      last_known_ = co_await load_last_known(destination_);
    } catch (const std::runtime_error& error) {
      report_.warn(std::string("the last known lag is unavailable: ") + error.what());
    }
  }

  void warn_of_stopped_partitions(const std::string& topic) {
    for (auto at = last_known_.lower_bound({topic, 0}); at != last_known_.end() && at->first.topic == topic; ++at)
      if (at->second.source_end < 0 && !at->second.problem.empty())
        report_.warn("the mirror had stopped " + to_string(at->first) + ": " + at->second.finding());
  }

  Async<> check_instances() {
    std::set<std::string> older;
    for (const auto& topic : pending_)
      for (auto at = last_known_.lower_bound({topic.destination_name, 0});
           at != last_known_.end() && at->first.topic == topic.destination_name; ++at)
        older.insert(at->second.older_instances.begin(), at->second.older_instances.end());
    if (!context_.config.source.bootstrap_servers.empty())
      co_await finishes_within(destination_.scheduler(), std::chrono::seconds(3), ask_source(older));
    if (!older.empty() && !is_forced_)
      report_.problems.push_back(older_instances_problem(older) + ", and then repeat the command with --force");
  }

  Async<> ask_source(std::set<std::string>& older) {
    try {
      co_await context_.source.connect(kafka::Client::Use::read);
      co_await context_.source.refresh_metadata();
      TopicRecords others(context_.source, context_.config.name);
      if (context_.source.metadata().topics.contains(TopicRecords::topic_name)) co_await others.refresh();
      for (const auto& topic : selected_)
        if (const auto record = current_record(records_, topic);
            record->is_promoted() && is_superseded(*record, others.find(topic.name)))
          report_.problems.push_back(
              "topic " + topic.name +
              " has since been promoted at the source, so the destination is stale. Run `reverse` first");
      if (pending_.empty()) co_return;
      report_.warn("the source responds: `promote` would lose nothing");
      const auto group = records_.find(pending_.front().destination_name)->mirror.group;
      auto members = co_await older_instances(context_.source, group, pending_);
      older.merge(members);
    } catch (const kafka::Error& error) {
      log::debug(error.what());
    }
  }

  void describe() {
    report_records(report_, records_, selected_);
    for (auto& [name, topic] : report_.topics) {
      for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
        auto& partition = topic.partitions[i];
        const auto known = last_known_.find({name, static_cast<std::int32_t>(i)});
        if (known == last_known_.end() || known->second.source_end < 0 || partition.end_offset < 0) continue;
        partition.lag = std::max<std::int64_t>(known->second.source_end - partition.end_offset, 0);
        partition.lag_age_ms =
            std::max<std::int64_t>(destination_.scheduler().timestamp() - known->second.timestamp, 1);
      }
    }
  }

  Context& context_;
  bool is_forced_;
  Report& report_;
  kafka::Client& destination_;
  TopicRecords records_;
  Topics selected_, pending_;
  std::vector<std::string> hidden_;
  std::map<TopicPartition, LastKnown> last_known_;
};

}  // namespace

std::unique_ptr<Operation> make_failover(Context& context, bool is_forced) {
  return std::make_unique<Failover>(context, is_forced);
}

}  // namespace proxy::cutover
