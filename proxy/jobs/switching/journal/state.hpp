#pragma once
#include <algorithm>
#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "mapping/term.hpp"
#include "mapping/topic_id.hpp"
#include "proxy/relay/filters/switch/client_report.hpp"
#include "proxy/relay/filters/switch/gate.hpp"

// The switch: moving the proxy's clients to another cluster while they run. docs/switch.md describes it, and
// docs/internals/architecture.md why it is safe. This file is its state machine, without I/O.
namespace proxy::switching {

// An instance may forward for this long after it has sent a heartbeat that it then read back.
inline constexpr std::chrono::seconds lease{10};
// The same between switches. It outlasts the election of a new leader for the journal.
inline constexpr std::chrono::seconds idle_lease{45};
// Whoever changes a cluster does so only this long after such a heartbeat.
inline constexpr std::chrono::seconds change_lease{3};
inline constexpr std::chrono::seconds heartbeat_interval{1};
// A member that is silent for longer is not counted as running.
inline constexpr std::chrono::milliseconds running_silence{2500};
// Within this time every member of a group sends a heartbeat, at Kafka's default intervals.
inline constexpr std::chrono::seconds member_heartbeat_time{6};
// After this silence a member's changes have arrived or are lost, and another member takes its work over.
inline constexpr std::chrono::seconds takeover_silence{5};

// After the clients have moved, a group waits this long for a member that sends heartbeats. Java needs a few polls.
constexpr std::chrono::milliseconds rejoin_time(std::chrono::milliseconds settle) {
  return std::chrono::seconds(15) + 2 * settle;
}

enum class Phase {
  idle,
  prepare,  // instances report, and take leases only from the active cluster
  settle,
  drain,
  hold,
  commit,   // decided: the clients will move
  open,     // they have moved, and groups rejoin
  cancel,   // decided: they stay, once the fence is lifted that some topics have got
  cleanup,  // they run again, and the topics go back to the mirror
};

inline constexpr std::string_view phase_names[] = {"idle",   "prepare", "settle", "drain",  "hold",
                                                   "commit", "open",    "cancel", "cleanup"};

constexpr std::string_view to_string(Phase phase) {
  return phase_names[static_cast<std::size_t>(phase)];
}

// A value that is stored in several records.
struct Blob {
  mapping::Term term;  // that it is for
  std::string name;
  std::int32_t chunks = 0;
  std::uint32_t checksum = 0;

  bool operator==(const Blob&) const = default;
};

// How the groups with members have fared in a planned switch.
struct GroupTally {
  std::int32_t clean = 0, unclean = 0;
  std::set<std::string> unclean_names = {};  // of the first ones

  bool operator==(const GroupTally&) const = default;
};

// How a planned switch treats the groups.
struct GroupPlan {
  std::set<std::uint64_t> revoking = {};  // see GroupOrders
  std::chrono::milliseconds settle = {};  // the command's --settle
  std::set<std::uint64_t> awaited = {};   // from `commit` on; see GroupOrders
  bool operator==(const GroupPlan&) const = default;
};

// A copy whose topic has been deleted at the cluster that it is a copy of, and perhaps created again.
struct ObsoleteCopy {
  std::string cluster_id;  // that has the copy
  mapping::TopicId id = {};
  std::chrono::milliseconds age = {};  // for which instances have seen that, as far as `delete_copies_after` needs it
  bool operator==(const ObsoleteCopy&) const = default;
};

using ObsoleteCopies = std::map<std::string, ObsoleteCopy>;  // by name

// The offsets that the lost cluster has handed out, and that the new one has not reached. The clients of a failover are
// held until markers fill them.
struct Gaps {
  mapping::Term since;  // the term that the failover has ended
  bool are_open = true;
  // Where consumers can skip records all the same.
  std::set<std::string> unknown_instances = {}, unfilled_topics = {};

  bool operator==(const Gaps&) const = default;
};

// The current or the last run of `switch`.
struct Attempt {
  std::string id = {};             // also the member id of its command
  std::string from = {}, to = {};  // cluster ids
  std::int64_t began_at = 0;       // milliseconds since 1970. Release 0.11 requires it
  bool is_failover = false;
  bool may_be_fenced = false;                 // before the decision
  std::optional<Blob> fence = {};             // what lifting it has to restore; in the journal of `from`
  std::optional<Blob> tables = {};            // from `commit` on; in the journal of `to`
  std::string cancelled = {};                 // why
  PausedProducers paused = {};                // they could not end their transactions while Fetch responses were empty
  std::optional<Blob> earlier_fence = {};     // the `fence` of `to`, if a failover has taken the clients back there
  std::set<std::uint32_t> unmoved = {};       // the CRC32C of the transactional ids that a producer uses at `to`
  std::optional<GroupPlan> groups = {};       // from `settle` until they have rejoined
  std::optional<GroupTally> handover = {};    // from `commit` on
  std::set<std::uint64_t> late_members = {};  // see GroupOrders
  std::optional<Blob> members = {};           // the PreparedGroups, from `settle` on; in the journal of `to`
  bool stops_copying = false;                 // in `hold`, once the copies are level
  std::set<std::string> fenced_topics = {};   // with `may_be_fenced`. Empty: all
  std::optional<Blob> standby_transactions = {};  // how the standby's transactional ids were once the attempt had ended
  std::optional<Gaps> gaps = {};                  // of a failover. Releases before 0.11 have stored none

  bool operator==(const Attempt&) const = default;
};

// Orders states. Of two records with one rank, the first in the active cluster's journal counts.
struct Rank {
  mapping::Term term;
  std::int64_t version = -1;  // from 0 in each term

