#pragma once
#include "proxy/base/result.hpp"
#include "proxy/state/topic/advice.hpp"
#include "proxy/state/topic/snapshot.hpp"

// What a restore refuses, without I/O.
namespace proxy::state_topic {

Result<> check_settings(const Snapshot& backup, const config::StateTopic& config);
Result<> check_location(const Location& location, const Advice& advice);
// `reserved` is the topic that the state moves away from.
Result<> check_move(const Snapshot& backup, const Contents& reserved);
// `target` is the topic to restore, which exists already.
Result<> check_target(const Snapshot& backup, const Contents& target, const Advice& advice);

}  // namespace proxy::state_topic
