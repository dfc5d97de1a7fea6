#include "proxy/relay/filters/producer_id_rewriters.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/frame.hpp"
#include "proxy/base/loop_time.hpp"
#include "proxy/relay/filters/copied_batch.hpp"
#include "proxy/relay/filters/refusal.hpp"
#include "proxy/relay/filters/response_reader.hpp"

namespace proxy {

bool changes_topics(const codec::Api& api) {
  return api.request == &codec::delete_topics::request || api.request == &codec::delete_records::request ||
         api.request == &codec::create_partitions::request || api.request == &codec::alter_configs::request ||
         api.request == &codec::incremental_alter_configs::request;
}

// ---- Requests

codec::Roles ProducerIdRequests::begin(const CurrentRequest& request) {
  using enum codec::Role;
  request_ = &request;
  has_transactional_id_ = false;
  if (is_produce()) return {transactional_id, topic_name, topic_id, partition, records};
  if (changes_topics(*request.api)) return {topic_name, topic_id};
  const auto* plain = codec::find_api(request.api->key);
  return plain != nullptr && plain->request != nullptr ? codec::Roles{producer_id} : codec::Roles();
}

bool ProducerIdRequests::on_field(const codec::Walker::Step& step, const BatchPlace&) {
  if (step.role == codec::Role::producer_id) return rewrite_id(step.value);
  if (step.role == codec::Role::records)
    make_empty(step);
  else if (step.role == codec::Role::transactional_id)
    has_transactional_id_ = !step.is_null;
  else if (!is_produce())
    protect_state_topic(step.value, step.role == codec::Role::topic_id);
  return true;
}

// Brokers from 3.9 on never respond to null records. An empty field has the same size, and gets error 87.
void ProducerIdRequests::make_empty(const codec::Walker::Step& null_records) const {
  if (codec::produce::request.is_flexible(request_->version))
    null_records.encoded.front() |= std::byte{1};  // a null is 0, an empty field 1
  else
    std::ranges::fill(null_records.encoded, std::byte{0});
  setup_.observer.on_null_records();
}

// The name of a topic that does not exist takes the state topic's place.
void ProducerIdRequests::protect_state_topic(std::span<std::byte> topic, bool is_id) const {
  if (setup_.collisions == nullptr || !setup_.collisions->is_state_topic(topic, is_id)) return;
  std::ranges::fill(topic, std::byte{'.'});
  setup_.observer.on_state_topic_protected();
}

bool ProducerIdRequests::rewrite_id(std::span<std::byte> value) {
  using boost::endian::big_int64_t;
  const mapping::ProducerId pid{codec::load<big_int64_t>(value)};
  const bool is_marker = request_->api->request == &codec::write_txn_markers::request;
  const auto written = is_marker ? setup_.mapper.decide_marker(pid) : mapping::mark::to_broker(pid);
  if (written == pid) return true;
  codec::store(value, big_int64_t(written.value));
  if (mapping::mark::is_on(pid)) {
    setup_.observer.on_id(IdEvent::unmarked, pid);
    return true;
  }
  setup_.observer.on_id(IdEvent::marker_mapped, pid);
  auto& in_flight = setup_.in_flight;
  if (in_flight.empty()) return true;  // its response has come already, whatever it was
  if (in_flight.back().markers.size() == markers_max) return false;
  in_flight.add(MappedMarker{written, pid});
  return true;
}

[[gnu::flatten]] bool ProducerIdRequests::on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) {
  const mapping::ProducerId pid{batch.producer_id};
  auto& in_flight = setup_.in_flight;
  const bool is_answered = request_->expects_response && !in_flight.empty();
  const auto defect = defect_of(batch, place.batch_index);
  // It is changed in place. A copy would wait for the stores of its fields, which doubles the time for a small batch.
  Collisions::Judgement judgement{setup_.mapper.decide(facts_of(batch))};
  auto& decision = judgement.decision;
  if (batch.is_transactional()) judge_transaction(decision);
  if (setup_.collisions != nullptr) judgement = setup_.collisions->refine(decision, pid, place);
  if (decision.outcome != mapping::Outcome::unmarked && !is_refused(decision.outcome) && place.batch_index == 0)
    keep_order(batch, place, decision.outcome);
  // Of several batches of a partition the first stands for all.
  if (is_deferred(decision.outcome) && is_answered &&
      (in_flight.back().deferred.empty() || in_flight.back().deferred.back().key != place.key))
    in_flight.add(DeferredPartition{place.key, judgement.work});

  // Brokers refuse a whole request that has a transactional batch but no transactional id. They keep no transaction for
  // a negative producer ID, so its bit means nothing to them.
  const bool leaves_transaction = batch.is_transactional() && !has_transactional_id_ && decision.pid.value < 0;
  if (is_deferred(decision.outcome) || is_refused(decision.outcome))
    refuse_batch(batch, place.key, is_answered, in_flight);
  else if (leaves_transaction)
    setup_.observer.on_source_transaction();
  if (decision.pid != pid) codec::rewrite_producer_id(batch, decision.pid.value);
  if (leaves_transaction) codec::clear_attributes(batch, codec::RecordBatchHeader::transactional_bit);
  // With the source's horizon, the destination would remove tombstones before its own delete.retention.ms.
  if (batch.has_delete_horizon()) codec::clear_attributes(batch, codec::RecordBatchHeader::delete_horizon_bit);
  if (defect != BatchDefect::none && !is_refused(decision.outcome) && !is_deferred(decision.outcome))
    report(defect, place);
  setup_.observer.on_batch({decision, pid, place, request_->expects_response});
  return true;
}

