#pragma once
#include <string>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/kafka/clusters/auth/http.hpp"

// Questions to the instance that serves a file on this machine.
namespace proxy {

// Where the proxy can be reached from its own machine.
config::HostPort own_address(const config::HostPort& listen);

Result<auth::HttpResponse> ask_admin(const config::Admin& admin, const char* path);

}  // namespace proxy
