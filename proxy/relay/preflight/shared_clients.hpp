#pragma once
#include <vector>

#include "config/load.hpp"
#include "proxy/kafka/net/certificate_files.hpp"

namespace proxy {

// One warning for each group of sources that have one port and can admit the same clients. Such a client chooses its
// source, and so its region, by the name that it sends.
std::vector<config::Problem> warn_of_shared_clients(const std::vector<config::Source>& sources,
                                                    CertificateFiles& files);

}  // namespace proxy
