#pragma once
#include "config/reader.hpp"
#include "config/types/copy.hpp"

// The key `accept`: the codes of the findings that do not stop a job.
namespace config {

// One code that such a job can accept, or several with commas between them.
Parsed<std::vector<std::string>> parse_merge_codes(std::string_view text);
Parsed<std::vector<std::string>> parse_mirror_codes(std::string_view text);

using ParseCodes = decltype(&parse_merge_codes);
void read_accepted(Reader& reader, const Section& section, Copy& copy, ParseCodes parse);

}  // namespace config
