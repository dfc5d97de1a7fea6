#include "proxy/kafka/clusters/auth/oauth.hpp"

#include <algorithm>
#include <boost/json/parse.hpp>

#include "proxy/base/number.hpp"
#include "proxy/kafka/clusters/auth/http.hpp"

namespace proxy::auth {
namespace {

std::string text_of(const boost::json::value& response, const char* name) {
  const auto* value = response.is_object() ? response.get_object().if_contains(name) : nullptr;
  if (value && value->is_int64()) return std::to_string(value->get_int64());
  return value && value->is_string() ? std::string(value->get_string()) : "";
}

Failure refusal(long status, const std::string& code) {
  constexpr std::string_view standard_codes[] = {"invalid_request", "invalid_client",      "invalid_grant",
                                                 "invalid_scope",   "unauthorized_client", "unsupported_grant_type",
                                                 "access_denied"};
  auto reason = fmt::format("the OAuth token endpoint responded with HTTP {}", status);
  if (std::ranges::contains(standard_codes, code)) reason += " (" + code + ")";
  if (is_temporary_status(status)) return {reason};
  return authentication_failure(reason + ": check its URL and the client id, secret and scope");
}

}  // namespace

Result<Token> parse_token_response(long status, std::string_view body) {
  boost::system::error_code ignored;
  const auto response = boost::json::parse(body, ignored);
  if (status != 200 && status != 201) return refusal(status, text_of(response, "error"));
  auto token = text_of(response, "access_token");
  if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    return authentication_failure("the OAuth token endpoint's response has no usable access_token: check its URL");
  const int seconds = number_or(text_of(response, "expires_in"), 0);
  return seconds > 0 ? parse_token(token, std::int64_t{seconds} * 1000) : parse_token(token);
}

Result<Token> fetch_token(const OAuthClient& client) {
  HttpRequest request{
      "OAuth token endpoint", client.url, "POST", {"Accept: application/json"}, "grant_type=client_credentials"};
  if (!client.scope.empty()) request.form += "&scope=" + url_encode(client.scope);
  if (!client.audience.empty()) request.form += "&audience=" + url_encode(client.audience);
  request.username = client.encodes_header ? url_encode(client.id) : client.id;
  request.password = client.encodes_header ? url_encode(client.secret) : client.secret;
  request.ca_file = client.ca_file;
  request.ca_pem = client.ca_pem;
  request.trust_advice = "set https.ca.location, or ssl.truststore.location inside sasl.jaas.config";
  const auto response = send_http(request);
  if (!response) return response.error();
  return parse_token_response(response->status, response->body);
}

}  // namespace proxy::auth
