#pragma once
#include "proxy/app/console/commands.hpp"

namespace proxy {

// Names the source and the producer of records at the file's destination. Throws cli::UsageError.
int decode_records(const config::Config& file, const std::vector<std::string>& places, Format format);

}  // namespace proxy
