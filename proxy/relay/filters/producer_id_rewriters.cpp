#include "proxy/relay/filters/producer_id_rewriters.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/frame.hpp"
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

bool ProducerIdRequests::on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) {
  const bool is_answered = request_->expects_response;
  const Collisions::Batch facts{{batch.producer_id}, batch.producer_epoch, batch.base_sequence, is_answered};
  auto decision =
      setup_.mapper.decide({facts.pid, facts.epoch, facts.sequence, batch.is_transactional(), batch.is_control()});
  // Brokers refuse a whole request that has a transactional batch but no transactional id. They keep no transaction for
  // a negative producer ID, so its bit means nothing to them.
  const bool leaves_transaction = batch.is_transactional() && !has_transactional_id_ && decision.pid.value < 0;
  // Other refusals keep their reason, except the one that a salt would lift.
  if (leaves_transaction && setup_.refuses_transactions &&
      (!is_refused(decision.outcome) || decision.outcome == mapping::Outcome::is_no_producer_id))
    decision = {mapping::Outcome::transactional, decision.pid};
  if (setup_.collisions != nullptr) {
    const auto judgement = setup_.collisions->refine(decision, facts, place);
    if (!setup_.collisions->sent(judgement, facts, place.key)) return false;
    decision = judgement.decision;
    if (auto& in_flight = setup_.in_flight; is_deferred(decision.outcome) && is_answered && !in_flight.empty()) {
      const auto& deferred = in_flight.back().deferred;  // of several batches of a partition the first stands for all
      if (deferred.empty() || deferred.back().key != place.key)
        in_flight.add(DeferredPartition{place.key, judgement.work});
    }
  }
  if (is_deferred(decision.outcome) || is_refused(decision.outcome))
    refuse_batch(batch, place.key, is_answered, setup_.in_flight);
  else if (leaves_transaction)
    setup_.observer.on_source_transaction(place);
  if (decision.pid != facts.pid) codec::rewrite_producer_id(batch, decision.pid.value);
  if (leaves_transaction) codec::clear_attributes(batch, codec::RecordBatchHeader::transactional_bit);
  // With the source's horizon, the destination would remove tombstones before its own delete.retention.ms.
  if (batch.has_delete_horizon()) codec::clear_attributes(batch, codec::RecordBatchHeader::delete_horizon_bit);
  if (const auto defect = defect_of(batch, place.batch_index);
      defect != BatchDefect::none && !is_refused(decision.outcome))
    report(defect, place);
  setup_.observer.on_batch({decision, facts.pid, place, is_answered});
  return true;
}

void ProducerIdRequests::on_old_format(const BatchPlace& place) {
  report(BatchDefect::old_format, place);
}

// Before version 3, a request may have old formats and several batches for a partition.
void ProducerIdRequests::report(BatchDefect defect, const BatchPlace& place) const {
  if (request_->version >= 3) setup_.observer.on_defect(defect, place);
}

std::string ProducerIdRequests::problem() const {
  if (!is_produce()) return fmt::format("markers of more than {} producers of a source", markers_max);
  return fmt::format("more than {} batches of this connection wait for their salts", WaitingBatches::size_max);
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
  if (setup_.collisions == nullptr) return {};
  if (!pending.deferred.empty())
    if (const auto error = retry_deferred(response.frame(), pending, *setup_.collisions)) return error;
  if (api.response != &codec::metadata::response) return {};
  return learn_topics(response.frame(), pending, *setup_.collisions);
}

}  // namespace proxy
