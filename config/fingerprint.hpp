#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "config/reader.hpp"

namespace config {

// Whether what is in the files that a part of the configuration names counts: certificates, keys, passwords. Where only
// that has changed, connections that stand need nothing of it, and those to come do.
enum class NamedFiles { left_out, counted };

// A number for all that a part of a file says, variables replaced: where it is the same, nothing has changed. Places
// and comments do not count.
std::uint64_t fingerprint(Reader& reader, const YamlNode& node, NamedFiles files);

// The same for a client file, with its keystores and the files of its config providers. 0: it is no regular file.
std::uint64_t client_file_fingerprint(const std::string& path, const Environment& environment);

// The paths of all files whose content counts for the fingerprint of a configuration file, whether they exist or not.
std::set<std::string> files_named_by(const std::string& path, const Environment& environment);

}  // namespace config
