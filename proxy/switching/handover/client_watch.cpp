#include "proxy/switching/handover/client_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/filters/switch/client_usage.hpp"
#include "proxy/switching/journal/confirmation.hpp"
#include "proxy/switching/journal/formats.hpp"

namespace proxy::switching {
namespace {

using namespace std::chrono_literals;

Async<ActiveGroup> describe_group(kafka::Client& client, kafka::Group group) {
  auto description = co_await client.describe_group(group);
  co_return ActiveGroup{std::move(group), std::move(description)};
}

void merge_into(ClientReport& all, ClientReport one) {
  all.members.merge(one.members);
  all.producers.merge(one.producers);
  all.is_complete = all.is_complete && one.is_complete;
  for (auto& [api, client_ids] : one.versions) all.versions[api].merge(client_ids);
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
  auto pending = client.retry([&](kafka::Freshness freshness) { return client.leader(partition, freshness); });
  const auto leader = co_await pending;
  co_return co_await client.describe_producers(partition, leader);
}

std::string name_of(const kafka::GroupMember& member, const kafka::Group& group) {
  return fmt::format("{} at {} in group {}", member.client_id, member.host, group.id);
}

bool ClientFacts::is_seen_whole() const {
  return !instances.empty() && silent.empty() && seen.is_complete &&
         std::ranges::none_of(instances, &Member::is_outdated);
}

std::map<std::string, std::string> ClientFacts::unseen_members() const {
  std::map<std::string, std::string> unseen;
  for (const auto& [group, description] : groups)
    for (const auto& member : description.members)
      if (is_seen_whole() && !seen.members.contains(member_hash(member.id))) unseen[member.id] = name_of(member, group);
  return unseen;
}

// A member that has just joined, or whose instance has just restarted, is seen with its next heartbeat.
Async<ClientFacts> ClientWatch::look(cutover::Topics topics) {
  const auto first = co_await look_once(topics);
  const auto suspects = first.unseen_members();
  if (suspects.empty()) co_return first;
  co_await target_.scheduler().sleep(member_heartbeat_time);
  auto second = co_await look_once(topics);
  for (const auto& entry : second.unseen_members())
    if (!suspects.contains(entry.first)) second.seen.members.insert(member_hash(entry.first));
  co_return second;
}

Async<> ClientWatch::sample(TopicPartition partition, Sample& into) {
  const auto producers = co_await describe_producers(source_.site().client, partition);
  // Other ids are not from this cluster's InitProducerId, but from the proxy or a mirror.
  for (const auto& one : producers)
    if (one.last_sequence >= 0 && one.producer_id >> mapping::term::id_bits == 0)
      into[{partition, one.producer_id}] = one;
}

// The brokers are asked first, so the instances' reports cover all that those have told.
Async<ClientFacts> ClientWatch::look_once(const cutover::Topics& topics) {
  constexpr std::int64_t recent_ms = 60'000;
  auto& source = source_.site().client;
  const auto now = source.scheduler().timestamp();
  ClientFacts facts;
  Sample current;
  const auto partitions = cutover::partitions_of(topics);
  auto sampling = cutover::for_each(partitions, [&](const TopicPartition& one) { return sample(one, current); });
  facts.groups = co_await find_application_groups(source);
  facts.source_versions = co_await source.lowest_versions();
  facts.target_versions = co_await target_.lowest_versions();
  co_await sampling;
  co_await inquire(facts);

  // Producers choose their timestamps, so a sequence that has moved since the last look counts too.
  const auto observed_since = source_.observed_since();
  const bool may_compare = sampled_at_ > std::max(observed_since, now - ClientUsage::period / 1ms + recent_ms);
  for (const auto& [key, producer] : current) {
    const auto earlier = last_sample_.find(key);
    const bool has_moved = earlier == last_sample_.end() || earlier->second.last_sequence != producer.last_sequence;
    const bool is_recent = producer.last_timestamp > std::max(observed_since, now - recent_ms) &&
                           producer.last_timestamp < now + recent_ms;
    if (is_recent || (may_compare && has_moved)) facts.writers[key.first.topic].insert(key.second);
  }
  last_sample_ = std::move(current);
  sampled_at_ = now;
  co_return facts;
}

// The journal still has the heartbeats of instances that were killed. Only time tells those from the others.
Async<> ClientWatch::inquire(ClientFacts& facts) {
  auto& scheduler = target_.scheduler();
  co_await source_.inquire();
  const auto began_at = scheduler.now();
  const auto has_answered = [&](const Member& one) { return one.report && one.inquiry == source_.inquiry(); };
  const auto is_settled = [&](const Member& one) {
    return one.is_outdated() ? scheduler.now() > began_at + running_silence + 500ms : has_answered(one);
  };
  do {
    co_await scheduler.sleep(100ms);
    co_await source_.read();
    facts.instances = only_instances(source_.members(running_silence));
  } while (!std::ranges::all_of(facts.instances, is_settled) && scheduler.now() < began_at + 15s);

  for (const auto& instance : facts.instances) {
    const auto content = has_answered(instance) ? source_.find(*instance.report) : std::nullopt;
    if (auto report = content ? parse_client_report(*content) : std::nullopt)
      merge_into(facts.seen, std::move(*report));
    else if (!instance.is_outdated())
      facts.silent.insert(instance.name);
  }
}

}  // namespace proxy::switching
