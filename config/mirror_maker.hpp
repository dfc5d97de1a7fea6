#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/load.hpp"

namespace config {

// What to say about a file that is a configuration of MirrorMaker 2. Nothing: it is none.
std::optional<Problem> recognize_mirror_maker(std::string_view text, const std::string& file_name);

}  // namespace config
