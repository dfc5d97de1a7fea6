#include "proxy/jobs/switching/handover/left_fences.hpp"

#include <algorithm>
#include <ranges>

#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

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

// Nothing for a topic that has been deleted since it was listed.
Async<std::optional<kafka::TopicConfig>> config_unless_deleted(kafka::Client& client, std::string topic) {
  try {
    co_return co_await client.describe_config(topic);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    co_return std::nullopt;
  }
}

}  // namespace

std::optional<cutover::Fence::Targets> noted_fence(const Journals& journals, const std::optional<Blob>& note) {
  const auto content = note ? journals.find(*note) : std::nullopt;
  return content ? parse_fence(*content) : std::nullopt;
}

Async<LeftFences> find_left_fences(Journals& journals, Journal& cluster, State state) {
  auto& client = cluster.site().client;
  co_await client.refresh_metadata();
  const auto topics = select_topics(cluster.site().mirror, client.metadata(), {}).topics;
  std::vector<Async<std::optional<kafka::TopicConfig>>> pending;
  pending.reserve(topics.size());
  for (const auto& topic : topics) pending.push_back(config_unless_deleted(client, topic.name));
  const auto configs = co_await gather(std::move(pending));
  const auto acls = co_await acls_of(client);

  std::set clusters{state.first_cluster, state.active, state.former, state.attempt.from, state.attempt.to};
  if (const auto* other = journals.other_than(cluster)) clusters.insert(other->cluster_id());
  std::map<std::string, std::optional<TopicRecord::Unfenced>> noted;
  const auto& attempt = state.attempt;
  const bool is_source = cluster.cluster_id() == attempt.from;
  const auto note = noted_fence(journals, is_source ? attempt.fence : attempt.earlier_fence);
  for (const auto& one : note.value_or(cutover::Fence::Targets())) noted[one.name] = one.original;
  // Release 0.3 has not kept the note beyond a switch.
  const bool lacks_note =
      !note && (is_source ? state.phase != Phase::idle || attempt.cancelled.empty() : attempt.is_failover);

  LeftFences fences;
  for (const auto& [topic, config] : std::views::zip(topics, configs)) {
    if (!config) continue;
    const auto& name = topic.name;
    const auto owner = fence_owner_in(*config);
    const bool has_acl = acls.contains(fence_acls(name).front()), is_closed = has_acl || is_fenced(*config);
    const auto is_owner = [&](const std::string& id) { return fence_owner(id, name) == owner; };
    const bool has_own_mark = !attempt.id.empty() && std::ranges::any_of(clusters, is_owner);
    const bool is_own = has_own_mark ? !is_closed || noted.contains(name) || lacks_note
                                     : owner.empty() && is_closed && noted.contains(name);
    if (!is_own && is_closed && !owner.empty()) fences.promoted.insert(name);
    if (!is_own) continue;
    if (is_closed) fences.closed.insert(name);
    if (is_fenced(*config) && !noted[name]) fences.forgotten.insert(name);
    fences.targets.push_back({name, topic.partitions, "", owner.empty() ? fence_owner(state.active, name) : owner,
                              cutover::unfenced_state(*config, noted[name], !owner.empty(), has_acl)});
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
