#pragma once
#include <cstdint>

#include "codec/produce_errors.hpp"
#include "mapping/pid_mapper.hpp"
#include "proxy/relay/filters/batch_defects.hpp"
#include "proxy/relay/filters/batch_place.hpp"
#include "proxy/relay/filters/in_flight.hpp"

namespace proxy {

// A batch that is worth telling about, and where it was.
struct BatchEvent {
  const mapping::Decision& decision;
  mapping::ProducerId pid;  // as it came
  const BatchPlace& place;
  bool is_answered = true;  // else nobody is told when it does not get into the log
};

// What happened to a producer id outside of a record batch.
enum class IdEvent {
  marked,           // the destination's own, told to the client
  handed_out,       // the same, for the client to use
  unmarked,         // the client's, on its way back to the destination
  marker_mapped,    // a source's, in a transaction marker
  marked_upstream,  // it came from the destination with the mark on it, and stays as it is
};

// Hears what the filters see; the session counts and logs it.
class TrafficObserver {
 public:
  virtual ~TrafficObserver() = default;
  // Whether the client has closed the connection, even if some of its requests are still unread.
  virtual bool has_client_left() const { return false; }
  virtual void on_request(std::int16_t /*api_key*/) {}
  virtual void on_answer(const PendingResponse&) {}  // it begins
  virtual void on_batch(const BatchEvent&) {}
  virtual void on_bare_batches(std::uint32_t /*count*/) {}  // they pass unchanged, and without on_batch()
  virtual void on_defect(BatchDefect, const BatchPlace&) {}
  virtual void on_source_transaction() {}  // its batch is forwarded as an ordinary one
  virtual void on_rebuilt_batch() {}
  virtual void on_empty_batch() {}  // it is left out
  virtual void on_null_records() {}
  virtual void on_state_topic_protected() {}
  virtual void on_response(std::uint64_t /*bytes of it and of its request*/) {}
  virtual void on_refusal_ignored(const BatchPlace&) {}
  virtual void on_produce_error(const codec::ProduceError&) {}  // not one that the proxy has provoked
  virtual void on_rebootstrap_required() {}
  virtual void on_node_left_out(std::int32_t) {}
  virtual void on_id(IdEvent, mapping::ProducerId /*as it came*/) {}
};

}  // namespace proxy