// No marker ever ends a transaction of a negative producer ID, so consumers would see its aborted records.
void ProducerIdRequests::judge_transaction(mapping::Decision& decision) const {
  using mapping::Outcome;
  // Other refusals keep their reason, except the one that a salt would lift.
  if (decision.pid.value >= 0 || (is_refused(decision.outcome) && decision.outcome != Outcome::is_no_producer_id))
    return;
  if (has_transactional_id_)
    decision = {Outcome::unmarked_transaction, decision.pid};
  else if (setup_.refuses_transactions)
    decision = {Outcome::transactional, decision.pid};
}

// Defers a batch that would overtake a failed one, or that needs rebuilding in a request whose size has left.
void ProducerIdRequests::keep_order(const codec::RecordBatchHeader& batch, const BatchPlace& place,
                                    mapping::Outcome& outcome) const {
  auto& in_flight = setup_.in_flight;
  auto& order = in_flight.order;
  if (!order.applies() && (is_copy(batch) || place.base_offset != 0)) order.note_copied_batch();
  if (request_->is_partly_unseen && is_unfit_copy(batch)) outcome = mapping::Outcome::not_rebuilt;
  // The retry of an empty batch is left out, and so would never be seen here.
  if (!request_->expects_response || in_flight.empty() || batch.record_count == 0) return;
  if (!order.applies() && !may_be_copy(batch)) return;
  const OrderRule::Batch copy{place.key, tag_of(place.base_offset, batch.crc), position_of(batch, place.base_offset)};
  if (!order.admits(copy, ready_at) && !is_deferred(outcome)) outcome = mapping::Outcome::behind_another;
  in_flight.add(copy);
}

void ProducerIdRequests::on_old_format(const BatchPlace& place) {
  report(BatchDefect::old_format, place);
}

// Before version 3, a request may have old formats and several batches for a partition.
void ProducerIdRequests::report(BatchDefect defect, const BatchPlace& place) const {
  if (request_->version >= 3) setup_.observer.on_defect(defect, place);
}

std::string ProducerIdRequests::problem() const {
  return fmt::format("markers of more than {} producers of a source", markers_max);
}

// ---- Responses

codec::Roles ProducerIdResponses::begin(const codec::Api& api, const PendingResponse& pending) {
  if (!api.tells_ids || !api.response_read.contain(pending.version)) return {};
  pending_ = &pending;
  error_code_ = codec::Code::none;
  return {codec::Role::error_code, codec::Role::producer_id};
}

// Markers get back the id that the client sent. An error's id is no id.
bool ProducerIdResponses::on_field(const codec::Walker::Step& step, const BatchPlace&) {
  using boost::endian::big_int64_t;
  if (step.role == codec::Role::error_code) error_code_ = codec::load_code(step.value);
  if (step.role != codec::Role::producer_id || error_code_ != codec::Code::none) return true;

  const mapping::ProducerId pid{codec::load<big_int64_t>(step.value)};
  const auto& markers = pending_->markers;
  const auto marker = std::ranges::lower_bound(markers, pid, {}, &MappedMarker::mapped);
  if (marker != markers.end() && marker->mapped == pid) {
    codec::store(step.value, big_int64_t(marker->sent.value));
  } else if (mapping::mark::is_on(pid)) {
    setup_.observer.on_id(IdEvent::marked_upstream, pid);
  } else if (pid.value >= 0) {
    codec::store(step.value, big_int64_t(mapping::mark::to_client(pid).value));
    const auto key = pending_->api_key;
    const bool is_for_use = key == codec::init_producer_id::response.api_key || key == codec::end_txn::response.api_key;
    setup_.observer.on_id(is_for_use ? IdEvent::handed_out : IdEvent::marked, pid);
  }
  return true;
}

codec::ErrorCode ProducerIdResponses::edit(const codec::Api& api, const PendingResponse& pending,
                                           WholeResponse& response) {
  if (!pending.emptied.empty())
    if (const auto error = acknowledge_emptied(response.frame(), pending)) return error;
  if (!pending.deferred.empty())
    if (const auto error = retry_deferred(response.frame(), pending, setup_.collisions)) return error;
  if (setup_.collisions == nullptr || api.response != &codec::metadata::response) return {};
  return learn_topics(response.frame(), pending, *setup_.collisions);
}

}  // namespace proxy
