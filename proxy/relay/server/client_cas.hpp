#pragma once
#include <set>
#include <string>

#include "proxy/kafka/net/tls.hpp"

namespace proxy {

// The digests of the CA certificates with which a listener verifies its clients. Empty for a null context.
std::set<std::string> client_cas_of(const TlsContext& listener);

}  // namespace proxy
