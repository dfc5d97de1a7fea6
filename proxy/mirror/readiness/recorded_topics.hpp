#pragma once
#include "proxy/mirror/lifecycle/topic_records.hpp"
#include "proxy/mirror/selection.hpp"

// Topic records for readers that change nothing.
namespace proxy {

// By topic name. An empty entry is a record that is not understood.
using CurrentRecords = std::map<std::string, std::optional<TopicRecord>>;

// The records of the topics that the client's metadata lists, and of those that are being recopied. None if the
// metadata does not list the records' topic.
Async<CurrentRecords> load_current_records(kafka::Client& client, std::string mirror);
// Null if the topic has no record that is understood.
const TopicRecord* record_of(const CurrentRecords& records, const std::string& topic);

// The destination topics that have a record and whose source name the mirror selects.
std::vector<SelectedTopic> select_recorded(const config::Mirror& config, const CurrentRecords& records,
                                           const kafka::Metadata& destination);

// The sources, in this cluster, of the selected copies, as far as its metadata does not list them.
std::vector<std::string> unlisted_sources(const config::Mirror& config, const CurrentRecords& records,
                                          const kafka::Metadata& source, const kafka::Metadata& destination);
// Those of the topics that the client may not describe. A listing omits them just as it omits deleted ones.
Async<std::vector<std::string>> hidden_topics(kafka::Client& client, std::vector<std::string> topics);

// For a mirror that cannot reach its source: its status if every one of its topics has been promoted.
Async<std::optional<MirrorStatus>> retired_status(const config::Mirror& config, kafka::Client& destination);

}  // namespace proxy
