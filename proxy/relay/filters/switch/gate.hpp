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
  alert,      // groups of the newer protocols send heartbeats more often, so they are heard and rebalance sooner
  quiet,      // only this one: Fetch responses are empty, so consumers get no records that they could not commit
  settling,   // no new member joins a classic group, and members that cannot be carried give up their partitions
  draining,   // EndTxn responses are withheld, so producers stop between two transactions
  holding,    // no request is forwarded, except ApiVersions and those of SASL
  releasing,  // but the EndTxn responses leave, because some clients never retry that request
};

// The producers, by their ids at the broker, whose EndTxn responses are withheld before Gate::draining.
using PausedProducers = std::vector<mapping::ProducerId>;

// A group whose members keep their partitions up to the new cluster. There a placeholder stands for the generation that
// they had, and nobody gets a partition until it leaves.
struct CarriedGroup {
  struct Member {
    std::string id;           // at the new coordinator. Empty for a static member of a classic group
    std::int32_t epoch = -1;  // its last one, in the newer protocols
  };

  std::string placeholder_id;
  std::int32_t generation = -1;                  // of the placeholder
  std::map<std::uint64_t, Member> members = {};  // by the member_hash() of the former id
  bool is_classic = true;
};

// The groups and members that a switch treats apart, by the member_hash() of their ids.
struct GroupOrders {
  using Carried = std::map<std::uint64_t, CarriedGroup>;

  // Their classic members cannot be carried, so they commit in a rebalance before they move.
  std::set<std::uint64_t> revoking_groups = {};
  std::shared_ptr<const Carried> carried_groups = {};  // null: none
  // The switch no longer waits for these, so their partitions may be another member's.
  std::set<std::uint64_t> late_members = {};
  // The groups of the newer protocols that are still carried. Their members keep their ids when they join again.
  std::set<std::uint64_t> awaited_groups = {};
  bool is_handing_over = false;  // the clients have moved in a planned switch, and their groups rejoin

  bool operator==(const GroupOrders&) const = default;
};

}  // namespace proxy
