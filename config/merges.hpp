#pragma once

#include <set>

#include "config/config.hpp"
#include "config/parse.hpp"
#include "config/reader.hpp"

namespace config {

// The list `merges`, after read_mirrors().
void read_merges(Reader& reader, const Section& root, Config& config, std::set<std::string>& names);

// The values of a merge, in a file and on the command line.
Parsed<std::string> parse_merged_topic(std::string_view text);
Parsed<std::int32_t> parse_partition_count(std::string_view text);
Parsed<Chained> parse_chained(std::string_view text);
Parsed<EarlierCopies> parse_earlier_copies(std::string_view text);
Parsed<AlterTopics> parse_alter_topics(std::string_view text);

// Why `start` and `earlier_copies` contradict each other. Empty if they do not.
std::string start_conflict(const Merge& merge);
// Tells each merge the file's other merges and listeners.
void note_other_sources(Reader& reader, Config& config);
Parsed<Batches> parse_batches(std::string_view text);
Parsed<std::chrono::milliseconds> parse_linger(std::string_view text);
Parsed<std::string> parse_source_id(std::string_view text);
Parsed<std::string> parse_header_name(std::string_view text);
// earliest, latest, a day (its beginning in UTC), or a time of RFC 3339.
Parsed<Start> parse_start(std::string_view text);

}  // namespace config
