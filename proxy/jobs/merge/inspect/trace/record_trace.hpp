#pragma once
#include "codec/record_batch.hpp"
#include "proxy/jobs/merge/model/hashed_records.hpp"
#include "proxy/jobs/merge/model/origin.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"

// `decode`: where a record of the destination has come from.
namespace proxy::inspect {

struct StoredRecord {
  TopicPartition partition;
  mapping::TopicId topic_id;
  codec::RecordBatchHeader header;
  HashedRecord record;                          // without its schema ids
  std::optional<MappedProducer> producer = {};  // nothing: no registered source has the ID
  std::string merge = {};                       // the name of the one that writes that source's records here
  std::vector<TopicPartition> origins = {};     // the partitions of that source that are merged into this one
};

struct OriginalRecord {
  TopicPartition partition;
  std::int64_t offset = 0;
  mapping::ProducerId producer;
};

class RecordTracer {
 public:
  RecordTracer(kafka::Client& destination, std::string state_topic)
      : destination_(destination), origin_(destination, "", std::move(state_topic)), positions_(destination) {}

  // Throws std::runtime_error if there is no such record.
  Async<StoredRecord> trace(TopicPartition partition, std::int64_t offset);

 private:
  kafka::Client& destination_;
  Origin origin_;
  PositionStore positions_;
};

// A joined batch has no producer's ID, but its sequence leads to its offsets at the source. Nothing: the source no
// longer has the record.
Async<std::optional<OriginalRecord>> find_original(kafka::Client& source, const StoredRecord& stored);

}  // namespace proxy::inspect
