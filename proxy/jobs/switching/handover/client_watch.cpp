#include "proxy/jobs/switching/handover/client_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"
#include "proxy/relay/filters/switch/client_usage.hpp"

namespace proxy::switching {
namespace {

using namespace std::chrono_literals;

Async<ActiveGroup> describe_group(kafka::Client& client, kafka::Group group) {
  auto description = co_await client.describe_group(group);
  co_return ActiveGroup{std::move(group), std::move(description)};
}

// The brokers are asked first, so the instances' reports cover all that those have told.
Async<ClientFacts> look_once(Journal& active) {
  auto groups = co_await find_application_groups(active.site().client);
  auto reports = co_await inquire(active);
  co_return ClientFacts{std::move(reports), std::move(groups)};
}

}  // namespace

Async<std::vector<kafka::Group>> list_application_groups(kafka::Client& client) {
  auto listing = co_await client.list_groups();
  require_complete(listing, client.metadata());
  std::erase_if(listing.groups, [](const kafka::Group& group) { return group.id.starts_with(mirror_group_prefix); });
  co_return std::move(listing.groups);
}

Async<std::vector<ActiveGroup>> find_application_groups(kafka::Client& client) {
  const auto groups = co_await list_application_groups(client);
  std::vector<Async<ActiveGroup>> pending;
  for (const auto& group : groups)
    if (!group.is_empty && group.type != kafka::GroupType::share) pending.push_back(describe_group(client, group));
  co_return co_await gather(std::move(pending));
}

Async<std::vector<kafka::ProducerState>> describe_producers(kafka::Client& client, TopicPartition partition) {
  const auto leader =
      co_await client.retry([&](kafka::Freshness freshness) { return client.leader(partition, freshness); });
  co_return co_await client.describe_producers(partition, leader);
}

std::string name_of(const kafka::GroupMember& member, const kafka::Group& group) {
  return fmt::format("{} at {} in group {}", member.client_id, member.host, group.id);
}

bool InstanceReports::is_seen_whole() const {
  return !instances.empty() && silent.empty() && seen.is_complete;
}

std::map<std::string, std::string> ClientFacts::unseen_members() const {
  std::map<std::string, std::string> unseen;
  for (const auto& [group, description] : groups)
    for (const auto& member : description.members)
      if (is_seen_whole() && !seen.members.contains(member_hash(member.id))) unseen[member.id] = name_of(member, group);
  return unseen;
}

std::set<std::string> ClientFacts::bypassed_topics() const {
  std::set<std::string> topics;
  for (const auto& [topic, producers] : seen.writers)
    if (is_seen_whole() && !std::ranges::includes(seen.producers, producers)) topics.insert(topic);
  return topics;
}

// An instance sees a client only with its next request, so one that has just started, or whose instance has just
// restarted, seems to bypass the proxy. Therefore a client counts as bypassing only if it still seems to after every
// group member has had time for a heartbeat.
Async<ClientFacts> look_at_clients(Journal& active) {
  auto first = co_await look_once(active);
  const auto suspects = first.unseen_members();
  if (suspects.empty() && first.bypassed_topics().empty()) co_return first;
  co_await active.site().client.scheduler().sleep(member_heartbeat_time);
  auto second = co_await look_once(active);
  for (const auto& entry : second.unseen_members())
    if (!suspects.contains(entry.first)) second.seen.members.insert(member_hash(entry.first));
  for (auto& [topic, producers] : second.seen.writers)
    std::erase_if(producers, [&earlier = first.seen.writers[topic]](std::int64_t id) { return !earlier.contains(id); });
  co_return second;
}

// The journal still has the heartbeats of instances that were killed. Only time tells those from the others.
Async<InstanceReports> inquire(Journal& active) {
  auto& scheduler = active.site().client.scheduler();
  co_await active.inquire();
  const auto began_at = scheduler.now();
  const auto has_answered = [&](const Member& one) { return one.report && one.inquiry == active.inquiry(); };
  InstanceReports reports;
  do {
    co_await scheduler.sleep(100ms);
    co_await active.read();
    reports.instances = only_instances(active.members(running_silence));
  } while (!std::ranges::all_of(reports.instances, has_answered) && scheduler.now() < began_at + 30s);

  for (const auto& instance : reports.instances) {
    const auto content = has_answered(instance) ? active.find(*instance.report) : std::nullopt;
    if (auto report = content ? parse_client_report(*content) : std::nullopt)
      reports.seen.merge(std::move(*report));
    else
      reports.silent.insert(instance.name);
  }
  co_return reports;
}

}  // namespace proxy::switching
