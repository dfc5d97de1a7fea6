#pragma once

#include "config/config.hpp"
#include "config/parse.hpp"

// The values of a merge, in a file and on the command line.
namespace config {

Parsed<std::string> parse_merged_topic(std::string_view text);
Parsed<std::int32_t> parse_partition_count(std::string_view text);
Parsed<Chained> parse_chained(std::string_view text);
// earliest, latest, a day (its beginning in UTC), or a time of RFC 3339.
Parsed<Start> parse_start(std::string_view text);

}  // namespace config
