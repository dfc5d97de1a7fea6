#include "proxy/jobs/switching/journal/ownership.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/switching/journal/finding_types.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"

namespace proxy::switching {
namespace {

enum class Match {
  none,
  moving_on,  // the destination is the journal's active cluster, and the peer is new to it
  both,       // the journal knows both clusters, by their ids or their addresses
};

bool names_id(const State& state, const std::optional<Pairing>& pairing, const std::string& id) {
  const std::array named{state.first_cluster, state.active, state.former, state.attempt.from, state.attempt.to};
  return !id.empty() && (std::ranges::contains(named, id) || (pairing && pairing->servers.contains(id)));
}

bool names_address(const std::optional<Pairing>& pairing, const ClusterSighting& cluster) {
  return pairing && std::ranges::any_of(pairing->servers, [&](const auto& entry) {
           return std::ranges::find_first_of(entry.second, cluster.servers) != entry.second.end();
         });
}

bool has_recorded_address(const ClusterSighting& cluster) {
  return cluster.pairing && cluster.pairing->servers.contains(cluster.id) &&
         names_address(Pairing{{*cluster.pairing->servers.find(cluster.id)}}, cluster);
}

Match match(const ClusterSighting& holder, const ClusterSighting& other, bool is_destination) {
  const auto& state = *holder.state;
  const bool has_copy = other.state && other.state->has_deployment_of(state);
  if (has_copy || names_id(state, holder.pairing, other.id) || names_address(holder.pairing, other)) return Match::both;
  // Release 0.3 recorded no addresses. A cluster that was rebuilt is empty. But such a journal may be an earlier
  // migration's, so it sends clients to the peer only if they came from the destination's address.
  const bool may_be_followed =
      other.is_read() || is_destination || state.active != holder.id ||
      std::ranges::find_first_of(holder.former_servers, other.servers) != holder.former_servers.end();
  if (!holder.pairing && !other.state && !other.has_topics && may_be_followed) return Match::both;
  // A wrong address can lead to another deployment's active cluster, and then only the peer has the right journal.
  const bool is_confirmed = has_recorded_address(holder) || (other.is_read() && !other.state);
  return is_destination && state.active == holder.id && is_confirmed ? Match::moving_on : Match::none;
}

std::string describe_deployment(const ClusterSighting& holder) {
  const auto& state = *holder.state;
  const auto name = [&](const std::string& id) {
    if (id == holder.id) return holder.address;
    const bool has_address = holder.pairing && holder.pairing->servers.contains(id);
    return "cluster " + id + (has_address ? " (" + list_of(holder.pairing->servers.at(id)) + ")" : "");
  };
  return fmt::format("has the {} of a deployment whose clients began at {} and now use {}", switch_journal_name,
                     name(state.first_cluster), name(state.active));
}

std::string describe_damage(const ClusterSighting& cluster) {
  return fmt::format("has a {} in which {}", switch_journal_name, cluster.damage);
}

constexpr const char* damage_remedy = "Upgrade mirrorpid, or delete that topic if the other cluster has a sound copy";

}  // namespace

bool is_peer_stale(std::span<const ClusterSighting> clusters) {
  if (clusters.size() < 2) return false;
  const auto &destination = clusters[0], &peer = clusters[1];
  const auto& state = peer.state;
  if (!state || destination.id == peer.id || !destination.damage.empty()) return false;
  if (!names_id(*state, peer.pairing, destination.id)) return false;
  if (destination.state) return !destination.state->has_deployment_of(*state);
  // If the destination is the active cluster, its journal may have been deleted in order to be restored.
  return destination.has_topics && state->active == peer.id;
}

std::optional<std::size_t> find_own_journal(std::span<const ClusterSighting> clusters) {
  const bool is_stale = is_peer_stale(clusters);
  std::optional<std::size_t> own;
  auto best = Match::none;
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    if (!clusters[i].state || !clusters[i].damage.empty() || (i == 1 && is_stale)) continue;
    const auto found = clusters.size() == 1 ? Match::both : match(clusters[i], clusters[1 - i], i == 0);
    // Both addresses may lead to one cluster, and then only the one that it has always had will stay with it.
    if (found > best ||
        (own && found == best && has_recorded_address(clusters[i]) && !has_recorded_address(clusters[*own])))
      own = i;
    best = std::max(best, found);
  }
  return own;
}

