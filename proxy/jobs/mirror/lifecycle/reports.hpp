#pragma once
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/copy/records/internal_topic.hpp"

// What mirrors last saw of their source. It is stored at the destination, so that it outlives the source.
namespace proxy {

struct LastKnown {
  std::int64_t timestamp = 0;          // `source_end` was the high watermark at this time or later
  std::int64_t source_end = -1;        // -1: the partition has stopped with unknown lag, or has no report
  std::int64_t reached_timestamp = 0;  // as in PartitionStatus
  std::string problem = {};            // why the partition was blocked or stopped
  std::optional<HoleRates> holes = {};
  bool is_stopped = false;  // the instance does not try again
  std::string remedy = {};  // for the problem, as long as the source is alive
  std::int64_t reread = 0;  // offsets that groups have committed at the source, and would read again from the copy
  bool is_stuck = false;    // as in PartitionStatus
  std::set<std::string> missing_groups = {};  // a few of those that have an offset only at the source
  std::set<std::string> held_groups = {};     // behind only because of a transaction of ordinary age
  std::int64_t stable_at = 0;                 // as in PartitionStatus, while a transaction is open
  std::int64_t awaited_offset = -1;           // the first one of the open transaction, if the copy has reached it
  bool is_throttled = false;                  // it lags, and a quota at the source drops Fetch responses

  bool operator==(const LastKnown&) const = default;
};

// The values of __mirrorpid_progress. Empty if they may not be read.
using ReportValues = std::map<std::string, std::string>;
Async<ReportValues> load_reports(kafka::Client& destination);

// ---- The stored form

std::string report_key(const TopicPartition& partition);
std::string partition_report(mapping::TopicId copy, const LastKnown& known);
std::optional<LastKnown> parse_report(const ReportValues& values, const std::string& key, mapping::TopicId copy);
// Skips the reports that are malformed, of a later version, or about a deleted topic.
std::map<TopicPartition, LastKnown> parse_reports(const std::map<std::string, std::string>& values,
                                                  const kafka::Metadata& destination);

}  // namespace proxy
