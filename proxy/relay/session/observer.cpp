#include "proxy/relay/session/observer.hpp"

#include "codec/api_names.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/client/error.hpp"

namespace proxy {
namespace {

constexpr std::string_view batch_refused = "batch refused: the broker answers INVALID_RECORD (87)";

// Until there are records, or other members of a group: how long that takes says nothing of the broker.
bool waits_for_others(std::int16_t api_key) {
  return api_key == codec::api("Fetch") || api_key == codec::api("JoinGroup") || api_key == codec::api("SyncGroup") ||
         api_key == codec::api("ShareFetch");
}

[[gnu::noinline]] void warn_of_alias(const auto& source, const BatchEvent& event) {
  if (!source.aliases->is_new(event.pid.value)) return;
  log::warn("a producer id past 31 bits was mapped to what another producer of this source may have",
            {{"source", source.name},
             {"producer_id", std::to_string(event.pid.value)},
             {"mapped", std::to_string(event.decision.pid.value)}});
}

}  // namespace

void SessionObserver::on_request(std::int16_t api_key) {
  counters_.note_request(api_key);
  if (state_.route->view && !in_flight_.empty()) stall_watch_.note_request(api_key, in_flight_.back().version);
}

void SessionObserver::on_answer(const PendingResponse& request) {
  // One that is answered before it has left is refused, mostly.
  if (request.is_own || !request.sent_at.is_known() || waits_for_others(request.api_key)) return;
  counters_.broker_latency.add(Moment(ready_at).since(request.sent_at));
}

void SessionObserver::on_response(std::uint64_t exchanged) {
  counters_.responses.add();
  responded_at_ = ready_at;
  thread_.turn_size.note_exchange(exchanged);
}

void SessionObserver::on_null_records() {
  counters_.null_records.add();
}

void SessionObserver::on_state_topic_protected() {
  thread_.refusals.write(log::Level::warn,
                         "a client may not delete or change the state topic: its request names another",
                         {{"source", state_.source()}, {"peer", state_.peer()}});
}

// It runs for every batch. What logs stays out of line, because its buffers would need a stack frame and its protector.
[[gnu::flatten]] void SessionObserver::on_batch(const BatchEvent& event) {
  if (client_ids_ == ClientIds::marked && event.pid.value >= 0 && !mapping::mark::is_on(event.pid))
    warn_of_unmarked_id(event);
  switch (event.decision.outcome) {
    case mapping::Outcome::shared: note_shared_id(event); [[fallthrough]];
    case mapping::Outcome::passed: counters_.batches_passed.add(); break;
    case mapping::Outcome::mapped: counters_.batches_mapped.add(); break;
    case mapping::Outcome::unmarked: counters_.batches_unmarked.add(); break;
    default: note_kept_back(event);
  }
  if (!event.decision.is_possible_alias) return;
  counters_.possible_aliases.add();
  warn_of_alias(state_.listener.source, event);
}

[[gnu::noinline]] void SessionObserver::warn_of_unmarked_id(const BatchEvent& event) {
  client_ids_ = ClientIds::both;
  counters_.connections_of_both_ids.add();
  thread_.unmarked_ids.write(log::Level::warn,
                             "a client got a marked id on this connection and now produces with an unmarked one, which "
                             "is taken for a source's: "
                             "is it a producer that has an id from before, or from a broker directly?",
                             {{"source", state_.source()},
                              {"peer", state_.peer()},
                              {"topic", event.place.topic()},
                              {"partition", std::to_string(event.place.key.partition)},
                              {"producer_id", std::to_string(event.pid.value)}});
}

void SessionObserver::on_id(IdEvent event, mapping::ProducerId pid) {
  switch (event) {
    case IdEvent::handed_out:
      if (client_ids_ == ClientIds::others) client_ids_ = ClientIds::marked;
      [[fallthrough]];
    case IdEvent::marked: counters_.ids_marked.add(); break;
    case IdEvent::unmarked: counters_.ids_unmarked.add(); break;
    case IdEvent::marker_mapped:
      counters_.markers_mapped.add();
      thread_.markers.write(log::Level::warn,
                            "a transaction marker has no effect: its producer id is taken for a source's; for a "
                            "producer of the destination say the marked id instead",
                            {{"source", state_.source()},
                             {"peer", state_.peer()},
                             {"producer_id", std::to_string(pid.value)},
                             {"marked_id", std::to_string(mapping::mark::set(pid).value)}});
      break;
    case IdEvent::marked_upstream:
      counters_.ids_marked_upstream.add();
      if (!state_.listener.source.proxies_behind->is_new(0)) return;
      log::error(
          "an id came from the destination with a proxy's mark on it: another mirrorpid is right behind this one, and "
          "ids "
          "of the destination's own would end up mapped there; point this one at the cluster itself (two in a row need "
          "a "
          "cluster between)",
          {{"source", state_.source()},
           {"broker", to_string(state_.broker_address)},
           {"producer_id", std::to_string(pid.value)}});
      break;
  }
}

[[gnu::noinline]] void SessionObserver::note_shared_id(const BatchEvent& event) {
  counters_.batches_shared.add();
  if (!state_.listener.source.shared_regions->is_new(mapping::layout::region_of(event.pid).value)) return;
  log::info("a chained id is a source's own, seen by another route: they share it",
            {{"source", state_.source()},
             {"topic", event.place.topic()},
             {"partition", std::to_string(event.place.key.partition)},
             {"producer_id", std::to_string(event.pid.value)}});
}

[[gnu::noinline]] void SessionObserver::note_kept_back(const BatchEvent& event) {
  const auto outcome = event.decision.outcome;
  counters_.batches_kept_back[static_cast<std::size_t>(outcome)].add();
  const auto advice = advice_for(outcome);
  const auto tell = [&](log::Limit& limit, log::Level level, std::string_view message) {
    limit.write(level, message,
                {{"reason", std::string(advice.reason)},
                 {"source", state_.source()},
                 {"peer", state_.peer()},
                 {"topic", event.place.topic()},
                 {"partition", std::to_string(event.place.key.partition)},
                 {"producer_id", std::to_string(event.pid.value)},
                 {"remedy", std::string(advice.remedy)}});
  };
  if (is_refused(outcome))
    tell(thread_.refusals, log::Level::warn, batch_refused);
  else if (event.is_answered)
    tell(thread_.deferrals, log::Level::debug, "batch deferred: the client is told to retry");
  else
    tell(thread_.deferrals, log::Level::warn, "batch with acks=0 lost: its client cannot be told to retry");
}

void SessionObserver::on_defect(BatchDefect defect, const BatchPlace& place) {
  for (std::size_t i = 0; i < refused_defects.size(); ++i)
    if (refused_defects[i] == defect) counters_.batches_defective[i].add();
  auto message = batch_refused;
  if (defect == BatchDefect::append_time) {
    // Such batches may well be stored, so a topic gets one line.
    if (!state_.listener.source.append_time_topics->is_new(static_cast<std::int64_t>(place.key.topic))) return;
    message = "batches lose their append time, or get INVALID_TIMESTAMP (32) if the destination has LogAppendTime too";
  }
  auto advice = advice_for(defect);
  if (advice.remedy == set_rebuild && state_.listener.source.config.batches == config::ListenerBatches::rebuild)
    advice.remedy = "make the tool send one batch per partition and request, and clear bit 62 of producer IDs";
  thread_.defects[defect].write(log::Level::warn, message,
                                {{"reason", std::string(advice.reason)},
                                 {"source", state_.source()},
                                 {"peer", state_.peer()},
                                 {"topic", place.topic()},
                                 {"partition", std::to_string(place.key.partition)},
                                 {"remedy", std::string(advice.remedy)}});
}

void SessionObserver::on_refusal_ignored(const BatchPlace& place) {
  thread_.broker_faults.write(
      log::Level::error, "a broker appended a batch that it should have refused, although its checksum is wrong",
      {{"source", state_.source()},
       {"broker", to_string(state_.broker_address)},
       {"topic", place.topic()},
       {"partition", std::to_string(place.key.partition)},
       {"remedy", "stop the copying tool, and run `mirrorpid check --trial`; consumers may fail at that batch"}});
}

void SessionObserver::on_produce_error(const codec::ProduceError& error) {
  counters_.errors_by_code[produce_errors::counter_of(error.code)].add();
  BatchPlace place;
  error.has_topic_id ? place.enter_by_id(error.topic) : place.enter_by_name(error.topic);
  const auto* shared = thread_.server.collisions;
  const auto name = place.topic_id && shared != nullptr ? shared->topic_names.find(*place.topic_id) : std::nullopt;
  const bool is_lasting = produce_errors::is_lasting(error.code);
  (is_lasting ? thread_.produce_errors : thread_.produce_retries)
      .write(is_lasting ? log::Level::warn : log::Level::info, "the broker refused a batch",
             {{"source", state_.source()},
              {"peer", state_.peer()},
              {"topic", name.value_or(place.topic())},
              {"partition", std::to_string(error.partition)},
              {"code", std::to_string(codec::to_wire(error.code))},
              {"reason", kafka::broker_error(error.code).what()}});
}

void SessionObserver::on_rebootstrap_required() {
  counters_.rebootstraps.add();
  state_.route->upstream.nodes.request_refresh();
}

void SessionObserver::on_node_left_out(std::int32_t node_id) {
  counters_.nodes_left_out.add();
  if (!state_.listener.source.left_out_nodes->is_new(node_id)) return;
  log::error(
      "a node of the destination has no listener, so clients cannot reach it: widen `nodes`, or set its "
      "`first_node_id`",
      {{"source", state_.source()}, {"node", std::to_string(node_id)}});
}

}  // namespace proxy
