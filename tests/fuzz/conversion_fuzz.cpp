#include <algorithm>

#include "config/conversion/conversion.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {

// Whatever a file of MirrorMaker holds, it is unreadable, refused, or converted to files that mirrorpid loads.
// Input: the file.
void conversion(Input input) {
  using namespace config::conversion;
  const std::string text(reinterpret_cast<const char*>(input.data()), input.size());
  for (const auto kind : {JobKind::merge, JobKind::mirror}) {
    const auto result = convert({{"fuzz", text}}, {kind});
    const bool is_refused = std::ranges::count(result.settings, Outcome::refused, &ReportedSetting::outcome) > 0;
    require(result.folders.empty() == (is_refused || !result.unreadable.empty()), "no files without a reason");
    for (const auto& folder : result.folders) {
      const auto& yaml = folder.files.front().text;
      if (yaml.contains("${")) continue;  // only the environment can make such an address valid
      require(config::load_text(yaml, "converted", {}).problems.empty(), "the converted file loads");
    }
  }
}

}  // namespace fuzz
