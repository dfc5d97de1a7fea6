#pragma once
#include "config/client_file.hpp"

namespace config {

// Replaces `${PROVIDER:[PATH:]KEY}` for the file, directory and environment providers that `config.providers`
// declares (KIP-421). Other variables stay as they are, as in Kafka. A missing value is a problem of `file`.
void resolve_config_providers(ClientFile& file, const std::string& path, const Environment& environment,
                              const ReadFile& read_file);

}  // namespace config
