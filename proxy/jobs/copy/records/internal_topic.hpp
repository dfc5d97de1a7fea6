#pragma once
#include "codec/records.hpp"
#include "proxy/base/coalesced.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// A compacted topic of the mirror's own, created by the first write. Only partition 0 is used.
//
// The mirror works without it: if the cluster refuses it, a warning says what is unavailable and the calls return
// false. Retriable errors are thrown.
class InternalTopic {
 public:
  // A batch ends with the record that reaches so many bytes of keys and values.
  static constexpr std::size_t batch_size = 256 << 10;

  static constexpr char ordered_prefix = ':';

  // The latest value of each key, as far as the topic has been read. An empty value deletes its key.
  struct Table {
    std::map<std::string, std::string> values;
    mapping::TopicId topic_id;
    std::int64_t offset = 0;
    // The keys that begin with `ordered_prefix`, in the order of the log, which all readers agree on.
    std::vector<std::string> ordered_keys = {};
  };

  // `consequence` is for the warning.
  InternalTopic(kafka::Client& client, std::string name, kafka::Configs configs, std::string consequence);

  // Reads up to the high watermark. A topic that does not exist is empty.
  Async<bool> update(Table& table);
  // Concurrent calls share batches.
  Async<bool> put(std::string key, std::string value);
  // Appends the first records, as many as fit in a batch, unless the log has grown beyond `end`. The broker refuses
  // a late request after another such append. Read the topic to learn what was written.
  Async<bool> append_at(std::int64_t end, std::vector<codec::Record> records);
  // Throws kafka::Error if the cluster refuses the topic.
  Async<> create(kafka::AdminMode mode);

  const std::string& name() const { return partition_.topic; }

  // Why a call last returned false.
  const std::string& refusal() const { return refusal_; }

 private:
  Async<> create(kafka::TopicShape shape, kafka::AdminMode mode);
  Async<std::optional<kafka::Leader>> find(kafka::Freshness freshness);
  Async<kafka::Leader> find_or_create(kafka::Freshness freshness);
  Async<bool> read(Table& table, kafka::Freshness freshness);
  Async<bool> flush();
  Async<bool> produce(std::span<const std::byte> batch, kafka::Freshness freshness);
  Async<bool> produce_at(std::int64_t end, std::span<const codec::Record> records, kafka::Freshness freshness);
  Async<bool> unless_refused(Async<bool> operation);

  kafka::Client& client_;
  kafka::TopicPartition partition_;
  kafka::Configs configs_;
  std::string consequence_;
  std::string refusal_;
  std::vector<codec::Record> unsent_;
  Coalesced<bool> flush_;
};

// A batch of records with keys. Empty values become tombstones, so that compaction removes their keys.
std::vector<std::byte> encode_entries(std::span<const codec::Record> records, const codec::BatchOptions& options);

inline constexpr const char* positions_topic_name = "__mirrorpid_merges";

// The mirror's own topics at the destination; docs/internals/formats.md describes them.
inline constexpr const char* records_topic_name = "__mirrorpid_topics";
inline constexpr const char* ledger_topic_name = "__mirrorpid_access";
InternalTopic records_topic(kafka::Client& client);
InternalTopic report_topic(kafka::Client& client);
InternalTopic journal_topic(kafka::Client& client);
InternalTopic ledger_topic(kafka::Client& client);

}  // namespace proxy
