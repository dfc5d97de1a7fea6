#pragma once
#include "config/reader.hpp"
#include "config/types/copy.hpp"

// The key `accept`: the findings that do not stop a job, each as CODE:SUBJECT, or as CODE for all subjects.
namespace config {

// One that such a job can accept, or several with commas between them.
Parsed<std::vector<std::string>> parse_merge_codes(std::string_view text);
Parsed<std::vector<std::string>> parse_mirror_codes(std::string_view text);

using ParseCodes = decltype(&parse_merge_codes);
void read_accepted(Reader& reader, const Section& section, Copy& copy, ParseCodes parse);

// A sentence for each code that the job accepts for all subjects, although it could name some.
std::vector<std::string> describe_bare_codes(const Copy& copy);

}  // namespace config
