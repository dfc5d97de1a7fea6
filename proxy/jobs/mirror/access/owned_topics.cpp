#include "proxy/jobs/mirror/access/owned_topics.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"

namespace proxy {
namespace {

bool is_listed(const kafka::Client& client, const std::string& name, mapping::TopicId id) {
  const auto found = client.metadata().topics.find(name);
  return found != client.metadata().topics.end() && found->second.partitions() > 0 && found->second.id == id;
}

Async<bool> is_deleted(kafka::Client& client, std::string name, mapping::TopicId id) {
  try {
    const auto topic = co_await client.topic(name, kafka::Freshness::refreshed);
    co_return topic.id != id;
  } catch (const kafka::Error& error) {
    co_return error.code() == kafka::Code::unknown_topic_or_partition;
  }
}

// False if the topic was deleted or recreated, or may not be described.
Async<bool> has_source(kafka::Client& source, const OwnedTopic& topic) {
  try {
    const auto current = co_await source.topic(topic.source_name, kafka::Freshness::refreshed);
    co_return current.id == topic.source_id || topic.source_id == mapping::TopicId();
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) throw;
    co_return false;
  }
}

bool is_selected(const config::Mirror& config, const std::string& name, const TopicRecord& record) {
  return name == config.topic_prefix + record.source_topic && matches(config.topics, record.source_topic) &&
         !matches(config.exclude, record.source_topic, true);
}

bool was_source(const TopicRecord& record) {
  return record.generation > 0 || record.reversed_at != Cutover();
}

// The mirror is about to create such a copy again, and its former writers must not get in meanwhile.
bool must_stay_suspended(const MirrorClusters& clusters, const std::string& name) {
  const auto found = clusters.records.all().find(name);
  if (found == clusters.records.all().end()) return false;
  const auto& record = found->second;
  return record && was_source(*record) && !record->is_promoted() && is_selected(clusters.config, name, *record) &&
         is_listed(clusters.source, record->source_topic, record->source_topic_id);
}

}  // namespace

OwnedTopics owned_topics(const MirrorClusters& clusters) {
  const auto& config = clusters.config;
  OwnedTopics topics;
  for (const auto& [name, record] : clusters.records.all()) {
    if (!record || record->is_promoted() || record->source_cluster_id != clusters.source.metadata().cluster_id)
      continue;
    const auto& source_name = record->source_topic;
    // `reverse` suspends the writers of a topic that it is about to create.
    const bool is_claimed = record->state == TopicRecord::State::reversing && clusters.records.may_change(name);
    if (!is_selected(config, name, *record) ||
        (!is_claimed && !is_listed(clusters.destination, name, record->destination_topic_id)))
      continue;
    auto groups = record->mirror.groups;
    groups.append_range(groups_for(config, record->mirror));
    topics[name] = {source_name, record->destination_topic_id, std::move(groups), was_source(*record),
                    record->source_topic_id};
  }
  return topics;
}

OwnedTopics changeable_topics(const MirrorClusters& clusters) {
  auto topics = owned_topics(clusters);
  std::erase_if(topics, [&](const auto& entry) { return !clusters.records.may_change(entry.first); });
  return topics;
}

Async<std::set<std::string>> deleted_copies(MirrorClusters& clusters, const Ledger& ledger, const OwnedTopics& owned) {
  std::map<std::string, Async<bool>> pending;
  for (const auto& [name, topic] : ledger.topics)
    if (topic.source_cluster_id == clusters.source.metadata().cluster_id && !topic.is_released &&
        !owned.contains(name) && clusters.records.may_change(name) &&
        !is_listed(clusters.destination, name, topic.topic_id) && !must_stay_suspended(clusters, name))
      pending.emplace(name, is_deleted(clusters.destination, name, topic.topic_id));
  std::set<std::string> names;
  for (auto& entry : pending) {
    const bool is_gone = co_await entry.second;
    if (is_gone) names.insert(entry.first);
  }
  co_return names;
}

Async<ReleasedAcls> released_at_source(const MirrorClusters& clusters, LedgerTopic& at_source,
                                       const OwnedTopics& topics) {
  std::map<std::string, Acls> released;
  if (std::ranges::none_of(topics, [](const auto& entry) { return entry.second.was_source; })) co_return released;
  try {
    co_await at_source.refresh();
  } catch (const BlockedError& error) {
    log::debug(error.what());
    co_return std::nullopt;
  }
  for (const auto& [name, topic] : topics) {
    const auto entry = at_source.ledger().topics.find(topic.source_name);
    if (topic.was_source && entry != at_source.ledger().topics.end() && entry->second.is_released &&
        entry->second.source_cluster_id == clusters.destination.metadata().cluster_id)
      released[name] = entry->second.acls.promoted;
  }
  co_return released;
}

Async<std::optional<Acls>> list_acls(kafka::Client& client) {
  auto acls = co_await client.describe_acls();
  if (acls) acls = without_fences(std::move(*acls));
  co_return acls;
}

// The topic ids are read after the ACLs, and only for the entries that would change.
Async<std::set<std::string>> translate_for_sources(kafka::Client& source, const TranslationInput& input,
                                                   Ledger& ledger) {
  auto stored = ledger.topics;
  auto remarks = translate_acls(input, ledger);
  std::map<std::string, Async<bool>> pending;
  for (const auto& [name, topic] : input.topics)
    if (stored[name] != ledger.topics.at(name)) pending.emplace(name, has_source(source, topic));
  for (auto& request : pending) {
    const bool is_same = co_await request.second;
    if (is_same) continue;
    auto& entry = ledger.topics.at(request.first);
    auto before = stored.at(request.first);
    if (before.source_cluster_id != entry.source_cluster_id) {
      before = {entry.source_cluster_id, entry.topic_id, {}, digest({})};
      ledger.clients.try_emplace(before.clients);
    }
    remarks.insert("topic " + request.first +
                   " was deleted, recreated or hidden at the source, so its copy keeps the ACLs that it has");
    entry = std::move(before);
  }
  co_return remarks;
}

}  // namespace proxy