std::string obstacle_to_serving(std::span<const ClusterSighting> clusters, std::size_t index) {
  const auto& cluster = clusters[index];
  if (!cluster.moved_topics) return "";
  const auto& own = *cluster.moved_topics;
  // A topic that has diverged, or that a failover has left out, keeps its record against the direction of the others.
  const auto is_copy = [](const auto& entry) { return !entry.second.is_promoted(); };
  if (const auto copies = std::ranges::count_if(own, is_copy); copies > 0 && 2 * copies >= std::ssize(own)) {
    const auto& [name, record] = *std::ranges::find_if(own, is_copy);
    return fmt::format(
        "{} was the standby of a deployment that has ended: its topics, such as {}, are copies of those in cluster {} "
        "({}). Name that cluster as `destination`, and this one as `switch.peer` or not at all. If that cluster is "
        "lost, first fail the copies over as a mirror's, with --to",
        cluster.address, name, record.source_cluster_id, fmt::join(record.mirror.source, ", "));
  }

  const auto& other = clusters[clusters.size() - 1 - index];
  if (!other.moved_topics) return "";
  for (const auto& [name, record] : *other.moved_topics) {
    const auto here = own.contains(name) ? std::optional(own.at(name)) : std::nullopt;
    if (record.is_promoted() && record.source_cluster_id == cluster.id && !is_superseded(record, here))
      return fmt::format(
          "a deployment that has ended has moved topic {0} from {1} to {2}. Name {2} as `destination`. To make {1} its "
          "standby, name that as `switch.peer` and run `mirrorpid reverse`. Only if the clients have since returned to "
          "{1}, delete the topics at {2} instead",
          name, cluster.address, other.address);
  }
  return "";
}

std::string obstacle_to_first_journal(std::span<const ClusterSighting> clusters) {
  if (is_peer_stale(clusters))
    return fmt::format(
        "{0} {1}, but {2} no longer has that journal. To continue that deployment, name {0} as `destination`. If it "
        "is finished, `mirrorpid switch end` with a file that names only {0} removes its journal",
        clusters[1].address, describe_deployment(clusters[1]), clusters[0].address);
  for (const auto& one : clusters) {
    if (!one.damage.empty()) return fmt::format("{} {}. {}", one.address, describe_damage(one), damage_remedy);
    if (one.state)
      return fmt::format(
          "{} {}, which does not match this file. To continue that deployment, name its active cluster as "
          "`destination`. If it is finished, `mirrorpid switch end` with this file removes its journal",
          one.address, describe_deployment(one));
  }
  if (clusters.size() == 2 && clusters[0].is_read() && clusters[0].id == clusters[1].id)
    return "`destination` and `switch.peer` both have the cluster id " + clusters[0].id +
           ": correct the addresses, or format the new cluster with another id";
  return obstacle_to_serving(clusters, 0);
}

std::string reason_to_wait(std::span<const ClusterSighting> clusters) {
  if (clusters.size() < 2 || clusters[0].is_read() || !clusters[1].state) return "";
  return fmt::format("{} {}, which {} has to confirm. If that cluster is gone, name the active one as `destination`",
                     clusters[1].address, describe_deployment(clusters[1]), clusters[0].address);
}

std::optional<Finding> judge_cluster(const ClusterSighting& cluster, bool is_destination, const State& state,
                                     const std::optional<Pairing>& pairing) {
  const auto problem = [&](const FindingType& type, std::string message, std::string remedy) {
    return Finding{&type, Severity::problem, {cluster.address}, std::move(message), std::move(remedy)};
  };
  if (!cluster.damage.empty()) return problem(found::damaged_journal, describe_damage(cluster), damage_remedy);
  if (cluster.state && !cluster.state->has_deployment_of(state))
    return problem(found::foreign_journal, describe_deployment(cluster),
                   "Correct the address, or run `mirrorpid switch end` with that deployment's file");
  // The operator chooses a peer by its address. If that leads elsewhere later, only an empty cluster is a rebuilt one.
  const bool is_chosen = !is_destination && !names_address(pairing, cluster);
  if (cluster.state || is_chosen || !cluster.has_topics || names_id(state, pairing, cluster.id)) return std::nullopt;
  return problem(found::foreign_cluster, "now leads to cluster " + cluster.id + ", which has topics of its own",
                 "Correct the address. To make it the standby, run the instances once with only the active cluster, "
                 "as `destination`, and then name it as `switch.peer`");
}

}  // namespace proxy::switching
