#include "proxy/app/commands/running_instance.hpp"

namespace proxy {

config::HostPort own_address(const config::HostPort& listen) {
  if (!config::is_wildcard(listen.host)) return listen;
  return {listen.host.find(':') == std::string::npos ? "127.0.0.1" : "::1", listen.port};
}

// On loopback, the endpoint would refuse a host name of `admin.listen`.
Result<auth::HttpResponse> ask_admin(const config::Admin& admin, const char* path) {
  return auth::send_http({.peer = "admin endpoint",
                          .url = "http://" + to_string(own_address(admin.listen)) + path,
                          .headers = {"Host: localhost"},
                          .route = auth::HttpRoute::local});
}

}  // namespace proxy
