#include "proxy/mirror/verify/estimate.hpp"

#include "codec/frame.hpp"
#include "proxy/mirror/sync/topic_config.hpp"
#include "proxy/mirror/verify/log_scanner.hpp"

namespace proxy::verification {
namespace {

using kafka::OffsetSpec;

// The offsets without a committed record in a range that is not empty, extrapolated from its beginning.
Async<double> sample_holes(const Log& log, ReadShare& share, std::int64_t from, std::int64_t to) {
  constexpr std::int64_t sample_bytes = 10 << 20;
  LogScanner scanner(log, share, from, to);
  std::int64_t records = 0;
  while (!scanner.is_at_end() && scanner.bytes() < sample_bytes) {
    if (!scanner.advance()) {
      co_await scanner.fetch();
      if (scanner.position() == scanner.start()) records = 0;  // retention may have overtaken the sample
    } else if (!scanner.whole_batch().empty()) {
      records += codec::load<codec::RecordBatchHeader>(scanner.whole_batch()).record_count;
      scanner.skip_batch();
    } else {
      for (; scanner.record() != nullptr; scanner.skip_record()) ++records;
    }
  }
  const auto sampled = scanner.position() - scanner.start();
  if (sampled <= 0) co_return 0;
  co_return static_cast<double>(sampled - records) / static_cast<double>(sampled) *
      static_cast<double>(to - scanner.start());
}

struct CheckedTopic {
  bool is_compacted = false;
  std::vector<std::string> warnings;
};

struct Estimator {
  const config::Mirror& config;
  kafka::Client& source;
  kafka::Client& destination;
  ReadBudget budget;

  Async<std::vector<ConfigAdjustment>> validate(const SelectedTopic& topic, const kafka::TopicConfig& original) {
    auto configs = desired_config(original, {config.follow_log_start.value_or(true)});
    std::optional shape = kafka::TopicShape{topic.partitions};
    if (topic.destination_partitions > 0) {
      const auto current = co_await destination.describe_config(topic.destination_name);
      configs = config_changes(configs, current);
      shape.reset();
    }
    co_return co_await apply_config(destination, topic.destination_name, shape, configs,
                                    kafka::AdminMode::validate_only);
  }

  Async<CheckedTopic> check_topic(const SelectedTopic& topic) {
    CheckedTopic checked;
    try {
      const auto original = co_await source.describe_config(topic.name);
      checked.is_compacted = is_compacted(original);
      const auto adjustments = co_await validate(topic, original);
      for (const auto& adjustment : adjustments) checked.warnings.push_back(adjustment.describe());
    } catch (const kafka::Error& error) {
      checked.warnings.push_back(std::string("the copy cannot be created or configured: ") + error.what());
    }
    co_return checked;
  }

  Async<Estimate> estimate_partition(const SelectedTopic& topic, std::int32_t partition, bool is_compacted) {
    const Log log{source, {topic.name, partition}, "source", is_compacted};
    const kafka::TopicPartition copy{topic.destination_name, partition};
    Estimate estimate;
    estimate.log_start = co_await source.offset(log.partition, OffsetSpec::log_start);
    const auto end = co_await source.offset(log.partition, OffsetSpec::last_stable);
    std::int64_t copied = 0;
    if (partition < topic.destination_partitions)
      copied = co_await destination.offset(copy, OffsetSpec::high_watermark);
    const auto from = std::max(estimate.log_start, copied);
    if (from >= end) co_return estimate;
    estimate.offsets = end - from;
    // The old part of a compacted log has more holes than the new part, so long logs are sampled in thirds.
    const int samples = estimate.offsets < 1000 ? 1 : 3;
    const auto step = estimate.offsets / samples;
    ReadShare share{budget};
    try {
      for (int i = 0; i < samples; ++i) {
        const auto to = i + 1 == samples ? end : from + (i + 1) * step;
        const auto holes = co_await sample_holes(log, share, from + i * step, to);
        estimate.markers += holes;
      }
    } catch (const UnreadableLog& error) {
      estimate.warnings.emplace_back(error.what());
    }
    co_return estimate;
  }
};

}  // namespace

void Estimate::add(const Estimate& other) {
  offsets += other.offsets;
  markers += other.markers;
  log_start = std::max(log_start, other.log_start);
  warnings.insert(warnings.end(), other.warnings.begin(), other.warnings.end());
}

double Estimate::seconds() const {
  // Measured with records of 1 KB (tests/end_to_end/mirror_speed.py), and with three replicas.
  constexpr double records_per_second = 85'000, markers_per_second = 25'000;
  return (static_cast<double>(offsets) - markers) / records_per_second + markers / markers_per_second;
}

Async<std::vector<Estimate>> estimate_topics(const config::Mirror& config, kafka::Client& source,
                                             kafka::Client& destination, const std::vector<SelectedTopic>& topics) {
  struct Job {
    std::size_t topic;
    std::int32_t partition;
    bool is_compacted;
  };
  auto& scheduler = source.scheduler();
  Estimator estimator{config, source, destination, ReadBudget(scheduler)};
  JobPool<CheckedTopic> checks(scheduler, topics.size(),
                               [&](std::size_t i) { return estimator.check_topic(topics[i]); });
  std::vector<Estimate> estimates(topics.size());
  std::vector<Job> jobs;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const auto checked = co_await checks.result(i);
    estimates[i].warnings = checked.warnings;
    for (std::int32_t partition = 0; partition < topics[i].partitions; ++partition)
      jobs.push_back({i, partition, checked.is_compacted});
  }
  JobPool<Estimate> partitions(scheduler, jobs.size(), [&](std::size_t i) {
    return estimator.estimate_partition(topics[jobs[i].topic], jobs[i].partition, jobs[i].is_compacted);
  });
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    const auto estimate = co_await partitions.result(i);
    estimates[jobs[i].topic].add(estimate);
  }
  co_return estimates;
}

}  // namespace proxy::verification
