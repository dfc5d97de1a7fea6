#pragma once
#include <cstdint>
#include <set>
#include <vector>

#include "mapping/producer_id.hpp"

namespace proxy {

// How far an instance holds its clients back during a switch. Each value includes those before it, unless it says so.
enum class Gate : std::uint8_t {
  open,
  alert,      // groups of the newer protocols send heartbeats more often, so they notice the switch sooner
  quiet,      // Fetch responses are empty, so consumers get no records that they could not commit
  settling,   // groups are told to rebalance, and their members are held once they have committed
  draining,   // EndTxn responses are withheld, so producers stop between two transactions
  holding,    // no request is forwarded
  releasing,  // but the EndTxn responses leave, because some clients never retry that request
};

// The producers, by their ids at the broker, whose EndTxn responses are withheld before Gate::draining.
using PausedProducers = std::vector<mapping::ProducerId>;

// The groups and members that a switch treats apart, by the member_hash() of their ids.
struct GroupOrders {
  // Streams cannot end a transaction during a rebalance, so these groups rebalance only at the new cluster.
  std::set<std::uint64_t> deferred_groups = {};
  // These members keep their partitions at the new cluster, where no generation forms without them.
  std::set<std::uint64_t> carried_members = {};
  // These were carried, and may not have rejoined in time.
  std::set<std::uint64_t> late_members = {};

  bool operator==(const GroupOrders&) const = default;
};

}  // namespace proxy
