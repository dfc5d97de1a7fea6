#include "mapping/outcome.hpp"

namespace mapping {

std::string_view describe(Outcome outcome) {
  switch (outcome) {
    case Outcome::passed: return "passed as it came";
    case Outcome::shared: return "a chained id that is a source's own";
    case Outcome::mapped: return "mapped";
    case Outcome::unmarked: return "unmarked";
    case Outcome::negative_epoch: return "negative epoch";
    case Outcome::negative_sequence: return "negative sequence";
    case Outcome::control_batch: return "control batch";
    case Outcome::no_producer: return "transactional without a producer id";
    case Outcome::is_no_producer_id: return "would be mapped to -1";
    case Outcome::no_salt_left: return "no salt is left for it";
    case Outcome::transactional: return "of a source's transaction";
    case Outcome::unmarked_transaction: return "of a transaction whose producer id is not the proxy's";
    case Outcome::state_topic: return "into the state topic";
    case Outcome::no_topic_id: return "the topic's id is not known yet";
    case Outcome::no_salt: return "its salt is not written yet";
    case Outcome::behind_another: return "an earlier batch of its partition comes first";
    case Outcome::not_rebuilt: return "its request has to be read whole";
    case Outcome::chained_slot_held: return "a chained id whose slot another producer holds";
    case Outcome::not_loaded: return "the state topic has not been read yet";
    case Outcome::not_registered: return "the source is not registered yet";
    case Outcome::settling: return "a source was registered whose natural slot is held";
    case Outcome::contested: return "an older claim stands in the way";
    case Outcome::own_claim_old: return "an own claim is too old";
    case Outcome::slot_conflict: return "two records hold one slot";
    case Outcome::write_failed: return "the state topic could not be written";
    case Outcome::busy: return "too many identities are being worked on";
    case Outcome::undecodable: return "a record of the state topic cannot be decoded";
    case Outcome::not_durable: return "the state topic does not keep its records";
  }
  return "unknown";
}

}  // namespace mapping
