#include "proxy/jobs/mirror/sync/opposite_mirror.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

namespace proxy {

using namespace std::chrono_literals;

// Another mirror or a merge creates its topic, then stores the topic record or a position, and only then writes.
Async<LoopCheck::Verdict> LoopCheck::run(const MirrorTarget& target, std::optional<TopicRecord> record,
                                         const kafka::TopicConfig& config) {
  constexpr auto record_patience = 30s;
  if (!record && has_settings_of_copy(config)) {
    const bool was_empty = co_await is_empty();
    record = co_await clusters_.source_record(topic_, kafka::Freshness::refreshed);
    if (!unknown_since_) unknown_since_ = clusters_.scheduler.now();
    // The caller reads a record that is found only now in its next attempt.
    if (record || (was_empty && clusters_.scheduler.now() < *unknown_since_ + record_patience))
      co_return Verdict::unknown;
  }
  if (may_belong_to_others(clusters_.config, topic_, record)) {
    constexpr auto position_patience = 10s;
    const bool was_empty = co_await is_empty();
    if (co_await clusters_.is_of_others(topic_, record)) co_return Verdict::of_others;
    if (!unknown_since_) unknown_since_ = clusters_.scheduler.now();
    if (!record && was_empty && clusters_.scheduler.now() < *unknown_since_ + position_patience)
      co_return Verdict::unknown;
  }
  if (!record) {
    if (topic_.destination_partitions > 0) co_return Verdict::passes;
    const bool is_copy = co_await has_opposite_group();
    co_return is_copy ? Verdict::returns : Verdict::passes;
  }
  if (returns_to(target, clusters_.config, topic_, record)) co_return Verdict::returns;
  if (is_a_copy(record) && topic_.destination_partitions == 0)
    log::info("copying a topic that is itself a copy",
              {{"topic", topic_.name}, {"of_cluster", record->source_cluster_id}, {"of_topic", record->source_topic}});
  co_return Verdict::passes;
}

Async<bool> LoopCheck::is_empty() {
  const auto ends =
      co_await clusters_.source.offsets(topic_.name, topic_.partitions, kafka::OffsetSpec::high_watermark);
  co_return std::ranges::all_of(ends, [](std::int64_t end) { return end == 0; });
}

// Without a topic record, only the other mirror's group at the destination shows a prefixed copy. It has this source's
// cluster id and the prefix in its name.
Async<bool> LoopCheck::has_opposite_group() {
  std::set<std::string> groups;
  for (std::size_t size = 1; size < topic_.name.size(); ++size) {
    if (clusters_.destination.metadata().topic(topic_.name.substr(size)).partitions() > 0)
      groups.insert(fmt::format("{}{}-{}", mirror_group_prefix, clusters_.source.metadata().cluster_id,
                                topic_.name.substr(0, size)));
  }
  if (groups.empty()) co_return false;
  if (has_seen_opposite_group_) co_return true;
  const auto listing = co_await clusters_.destination.list_groups();
  has_seen_opposite_group_ =
      std::ranges::any_of(listing.groups, [&](const kafka::Group& group) { return groups.contains(group.id); });
  if (has_seen_opposite_group_) co_return true;
  for (const auto& error : listing.errors)
    if (error.is_retriable()) throw RetriableError(error.what());
  co_return false;
}

}  // namespace proxy
