#pragma once
#include <chrono>
#include <string>
#include <vector>

#include "config/config.hpp"

namespace proxy {

// Until when a certificate file is valid, and which setting names it.
struct CertificateEnd {
  std::string setting;  // `sources.eu.tls`, for one
  std::chrono::system_clock::time_point valid_until;
  std::chrono::seconds lifetime;  // of the certificate that ends then
};

// Of all that the configuration names, as the files are now. What cannot be read is left out: it is refused elsewhere.
std::vector<CertificateEnd> certificate_ends(const config::Config& config);

}  // namespace proxy
