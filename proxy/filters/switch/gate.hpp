#pragma once
#include <cstdint>
#include <set>
#include <vector>

#include <map>
#include <memory>
#include <string>
#include "mapping/producer_id.hpp"

namespace proxy {

// How far an instance holds its clients back during a switch. Each value includes those before it, unless it says so.
enum class Gate : std::uint8_t {
  open,
  alert,      // groups of the newer protocols send heartbeats more often, so they notice the switch sooner
  quiet,      // only this one: Fetch responses are empty, so consumers get no records that they could not commit
  settling,   // no new member joins a classic group, and members that cannot be carried give up their partitions
  draining,   // EndTxn responses are withheld, so producers stop between two transactions
  holding,    // no request is forwarded
  releasing,  // but the EndTxn responses leave, because some clients never retry that request
};

// The producers, by their ids at the broker, whose EndTxn responses are withheld before Gate::draining.
using PausedProducers = std::vector<mapping::ProducerId>;

// A classic group whose members keep their partitions through a switch. At the new cluster a placeholder stands for the
// generation that they had, and no other generation forms until it leaves.
struct CarriedGroup {
  std::string placeholder_id;
  std::int32_t generation = -1;  // of the placeholder
  // By the member_hash() of the former id: the id that the new coordinator has reserved. Empty for a static member.
  std::map<std::uint64_t, std::string> members = {};
};

// The groups and members that a switch treats apart, by the member_hash() of their ids.
struct GroupOrders {
  using Carried = std::map<std::uint64_t, CarriedGroup>;

  // These have no placeholder, so their classic members commit in a rebalance before they move.
  std::set<std::uint64_t> revoking_groups = {};
  std::shared_ptr<const Carried> carried_groups = {};  // null: none
  // The switch no longer waits for these, so their partitions may be another member's.
  std::set<std::uint64_t> late_members = {};

  bool operator==(const GroupOrders&) const = default;
};

}  // namespace proxy
