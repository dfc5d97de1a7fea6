#pragma once
#include "proxy/base/result.hpp"
#include "proxy/state/topic/snapshot.hpp"

// The file of `state backup`. docs/internals/formats.md has its layout.
namespace proxy::state_topic {

mapping::Bytes encode_backup(const Snapshot& snapshot);
Result<Snapshot> decode_backup(mapping::Bytes bytes);

// In place of a path: standard input or output.
inline constexpr std::string_view standard_stream = "-";

Result<Snapshot> load_backup(const std::string& path);
// Atomic for a file. Replaces only an empty file, or an earlier backup of the same state.
Result<> save_backup(const std::string& path, const Snapshot& snapshot);

}  // namespace proxy::state_topic
