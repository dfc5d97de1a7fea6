#include "proxy/switching/left_fences.hpp"

#include <algorithm>

#include "proxy/mirror/lifecycle/fence_marks.hpp"
#include "proxy/switching/finding_types.hpp"
#include "proxy/switching/formats.hpp"

namespace proxy::switching {
namespace {

// Without an authorizer, or without the permission for its ACLs, no fence has had one.
Async<kafka::Acls> acls_of(kafka::Client& client) {
  try {
    auto acls = co_await client.describe_acls();
    if (acls) co_return std::move(*acls);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  co_return kafka::Acls();
}

}  // namespace

std::optional<cutover::Fence::Targets> noted_fence(const Journals& journals, const State& state) {
  const auto content = state.attempt.fence ? journals.find(*state.attempt.fence) : std::nullopt;
  return content ? parse_fence(*content) : std::nullopt;
}

Async<LeftFences> find_left_fences(Journals& journals, Journal& cluster, State state) {
  auto& client = cluster.site().client;
  co_await client.refresh_metadata();
  const auto topics = select_topics(cluster.site().mirror, client.metadata(), {}).topics;
  std::vector<Async<kafka::TopicConfig>> pending;
  pending.reserve(topics.size());
  for (const auto& topic : topics) pending.push_back(client.describe_config(topic.name));
  const auto configs = co_await gather(std::move(pending));
  const auto acls = co_await acls_of(client);

  std::set clusters{state.first_cluster, state.active, state.former, state.attempt.from, state.attempt.to};
  if (const auto* other = journals.other_than(cluster)) clusters.insert(other->cluster_id());
  std::map<std::string, std::optional<TopicRecord::Unfenced>> noted;
  const auto note = noted_fence(journals, state);
  const bool was_left = cluster.cluster_id() == state.attempt.from || state.attempt.is_failover;
  if (note && (cluster.cluster_id() == state.attempt.from || cluster.has(*state.attempt.fence)))
    for (const auto& one : *note) noted[one.name] = one.original;
  // Release 0.3 has not kept the note beyond a switch.
  const bool lacks_note = !note && was_left && (state.phase != Phase::idle || state.attempt.cancelled.empty());

  LeftFences fences;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const auto& name = topics[i].name;
    const auto owner = fence_owner_in(configs[i]);
    const bool has_acl = acls.contains(fence_acls(name).front()), is_closed = has_acl || is_fenced(configs[i]);
    const auto is_owner = [&](const std::string& id) { return fence_owner(id, name) == owner; };
    if (!owner.empty() && std::ranges::none_of(clusters, is_owner)) continue;
    const bool has_owner = !owner.empty() && !state.attempt.id.empty();
    if (is_closed ? !noted.contains(name) && !(has_owner && lacks_note) : !has_owner) continue;
    if (is_closed) fences.closed.insert(name);
    if (is_fenced(configs[i]) && !noted[name]) fences.forgotten.insert(name);
    fences.targets.push_back({name, topics[i].partitions, "", owner.empty() ? fence_owner(state.active, name) : owner,
                              cutover::unfenced_state(configs[i], noted[name], !owner.empty(), has_acl)});
  }
  co_return fences;
}

Async<> lift_fences(kafka::Client& cluster, cutover::Fence::Targets targets, kafka::SendGuard guard) {
  cutover::Fence fence(cluster, [&guard](const std::string&) { return guard; });
  co_await fence.lift(targets);
  co_await fence.require_open(targets);
}

void warn_of_forgotten_settings(const LeftFences& fences, cutover::Report& report) {
  if (!fences.forgotten.empty())
    report.warn(found::setting_lost, fences.forgotten, "gets the cluster's max.message.bytes",
                "Set it again if it had its own");
}

}  // namespace proxy::switching
