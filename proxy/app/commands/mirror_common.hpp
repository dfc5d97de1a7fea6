#pragma once
#include "proxy/app/console/commands.hpp"
#include "proxy/base/result.hpp"

// What `merge`, `mirror`, `mirror --dry-run` and `verify` share.
namespace proxy {

// Loads the property files and checks the settings.
Result<> load_client_files(CopyCommand& command, config::Copy& copy);
// The same. Prints the reason and returns false if they are invalid.
bool prepare(CopyCommand& command, config::Copy& copy);
inline bool prepare(MirrorCommand& command) {
  return prepare(command, command.mirror);
}

// Prints what a prepared command would do, and returns the exit code.
int dry_run(const MirrorCommand& command);

}  // namespace proxy
