#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/base/result.hpp"

namespace proxy::auth {

enum class HttpRoute {
  usual,   // through the proxy that the environment names, if any
  direct,  // without a proxy
  local,   // likewise, to a service of this host, which responds at once
};

struct HttpRequest {
  std::string peer;  // what messages call the server
  std::string url;
  std::string method = "GET";
  std::vector<std::string> headers = {};
  std::string form = {};  // the body of a POST
  std::string username = {}, password = {};
  std::string aws_scope = {};             // "REGION:SERVICE" signs with SigV4, where the two above are the keys
  std::string ca_file = {}, ca_pem = {};  // both empty: the system's
  std::string trust_advice = {};
  HttpRoute route = HttpRoute::usual;
};

struct HttpResponse {
  long status = 0;
  std::string body;
};

// Keeps its connection open between requests, so that TLS and its certificate authorities are set up once. For one
// thread at a time.
class HttpClient {
 public:
  // Blocks for at most 20 seconds, and follows no redirect. A failure quotes neither the request nor the response.
  Result<HttpResponse> send(const HttpRequest& request);

 private:
  std::shared_ptr<void> handle_;  // of libcurl
};

inline Result<HttpResponse> send_http(const HttpRequest& request) {
  return HttpClient().send(request);
}

// Leaves only the unreserved characters of RFC 3986.
std::string url_encode(std::string_view text);

}  // namespace proxy::auth
