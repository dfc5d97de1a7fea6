#pragma once
#include "config/reader.hpp"

// The keys `identify` of a source and `logins` of a cluster.
namespace config {

// A user's name is also that of its files.
Parsed<std::string> parse_user_name(std::string_view text);

// The source's other keys must have been read.
Identify read_identify(Reader& reader, const Entry& entry, const Source& source);
void read_logins(Reader& reader, const Section& section, Destination& cluster);
// If any source has `identify`, a cluster without `logins` is an error. If none has, `logins` gets a warning.
void check_logins(Reader& reader, const Config& config);

}  // namespace config
