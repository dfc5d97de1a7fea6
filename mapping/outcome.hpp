#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace mapping {

// What becomes of a record batch. One that does not go on is made refusable in place, so that its client gets
// INVALID_RECORD (87) for it; of a deferred one the proxy turns that answer into a retriable error.
enum class Outcome : std::uint8_t {
  // It goes on.
  passed,    // as it came: without a producer, or with an id that a proxy upstream has mapped (a chained id)
  shared,    // the same; the chained id is also a registered source's own: the same producer by another route
  mapped,    // a source's id has become another
  unmarked,  // the destination's own id, on its way back to it

  // It is refused for good, and must not reach a log.
  negative_epoch,     // epoch < 0: accepted by brokers, and stops the log cleaner for good
  negative_sequence,  // base sequence < 0 with a producer: the same
  control_batch,      // a marker: brokers take none from clients, and a positive id makes them ask a coordinator first
  no_producer,        // pid -1 with the transactional bit: accepted by brokers, and stops the log cleaner
  is_no_producer_id,  // F(region, pid) is -1, which would make the producer anonymous
  no_salt_left,       // no salt gives it a slot of its own
  transactional,      // of a source's transaction, at a listener with `transactions: refuse`
  unmarked_transaction,  // in a request with a transactional id, although its producer ID would be negative
  state_topic,           // into the topic that holds the salts, which is not for clients

  // It is deferred: its client is told to try again, for all of this passes by itself.
  no_topic_id,        // the request names the topic, and its id has been asked for
  no_salt,            // its salt is to be claimed and written
  behind_another,     // a failed batch of its partition is to come again first
  not_rebuilt,        // it needs rebuilding, and the beginning of its request had left
  chained_slot_held,  // a chained id whose slot is another identity's
  not_loaded,         // the state topic has not been read to its end
  not_registered,     // no registration of the source has been read in that log partition yet
  settling,           // a source was registered whose natural slot is held: 3 W must pass until everybody knows
  contested,          // an older claim stands in the way; it is deleted when it has expired
  own_claim_old,      // a claim of this process that is too old to act on and too young to be claimed again
  slot_conflict,      // two salt records hold one slot, which this protocol never writes
  write_failed,       // the last write was not acknowledged
  busy,               // as many identities are being worked on as may be
  undecodable,        // its log partition holds a record that this version cannot read: no new salt is given out there
  not_durable,        // the state topic may lose records, or has: no new salt is given out
};
inline constexpr std::size_t outcomes = static_cast<std::size_t>(Outcome::not_durable) + 1;

constexpr bool is_refused(Outcome outcome) {
  return outcome >= Outcome::negative_epoch && outcome <= Outcome::state_topic;
}
constexpr bool is_deferred(Outcome outcome) {
  return outcome >= Outcome::no_topic_id;
}

// For people, and a label of metrics: it stays as it is.
std::string_view describe(Outcome outcome);

}  // namespace mapping
