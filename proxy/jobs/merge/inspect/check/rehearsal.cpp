#include "proxy/jobs/merge/inspect/check/rehearsal.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "config/patterns.hpp"
#include "proxy/jobs/merge/inspect/check/sample.hpp"
#include "proxy/jobs/merge/model/partition_findings.hpp"
#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"
#include "proxy/jobs/merge/sending/outgoing_batches.hpp"
#include "proxy/jobs/merge/topics/tool_topics.hpp"

namespace proxy::preflight {
namespace {

using inspect::SurveyedPartition;
using schemas::Obstacle;

enum class Cure : std::uint8_t { none, ignore, translate };

// Ignoring real ids would let consumers decode their records wrongly, so only numbers are ignored. A number can begin
// like any id. But a short key of a serializer has eight bytes too, so an id that the registry knows leaves it open.
// Real ids of another topic's subject are more often those of another registry.
Cure cure_for(Obstacle::Kind kind, bool has_only_longs) {
  using Kind = Obstacle::Kind;
  if (has_only_longs) return kind == Kind::no_subject ? Cure::ignore : Cure::none;
  return kind == Kind::record_subject ? Cure::translate : Cure::none;
}

struct TopicOutcome {
  bool is_tried = false;
  std::vector<Finding> findings = {};
  schemas::ByPart<Cure> cures{Cure::none, Cure::none};
  std::int64_t small_batches = 0;  // in the backlog
};

// Runs one sample through the merge's plan. After an obstacle it goes on as the merge would with the cure.
class SampleRehearsal {
 public:
  SampleRehearsal(MergeClusters& clusters, const inspect::Sample& sample, TopicOutcome& outcome)
      : route_(sample.partition->route(clusters)), slice_(sample.slice), outcome_(outcome) {}

  Async<> run() {
    // The plan changes its batches in place.
    std::vector bytes(slice_.fetched.records.begin(), slice_.fetched.records.end());
    auto copy = slice_;
    copy.fetched.records = bytes;
    const auto find_id = [this](schemas::Use use) {
      return is_stopped_[use.part] || passed_.contains(use) ? std::optional(use.id) : std::nullopt;
    };
    // The survey's parts include those that were translated in the past.
    const auto parts = schemas::translated_parts(route_.clusters.config, route_.from.topic);
    MergePlan plan(copy, batch_form(route_, {parts, find_id}));
    ReturnFilter filter(route_);
    for (auto write = plan.next(); write || plan.untranslatable(); write = plan.next()) {
      const std::int64_t producer =
          write ? codec::load<codec::RecordBatchHeader>(write->batch).producer_id.value() : plan.producer_id();
      auto passage = Passage::copied;
      if (filter.concerns(producer)) passage = co_await filter.passage_of(producer);
      if (write && passage == Passage::copied) require_room(*write);
      if (write) continue;
      const auto record = *plan.untranslatable();
      if (passage != Passage::copied)
        plan.skip_translation();
      else if (!record.id)
        co_return outcome_.findings.push_back(id_in_header(route_, record.offset, record.part));
      else
        co_await look_up(record.offset, record.part, *record.id);
    }
  }

 private:
  void require_room(const Write& write) const {
    if (write.batch.size() <= route_.settings.batch_size_max ||
        codec::load<codec::RecordBatchHeader>(write.batch).record_count > 1)
      return;
    throw BlockedError(
        fmt::format("the record at offset {} takes {} bytes. Raise max.message.bytes of topic {} at the "
                    "destination, which is {}",
                    write.from, write.batch.size(), route_.to.topic, route_.settings.batch_size_max));
  }

  Async<> look_up(std::int64_t offset, schemas::Part part, schemas::Id id) {
    auto& translator = *route_.clusters.translator;
    auto& cure = outcome_.cures[part];
    const schemas::Use use{part, id};
    auto question = translator.question_of(route_.from.topic, route_.to.topic, use);
    question.is_declared = question.is_declared || cure == Cure::translate;
    try {
      co_await translator.rehearse(question);
      passed_.insert(use);
    } catch (const schemas::ObstacleError& error) {
      const auto kind = error.obstacle.kind;
      if (kind == Obstacle::Kind::unavailable) throw;
      outcome_.findings.push_back(untranslated_record(route_, offset, use, error.obstacle, Reach::foreseen));
      const auto next = cure_for(kind, inspect::has_only_longs(slice_, part));
      // The part has real ids if one has passed, so the bytes of a single record are no reason to ignore it.
      const bool has_ids = std::ranges::contains(passed_, part, &schemas::Use::part);
      if (cure == Cure::none && !(next == Cure::ignore && has_ids)) cure = next;
      is_stopped_[part] = next != Cure::translate;
    }
  }

