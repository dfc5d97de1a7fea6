#pragma once
#include <cstdint>

namespace proxy {

// How far a replica holds its clients back during a switch. Each value includes those before it.
enum class Gate : std::uint8_t {
  open,
  alert,     // groups of the newer protocols send heartbeats more often, so they notice the switch sooner
  settling,  // Fetch responses are empty, so consumers commit what they have
  draining,  // EndTxn responses are withheld, so producers stop between two transactions
  holding,   // no request is forwarded
};

}  // namespace proxy
