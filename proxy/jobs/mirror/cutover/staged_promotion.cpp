#include "proxy/jobs/mirror/cutover/staged_promotion.hpp"

#include <algorithm>
#include <utility>

#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/cutover/activation.hpp"
#include "proxy/jobs/mirror/cutover/restoration.hpp"

namespace proxy::cutover {

Async<> StagedPromotion::take_over() {
  co_await check_plan();
  co_await claim_topics();
}

Async<> StagedPromotion::prepare() {
  auto outwaiting = outwait_earlier_command();
  co_await synchronise();
  co_await run_.step("inspect", "inspecting the copies", [this] { return find_urgent_topics(); });
  co_await outwaiting;
}

Async<> StagedPromotion::find_urgent_topics() {
  co_await drain_->inspect_copies();
  co_await for_each(moving_, [this](const SelectedTopic& topic) { return note_if_urgent(topic); });
  if (!context_.config.acls) co_return;
  std::map<std::string, TopicRecord> copies;
  for (const auto& topic : moving_) copies.emplace(topic.destination_name, claim_->owned(topic.destination_name));
  const auto held = co_await preview_release(destination_, copies);
  for (const auto& topic : held.needs_promotion ? moving_ : Topics()) urgent_.insert(topic.name);
}

// The timestamp type, compression and cleanup policy decide how a broker stores a record. So a copy that differs in one
// needs its real settings before the applications write. Its other settings only retain or accept more, and can wait.
Async<> StagedPromotion::note_if_urgent(const SelectedTopic& topic) {
  const auto record = claim_->owned(topic.destination_name);
  const auto copy = co_await destination_.describe_config(topic.destination_name);
  for (const auto& [key, value] : record.real_configs())
    if ((key == "message.timestamp.type" || key == "compression.type" || key == "cleanup.policy") &&
        copy.value(key) != value)
      urgent_.insert(topic.name);
  const auto listed = co_await destination_.topic(topic.destination_name, kafka::Freshness::cached);
  const auto min_in_sync = std::min<std::int64_t>(number_of({record.real_configs()}, min_in_sync_key, 1),
                                                  std::ranges::min(listed.in_sync_counts));
  if (min_in_sync > number_of(copy, min_in_sync_key, 1)) min_in_sync_[topic.destination_name] = min_in_sync;
  std::vector<Async<LogContent>> pending;
  for (TopicPartition partition{topic.destination_name, 0}; partition.partition < topic.partitions;
       ++partition.partition)
    pending.push_back(inspect_content(destination_, partition, record, copy));
  const auto content = co_await gather(std::move(pending));
  if (std::ranges::any_of(content, &LogContent::begins_without_timestamp)) urgent_.insert(topic.name);
}

Async<std::set<std::string>> StagedPromotion::altered_topics() {
  std::set<std::string> altered;
  co_await for_each(moving_, [&](const SelectedTopic& topic) { return note_if_altered(topic, altered); });
  co_return altered;
}

Async<> StagedPromotion::note_if_altered(const SelectedTopic& topic, std::set<std::string>& altered) {
  try {
    auto current = co_await source_.describe_config(topic.name);
    auto before = sources_.at(topic.name);
    if (is_fenced(current)) current.values[fence_key] = before.value(fence_key);
    for (auto* config : {&current, &before}) config->values.erase(fence_owner_key);
    if (current.values == before.values) co_return;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
  }
  altered.insert(topic.name);
}

// ---- While the applications are held

Async<> StagedPromotion::measure() {
  try {
    co_await drain_->add_partitions();
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    throw FatalError(std::string("a topic was deleted meanwhile: ") + error.what());
  }
  ends_ = co_await fence_.transactions().stable_ends(targets());
}

Async<> StagedPromotion::await_copies() {
  return drain_->await_ends(ends_);
}

// A running application that has deleted records, as Streams does, must not find them again.
Async<> StagedPromotion::sync_rest() {
  drain_->end_holds(Applications::held);
  auto access = sync_access();
  auto trimming = drain_->sync_log_starts();
  auto inspecting = drain_->inspect_copies();
  co_await drain_->sync_held_groups(ends_);
  co_await trimming;
  co_await inspecting;
  co_await access;
}

Async<std::set<std::string>> StagedPromotion::compare() {
  auto growing = drain_->add_partitions();
  auto level = drain_->require_level(ends_);
  const auto ends = co_await fence_.transactions().stable_ends(targets());
  const bool has_more_partitions = co_await growing;
  if (has_more_partitions) throw RetriableError("a topic got more partitions meanwhile");

  std::set<std::string> written;
  const auto partitions = partitions_of(moving_);
  for (std::size_t i = 0; i < partitions.size(); ++i)
    if (ends[i] != ends_[i]) written.insert(partitions[i].topic);
  if (!written.empty()) co_return written;
  co_await level;
  note_cutover(ends_);
  co_return written;
}

Async<> StagedPromotion::fence(std::set<std::string> names) {
  auto some = targets();
  std::erase_if(some, [&](const Fence::Target& target) { return !names.contains(target.name); });
  co_await fence_.refuse_records(some);
  co_await fence_.refuse_markers(some);
  fence_.probe().report_unconfirmed(report_);
}

// ---- After the decision

Async<> StagedPromotion::commit() {
  co_await store_cutover();
  Topics urgent;
  for (const auto& topic : moving_) (urgent_.contains(topic.name) ? urgent : committed_).push_back(topic);
  co_await run_.final_step("admit", "admitting the writers", [this] { return admit_writers(); });
  if (!urgent.empty()) co_await activate(run_, destination_, records(), *claim_, urgent, Applications::held);
}

// The applications' first records must be as durable as their last ones. finish() reports a refusal.
Async<> StagedPromotion::raise_min_in_sync(std::string topic, std::int64_t count) {
  const kafka::ConfigChanges raised{{{min_in_sync_key, std::to_string(count)}}};
  try {
    co_await destination_.alter_config(topic, raised, kafka::AdminMode::apply, records().guard(topic));
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
}

Async<> StagedPromotion::admit_writers() {
  std::set<std::string> names;
  for (const auto& topic : committed_)
    if (claim_->owned(topic.destination_name).mirror.acls) names.insert(topic.destination_name);
  auto raising =
      for_each(min_in_sync_, [this](const auto& entry) { return raise_min_in_sync(entry.first, entry.second); });
  co_await release_write_access(destination_, records(), names, AccessStage::unfinished);
  co_await raising;
}

// In portions, so that a busy cluster finishes each within the time of a step.
Async<> StagedPromotion::finish() {
  constexpr std::ptrdiff_t topics_max = 500;
  for (auto first = committed_.begin(); first != committed_.end();) {
    const auto last = first + std::min(topics_max, committed_.end() - first);
    const Topics portion(std::exchange(first, last), last);
    co_await activate(run_, destination_, records(), *claim_, portion, Applications::held);
  }
}

}  // namespace proxy::cutover
