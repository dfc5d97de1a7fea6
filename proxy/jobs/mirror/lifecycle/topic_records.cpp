#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"

#include <fmt/format.h>
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {
namespace {

Async<bool> amend(TopicRecords& records, std::string topic, std::function<void(TopicRecord&)> change) {
  bool is_allowed = co_await records.refresh();
  while (is_allowed) {
    const auto record = records.find(topic);
    auto changed = record;
    if (changed) change(*changed);
    if (changed == record) break;
    const auto stored = co_await records.replace(topic, record, changed);
    is_allowed = stored != TopicRecords::Stored::refused;
  }
  co_return is_allowed;
}

}  // namespace

using namespace std::chrono_literals;

TopicRecords::TopicRecords(kafka::Client& client, std::string owner)
    : scheduler_(client.scheduler()),
      owner_(std::move(owner)),
      topic_(records_topic(client)),
      refresh_(scheduler_, [this] { return read(); }),
      write_(scheduler_, [this] { return write(); }) {}

Async<bool> TopicRecords::read() {
  const auto began_at = scheduler_.uptime();
  const bool is_readable = co_await topic_.update(table_);
  if (const std::pair end(table_.topic_id, table_.offset); std::exchange(parsed_up_to_, end) != end) {
    const auto is_gone = [this](const auto& entry) { return !table_.values.contains(entry.first); };
    std::erase_if(records_, is_gone);
    std::erase_if(parsed_, is_gone);
    for (const auto& [topic, text] : table_.values) {
      auto& parsed = parsed_[topic];
      if (parsed == text) continue;
      records_[topic] = parse_topic_record(text);
      parsed = text;
    }
  }
  if (is_readable)
    valid_until_ = began_at + lease;
  else if (owner_.empty() && records_.empty())  // a mirror also works without records
    valid_until_ = std::chrono::nanoseconds::max();
  co_return is_readable;
}

Async<> TopicRecords::watch() {
  for (auto pause = 1s;;) {
    co_await scheduler_.sleep(pause);
    try {
      const bool is_readable = co_await refresh();
      pause = is_readable ? 1s : 30s;  // brokers log each denied request
    } catch (const std::runtime_error& error) {
      log::write(log::Level::debug, std::string("cannot read the topic records: ") + error.what(), {});
    }
  }
}

std::optional<TopicRecord> TopicRecords::find(const std::string& topic) const {
  const auto found = records_.find(topic);
  if (found == records_.end()) return std::nullopt;
  if (!found->second)
    throw FatalError(std::string("its record in ") + records_topic_name +
                     " is damaged or from a later release: upgrade mirrorpid, or write a tombstone for key " + topic);
  return found->second;
}

Async<TopicRecords::Stored> TopicRecords::replace(std::string topic, std::optional<TopicRecord> expected,
                                                  std::optional<TopicRecord> desired) {
  if (!is_valid_change(expected, desired))
    throw FatalError(fmt::format("internal error: the record of topic {} cannot go from {} to {}", topic,
                                 expected ? to_string(expected->state) : "none",
                                 desired ? to_string(desired->state) : "none"));
  const auto change = std::make_shared<Change>(Change{std::move(expected), std::move(desired)});
  for (const auto deadline = scheduler_.now() + 20s; scheduler_.now() < deadline;) {
    unsent_[topic] = change;
    const bool is_allowed = co_await write_();
    if (!is_allowed) co_return Stored::refused;
    const auto current = find(topic);
    if (current == change->desired) co_return Stored::yes;
    if (current != change->expected) co_return Stored::outdated;
    co_await scheduler_.sleep_until(scheduler_.next_tick(20ms));
  }
  throw RetriableError(std::string("cannot write to ") + records_topic_name +
                       ": its followers lag, or others keep writing to it");
}

// One batch after the other, so that each record is serialised once however many there are.
Async<bool> TopicRecords::write() {
  bool is_allowed = co_await refresh();
  for (auto changes = std::exchange(unsent_, {}); is_allowed;) {
    std::vector<codec::Record> records;
    for (std::size_t size = 0; !changes.empty() && size < InternalTopic::batch_size; changes.erase(changes.begin())) {
      const auto& topic = changes.begin()->first;
      const auto change = changes.begin()->second.lock();
      if (!change || change->desired == change->expected) continue;
      const auto current = records_.find(topic);
      if (current == records_.end() ? change->expected.has_value()
                                    : !current->second || current->second != change->expected)
        continue;
      records.push_back({scheduler_.timestamp(), topic, change->desired ? serialize(*change->desired) : ""});
      size += topic.size() + records.back().value.size();
    }
    if (records.empty()) break;
    is_allowed = co_await topic_.append_at(parsed_up_to_.second, std::move(records));
    if (is_allowed) is_allowed = co_await refresh();
  }
  co_return is_allowed;
}

bool TopicRecords::may_change(const std::string& topic) const {
  const auto found = records_.find(topic);
  if (found == records_.end()) return owner_.empty();
  const auto& record = found->second;
  return record && (owner_.empty() ? record->is_synced() : record->owner == owner_);
}

kafka::SendGuard TopicRecords::guard(std::set<std::string> topics) const {
  return [this, topics = std::move(topics)] {
    return scheduler_.uptime() < valid_until_ &&
           std::ranges::all_of(topics, [this](const auto& topic) { return may_change(topic); });
  };
}

Async<bool> set_missed_tombstones(TopicRecords& records, std::string copy, bool may_lack) {
  return amend(records, std::move(copy), [may_lack](TopicRecord& record) {
    if (record.is_synced()) record.may_lack_tombstones = may_lack;
  });
}

Async<bool> set_reversed(TopicRecords& records, std::string topic) {
  return amend(records, std::move(topic),
               [](TopicRecord& record) { record.is_reversed = record.state == TopicRecord::State::promoted; });
}

const std::optional<TopicRecord>& readable_record(const StoredRecords& records, std::string_view copy) {
  static const std::optional<TopicRecord> none;
  const auto found = records.find(std::string(copy));
  return found == records.end() ? none : found->second;
}

}  // namespace proxy
