#include "proxy/jobs/merge/inspect/earlier_copies/copy_search.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/inspect/earlier_copies/start_rules.hpp"
#include "proxy/jobs/merge/inspect/verify/schema_verification.hpp"
#include "proxy/jobs/merge/inspect/verify/single_batches.hpp"
#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"
#include "proxy/jobs/merge/topics/tool_topics.hpp"

namespace proxy::inspect {
namespace {

using config::EarlierCopies;

Async<Extent> extent_of(kafka::Client& cluster, TopicPartition partition) {
  auto starting = cluster.offset(partition, kafka::OffsetSpec::log_start);
  const auto end = co_await cluster.offset(partition, kafka::OffsetSpec::high_watermark);
  const auto start = co_await starting;
  auto stable = end;
  if (start < end) stable = co_await cluster.offset(partition, kafka::OffsetSpec::last_stable);
  co_return Extent{start, std::min(stable, end), end};
}

Async<SearchedTopic> describe_searched(kafka::Client& cluster, std::string name) {
  const auto& listed = cluster.metadata().topics;
  std::vector<Async<Extent>> pending;
  for (TopicPartition partition{name}; listed.contains(name) && partition.partition < listed.at(name).partitions();
       ++partition.partition)
    pending.push_back(extent_of(cluster, partition));
  SearchedTopic topic{name};
  topic.partitions = co_await gather(std::move(pending));
  if (topic.has_records()) topic.config = co_await config_of(cluster, name);
  co_return topic;
}

bool is_to_begin(const SurveyedPartition& partition) {
  return (!partition.position() || partition.is_imported()) && partition.has_destination;
}

bool has_records_to_begin(const SurveyedPartition& partition) {
  return is_to_begin(partition) && first_unsent(partition) < partition.stable_end;
}

// Whether a partition without a copy may find its proof in the copies of one that has begun already.
bool needs_begun_partitions(const Partitions& all) {
  const auto evidence = evidence_by_topic(all, {});
  std::set<std::string> begun;
  for (const auto& partition : all)
    if (partition.position()) begun.insert(partition.from.topic);
  return std::ranges::any_of(all, [&](const SurveyedPartition& one) {
    return !one.position() && has_records_to_begin(one) && begun.contains(one.from.topic) &&
           !would_copies_show(one, evidence.at(one.from.topic));
  });
}

// These searches can take hours, so they have a budget of their own, and keep no recovery waiting for memory.
Async<Semaphore::Permit> reserve_for_first_start(MergeClusters& clusters, std::size_t bytes) {
  static std::atomic<std::size_t> used = 0;  // by all merges of the process
  for (;;) {
    auto before = used.load();
    if ((before == 0 || before + bytes <= clusters.memory_max()) &&
        used.compare_exchange_strong(before, before + bytes))
      co_return Semaphore::Permit(&used, [bytes](const void*) { used -= bytes; });
    co_await clusters.scheduler.sleep_until(clusters.scheduler.next_tick(std::chrono::milliseconds(100)));
  }
}

}  // namespace

CopySearch::CopySearch(MergeClusters& clusters, const std::string& destination)
    : clusters_(clusters), topic_{destination} {
  kafka::Metadata candidates;
  for (const auto& entry : clusters.source.metadata().topics)
    if (clusters.destination_of(entry.first) == destination) candidates.topics.insert(entry);
  selection_ = select_topics(clusters.config, "", candidates, {});
  if (const auto& listed = clusters.destination.metadata().topics; listed.contains(destination))
    destination_id_ = listed.at(destination).id;
}

bool CopySearch::covers(const MergeRoute& route) const {
  const auto source = std::ranges::find(selection_.topics, route.from.topic, &SelectedTopic::name);
  return source != selection_.topics.end() && source->id == route.settings.source_id &&
         route.from.partition < source->partitions && destination_id_ == route.settings.destination_id;
}

Beginning CopySearch::result(const TopicPartition& partition) const {
  for (const auto& key : {TopicPartition{partition.topic, -1}, partition})
    if (failures_.contains(key)) throw RetriableError(failures_.at(key));
  if (for_all_) return *for_all_;
  if (!beginnings_.contains(partition)) throw HasBegun();
  return beginnings_.at(partition);
}

std::optional<Finding> CopySearch::progress() const {
  if (!resources_) return std::nullopt;
  Finding::Subjects topics;
  for (const auto& topic : selection_.topics) topics.insert(topic.name);
  return Finding{
      &merge_found::searching, Severity::warning, std::move(topics),
      fmt::format("looking for earlier copies in topic {} at the destination, {} MiB read from both clusters so far",
                  topic_.name, resources_->reads.bytes_read >> 20),
      fmt::format("If this source was never copied there, set {} to none, which starts without a search",
                  clusters_.setting("earlier_copies"))};
}

Async<> CopySearch::run() {
  const auto choice = clusters_.config.earlier_copies;
  const bool looks = choice != EarlierCopies::none && clusters_.config.start.kind != config::Start::Kind::latest;
  topic_ = co_await describe_searched(clusters_.destination, topic_.name);
  bool is_foreign = co_await may_be_foreign_table();
  if (!is_foreign && (!looks || (!topic_.has_records() && choice == EarlierCopies::ask))) {
    for_all_ = Beginning();
    co_return;
  }
  auto all = co_await survey_sources();
  Verdicts verdicts;
  if (looks && topic_.has_records()) verdicts = co_await compare(all);
  if (choice == EarlierCopies::resume && clusters_.translator) co_await verify_schemas(clusters_, all, verdicts);
  std::optional<Authors> authors;
  if (!verdicts.empty()) authors = co_await authors_of(clusters_, all);
  const auto evidence = evidence_by_topic(all, verdicts);
  for (const auto& partition : all) {
    const auto found = std::ranges::find(verdicts, partition.from, &PartitionVerdict::source);
    const auto* verdict = found == verdicts.end() ? nullptr : &*found;
    is_foreign = is_foreign && !partition.position() && !(verdict && verdict->last_copy);
    if (!is_to_begin(partition)) continue;
    beginnings_[partition.from] = {};
    const PartitionVerdict uncompared{partition.from, partition.to};
    try {
      if (looks && has_records_to_begin(partition))
        co_await decide(partition, verdict != nullptr ? *verdict : uncompared, evidence.at(partition.from.topic),
                        authors ? &*authors : nullptr);
    } catch (const std::runtime_error& error) {
      failures_[partition.from] = error.what();
    }
  }
  if (is_foreign) for_all_ = Beginning{{}, foreign_table(clusters_, topic_.name, unaccepted_sources())};
}

Async<Partitions> CopySearch::survey_sources() {
  TopicList list;
  auto all = co_await survey(clusters_, selection_, list, NewTopics::as_they_are);
  for (const auto& failure : list.findings.all()) failures_[{*failure.subjects.begin(), -1}] = failure.message;
  co_return all;
}

// Empty if nothing can be found. Otherwise `all` is surveyed again, as other instances may have begun partitions.
Async<Verdicts> CopySearch::compare(Partitions& all) {
  constexpr std::size_t bytes_per_record = 200, memory_min = 3 << 20;
  auto sources = all | std::views::filter(has_records_to_begin) | std::ranges::to<Partitions>();
  if (sources.empty()) co_return Verdicts();
  std::size_t wanted = memory_min * sources.size();
  for (const auto& source : sources)
    wanted += bytes_per_record * static_cast<std::size_t>(source.stable_end - source.log_start);
  // Two large searches leave room for small ones.
  const auto memory = std::max(std::min(wanted, clusters_.memory_max() / 8 * 3), memory_min);
  auto& resources = resources_.emplace(clusters_, memory / bytes_per_record / 2, Resources::Purpose::first_start,
                                       readers_for(memory));
  const Finally release([this] { resources_.reset(); });
  const auto permit = co_await reserve_for_first_start(clusters_, memory);
  bool is_needed = clusters_.config.earlier_copies == EarlierCopies::resume && needs_begun_partitions(all);
  if (!is_needed) is_needed = co_await may_overlap(resources, sources, topic_, memory);
  if (is_needed) all = co_await survey_sources();
  if (!is_needed || std::ranges::none_of(all, has_records_to_begin)) co_return Verdicts();
  co_return co_await verify_topic(resources, all);
}

Async<> CopySearch::decide(const SurveyedPartition& partition, const PartitionVerdict& verdict, TopicEvidence siblings,
                           const Authors* authors) {
  const auto route = partition.route(clusters_);
  const bool resumes = clusters_.config.earlier_copies == EarlierCopies::resume;
  auto& beginning = beginnings_.at(partition.from);
  if (!verdict.failure.empty()) throw RetriableError(verdict.failure);
  if (partition.to.partition >= std::ssize(topic_.partitions)) throw RetriableError("the destination has grown");
  const auto extent = topic_.partitions[static_cast<std::size_t>(partition.to.partition)];
  if (partition.is_imported()) {
    if (verdict.counts.last_found >= *partition.position()) {
      const CopyEvidence evidence{siblings, true, extent.start > 0};
      beginning = after_import(route, *partition.position(), verdict, propose_position(partition, verdict, evidence));
    }
  } else if (resumes) {
    CopyEvidence evidence{siblings, topic_.has_records(), extent.start > 0};
    if (evidence.has_deleted)
      evidence.first_undeleted = co_await first_undeleted_offset(clusters_, partition, verdict.counts);
    beginning = continue_at(route, propose_position(partition, verdict, evidence));
    if (beginning.position && verdict.wrong_schema > 0)
      beginning = {{}, untranslated_copies(route, *beginning.position)};
  } else if (verdict.counts.last_found >= partition.start()) {
    const TopicPartition place{topic_.name, verdict.last_copy->partition};
    std::optional<codec::RecordBatchHeader> last;
    if (verdict.last_copy->is_other_merges())
      last = co_await header_at(clusters_.destination, place, verdict.last_copy->offset);
    beginning.finding =
        equal_records(route, verdict, last ? authors->other_source_of(place.partition, last->producer_id) : "");
  }
}

// A pattern easily selects a compacted topic by accident, because every cluster can have its own changelogs. So the
// code alone, which is there for the merge's other topics, covers only a destination that `topics` or `into` names.
Finding::Subjects CopySearch::unaccepted_sources() const {
  Finding::Subjects topics;
  bool is_named = !clusters_.config.into.empty() && !clusters_.renaming;
  for (const auto& topic : selection_.topics) {
    topics.insert(topic.name);
    is_named = is_named || clusters_.names_literally(topic.name);
  }
  auto accepted = clusters_.config.accepted;
  if (!is_named) accepted.erase(merge_found::foreign_keys.code);
  return unaccepted(accepted, merge_found::foreign_keys, std::move(topics));
}

// Whether the destination is a compacted topic whose records, unless they are copies, this merge would overwrite. A
// tool's topic that a pattern selects has been judged before.
Async<bool> CopySearch::may_be_foreign_table() {
  if (!topic_.has_records() || unaccepted_sources().empty() ||
      is_tool_topic_by_pattern(clusters_, selection_.topics.front().name))
    co_return false;
  auto settings = topic_.config;
  if (!settings) settings = co_await config_of(clusters_.source, selection_.topics.front().name);
  if (!settings || !is_compacted(*settings) || (topic_.config && is_created_by_merge(*settings))) co_return false;
  co_await clusters_.positions.refresh();
  co_return clusters_.positions.sources_of(topic_.name, destination_id_).empty();
}

}  // namespace proxy::inspect
