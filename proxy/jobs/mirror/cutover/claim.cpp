#include "proxy/jobs/mirror/cutover/claim.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy::cutover {
namespace {

FatalError taken_over(const std::string& topic) {
  return FatalError{"another command has taken over topic " + topic +
                    ", or a mirror has changed its record. `mirrorpid status` shows its state"};
}

// Mirrors note their options and the source's settings at any time. Losing that is as if the claim had come first.
bool is_changed_by_mirror(const std::optional<TopicRecord>& before, const std::optional<TopicRecord>& after) {
  return before && after && before != after && before->is_synced() && after->is_synced() &&
         before->destination_topic_id == after->destination_topic_id &&
         before->source_cluster_id == after->source_cluster_id;
}

}  // namespace

Async<> Claim::take(const Changes& changes) {
  return for_each(changes, [this](const auto& entry) { return take(entry.first, entry.second); });
}

Async<> Claim::take(std::string topic, Change change) {
  change.desired.owner = records_.owner();
  for (bool is_stored = false; !is_stored;) {
    try {
      co_await store(topic, change.expected, change.desired);
      is_stored = true;
    } catch (const FatalError&) {
      const auto current = records_.find(topic);
      if (!is_changed_by_mirror(change.expected, current)) throw;
      change.expected = current;
    }
  }
  if (change.expected && (change.expected->is_synced() || !change.expected->owner.empty()))
    exclusive_at_ = scheduler_.now() + TopicRecords::lease + kafka::transit_max;
}

Async<> Claim::await_exclusive() {
  co_await scheduler_.sleep_until(exclusive_at_);
}

Async<> Claim::update(std::string topic, std::function<void(TopicRecord&)> change) {
  const auto current = owned(topic);
  auto changed = current;
  change(changed);
  co_await store(topic, current, changed);
}

Async<> Claim::enter(std::string topic, State state) {
  return update(std::move(topic), [state](TopicRecord& record) { record = in_state(record, state); });
}

Async<> Claim::put_back(std::string topic, std::optional<TopicRecord> record) {
  co_await store(topic, owned(topic), record);
}

TopicRecord Claim::owned(const std::string& topic) const {
  if (!records_.may_change(topic)) throw taken_over(topic);
  return *records_.find(topic);
}

// Retries here, because after a lost response only the same change can tell whether it took effect.
Async<> Claim::store(std::string topic, std::optional<TopicRecord> expected, std::optional<TopicRecord> desired) {
  for (;;) {
    try {
      const auto stored = co_await records_.replace(topic, expected, desired);
      if (stored == TopicRecords::Stored::refused) throw FatalError(records_.refusal());
      if (stored == TopicRecords::Stored::yes) co_return;
      // A mirror may change a released record before it is read back.
      const auto current = records_.find(topic);
      const bool is_released =
          !desired || (desired->owner.empty() && (desired->is_synced() || desired->state == State::reversing));
      if (is_released && current && current->is_synced()) co_return;
      throw taken_over(topic);
    } catch (const kafka::Error& error) {
      log::debug(std::string("cannot store the topic record: ") + error.what(), {{"topic", topic}});
    }
    co_await scheduler_.sleep(std::chrono::milliseconds(500));
  }
}

Async<> read_records(TopicRecords& records) {
  if (!co_await records.refresh()) throw FatalError("cannot read the topic records: " + records.refusal());
}

std::optional<TopicRecord> current_record(const TopicRecords& records, const SelectedTopic& topic) {
  records.find(topic.destination_name);  // throws if the record is not understood
  return record_about(records.all(), topic.destination_name, topic.destination_id);
}

void report_records(Report& report, const TopicRecords& records, const Topics& topics) {
  for (const auto& topic : topics) {
    const auto record = record_about(records.all(), topic.destination_name, topic.destination_id);
    auto& entry = report.topics[topic.destination_name];
    entry.partitions.resize(static_cast<std::size_t>(topic.destination_partitions));
    entry.state = record ? to_string(record->state) : topic.destination_partitions == 0 ? "missing" : "unrecorded";
    for (std::size_t i = 0; record && i < std::min(record->cutover.offsets.size(), entry.partitions.size()); ++i)
      entry.partitions[i].end_offset = record->cutover.offsets[i];
  }
}

}  // namespace proxy::cutover
