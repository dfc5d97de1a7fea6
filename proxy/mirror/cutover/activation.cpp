#include "proxy/mirror/cutover/activation.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/cutover/seal.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;

class Activation {
 public:
  Activation(Run& run, kafka::Client& destination, TopicRecords& records, Claim& claim, const Topics& topics)
      : run_(run), destination_(destination), records_(records), claim_(claim) {
    for (const auto& topic : topics) remaining_.insert(topic.destination_name);
  }

  Async<> attempt() {
    co_await claim_.await_exclusive();
    restored_.clear();
    std::exception_ptr error;
    try {
      auto restoring = for_each(remaining_, [this](const std::string& topic) { return restore(topic); });
      co_await restoring;
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    if (!restored_.empty()) co_await release_write_access(destination_, records_, restored_);
    auto releasing = for_each(restored_, [this](const std::string& topic) { return release(topic); });
    co_await releasing;
    if (error) std::rethrow_exception(error);
  }

 private:
  Async<> restore(std::string topic) {
    const auto record = claim_.owned(topic);
    const auto guard = records_.guard(topic);
    const auto metadata = co_await destination_.topic(topic, kafka::Freshness::refreshed);
    // An offline partition keeps its topic `committed`, but not the applications from the others.
    std::exception_ptr unsealed;
    try {
      co_await seal_topic(topic, metadata.partitions(), record);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::leader_not_available) throw;
      unsealed = std::current_exception();
    }
    auto configs = record.original_configs;
    const auto adjustments =
        co_await apply_config(destination_, topic, std::nullopt, configs, kafka::AdminMode::apply, guard);
    for (const auto& adjustment : adjustments) {
      run_.report.warn("topic " + topic + ": " + adjustment.describe());
      adjustment.apply(configs);
    }
    std::set<std::int32_t> leaders;
    for (const auto& leader : metadata.leaders)
      if (leader.node >= 0) leaders.insert(leader.node);
    auto confirming = for_each(leaders, [&](std::int32_t node) { return confirm(topic, node, configs); });
    co_await confirming;
    restored_.insert(topic);
    if (unsealed) std::rethrow_exception(unsealed);
  }

  // Applications may write after a partial result, so it is stored: a repetition must not seal those partitions again.
  Async<> seal_topic(const std::string& topic, std::int32_t partitions, const TopicRecord& record) {
    if (is_sealed(record)) co_return;
    auto offsets = record.cutover.offsets;
    offsets.resize(std::max(offsets.size(), static_cast<std::size_t>(partitions)), -1);
    std::exception_ptr error;
    try {
      auto sealing = for_each(std::views::iota(0, partitions),
                              [&](std::int32_t index) { return seal_partition({topic, index}, record, offsets); });
      co_await sealing;
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    if (offsets != record.cutover.offsets) {
      auto storing = claim_.update(topic, [&](TopicRecord& sealed) { sealed.cutover.offsets = offsets; });
      co_await storing;
    }
    if (error) std::rethrow_exception(error);
  }

  Async<> seal_partition(TopicPartition partition, const TopicRecord& record, std::vector<std::int64_t>& offsets) {
    auto& offset = offsets[static_cast<std::size_t>(partition.partition)];
    if (offset >= 0) co_return;
    auto pending = seal(destination_, partition, record, records_.guard(partition.topic), run_.report);
    offset = co_await pending;
  }

  // The first record of an application must already get the real timestamp type and compression.
  Async<> confirm(const std::string& topic, std::int32_t node, const kafka::Configs& configs) {
    if (configs.empty()) co_return;
    co_await destination_.scheduler().sleep(100ms);
    const auto reported = co_await destination_.describe_config_at(node, topic);
    for (const auto& change : config_changes(configs, reported))
      if (configs.contains(change.first) && reported.values.contains(change.first))
        throw RetriableError(fmt::format("broker {} does not report the restored {} of {}", node, change.first, topic));
  }

  Async<> release(std::string topic) {
    if (!is_sealed(claim_.owned(topic))) co_return;
    auto storing = claim_.update(topic, [](TopicRecord& record) {
      record.state = State::promoted;
      record.owner.clear();
    });
    co_await storing;
    remaining_.erase(topic);
  }

  Run& run_;
  kafka::Client& destination_;
  TopicRecords& records_;
  Claim& claim_;
  std::set<std::string> remaining_, restored_;
};

}  // namespace

Async<> activate(Run& run, kafka::Client& destination, TopicRecords& records, Claim& claim, const Topics& topics) {
  Activation activation(run, destination, records, claim, topics);
  auto step = run.final_step("activate", "restoring settings and write access at the destination",
                             [&] { return activation.attempt(); });
  co_await step;
}

bool is_sealed(const TopicRecord& record) {
  return !record.cutover.offsets.empty() && std::ranges::min(record.cutover.offsets) >= 0;
}

void report_records(Report& report, const TopicRecords& records, const Topics& topics) {
  for (const auto& topic : topics) {
    auto& entry = report.topics[topic.destination_name];
    entry.partitions.resize(static_cast<std::size_t>(topic.destination_partitions));
    entry.state = topic.destination_partitions == 0 ? "missing" : "unrecorded";
    const auto found = records.all().find(topic.destination_name);
    if (found == records.all().end() || !found->second || found->second->destination_topic_id != topic.destination_id)
      continue;
    entry.state = to_string(found->second->state);
    const auto& offsets = found->second->cutover.offsets;
    for (std::size_t i = 0; i < std::min(offsets.size(), entry.partitions.size()); ++i)
      entry.partitions[i].end_offset = offsets[i];
  }
}

}  // namespace proxy::cutover
