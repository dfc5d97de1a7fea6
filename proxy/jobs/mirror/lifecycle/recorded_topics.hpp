#pragma once
#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

// Topic records for readers that change nothing.
namespace proxy {

// None if the client's metadata does not list the records' topic, or if they may not be read.
Async<StoredRecords> load_records(kafka::Client& client);

// Brings `table` up to date with the cluster's __mirrorpid_merges. Throws BlockedError if that may not be read.
Async<> read_merges(kafka::Client& cluster, InternalTopic::Table& table);
// As far as it can be read within 5 s. For a topic that it lacks, a command only reports more.
Async<MergePositions> load_merges(kafka::Client& cluster);

// The destination topics that have a record under their name, and whose source name the mirror selects. Those that the
// metadata does not list have no partitions.
std::vector<SelectedTopic> select_recorded(const config::Mirror& config, const StoredRecords& records,
                                           const kafka::Metadata& destination);

// For a mirror that cannot reach its source: its status if every one of its topics has been promoted.
Async<std::optional<MirrorStatus>> retired_status(const config::Mirror& config, kafka::Client& destination);

}  // namespace proxy
