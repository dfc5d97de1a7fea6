#pragma once
#include "proxy/mirror/assessment/facts.hpp"

// Which topics an assessment is about. These functions do no I/O.
namespace proxy::assessment {

struct Listings {
  const kafka::Metadata &source, &destination;
  const StoredRecords &source_records, &records;
  const std::map<TopicPartition, LastKnown>& reports;
};

// Sets the selection and the topics of `facts`, with what the listings say about each.
void select_scope(Facts& facts, const Listings& listings);

// Sets the gaps of `facts`, after its topics.
void select_gaps(Facts& facts, GapEntries entries, const StoredRecords& records);
// Whether the mirror's reports about the topic count. A repeated failover says the same as the first.
bool is_copy_for(Purpose purpose, const std::optional<TopicRecord>& record);
// Without partitions if the topic is not listed.
kafka::TopicMetadata listed(const kafka::Metadata& metadata, const std::string& name);

}  // namespace proxy::assessment
