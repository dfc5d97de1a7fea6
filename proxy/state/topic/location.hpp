#pragma once
#include <string>

// Which topic holds the state, without I/O. docs/internals/state-protocol.md explains the rules.
namespace proxy::state_topic {

// Which brokers reserve the usual name.
enum class Reserved { nowhere, partly, everywhere };

enum class Condition {
  hidden,  // the principal may not describe it
  missing,
  unused,  // it has no registrations, though it may have Kafka's own records
  used,
  restoring,
  moved,  // to the fallback name
};

// Why nobody may start.
enum class Obstacle {
  none,
  upgrading,  // there is no state yet, and the brokers disagree about its name
  restoring,
  lost,  // the state has moved to a topic that no longer has it
  two_topics,
};

struct Location {
  std::string name;
  Obstacle obstacle = Obstacle::none;
  Reserved reserved = Reserved::nowhere;  // of `name`

  // The state can be read there, but not written.
  bool must_move() const { return reserved != Reserved::nowhere; }
  bool operator==(const Location&) const = default;
};

Location located_at(std::string name, Condition condition, Reserved reserved = Reserved::nowhere);
Location choose_location(Reserved reserved, Condition usual, Condition fallback);

}  // namespace proxy::state_topic
