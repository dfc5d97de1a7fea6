#include "proxy/commands/mirror_common.hpp"

#include "proxy/commands/configuration.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/copy/runner/runner.hpp"

namespace proxy {

bool prepare(CopyCommand& command, config::Copy& copy) {
  for (auto [file, cluster] : {std::pair(&command.source_properties, &copy.source),
                               std::pair(&command.destination_properties, &command.destination)}) {
    if (file->empty()) continue;
    if (const auto used = use_client_file(*file, *cluster); !used) {
      complain(used.error().reason);
      return false;
    }
  }
  if (const auto checked = Runner::check(copy, command.destination); !checked) {
    complain(checked.error().reason);
    return false;
  }
  return true;
}

}  // namespace proxy
