#pragma once
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/copy/reading/logs.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// A partition of a real cluster, as `Interface` presents it.
template <typename Interface = PartitionLog>
class KafkaLog : public Interface {
 public:
  KafkaLog(kafka::Client& client, TopicPartition partition) : client_(client), partition_(std::move(partition)) {}

  Async<kafka::Leader> leader(kafka::Freshness freshness) override { return client_.leader(partition_, freshness); }
  Async<std::int64_t> list_offset(kafka::Leader at, kafka::OffsetSpec spec) override {
    return client_.list_offset(partition_, at, spec);
  }
  Async<std::int64_t> offset_at(kafka::Leader at, std::int64_t timestamp) override {
    return client_.offset_at(partition_, at, timestamp);
  }
  Async<kafka::EpochEnd> epoch_end(kafka::Leader at, std::int32_t epoch) override {
    return client_.epoch_end(partition_, at, epoch);
  }
  Async<kafka::Fetched> fetch(kafka::Leader at, kafka::FetchRequest request) override {
    return client_.fetch(partition_, at, request);
  }

 protected:
  kafka::Client& client_;
  TopicPartition partition_;
};

}  // namespace proxy
