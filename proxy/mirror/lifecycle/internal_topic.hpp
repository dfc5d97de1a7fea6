#pragma once
#include "codec/records.hpp"
#include "proxy/mirror/clusters.hpp"

namespace proxy {

// A compacted topic of the mirror's own at the destination, created on first use. Only partition 0 is used.
//
// The mirror works without it: if the destination refuses it, a warning says what is unavailable and the calls return
// false. Retriable errors are thrown.
class InternalTopic {
 public:
  // The latest value of each key, as far as the topic has been read.
  struct Table {
    std::map<std::string, std::string> values;
    mapping::TopicId topic_id;
    std::int64_t offset = 0;
  };

  InternalTopic(MirrorClusters& clusters, std::string name, kafka::Configs configs, std::string consequence);

  // Reads up to the high watermark.
  Async<bool> update(Table& table);
  // Concurrent calls share batches.
  Async<bool> put(std::string key, std::string value);

 private:
  Async<kafka::Leader> find_or_create(kafka::Freshness freshness);
  Async<bool> read(Table& table, kafka::Freshness freshness);
  Async<bool> flush();
  Async<bool> produce(std::span<const std::byte> batch, kafka::Freshness freshness);
  Async<bool> unless_refused(Async<bool> operation);

  MirrorClusters& clusters_;
  TopicPartition partition_;
  kafka::Configs configs_;
  std::string consequence_;
  std::string refusal_;  // the last one logged
  std::vector<codec::Record> unsent_;
  Coalesced<bool> flush_;
};

}  // namespace proxy
