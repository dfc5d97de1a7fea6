#pragma once
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/merge/model/shared_table.hpp"

namespace proxy {

// The topics that a record's topic was copied from, the nearest first.
inline std::vector<TopicRecord::Upstream> originals_of(const TopicRecord& record) {
  auto originals = record.upstream;
  originals.insert(originals.begin(), {record.source_cluster_id, record.source_topic});
  return originals;
}

// Their cluster ids, and those from before earlier moves.
inline std::set<std::string> former_clusters(const std::optional<TopicRecord>& record) {
  std::set<std::string> ids;
  if (!record) return ids;
  for (const auto& list : {originals_of(*record), record->ancestors})
    for (const auto& one : list) ids.insert(one.cluster_id);
  return ids;
}

// What the mirror's topic records say about a cluster's topics: whether one is a copy, or has moved here.
class Moves {
 public:
  explicit Moves(kafka::Client& client, std::shared_ptr<SharedTable> table = std::make_shared<SharedTable>())
      : client_(client),
        topic_(records_topic(client)),
        table_(client.scheduler(), topic_, std::move(table), TableView::IfRefused::stays) {}

  Async<> refresh() {
    const auto& topics = client_.metadata().topics;
    const auto listed = topics.find(records_topic_name);
    if (listed != topics.end() && listed->second.partitions() > 0) co_await table_.refresh(client_.scheduler().now());
  }

  // The same even if the records' topic is newer than the last listing of the cluster.
  Async<> refresh_unlisted() {
    try {
      co_await client_.topic(records_topic_name, kafka::Freshness::refreshed);
    } catch (const kafka::Error& error) {
      if (error.is_retriable() && error.code() != kafka::Code::unknown_topic_or_partition) throw;
    }
    co_await refresh();
  }
  // As last read. Nothing if the topic never was a copy, or the records may not be read.
  std::optional<TopicRecord> record_of(const std::string& topic, const mapping::TopicId& id) const {
    const auto* found = table_->find(topic);
    if (found == nullptr) return std::nullopt;
    return record_about({{topic, parse_topic_record(found->second)}}, topic, id);
  }

 private:
  kafka::Client& client_;
  InternalTopic topic_;
  TableView table_;
};

}  // namespace proxy
