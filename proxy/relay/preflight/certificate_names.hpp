#pragma once
#include <vector>

#include "config/load.hpp"
#include "proxy/kafka/net/certificate_files.hpp"

namespace proxy {

// Warnings for the listeners whose certificates lack names that clients check.
std::vector<config::Problem> warn_of_certificate_names(const std::vector<config::Source>& sources,
                                                       CertificateFiles& files);

}  // namespace proxy
