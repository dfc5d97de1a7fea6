#include <algorithm>
#include <string_view>

#include "codec/frame.hpp"
#include "codec/translated_messages.hpp"
#include "proxy/base/clock.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/relay/filters/producer_id_rewriters.hpp"
#include "proxy/relay/filters/refusal.hpp"
#include "proxy/relay/filters/switch/translators.hpp"

namespace proxy {
namespace {

bool is_raising_end_txn(const CurrentRequest& request) {
  return request.api->request == &codec::end_txn::request && request.version >= 5;
}

}  // namespace

codec::Roles RequestTranslator::begin(const CurrentRequest& request) {
  using enum codec::Role;
  request_ = &request;
  const auto* message = request.api->request;
  if (message == &codec::produce::request) return {topic_name, topic_id, records};
  if (message == &codec::sasl_handshake::request) return {codec::Role::mechanism};
  if (changes_topics(*request.api)) return {topic_name, topic_id};
  if (is_raising_end_txn(request)) usage_.note_transaction_version_2();
  if (translation_.term() == mapping::Term{})
    return message == &codec::end_txn::request ? codec::Roles{producer_id} : codec::Roles();
  const codec::Roles roles{topic_id, producer_id, producer_epoch, leader_epoch, current_leader_epoch};
  return message == &codec::offset_for_leader_epoch::request ? roles | codec::Roles{topic_name, partition} : roles;
}

bool RequestTranslator::on_field(const codec::Walker::Step& step, const BatchPlace& place) {
  using boost::endian::big_int16_t;
  using boost::endian::big_int64_t;
  switch (step.role) {
    case codec::Role::topic_name:
    case codec::Role::topic_id: enter_topic(step); break;
    case codec::Role::producer_id:
      find_producer({codec::load<big_int64_t>(step.value)});
      codec::store(step.value, big_int64_t(producer_.marked_id.value));
      if (request_->api->request == &codec::end_txn::request && !setup_.in_flight.empty())
        setup_.in_flight.add(mapping::mark::cleared(producer_.marked_id));
      break;
    case codec::Role::producer_epoch:
      if (const auto* row = producer_.rows.transaction)
        codec::store(step.value,
                     big_int16_t(row->to_broker(codec::load<big_int16_t>(step.value), is_raising_end_txn(*request_))));
      break;
    case codec::Role::leader_epoch:
    case codec::Role::current_leader_epoch: translate_epoch(step, place); break;
    case codec::Role::mechanism: {
      constexpr std::size_t size_max = 20;  // RFC 4422
      mechanism_.assign(reinterpret_cast<const char*>(step.value.data()), std::min(step.value.size(), size_max));
      break;
    }
    default: break;
  }
  return true;
}

// Clients must not change the journal. The name or id of a topic that does not exist takes its place.
void RequestTranslator::enter_topic(const codec::Walker::Step& step) {
  topic_.reset();
  const bool is_produce = request_->api->request == &codec::produce::request;
  bool is_journal = false;
  if (step.role == codec::Role::topic_id) {
    mapping::TopicId id;
    std::ranges::copy(step.value, id.bytes.begin());
    if (is_produce) connection_.note_written_topic(id);
    id = translation_.to_broker(id);
    std::ranges::copy(id.bytes, step.value.begin());
    is_closed_ = is_journal = id == view_.journal_id && id != mapping::TopicId{};
  } else {
    const std::string_view name(reinterpret_cast<const char*>(step.value.data()), step.value.size());
    if (is_produce) connection_.note_written_topic(name);
    is_journal = name == switch_journal_name;
    is_closed_ = is_journal || view_.obsolete_topics.contains(name);
  }
  if (is_journal && changes_topics(*request_->api)) std::ranges::fill(step.value, std::byte{'.'});
}

void RequestTranslator::find_producer(mapping::ProducerId client_id) {
  if (client_id == producer_.client_id) return;
  producer_ = {client_id, client_id};
  const auto term = mapping::term::of(client_id);
  if (!term || translation_.term() == mapping::Term{}) return;
  producer_.has_moved = term != translation_.term();
  if (producer_.has_moved) producer_.rows = translation_.find_producer(client_id);
  const auto* row = producer_.rows.transaction;
  producer_.marked_id =
      mapping::mark::set(row != nullptr ? row->broker_id : mapping::term::broker_id(client_id, translation_.term()));
}

std::optional<mapping::Translation::Partition> RequestTranslator::find_partition(const BatchPlace& place) {
  if (!topic_)
    topic_ = place.topic_id ? translation_.find_topic(*place.topic_id) : translation_.find_topic(place.topic_name);
  if (!*topic_) return std::nullopt;
  return mapping::Translation::Partition{**topic_, place.key.partition};
}

void RequestTranslator::translate_epoch(const codec::Walker::Step& step, const BatchPlace& place) {
  using boost::endian::big_int32_t;
  const std::int32_t epoch = codec::load<big_int32_t>(step.value);
  auto translated = mapping::term::broker_epoch(epoch, translation_.term());
  const auto term = mapping::term::of_epoch(epoch);
  const auto* message = request_->api->request;
  if (term && *term < translation_.term()) {
    if (step.role == codec::Role::leader_epoch && message == &codec::offset_for_leader_epoch::request) {
      const auto partition = find_partition(place);
      carry({place.key, partition ? translation_.end_of(*term, *partition) : mapping::Translation::no_end});
    }
    // The consumer may be beyond the cutover offset. The broker refuses this epoch, so it validates its position first.
    if (step.role == codec::Role::current_leader_epoch && message == &codec::fetch::request &&
        translation_.has_failed_over_since(*term))
      translated = INT32_MAX;
  }
  codec::store(step.value, big_int32_t(translated));
}

bool RequestTranslator::on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) {
  if (is_closed_) refuse_batch(batch, place.key, request_->expects_response, setup_.in_flight);
  if (!request_->expects_response) connection_.note_unacknowledged(place);
  find_producer({batch.producer_id});
  if (mapping::mark::is_on(producer_.marked_id)) connection_.note_producer(mapping::mark::cleared(producer_.marked_id));
  if (producer_.has_moved && batch.base_sequence >= 0) continue_sequence(batch, place);
  if (producer_.marked_id != producer_.client_id) codec::rewrite_producer_id(batch, producer_.marked_id.value);
  return true;
}