  const MergeRoute route_;
  const LogSlice& slice_;
  TopicOutcome& outcome_;
  std::set<schemas::Use> passed_;
  schemas::Parts is_stopped_ = schemas::no_parts;  // its first obstacle is reported, so its other ids pass
};

Async<TopicOutcome> rehearse_topic(MergeClusters& clusters, std::span<const SurveyedPartition> partitions,
                                   Semaphore& turns) {
  const auto turn = co_await turns.acquire(1);
  TopicOutcome outcome;
  auto sampled = partitions.front().from;
  bool is_certain = true;
  try {
    const auto sample = co_await inspect::read_sample(clusters, partitions);
    if (!sample) co_return outcome;
    sampled = sample->partition->from;
    // A running merge can know ids that the registry has deleted since. `status` tells whether it waits.
    is_certain = sample->is_waiting() && !sample->partition->is_being_merged;
    std::int64_t backlog = 0;
    for (const auto& partition : partitions) backlog += inspect::backlog_of(partition);
    outcome.small_batches = inspect::count_small_batches(sample->slice, backlog);
    SampleRehearsal rehearsal(clusters, *sample, outcome);
    co_await rehearsal.run();
    outcome.is_tried = true;
  } catch (const BlockedError& error) {
    outcome.is_tried = true;
    outcome.findings.push_back({&merge_found::blocked, Severity::problem, {}, error.what()});
  } catch (const std::runtime_error& error) {
    outcome.findings.push_back(
        {&found::unchecked, Severity::warning, {}, fmt::format("its records are not tried: {}", error.what())});
  }
  for (auto& finding : outcome.findings) {
    if (!is_certain) finding.severity = Severity::warning;
    finding = of_topic(std::move(finding), sampled);
  }
  co_return outcome;
}

// A broker takes some seconds for so many requests.
void report_small_batches(const MergeClusters& clusters, const std::map<std::string, std::int64_t>& by_topic,
                          MergeReport& report) {
  constexpr std::int64_t batches_min = 50'000;
  Finding::Subjects topics;
  std::int64_t sum = 0;
  for (const auto& [topic, count] : by_topic) {
    sum += count;
    if (count > 0) topics.insert(topic);
  }
  if (sum < batches_min || clusters.config.batches == config::Batches::join) return;
  report.add(merge_found::small_batches, Severity::warning, std::move(topics),
             fmt::format("judging by the first batches, about {} small batches wait. Each takes a request at the "
                         "destination, so the merge will be slow to catch up",
                         sum / 1000 * 1000),
             fmt::format("Set {} to join, which gives all their records one producer ID", clusters.setting("batches")));
}

}  // namespace

Async<> rehearse(MergeClusters& clusters, std::span<const SurveyedPartition> partitions, MergeReport& report) {
  Semaphore turns(clusters.scheduler, 32);  // each can hold a batch of any size
  std::map<std::string, Async<TopicOutcome>> pending;
  while (!partitions.empty()) {
    const auto& topic = partitions.front().from.topic;
    const auto end = std::ranges::find_if(partitions, [&](const auto& one) { return one.from.topic != topic; });
    pending[topic] = rehearse_topic(clusters, {partitions.begin(), end}, turns);
    partitions = {end, partitions.end()};
  }
  auto& rehearsal = report.rehearsal;
  const auto add = [](std::vector<std::string>& list, const std::vector<std::string>& configured, std::string pattern) {
    if (list.empty()) list = configured;
    list.push_back(std::move(pattern));
  };
  for (const auto& finding : report.findings.all())
    for (const auto& topic : finding.subjects)
      if (finding.is(merge_found::not_merged) && is_tool_topic_by_pattern(clusters, topic))
        add(rehearsal.exclude, clusters.config.exclude, config::escape_dots(topic));
  std::map<std::string, std::int64_t> small_batches;
  for (auto& entry : pending) {
    auto outcome = co_await entry.second;
    if (outcome.is_tried) ++rehearsal.tried;
    small_batches[entry.first] = outcome.small_batches;
    for (auto& finding : outcome.findings) report.findings.add(std::move(finding));
    for (const auto part : schemas::both_parts) {
      const auto pattern = fmt::format("{}-{}", config::escape_dots(entry.first), name_of(part));
      if (outcome.cures[part] == Cure::ignore) add(rehearsal.ignore_schemas, clusters.config.ignore_schemas, pattern);
      if (outcome.cures[part] == Cure::translate)
        add(rehearsal.translate_schemas, clusters.config.translate_schemas, pattern);
    }
  }
  report_small_batches(clusters, small_batches, report);
}

}  // namespace proxy::preflight
