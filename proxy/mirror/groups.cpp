#include "proxy/mirror/groups.hpp"

#include <algorithm>

#include "proxy/base/log.hpp"
#include "proxy/mirror/topics.hpp"

namespace proxy {
namespace {

using Clock = std::chrono::steady_clock;
using List = KafkaOwned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy>;

}  // namespace

Result<std::vector<std::string>> Groups::groups() {
  const auto found = source_->groups();
  if (!found) return found.error();
  std::vector<std::string> groups;
  for (const auto& group : *found) {
    const bool is_a_mirrors = group == own_group_ || group.starts_with("mirrorpid-");
    if (!is_a_mirrors && matches(config_.groups, group)) groups.push_back(group);
  }
  return groups;
}

Result<Groups::Offsets> Groups::offsets_of(kafka::Client& cluster, const std::string& group,
                                           const std::string& prefix) try {
  Offsets offsets;
  const auto found = loop_.run(cluster.group_offsets({group}));
  for (const auto& [partition, committed] : *found)
    if (partition.topic.starts_with(prefix))
      offsets[{partition.topic.substr(prefix.size()), partition.partition}] = committed.offset;
  return offsets;
} catch (const kafka::Error& error) {
  return Failure{error.what()};
}

Result<> Groups::write(const std::string& group, const Offsets& offsets) try {
  kafka::GroupOffsets commit;
  for (const auto& [partition, offset] : offsets)
    commit[{config_.topic_prefix + partition.topic, partition.partition}].offset = offset;
  const auto refused = loop_.run(destination_client_.commit_offsets({group}, commit));
  if (!refused.empty()) return Failure{refused.begin()->second.what()};
  for (const auto& [partition, offset] : offsets) known_[group].offsets[partition] = offset;
  return {};
} catch (const kafka::Error& error) {
  if (error.code() == kafka::Code::unknown_member_id) return {};  // the group is active at the destination
  return Failure{error.what()};
}

Result<> Groups::sync(const Offsets& copied) {
  constexpr std::chrono::seconds interval{20}, renewal{3600};
  if (config_.groups.empty() || copied.empty()) return {};
  for (auto* cluster : {&source_, &destination_}) {
    if (*cluster) continue;
    auto made = AdminClient::make(cluster == &source_ ? config_.source : destination_config_, is_stopping_);
    if (!made) return made.error();
    cluster->emplace(std::move(*made));
  }
  const auto all = groups();
  if (!all) return failure("the source does not tell its consumer groups: {}", all.error().reason);
  const auto now = Clock::now();
  std::erase_if(known_, [&](const auto& entry) { return entry.second.look_at + renewal < now; });
  for (const auto& group : *all) {
    auto& known = known_[group];
    const auto committed = offsets_of(source_client_, group, "");
    if (!committed) return failure("group {} at the source: {}", group, committed.error().reason);
    const bool must_look = known.look_at <= now, must_renew = known.renew_at <= now;
    Offsets wanted;
    for (const auto& [partition, offset] : *committed) {
      const auto end = copied.find(partition);
      if (end == copied.end()) continue;
      const auto next = std::min(offset, end->second);
      const auto before = known.offsets.try_emplace(partition, -1).first->second;
      if (next > before || must_look) wanted[partition] = next;
    }
    if (must_look) known.look_at = now + interval;
    if (wanted.empty()) continue;
    const auto there = offsets_of(destination_client_, group, config_.topic_prefix);
    if (!there) return failure("group {} at the destination: {}", group, there.error().reason);
    for (const auto& [partition, offset] : *there) {
      const auto found = wanted.find(partition);
      if (found == wanted.end()) continue;
      auto& before = known.offsets[partition];
      // Somebody may have set it back there: it stays until the group moves on at the source, or this starts anew.
      const bool moves_on = found->second > before && found->second > offset;
      if (moves_on || (found->second == offset && must_renew)) continue;
      before = std::max(before, offset);
      wanted.erase(found);
    }
    if (must_renew) known.renew_at = now + renewal;
    if (wanted.empty()) continue;
    if (const auto done = write(group, wanted); !done)
      return failure("the offsets of group {} cannot be written at the destination: {}", group, done.error().reason);
  }
  return {};
}

}  // namespace proxy
