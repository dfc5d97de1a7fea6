#pragma once

#include "config/config.hpp"
#include "config/reader.hpp"

namespace config {

// What all clusters have, in the section of one.
void read_servers(Reader& reader, const Section& section, Cluster& cluster);  // `bootstrap_servers`
void read_client(Reader& reader, const Section& section, Cluster& cluster);   // `client`, `client_file`

}  // namespace config