  auto operator<=>(const Rank&) const = default;
};

struct State {
  Rank rank;
  std::string first_cluster;  // its id is the one that clients see
  std::string active;
  Phase phase = Phase::idle;
  std::optional<Blob> tables = {};                       // none in term 0
  std::optional<std::int16_t> transaction_version = {};  // the highest that clients are shown
  Attempt attempt = {};
  std::string former = {};  // the cluster that was active before, until `reverse`
  bool is_former_fenced = true;
  std::string deployment = {};  // random. Empty if release 0.3 has begun it
  bool is_recent = false;       // no instance has seen the term last for mapping::retry_window yet
  ObsoleteCopies obsolete = {};

  bool has_deployment_of(const State& other) const;
  bool is_undecided() const { return phase >= Phase::prepare && phase <= Phase::hold; }
  bool has_open_gaps() const { return attempt.gaps && attempt.gaps->are_open; }
  bool is_between_switches() const { return phase == Phase::idle || phase == Phase::cleanup; }
  bool operator==(const State&) const = default;
};

// What an instance has found when it logged in at its standby for the users of `identify`.
struct LoginReport {
  std::string users = {};                            // their number and a checksum of their names; empty: no `identify`
  std::map<std::string, std::string> failures = {};  // the first few, by user
  std::size_t untested = 0;

  bool operator==(const LoginReport&) const = default;
};

// What an instance or a command says in its heartbeats.
struct Member {
  std::string id = {};
  bool is_instance = true;
  std::string name = {};  // host and process
  std::int64_t heartbeat = 0;
  Rank confirmed = {};                     // the state that it has carried out
  std::string standby = {};                // the id of its other cluster; empty: none, or not reached yet
  std::vector<std::string> problems = {};  // why it could not serve from there
  std::set<std::string> mechanisms = {};   // with which its clients authenticate
  bool uses_transaction_version_2 = false;
  std::string activity = {};  // if it is working on the switch
  // Release 0.3 has none of the following.
  std::string selection = {};                          // see selection_of(). Empty before release 0.5
  std::chrono::milliseconds lease = switching::lease;  // the longest that it takes from this heartbeat
  std::string inquiry = {};                            // the last one that it has answered
  std::optional<Blob> report = {};                     // that answer: what it has seen of the clients
  MemberNews news = {};                                // during a switch
  std::vector<std::string> faults = {};                // why it cannot serve all clients from the active cluster

  bool is_retired = false;  // it serves only the connections from before a reload
  LoginReport logins = {};

  bool operator==(const Member&) const = default;
};

// An instance's OffsetBounds, in the journal of the cluster that a failover would lead to.
struct BoundsReport {
  // The id of the report that stands for all instances that had ended before it was made.
  static constexpr std::string_view ended_instances = "ended";

  std::string id;      // of the instance
  mapping::Term term;  // in which it has handed those offsets out
  Blob bounds = {};
  std::string inquiry = {};         // that it answers
  mapping::Term final_before = {};  // the instance no longer serves an earlier term
  bool has_ended = false;
  // The names of the instances that it has last seen in the other journal, by id. Nothing: it has never read that.
  std::optional<std::map<std::string, std::string>> peers = {};

  bool operator==(const BoundsReport&) const = default;
};

// The clusters of a deployment, as its file named them when all had last responded.
struct Pairing {
  std::map<std::string, std::set<std::string>> servers;  // by cluster id

  bool operator==(const Pairing&) const = default;
};

// What a failover has found before it promoted anything, for a repetition that can no longer tell.
struct FailoverNote {
  Rank rank;                              // of the state that it began in
  std::set<std::string> stale = {};       // topics that were promoted before the clients last left the cluster
  std::set<std::string> incomplete = {};  // topics whose first copy was not finished
  bool operator==(const FailoverNote&) const = default;
};

// ---- The transitions. Each returns the state to propose, and throws FatalError in a phase that does not allow it.

State first_state(std::string deployment, const std::string& active, std::optional<std::int16_t> transaction_version);
// The next version of the same state, to be edited.
State successor(State state);
State begun(const State& state, Attempt attempt);
// To settle, drain, hold or commit.
State in_phase(const State& state, Phase phase);
State cancelled(const State& state, std::string reason);
// From `commit`.
State opened(const State& state);
// Within `open`: members that come later have lost their partitions. Without a tally, nobody has seen the groups
// return.
State rejoined(const State& state, std::optional<GroupTally> handover, const std::set<std::uint64_t>& late_members);
// The step after open, cancel or cleanup.
State concluded(const State& state);

// The term that a failover to this cluster begins. It is above any that the other cluster may have opened unseen.
mapping::Term failover_term(const State& state);
// Whether a failover to this cluster takes the clients back to where they were, with no `reverse` in between.
bool is_retreat(const State& state, const std::string& target);
State failed_over(const State& state, Attempt attempt);

// ---- What follows from a state

Gate gate_of(const State& state);
// Whether the members of Attempt::members are at the new cluster.
bool carries_members(const State& state);
// Whether the instances' mirror may write to this cluster. No fence keeps a late record from the cluster that the
// clients leave, so this keeps it from their new one.
bool may_copy_to(const State& state, const std::string& cluster_id);
// Those that the active cluster has, and clients must not see.
std::set<std::string> hidden_topics(const State& state);
// Whether a heartbeat in this cluster's journal renews an instance's lease.
bool renews_lease(const State& state, const std::string& cluster_id);
// The cluster whose journal says who is alive to do the next step.
const std::string& coordinating_cluster(const State& state);

}  // namespace proxy::switching
