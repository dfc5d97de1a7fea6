#pragma once

#include <vector>

#include "config/config.hpp"
#include "config/reader.hpp"

namespace config {

// The lists `mirrors` and `merges`. `config` has its `state` already.
void read_copies(Reader& reader, const Section& root, Config& config);

// The keys that a mirror shares with `switch`.
void read_copy_settings(Reader& reader, const Section& section, Mirror& mirror);

// A pattern of whole names.
Parsed<std::string> parse_pattern(std::string_view text);

// What may stand in a topic's name; it may be empty.
Parsed<std::string> parse_topic_part(std::string_view text);

// The bounds of numbers that the command line sets, too.
Parsed<std::uint64_t> parse_rate(std::string_view text);    // bytes a second
Parsed<std::uint64_t> parse_memory(std::string_view text);  // bytes
Parsed<std::chrono::milliseconds> parse_log_start_delay(std::string_view text);
Parsed<std::int16_t> parse_replication_factor(std::string_view text);
Parsed<Seeding> parse_seeding(std::string_view text);
Parsed<Backfill> parse_backfill(std::string_view text);
Parsed<bool> parse_pipelining(std::string_view text);
Parsed<bool> parse_follow_log_start(std::string_view text);
Parsed<std::chrono::milliseconds> parse_session_timeout(std::string_view text);

}  // namespace config
