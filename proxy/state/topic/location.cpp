#include "proxy/state/topic/location.hpp"

#include "proxy/state/topic/settings.hpp"

namespace proxy::state_topic {
namespace {

bool has_state(Condition condition) {
  return condition == Condition::used || condition == Condition::restoring;
}

}  // namespace

Location located_at(std::string name, Condition condition, Reserved reserved) {
  return {std::move(name), condition == Condition::restoring ? Obstacle::restoring : Obstacle::none, reserved};
}

// The topics count before the brokers' answers, which change with an upgrade and its rollback.
Location choose_location(Reserved reserved, Condition usual, Condition fallback) {
  if (has_state(usual) && fallback == Condition::used) return {usual_name, Obstacle::two_topics, reserved};
  if (has_state(usual)) return located_at(usual_name, usual, reserved);
  if (has_state(fallback)) return located_at(fallback_name, fallback);
  if (usual == Condition::moved)
    return {fallback_name, fallback == Condition::hidden ? Obstacle::none : Obstacle::lost};
  if (reserved == Reserved::nowhere) return {usual_name};
  return {fallback_name, reserved == Reserved::partly ? Obstacle::upgrading : Obstacle::none};
}

}  // namespace proxy::state_topic
