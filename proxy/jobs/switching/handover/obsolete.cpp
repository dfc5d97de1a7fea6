#include "proxy/jobs/switching/handover/obsolete.hpp"

#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/cutover/claim.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"
#include "proxy/jobs/mirror/lifecycle/group_journal.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"
#include "proxy/jobs/switching/handover/client_watch.hpp"

namespace proxy::switching {
namespace {

// A listing also omits the topics that may not be described, so only a request by name proves a deletion.
Async<> note_if_deleted(kafka::Client& active, std::string name, ObsoleteCopy copy, ObsoleteCopies& obsolete) {
  const auto permissions = co_await active.topic_permissions(name);
  if (!permissions.exists && !permissions.is_hidden) obsolete[name] = std::move(copy);
}

// `reverse` makes no copy of a topic that was deleted after its promotion, so the original stays with its fence.
Async<> note_if_abandoned(kafka::Client& standby, kafka::Client& active, SelectedTopic topic,
                          ObsoleteCopies& obsolete) {
  const auto config = co_await standby.describe_config(topic.name);
  const ObsoleteCopy copy{standby.metadata().cluster_id, topic.id};
  if (is_fenced(config)) co_await note_if_deleted(active, topic.name, copy, obsolete);
}

Async<> add_abandoned(Journal& active, Journal& standby, ObsoleteCopies& obsolete) {
  auto &source = active.site().client, &destination = standby.site().client;
  auto topics = select_topics(active.site().mirror, destination.metadata(), {}).topics;
  std::erase_if(topics, [&](const SelectedTopic& topic) {
    return obsolete.contains(topic.name) || source.metadata().topic(topic.name).partitions() > 0;
  });
  if (topics.empty()) co_return;
  const auto promotions = co_await load_records(source);
  std::erase_if(topics, [&](const SelectedTopic& topic) {
    const auto record = promotions.contains(topic.name) ? promotions.at(topic.name) : std::nullopt;
    return !record || !record->is_promoted() || record->source_cluster_id != standby.cluster_id() ||
           record->source_topic_id != topic.id;
  });
  co_await cutover::for_each(
      topics, [&](const SelectedTopic& topic) { return note_if_abandoned(destination, source, topic, obsolete); });
}

Async<> note_if_missing(const Site& active, kafka::Client& standby, kafka::Group group,
                        std::map<std::string, kafka::GroupOffsets>& missing) {
  const auto copied = co_await standby.group_offsets(group);
  if (copied->empty()) co_return;
  const auto original = co_await active.client.group_offsets(group);
  for (const auto& [partition, committed] : *copied)
    if (!original->contains(partition) && matches(active.mirror.topics, partition.topic) &&
        !matches(active.mirror.exclude, partition.topic))
      missing[group.id][partition] = committed;
}

Async<> remove_offsets_of(kafka::Client& standby, kafka::Group group, std::set<TopicPartition> partitions,
                          kafka::SendGuard guard) {
  kafka::GroupOffsets none;
  for (const auto& partition : partitions) none[partition] = {};
  const auto errors = co_await standby.commit_offsets(group, none, guard);
  if (!errors.empty()) throw kafka::Error(errors.begin()->second);
}

}  // namespace

// The standby is read first, so that a topic which has just been created and copied is not taken for a deleted one.
Async<ObsoleteCopies> find_obsolete_copies(Journal& active, Journal& standby, TopicRecords& records) {
  auto& source = active.site().client;
  co_await cutover::read_records(records);
  co_await standby.site().client.refresh_metadata();
  std::vector<std::pair<SelectedTopic, TopicRecord>> copies;
  for (const auto& topic : select_recorded(active.site().mirror, records.all(), standby.site().client.metadata()))
    if (auto record = record_about(records.all(), topic.destination_name, topic.destination_id);
        record && record->is_synced() && record->source_cluster_id == active.cluster_id() &&
        topic.destination_partitions > 0)
      copies.emplace_back(topic, std::move(*record));
  co_await source.refresh_metadata();

  ObsoleteCopies obsolete;
  std::vector<Async<>> checking;
  for (auto& [topic, record] : copies) {
    const ObsoleteCopy copy{standby.cluster_id(), topic.destination_id};
    const auto listed = source.metadata().topics.find(topic.name);
    if (listed == source.metadata().topics.end() || listed->second.partitions() == 0) {
      checking.push_back(note_if_deleted(source, topic.name, copy, obsolete));
      continue;
    }
    topic.id = listed->second.id;
    if (is_source_recreated(record, topic)) obsolete[topic.name] = copy;
  }
  for (auto& check : checking) co_await check;
  co_await add_abandoned(active, standby, obsolete);
  co_return obsolete;
}

Async<GroupPartitions> find_obsolete_offsets(const Site& active, kafka::Client& standby) {
  auto groups = co_await list_application_groups(standby);
  std::erase_if(groups, [](const kafka::Group& one) { return !one.is_empty || one.type == kafka::GroupType::share; });
  std::map<std::string, kafka::GroupOffsets> missing;
  co_await cutover::for_each(
      groups, [&](const kafka::Group& group) { return note_if_missing(active, standby, group, missing); });

  GroupPartitions obsolete;
  if (missing.empty()) co_return obsolete;
  auto journal = journal_topic(standby);
  InternalTopic::Table synced;
  co_await journal.update(synced);
  for (const auto& [group, offsets] : missing)
    for (const auto& [partition, committed] : offsets)
      if (const auto entry = find_entries(synced.values, group, partition).synced;
          entry && entry->has(committed.offset))
        obsolete[group].insert(partition);
  co_return obsolete;
}

Async<> remove_offsets(kafka::Client& standby, GroupPartitions offsets, kafka::SendGuard guard) {
  co_await cutover::for_each(
      offsets, [&](const auto& entry) { return remove_offsets_of(standby, {entry.first}, entry.second, guard); });
}

}  // namespace proxy::switching
