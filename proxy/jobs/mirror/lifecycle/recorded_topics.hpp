#pragma once
#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

// Topic records for readers that change nothing.
namespace proxy {

// None if the client's metadata does not list the records' topic, or if they may not be read.
Async<StoredRecords> load_records(kafka::Client& client);

// Brings `table` up to date with the cluster's __mirrorpid_merges, if that exists and may be read.
Async<> read_merges(kafka::Client& cluster, InternalTopic::Table& table);
// The same for the source of a reversed mirror, and nothing for other mirrors: see belongs_to_others().
Async<MergePositions> load_source_merges(const config::Mirror& config, kafka::Client& source);

// The destination topics that have a record under their name, and whose source name the mirror selects. Those that the
// metadata does not list have no partitions.
std::vector<SelectedTopic> select_recorded(const config::Mirror& config, const StoredRecords& records,
                                           const kafka::Metadata& destination);

// For a mirror that cannot reach its source: its status if every one of its topics has been promoted.
Async<std::optional<MirrorStatus>> retired_status(const config::Mirror& config, kafka::Client& destination);

}  // namespace proxy
