#pragma once
#include <string>
#include <string_view>

#include "config/parse.hpp"
#include "config/reader.hpp"

namespace config {

// Returns the URL without a final slash. The text may have a password, so no message may repeat it.
Parsed<std::string> parse_registry_url(std::string_view text);

// Whether the section of a cluster may have the key `schema_registry`.
enum class RegistryKey { allowed, refused };

void read_schema_registry(Reader& reader, const Section& section, RegistryKey key, Cluster& cluster);

// A merge's `translate_schemas` and `ignore_schemas`, after its source and its listener.
void read_schema_settings(Reader& reader, const Section& section, const Cluster& destination, Merge& merge);

}  // namespace config
