#pragma once

#include <set>
#include <vector>

#include "config/config.hpp"
#include "config/reader.hpp"
#include "config/schemas.hpp"

namespace config {

// The list `mirrors`. `config` has its `destination` and `state` already. `names` collects those of mirrors and merges.
void read_mirrors(Reader& reader, const Section& root, Config& config, std::set<std::string>& names);

// What `mirrors` shares with `merges`: the items of the list, the keys of an item, and a cluster.
std::vector<YamlNodePtr> items_of(Reader& reader, const Entry* list, const std::string& what);
void read_copy(Reader& reader, const YamlNode& node, const Section& section, const Config& config,
               std::set<std::string>& names, RegistryKey registry, Copy& copy);
Cluster read_cluster(Reader& reader, const Entry& entry, std::string client_key, RegistryKey registry);
// A list of patterns, or one text with commas. `entry` may be null.
void read_patterns(Reader& reader, const Entry* entry, std::vector<std::string>& patterns);

// The keys that a mirror shares with `switch`. A merge has the first kind too.
void read_copy_settings(Reader& reader, const Section& section, Copy& copy);
void read_mirror_settings(Reader& reader, const Section& section, Mirror& mirror);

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
Parsed<std::chrono::milliseconds> parse_hold_offsets(std::string_view text);
Parsed<bool> parse_follow_log_start(std::string_view text);
Parsed<std::chrono::milliseconds> parse_session_timeout(std::string_view text);

// The manual calls the default of `groups` "all". As a pattern, that word would select no group.
void expand_all_groups(Mirror& mirror);

}  // namespace config
