#pragma once
#include <cstdint>
#include <vector>

#include "mapping/producer_id.hpp"

namespace proxy {

// How far a replica holds its clients back during a switch. Each value includes those before it, unless it says so.
enum class Gate : std::uint8_t {
  open,
  alert,      // groups of the newer protocols send heartbeats more often, so they notice the switch sooner
  settling,   // Fetch responses are empty, so consumers commit what they have
  draining,   // EndTxn responses are withheld, so producers stop between two transactions
  holding,    // no request is forwarded
  releasing,  // but the EndTxn responses leave, because some clients never retry that request
};

// The producers, by their ids at the broker, whose EndTxn responses are withheld before Gate::draining.
using PausedProducers = std::vector<mapping::ProducerId>;

}  // namespace proxy
