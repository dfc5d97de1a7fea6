#include "proxy/mirror/cutover/claim.hpp"

namespace proxy::cutover {
namespace {

FatalError taken_over(const std::string& topic) {
  return FatalError{"another command has taken over topic " + topic +
                    ", or a mirror has changed its record. `mirrorpid status` shows its state"};
}

}  // namespace

Async<> Claim::take(const Changes& changes) {
  return for_each(changes, [this](const auto& entry) { return take(entry.first, entry.second); });
}

Async<> Claim::take(std::string topic, Change change) {
  change.desired.owner = records_.owner();
  co_await store(topic, change.expected, change.desired);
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

TopicRecord Claim::owned(const std::string& topic) const {
  if (!records_.may_change(topic)) throw taken_over(topic);
  return *records_.find(topic);
}

// Retries here, because after a lost response only the same change can tell whether it took effect.
Async<> Claim::store(std::string topic, std::optional<TopicRecord> expected, TopicRecord desired) {
  for (;;) {
    try {
      const auto stored = co_await records_.replace(topic, expected, desired);
      if (stored == TopicRecords::Stored::refused) throw FatalError(records_.refusal());
      if (stored == TopicRecords::Stored::yes) co_return;
      // A mirror may change a released record before it is read back.
      const auto current = records_.find(topic);
      if (desired.owner.empty() && (desired.is_synced() || desired.state == State::reversing) && current &&
          current->is_synced())
        co_return;
      throw taken_over(topic);
    } catch (const kafka::Error& error) {
      log::debug(std::string("cannot store the topic record: ") + error.what(), {{"topic", topic}});
    }
    co_await scheduler_.sleep(std::chrono::milliseconds(500));
  }
}

Async<> read_records(TopicRecords& records) {
  const bool is_readable = co_await records.refresh();
  if (!is_readable) throw FatalError("cannot read the topic records: " + records.refusal());
}

std::optional<TopicRecord> current_record(const TopicRecords& records, const SelectedTopic& topic) {
  auto record = records.find(topic.destination_name);
  if (record && record->destination_topic_id != topic.destination_id && record->state != State::recopying)
    record.reset();
  return record;
}

bool is_superseded(const TopicRecord& promoted, const std::optional<TopicRecord>& other) {
  if (!other || !other->is_promoted() || other->source_topic_id != promoted.destination_topic_id) return false;
  if (promoted.source_topic_id != other->destination_topic_id) return true;  // it was recopied
  return std::pair(other->generation, other->cutover.timestamp) >
         std::pair(promoted.generation, promoted.cutover.timestamp);
}

}  // namespace proxy::cutover