void RequestTranslator::continue_sequence(codec::RecordBatchHeader& batch, const BatchPlace& place) {
  const auto partition = find_partition(place);
  const auto* row = partition ? producer_.rows.find(*partition, batch.producer_epoch) : nullptr;
  auto first_sequence = row != nullptr ? std::optional(row->next) : std::nullopt;
  if (const auto* transaction = producer_.rows.transaction) {
    const auto before = batch;
    batch.producer_epoch = transaction->to_broker(batch.producer_epoch);
    if (row != nullptr) {
      batch.base_sequence = row->counted_from_here(batch.base_sequence);
      first_sequence = 0;
    }
    codec::replace_header(before, batch);
    if (before.producer_epoch < transaction->client_epoch) return;  // the broker tells a zombie that it is fenced
  } else if (row != nullptr && row->is_appended(batch.base_sequence) && view_.is_recent()) {
    // Clients take this error for success, which it is: the former cluster has appended the batch.
    return refuse(batch, place, codec::Code::duplicate_sequence_number);
  }
  if (!partition || !view_.is_recent()) return;
  if (!view_.first_batches->admits({mapping::mark::cleared(producer_.marked_id), *partition, batch.producer_epoch,
                                    batch.base_sequence, first_sequence, timestamp()}))
    refuse(batch, place, codec::Code::not_enough_replicas);
}

void RequestTranslator::refuse(codec::RecordBatchHeader& batch, const BatchPlace& place, codec::Code error_code) {
  refuse_batch(batch, place.key, request_->expects_response, setup_.in_flight);
  carry({.key = place.key, .error_code = error_code});
}

std::int64_t RequestTranslator::timestamp() const {
  if (setup_.clock != nullptr) return setup_.clock->timestamp();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now().time_since_epoch()).count();
}

void RequestTranslator::carry(CarriedPartition partition) {
  auto& in_flight = setup_.in_flight;
  if (!request_->expects_response || in_flight.empty()) return;
  const auto& carried = in_flight.back().carried;
  if (carried.empty() || carried.back().key != partition.key) in_flight.add(partition);
}

}  // namespace proxy
