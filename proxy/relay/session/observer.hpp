#pragma once
#include <chrono>
#include <cstdint>

#include "proxy/relay/filters/switch/stall_watch.hpp"
#include "proxy/relay/filters/traffic_observer.hpp"
#include "proxy/relay/session/state.hpp"

namespace proxy {

// Counts what a session's filters see, and logs what an operator should know.
class SessionObserver final : public TrafficObserver {
 public:
  using Time = std::chrono::steady_clock::time_point;

  SessionObserver(const SessionState& state, const Stream& client, const InFlight& in_flight)
      : state_(state), thread_(state.thread), counters_(state.counters), client_(client), in_flight_(in_flight) {}

  // When the client was last sent a whole response.
  Time responded_at() const { return responded_at_; }
  StallWatch& stall_watch() { return stall_watch_; }

  bool has_client_left() const override { return client_.has_peer_ended(); }
  void on_request(std::int16_t api_key) override;
  void on_answer(const PendingResponse& request) override;
  void on_batch(const BatchEvent& event) override;
  void on_bare_batches(std::uint32_t count) override { counters_.batches_passed.add(count); }
  void on_defect(BatchDefect defect, const BatchPlace& place) override;
  void on_source_transaction() override { counters_.batches_transactional.add(); }
  void on_rebuilt_batch() override { counters_.batches_rebuilt.add(); }
  void on_empty_batch() override { counters_.batches_empty.add(); }
  void on_null_records() override;
  void on_state_topic_protected() override;
  void on_refusal_ignored(const BatchPlace& place) override;
  void on_produce_error(const codec::ProduceError& error) override;
  void on_response(std::uint64_t exchanged) override;
  void on_rebootstrap_required() override;
  void on_node_left_out(std::int32_t node_id) override;
  void on_id(IdEvent event, mapping::ProducerId pid) override;

 private:
  // The IDs that the client has been given and produces with. A source's copying tool would not have both kinds.
  enum class ClientIds : std::uint8_t { others, marked, both };

  void warn_of_unmarked_id(const BatchEvent& event);
  void note_shared_id(const BatchEvent& event);
  void note_kept_back(const BatchEvent& event);

  const SessionState& state_;
  ThreadContext& thread_;
  Counters& counters_;
  const Stream& client_;
  const InFlight& in_flight_;
  ClientIds client_ids_ = ClientIds::others;
  StallWatch stall_watch_;
  Time responded_at_ = Time::min();
};

}  // namespace proxy
