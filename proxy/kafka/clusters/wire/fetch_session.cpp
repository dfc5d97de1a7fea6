#include "proxy/kafka/clusters/wire/fetch_session.hpp"

namespace proxy::kafka {

using namespace std::chrono_literals;

Async<Fetched> FetchSession::submit(FetchItem item) {
  auto& slot = slots_[item.partition];
  if (slot.promise) slot.promise->fail(std::make_exception_ptr(Error(Code::no_response, "replaced by a later fetch")));
  if (slot.at_broker && slot.at_broker->leader.topic_id != item.leader.topic_id) is_valid_ = false;
  if (item.leader.topic_id == mapping::TopicId() && call_ == &fetch_call) call_ = &fetch_by_name_call;
  if (!slot.at_broker) busy_at_ = channel_.scheduler().now();
  slot.item = std::move(item);
  slot.item.request.size_max = 1 << 20;
  auto result = slot.promise.emplace().get(channel_.scheduler());
  mark_changed(slot);
  if (task_.is_done()) task_ = run();
  return result;
}

void FetchSession::mark_changed(Slot& slot) {
  if (!std::exchange(slot.is_changed, true)) changed_.push_back(&slot);
}

Async<> FetchSession::run() {
  auto& scheduler = channel_.scheduler();
  while (!slots_.empty()) {
    // Both pauses let records that are produced one by one travel together. The linger counts from the last request, so
    // it adds nothing to the round trip of a distant broker, or to a request that has waited for its first record.
    co_await scheduler.sleep_until(std::max(scheduler.now() + 3ms, lingers_until_));
    try {
      co_await exchange();
    } catch (const std::exception&) {
      for (const auto& entry : slots_)
        if (entry.second.promise) entry.second.promise->fail(std::current_exception());
      changed_.clear();
      by_key_.clear();
      slots_.clear();
      is_valid_ = false;
    }
  }
}

Async<> FetchSession::exchange() {
  co_await budget_.admit(0);  // the request mostly waits at the broker, so it reserves nothing
  const auto newest = co_await channel_.ready(fetch_call);
  const auto version = std::min(newest, call_->versions.last);
  const auto message = next_message(version);
  sent_at_ = channel_.scheduler().now();
  auto pending =
      channel_.send(*call_, std::bind_front(&FetchMessage::write, &message), {},
                    std::bind_front(&FetchBudget::admit_response, &budget_, FetchMode::tail, message.size_max));
  settle_changes(version);
  const auto response = co_await pending;
  budget_.count_response(response->bytes.size());
  const auto& fields = response->fields;
  quota_.note_response(fields, response->bytes.size(), message.size_max);
  if (code_of(fields) != Code::none) {
    if (epoch_ == 0) throw broker_error(code_of(fields));
    is_valid_ = false;  // the broker has evicted the session
    co_return;
  }
  id_ = int32_of(fields["SessionId"]);
  epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  if (id_ == 0) is_valid_ = false;  // its cache is full, so every request is a full one
  complete(fields, version);
}

// The request keeps the old id, which closes the old session.
void FetchSession::begin_session() {
  epoch_ = 0;
  is_valid_ = true;
  by_key_.clear();
  for (auto& [partition, slot] : slots_) {
    slot.at_broker.reset();
    slot.offsets.reset();
    mark_changed(slot);
  }
}

FetchMessage FetchSession::next_message(codec::Version version) {
  if (std::exchange(version_, version) != version || !is_valid_) begin_session();
  // A partition that joins waits for the request in flight, so the wait is long only while all are idle. Fetching by
  // name relies on frequent responses to notice that a topic is deleted.
  const auto idle_for = channel_.scheduler().now() - busy_at_;
  const auto wait_ms = idle_for < 2s ? 100 : version < first_fetch_by_id ? 250 : idle_for < 10s ? 500 : 2000;
  FetchMessage message{wait_ms, quota_.fit(1 << 20), id_, epoch_};
  for (auto* slot : changed_) {
    const auto& known = slot->at_broker;
    if (slot->promise && slot->promise->is_abandoned()) slot->promise.reset();
    if (!slot->promise && known) message.forgotten.push_back(&*known);
    if (slot->promise && (!known || known->leader != slot->item.leader || known->request != slot->item.request))
      message.items.push_back(&slot->item);
  }
  return message;
}

void FetchSession::settle_changes(codec::Version version) {
  for (auto* slot : changed_) {
    slot->is_changed = false;
    if (slot->promise) {
      if (!slot->at_broker) by_key_[fetch_key(slot->item, version)] = slot;
      slot->at_broker = slot->item;
    } else {
      if (slot->at_broker) by_key_.erase(fetch_key(*slot->at_broker, version));
      slots_.erase(slots_.find(slot->item.partition));
    }
  }
  changed_.clear();
}

void FetchSession::complete(const codec::MessageValue& response, codec::Version version) {
  const auto now = channel_.scheduler().now();
  for (const auto& [key, fields] : fetched_partitions(response)) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) continue;
    auto& slot = *found->second;
    slot.offsets.reset();
    if (names_read_replica(*fields)) {
      call_ = &fetch_from_leader_call;
    } else if (code_of(*fields) == Code::none) {
      auto fetched = read_fetched(*fields, version);
      slot.offsets = Fetched{fetched.high_watermark, fetched.last_stable_offset, fetched.log_start_offset};
      slot.offsets->is_by_topic_id = fetched.is_by_topic_id;
      if (!fetched.records.empty()) {
        busy_at_ = now;
        lingers_until_ = sent_at_ + linger_();
      }
      finish(slot, std::move(fetched));
    } else if (!slot.is_changed) {
      std::exchange(slot.promise, std::nullopt)->fail(std::make_exception_ptr(broker_error(code_of(*fields))));
      mark_changed(slot);
    }
  }
  // A throttled response omits partitions whether or not they changed.
  if (response["ThrottleTimeMs"].number > 0 || (now < next_confirmation_ && version >= first_fetch_by_id)) return;
  next_confirmation_ = now + idle_fetch_interval;
  for (auto& [partition, slot] : slots_)
    if (slot.offsets) finish(slot, *slot.offsets);
}

// A changed slot is done, or has a fetch that the response does not answer.
void FetchSession::finish(Slot& slot, Fetched fetched) {
  if (slot.is_changed) return;
  budget_.keep_records(fetched, slot.item.request, nullptr);
  std::exchange(slot.promise, std::nullopt)->set(std::move(fetched));
  mark_changed(slot);
}

}  // namespace proxy::kafka
