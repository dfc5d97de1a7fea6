#pragma once
#include "config/reader.hpp"

// The keys `identify` of a source and `logins` of a cluster.
namespace config {

// A user's name is also that of its files.
Parsed<std::string> parse_user_name(std::string_view text);

// The source's other keys must have been read.
Identify read_identify(Reader& reader, const Entry& entry, const Source& source);
void read_logins(Reader& reader, const Section& section, Destination& cluster);
// Complains about a cluster without `logins`, and warns of one that no listener uses.
void check_logins(Reader& reader, const Config& config);

}  // namespace config
