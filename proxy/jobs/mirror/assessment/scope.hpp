#pragma once
#include "proxy/jobs/mirror/assessment/facts.hpp"

// Which topics an assessment is about. These functions do no I/O.
namespace proxy::assessment {

struct Listings {
  const kafka::Metadata &source, &destination;
  const StoredRecords &source_records, &records;
  const std::map<TopicPartition, LastKnown>& reports;
  const MergePositions &source_merges, &merges;
};

// Sets the selection and the topics of `facts`, with what the listings say about each.
void select_scope(Facts& facts, const Listings& listings);

// Sets the list of `facts`, after its topics.
void select_list(Facts& facts, const ReportValues& values, const StoredRecords& records);
// Gives a gap to the listed topics whose copy was deleted, as by `release --discard`, and not made again.
void note_deleted_copies(Facts& facts, const StoredRecords& records, const kafka::Metadata& destination);
// The copies of topics that were deleted at the source, which a failover leaves out so that no failback brings them
// back. It promotes them if it selects no other topic.
std::set<std::string> leftover_copies(const Facts& facts);
// Whether the mirror's reports about the topic count. A repeated failover says the same as the first.
bool is_copy_for(Purpose purpose, const std::optional<TopicRecord>& record);
// By its name at the source. Null if it is not selected.
const PartitionFacts* find_partition(const Facts& facts, const TopicPartition& partition);
// Without partitions if the topic is not listed.
kafka::TopicMetadata listed(const kafka::Metadata& metadata, const std::string& name);

}  // namespace proxy::assessment
