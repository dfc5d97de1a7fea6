#pragma once
#include <vector>

#include "config/reader.hpp"
#include "config/types/source.hpp"

// Reads and checks the sources whose clients choose them by name, and which can therefore share a port.
namespace config {

// Whether `nodes.advertise` has braces, which are meant to be {node}.
bool advertises_by_name(Reader& reader, const Section& nodes);
// `source.listen` must have been read.
void read_named_nodes(Reader& reader, const Section& nodes, Source& source);

// After all sources have been read.
void check_named_sources(Reader& reader, const std::vector<Source>& sources);

}  // namespace config
